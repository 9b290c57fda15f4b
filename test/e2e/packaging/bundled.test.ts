import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as esbuild from 'esbuild';
import * as rolldown from 'rolldown';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { READ_ONLY } from '../../support/permissions.ts';
import { WAIT_MS } from '../../support/wait.ts';

const SERVICE = fileURLToPath(new URL('../fixtures/blocked.mjs', import.meta.url));

/** A folder from which neither node_modules nor this package can be found. */
let dir: string;
beforeAll(() => void (dir = mkdtempSync(join(tmpdir(), 'bundled-'))));
afterAll(() => rmSync(dir, { recursive: true }));

function run(
  ...args: string[]
): Promise<{ signal: NodeJS.Signals | null; stdout: string; stderr: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, (error, stdout, stderr) =>
      resolve({ signal: error?.signal ?? null, stdout, stderr }),
    );
  });
}

describe.concurrent('a service in a bundle', () => {
  it.each(['esm', 'cjs'] as const)(
    'by esbuild (%s) leads, and is killed when it blocks for longer than its lease',
    { tags: 'slow' },
    async (format) => {
      const outfile = join(dir, `esbuild.${format === 'esm' ? 'mjs' : 'cjs'}`);
      await esbuild.build({
        entryPoints: [SERVICE],
        outfile,
        format,
        bundle: true,
        platform: 'node',
        minify: true,
        keepNames: true,
        logLevel: 'error',
      });
      expect(await run(outfile)).toMatchObject({ signal: 'SIGKILL', stdout: 'leads\n' });
    },
  );

  it.each(['esm', 'cjs'] as const)(
    'by rolldown (%s) leads, and is killed when it blocks for longer than its lease',
    { tags: 'slow' },
    async (format) => {
      const names = format === 'esm' ? '[name].mjs' : '[name].cjs';
      const output = {
        dir: join(dir, `rolldown-${format}`),
        format,
        entryFileNames: names,
        chunkFileNames: names,
      };
      const { output: files } = await rolldown.build({ input: SERVICE, platform: 'node', output });
      expect(await run(join(output.dir, files[0].fileName))).toMatchObject({
        signal: 'SIGKILL',
        stdout: 'leads\n',
      });
    },
  );
});

it('a node that cannot start the thread of `onOverrun` refuses to start and says why', async () => {
  // Without `--allow-worker`, the thread cannot start.
  const { stdout } = await run(...READ_ONLY, SERVICE);
  expect(stdout).toMatch(
    /^ERR_OPTIONS: Bad option: onOverrun cannot be "exit" here, because its thread does not start: /,
  );
});

it("the application's extensions of msgpackr do not reach the bundled copy", async () => {
  const program = `
    import { addExtension } from 'msgpackr';
    import { createNode } from 'bellwether';
    addExtension({ Class: Uint8Array, type: 20, pack: Buffer.from, unpack: (bytes) => bytes });
    const a = await createNode({ name: 'a', bind: '127.0.0.1:0' });
    const b = await createNode({ name: 'b', bind: '127.0.0.1:0', seeds: [a.self.address] });
    while (b.members.length < 2 && !a.metrics()['wire.dropped'] && performance.now() < ${WAIT_MS})
      await new Promise((next) => setTimeout(next, 20));
    console.log(b.members.length, a.metrics()['wire.dropped']);
    process.exit();`;
  expect(await run('--input-type=module', '--eval', program)).toMatchObject({ stdout: '2 0\n' });
});
