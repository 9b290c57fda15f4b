/** What runs this code. Deno and Bun also report a version of Node.js. */
export function jsRuntime(): 'Node.js' | 'Deno' | 'Bun' {
  if (process.versions['deno'] !== undefined) return 'Deno';
  return process.versions['bun'] === undefined ? 'Node.js' : 'Bun';
}
