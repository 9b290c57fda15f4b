/** A set of small numbers, with one bit for each. */
export type Bits = number;

export const bit = (index: number): Bits => 1 << index;
export const has = (bits: Bits, index: number): boolean => (bits & bit(index)) !== 0;
export const includes = (bits: Bits, part: Bits): boolean => (part & ~bits) === 0;
export const includesEach = (all: readonly Bits[], parts: readonly Bits[]): boolean =>
  parts.every((part, i) => includes(all[i] ?? 0, part));
export const bitsOf = (indices: readonly number[]): Bits =>
  indices.reduce((bits, index) => bits | bit(index), 0);

export function indicesOf(bits: Bits): number[] {
  const indices: number[] = [];
  for (let index = 0; bits >> index !== 0; index += 1) if (has(bits, index)) indices.push(index);
  return indices;
}

export const sizeOf = (bits: Bits): number => indicesOf(bits).length;

export const subsetsOf = (bits: Bits): Bits[] =>
  indicesOf(bits).reduce((all, index) => [...all, ...all.map((one) => one | bit(index))], [0]);
