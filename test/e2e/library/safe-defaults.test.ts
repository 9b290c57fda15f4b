import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createNode } from '../../../src/startup/create-node.ts';
import { withoutConsents } from '../../support/consents.ts';
import { MAIN } from '../../support/processes.ts';
import { ROOMY } from '../../support/roomy.ts';

withoutConsents();

function folderIn(parent: string): string {
  const folder = mkdtempSync(join(parent, 'bw-scratch-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

it.for([{}, { maxBlockMs: 5_000 }])('createNode refuses to run without a key: %j', async (more) => {
  await expect(createNode({ bind: ':0', ...more })).rejects.toThrow(/no key.*insecure/);
});

it.runIf(process.platform === 'linux').for([
  ['doubts a missing value', false],
  ['has no doubt in the temporary folder, as in a test', true],
] as const)('a voter on loopback with its state in memory %s', async ([, isTemporary]) => {
  const stateDir = folderIn('/dev/shm');
  vi.stubEnv('TMPDIR', isTemporary ? '/dev/shm' : '/tmp');
  const node = await createNode({
    name: 'a',
    voters: ['a'],
    bind: '127.0.0.1:0',
    stateDir,
    ...ROOMY,
  });
  const found = await node.withLock('job', (lease) => lease.inspectSaved());
  await node.close();
  expect(found).toMatchObject({ mayBeLost: !isTemporary });
});

describe('voters on loopback without a state directory', () => {
  async function start(name: string, more = {}) {
    const node = await createNode({ name, voters: ['a'], bind: '127.0.0.1:0', ...ROOMY, ...more });
    onTestFinished(() => node.close());
    return node;
  }
  const save = (node) => node.withLock('job', (lease) => lease.save('1'));
  const refusal = {
    code: 'ERR_NO_STATE_DIR',
    message: expect.stringMatching(/stateDir.*volatile/),
  };

  it('refuse a save from any node, but let a schedule run', async () => {
    const a = await start('a', { volatile: false });
    await expect(save(a)).rejects.toMatchObject(refusal);
    const b = await start('b', { seeds: [a.self.address], volatile: true });
    await expect(save(b)).rejects.toMatchObject(refusal);
    const errors: unknown[] = [];
    void a.schedule('tick', '* * * * * *', (run) =>
      run.save('1').catch((error) => errors.push(error)),
    );
    await expect.poll(() => errors.length).toBeGreaterThan(1);
    expect(errors[1]).toMatchObject(refusal);
  });

  it('take a save from any node if they are volatile', async () => {
    const a = await start('a', { volatile: true });
    await save(a);
    await save(await start('b', { seeds: [a.self.address], volatile: false }));
    expect(await a.saved('job')).toBe('1');
  });
});

it.for([
  [0o644, 0o600],
  [0o660, 0o600],
  [0o640, 0o640],
])('keygen takes a file of mode %i to %i', ([before, after]) => {
  const file = join(folderIn(tmpdir()), 'cluster.key');
  writeFileSync(file, '');
  chmodSync(file, before!);
  execFileSync('sh', ['-c', '"$0" "$1" keygen >> "$2"', process.execPath, MAIN, file]);
  expect(statSync(file).mode & 0o777).toBe(after);
  expect(readFileSync(file, 'utf8')).toMatch(/^[\w-]{43}\n$/);
});

it('a voter refuses a journal that has lost its end since a graceful stop', async () => {
  const stateDir = folderIn(tmpdir());
  const options = { name: 'a', voters: ['a'], bind: '127.0.0.1:0', stateDir, ...ROOMY };
  const node = await createNode(options);
  await node.withLock('job', (lease) => lease.save('last'));
  await node.close();
  const file = join(stateDir, 'default.a.journal');
  const whole = readFileSync(file);
  writeFileSync(file, whole.subarray(0, whole.lastIndexOf('"job"')));
  for (let tries = 0; tries < 2; tries += 1)
    await expect(createNode(options)).rejects.toThrow(/writes that it had when the node stopped/);

  writeFileSync(file, whole);
  const next = await createNode(options);
  expect(await next.withLock('job', (lease) => lease.saved())).toBe('last');
  await next.close();
});
