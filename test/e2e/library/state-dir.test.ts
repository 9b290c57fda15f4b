import { execFile } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, expect, it } from 'vitest';
import { checkedSettings, createNode, openNode } from '../../../src/startup/create-node.ts';
import { createUdpTransport } from '../../../src/platform/network/udp-socket.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { endAll } from '../../support/processes.ts';
import { ROOT } from '../../support/source.ts';
import { stateFilesOf } from '../../../src/platform/storage/state-files.ts';
import { ROOMY, isAboutSpeed, roomyAgent } from '../../support/roomy.ts';

const dir = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
afterEach(endAll);
afterAll(() => rmSync(dir, { recursive: true }));

/**
 * Writes a small state and then one that is too large, and reads it. A limit for the size of files
 * interrupts the second write, as a full disk would.
 */
const SCRIPT = `
  const { StateDirectory } = await import(process.argv[1]);
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const open = () => StateDirectory.open(process.argv[2], { cluster: 'shop', name: 'n1' }, logger);
  const start = { founded: null, wallMs: 0 };
  const fields = (count) => ({ founding: 'n1', isAdopted: true, highest: 100, leaseUs: 2000000, generation: 1, starts: [],
    configuration: { cluster: 1, epoch: 0, term: 9, version: 2, before: null, voters: Array.from({ length: count }, (_, i) => String(i).padStart(64, 'n')) } });
  const directory = await open();
  await directory.read(start);
  const write = (count) => new Promise((done) => directory.write({ fields: fields(count), records: new Map() }, done));
  const wrote = [(await write(1)) === null, (await write(31)) === null];
  await directory.close();
  const { persistent } = await (await open()).read(start);
  console.log(JSON.stringify({ wrote, voters: persistent.configuration.voters.length }));
`;

it('a state that was written only in part does not count as written, and the former one stays', async () => {
  const command = `ulimit -f 2; trap '' XFSZ; exec "$0" --input-type=module -e "$1" "$2" "$3"`;
  const { stdout } = await promisify(execFile)('bash', [
    '-c',
    command,
    process.execPath,
    SCRIPT,
    join(ROOT, 'dist/src/platform/storage/state-directory.js'),
    dir,
  ]);
  expect(JSON.parse(stdout)).toEqual({ wrote: [true, false], voters: 1 });
});

it(
  'an agent protects its state from other users, and warns if they can read its directory',
  { tags: 'slow' },
  async () => {
    const stateDir = join(dir, 'below', 'state');
    const permissions = (path: string): string => (statSync(path).mode & 0o777).toString(8);
    const run = async (): Promise<unknown[]> => {
      const n1 = roomyAgent('n1', '--voters', 'n1', '--state-dir', stateDir);
      await n1.line('elected');
      n1.kill('SIGTERM');
      await n1.ended();
      return n1.lines
        .filter(({ event, code }) => event === 'warning' && !isAboutSpeed(code))
        .map(({ code, details }) => ({ code, details }));
    };
    expect(await run()).toEqual([]);
    expect(permissions(stateDir)).toBe('700');
    const files = readdirSync(stateDir);
    expect(new Set(files.map((file) => file.split('.')[2] ?? file))).toEqual(
      new Set(['.gitignore', 'history', 'journal', 'peers', 'shutdown', 'starts', 'voter']),
    );
    for (const file of files) expect(permissions(join(stateDir, file)), file).toBe('600');
    chmodSync(stateDir, 0o750);
    const { cordon } = stateFilesOf(stateDir, 'default', 'n2');
    writeFileSync(cordon, '{}'); // of another node, so that this one still leads
    expect(await run()).toEqual([
      {
        code: 'state-dir-exposed',
        details: { directory: stateDir, mode: '750', advice: `chmod 700 ${stateDir}` },
      },
    ]);
    expect(permissions(stateDir)).toBe('750');
    writeFileSync(join(stateDir, 'notes.txt'), '');
    expect(await run()).toMatchObject([
      { details: { advice: expect.stringContaining('a directory of its own') as string } },
    ]);
  },
);

it(
  'a process that starts before the last one has ended finds what that one saved last',
  { tags: 'slow' },
  async () => {
    const stateDir = join(dir, 'overlap');
    const given = {
      name: 'n1',
      voters: ['n1'],
      ...ROOMY,
      stateDir,
      logger: silentLogger,
    } as const;
    const last = await createNode({ ...given, bind: '127.0.0.1:0' });
    const lease = await last.campaign('job');
    const options = { ...given, bind: last.self.address };
    const { node: next } = await openNode(
      await checkedSettings(options),
      options,
      (...settings) => {
        const transport = createUdpTransport(...settings);
        const open = transport.open.bind(transport);
        transport.open = async (handlers) => {
          await lease.save('late');
          await lease.release();
          await last.close();
          return open(handlers);
        };
        return transport;
      },
    );
    expect(await (await next.campaign('job')).saved()).toBe('late');
    await next.close();
  },
);
