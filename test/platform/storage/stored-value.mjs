import { readFileSync } from 'node:fs';

/**
 * The value that a journal has last stored under a name, or null. A lease cannot read it if it is
 * the record of a schedule.
 */
export function storedValue(journal, name) {
  const writes = readFileSync(journal, 'utf8').match(/\{.*\}$/gm);
  const records = writes.flatMap((line) => JSON.parse(line).records ?? []);
  const value = records.findLast(([one]) => one === name)?.[1]?.value;
  return typeof value === 'string' ? Buffer.from(value, 'base64').toString() : null;
}
