import { randomUUID } from 'node:crypto';

/**
 * Returns 32 random bits that identify one start of a node: the first ones of a UUID from hyperid.
 *
 * hyperid is loaded only here, because it is a CommonJS module that requires built-in modules. This
 * fails in an ES module that esbuild has bundled. There, the UUID comes from Node.js.
 */
export async function drawBoot(): Promise<number> {
  const uuid = await import('hyperid').then(
    ({ default: hyperid }) => hyperid().uuid,
    () => randomUUID(),
  );
  return Number.parseInt(uuid.slice(0, 8), 16);
}
