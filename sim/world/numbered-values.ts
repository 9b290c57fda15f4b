/** The bytes of a value that hold its number. */
export const NUMBER_BYTES = 3;

/** Each further byte depends on the number, the length and its place, so any damage shows. */
const byteAt = (place: number, number: number, length: number): number =>
  (number + length + place + (place >> 8) * 37) & 0xff;

export function valueOf(number: number, length: number): Uint8Array {
  const value = new Uint8Array(length).map((_, place) => byteAt(place, number, length));
  value.set([number >> 16, number >> 8, number]);
  return value;
}

/** @returns −1, which no leader saves, if the value is not whole. */
export function numberIn(value: Uint8Array): number {
  const number = (value[0]! << 16) + (value[1]! << 8) + value[2]!;
  const isWhole = value.every(
    (byte, place) => place < NUMBER_BYTES || byte === byteAt(place, number, value.length),
  );
  return isWhole ? number : -1;
}
