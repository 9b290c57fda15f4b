/** "0.7 ms", "425 ms", "1.8 seconds", "60 seconds". */
export function duration(us: number): string {
  if (us === Infinity) return 'an unknown time';
  const seconds = Number((us / 1_000_000).toFixed(1));
  if (us >= 999_500) return `${seconds} second${seconds === 1 ? '' : 's'}`;
  return `${(us / 1_000).toFixed(us > 0 && us < 9_950 ? 1 : 0)} ms`;
}

/** "one leader", "3 leaders". */
export function counted(count: number, thing: string): string {
  return count === 1
    ? `one ${thing}`
    : `${count === 0 ? 'no' : count.toLocaleString('en')} ${thing}s`;
}
