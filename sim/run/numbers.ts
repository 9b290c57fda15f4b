import { duration } from '../../src/common/text/words.ts';

/** A `duration` for a sentence, which spells its seconds out: "1.8 seconds", "60 seconds". */
export const inWords = (us: number): string =>
  us === Infinity
    ? 'an unknown time'
    : duration(us / 1_000).replace(/^([0-9.]+) s$/, (_, seconds: string) =>
        seconds === '1.0' ? '1 second' : `${Number(seconds)} seconds`,
      );

/** "one leader", "3 leaders". */
export function counted(count: number, thing: string): string {
  return count === 1
    ? `one ${thing}`
    : `${count === 0 ? 'no' : count.toLocaleString('en')} ${thing}s`;
}
