/** A majority of the configured voters, including those that are dead. */
export const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1;

/** The highest value that `count` or more of the `values` reach; −Infinity: there are too few. */
export function reachedBy(count: number, values: readonly number[]): number {
  let highest = -Infinity;
  // Indexed, because this runs in every step, with arrays of several internal kinds.
  for (let i = 0; i < values.length; i += 1) {
    const value = values[i]!;
    if (value <= highest) continue;
    let reached = 0;
    for (let j = 0; j < values.length; j += 1) if (values[j]! >= value) reached += 1;
    if (reached >= count) highest = value;
  }
  return highest;
}
