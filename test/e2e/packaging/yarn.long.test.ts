import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PEERS } from '../../support/peers.ts';
import { ROOMY, ROOMY_FLAGS } from '../../support/roomy.ts';
import { ROOT } from '../../support/source.ts';

/* Plug'n'Play leaves the package in a zip file, and replaces much of `node:fs` to read it. */

const YARN = join(PEERS, 'node_modules/@yarnpkg/cli-dist/bin/yarn.js');
const run = promisify(execFile);

/** Counts its runs in a saved value. */
const JOB = `import { createNode } from 'bellwether';
const node = await createNode(JSON.parse(process.argv[2]));
node.on('warning', ({ code }) => console.log(code));
const lease = await node.campaign('job');
const runs = Number((await lease.saved()) ?? 0) + 1;
await lease.save(String(runs));
console.log('run', runs, 'under PnP', process.versions.pnp);
await lease.release();
await node.close();`;

describe.skipIf(!existsSync(YARN))(
  "under Yarn's Plug'n'Play",
  { tags: 'release', timeout: 120_000 },
  () => {
    let cwd;
    async function yarn(...words) {
      const env = {
        PATH: process.env['PATH'],
        HOME: cwd,
        YARN_ENABLE_NETWORK: '0',
        YARN_ENABLE_TELEMETRY: '0',
      };
      return (await run(process.execPath, [YARN, ...words], { cwd, env, timeout: 100_000 })).stdout;
    }
    beforeAll(async () => {
      cwd = mkdtempSync(join(tmpdir(), 'yarn-'));
      for (const [name, text] of Object.entries({
        'package.json': '{}',
        'yarn.lock': '',
        'job.mjs': JOB,
      }))
        writeFileSync(join(cwd, name), text);
      // `npm pack` could build anew while other tests run.
      const files = ['-C', ROOT, '--transform=s,^,package/,', 'package.json', 'dist'];
      await run('tar', ['czf', 'bellwether.tgz', ...files], { cwd });
      await yarn('add', './bellwether.tgz');
    }, 120_000);
    afterAll(() => rmSync(cwd, { recursive: true }));

    it.for([
      ['plain', {}],
      ['threaded', { maxBlockMs: 10_000, onOverrun: 'exit', releaseOnExit: true }],
    ])('a %s node keeps its state', async ([name, more]) => {
      const options = {
        ...ROOMY,
        name,
        voters: [name],
        bind: '127.0.0.1:0',
        stateDir: name,
        ...more,
      };
      for (const runs of [1, 2]) {
        const output = await yarn('node', 'job.mjs', JSON.stringify(options));
        expect(output).toContain(`run ${runs} under PnP 3`);
        expect(output).not.toContain('no-companion');
      }
    });

    it('exec starts its guard', async () => {
      const node = ['--name', 'a', '--voters', 'a', '--bind', '127.0.0.1:0', '--state-dir', 'exec'];
      expect(await yarn('bellwether', 'exec', ...node, ...ROOMY_FLAGS, '--', 'echo', 'ran')).toBe(
        'ran\n',
      );
    });

    it('the simulator starts its threads', async () => {
      expect(await yarn('bellwether', 'sim', 'swarm', '--seeds', '1..2', '--jobs', '2')).toContain(
        'PASS',
      );
    });
  },
);
