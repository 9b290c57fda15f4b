import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** The file that the system would run for this name; null if there is none. */
export function findProgram(program: string): string | null {
  const folders = (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter);
  const paths = program.includes('/') ? [program] : folders.map((folder) => join(folder, program));
  return paths.find(canRun) ?? null;
}

/** Why the system would find no file to run; null if it would. Windows has more rules. */
export function programProblem(program: string): string | null {
  if (process.platform === 'win32' || findProgram(program) !== null) return null;
  return `the program ${program} does not exist, or may not be run`;
}

function canRun(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
