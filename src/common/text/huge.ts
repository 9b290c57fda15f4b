// Cuts what is too long for a log. Printing megabytes would block the event loop and flood the log.

const TEXT_MAX = 16_384;
const PROBLEMS_MAX = 50;
/** Causes that lie deeper are left as they are. */
const DEPTH_MAX = 4;

/** Keeps both ends, because a stack has its frames after the message. */
export function cutText(text: string): string {
  if (text.length <= TEXT_MAX) return text;
  const left = text.length - TEXT_MAX;
  return `${text.slice(0, TEXT_MAX / 2)} … ${left} characters left out … ${text.slice(-TEXT_MAX / 2)}`;
}

export const cutProblems = (problems: readonly string[]): readonly string[] =>
  problems.length <= PROBLEMS_MAX
    ? problems.map(cutText)
    : [
        ...problems.slice(0, PROBLEMS_MAX).map(cutText),
        `and ${problems.length - PROBLEMS_MAX} more`,
      ];

/** What was thrown, or a copy of it with shorter texts if they are huge. It is never changed. */
export function cutError(thrown: unknown, depth = 0): unknown {
  if (typeof thrown === 'string') return cutText(thrown);
  if (typeof thrown !== 'object' || thrown === null || depth > DEPTH_MAX) return thrown;
  try {
    const fields = thrown as Readonly<Record<string, unknown>>;
    const keys = ['message', 'stack', 'cause'].filter((key) => fields[key] !== undefined);
    const cuts = keys.map((key) => [key, cutError(fields[key], depth + 1)] as const);
    if (cuts.every(([key, cut]) => cut === fields[key])) return thrown;
    const copy = Object.assign(new Error(), thrown);
    for (const [key, value] of [['name', fields['name']] as const, ...cuts])
      Object.defineProperty(copy, key, { value, configurable: true, writable: true });
    return copy;
  } catch {
    return thrown; // a getter has thrown
  }
}
