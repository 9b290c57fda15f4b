/** What runs this code. Deno and Bun also report a version of Node.js. */
export function jsRuntime(): 'Node.js' | 'Deno' | 'Bun' {
  if (process.versions['deno'] !== undefined) return 'Deno';
  return process.versions['bun'] === undefined ? 'Node.js' : 'Bun';
}

interface DenoGlobal {
  readonly permissions: { querySync(permission: { name: string }): { state: string } };
}

/** Whether Deno was not given this permission in full, and so may ask its user for a part of it. */
export function mayAskUserFor(name: 'net' | 'sys'): boolean {
  const deno = (globalThis as { Deno?: DenoGlobal }).Deno;
  return deno !== undefined && deno.permissions.querySync({ name }).state !== 'granted';
}
