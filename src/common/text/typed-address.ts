/** Two to four numbers, or one that is short enough to be read as an address. */
const NUMERIC_HOST =
  /^(?:(?:0x[0-9a-f]+|[0-9]+)(?:\.(?:0x[0-9a-f]+|[0-9]+)){1,3}|0x[0-9a-f]{1,8}|[0-9]{1,11})\.?$/i;

export const LEADING_ZEROS =
  'must not have leading zeros in an IPv4 address, because systems read 010 as 8';

/** Whether the system would read a part of this `HOST` or `HOST:PORT` as octal or hexadecimal. */
export function hasLeadingZeros(address: string): boolean {
  const host = /:([0-9]+(?:\.[0-9]+){3})/.exec(address)?.[1] ?? address.replace(/:[0-9]*$/, '');
  return NUMERIC_HOST.test(host) && /(?:^|\.)0[0-9x]/i.test(host);
}
