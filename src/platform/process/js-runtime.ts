import { BellwetherError } from '../../common/errors.ts';

/** What runs this code. Deno and Bun also report a version of Node.js. */
export function jsRuntime(): 'Node.js' | 'Deno' | 'Bun' {
  if (process.versions['deno'] !== undefined) return 'Deno';
  return process.versions['bun'] === undefined ? 'Node.js' : 'Bun';
}

/** npm only warns about `engines`, and the TypeError of a missing method names no version. */
export function refuseOldRuntime(): void {
  if ('getOrInsert' in Map.prototype) return;
  const problem = `this ${jsRuntime()} is too old: Bellwether needs the features of Node.js 26`;
  throw new BellwetherError('ERR_OPTIONS', problem, { problems: [problem] });
}

interface DenoGlobal {
  readonly permissions: { querySync(permission: { name: string }): { state: string } };
}

/** Whether Deno was not given this permission in full, and so may ask its user for a part of it. */
export function mayAskUserFor(name: 'net' | 'sys'): boolean {
  const deno = (globalThis as { Deno?: DenoGlobal }).Deno;
  return deno !== undefined && deno.permissions.querySync({ name }).state !== 'granted';
}
