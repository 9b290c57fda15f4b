import { closeSync, constants, openSync } from 'node:fs';
import { readProcess } from '../guard/process-table.ts';

/** Whether this process has a controlling terminal that has not hung up. */
export function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}

/** True also if the system does not tell. */
export function isInForeground(): boolean {
  const self = readProcess(process.pid);
  return self === null || self.group === self.foregroundGroup;
}
