import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { MAIN, Started, addressOf, endAll } from '../../support/processes.ts';
import { previousCommands } from '../../support/releases.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';

withoutConsents();

/** A copy of the command line that other users may read. */
const root = mkdtempSync('/tmp/bw-scratch-');
const main = join(root, 'dist/cli/main.js');
const [ALICE, BOB] = [70_000 + 2 * process.pid, 70_001 + 2 * process.pid];
const sharedKey = (uid: number) => `/dev/shm/bellwether-${uid}.key`;

const as = (uid: number, home: string) => [
  ...['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'],
  ...['env', '-C', '/', `HOME=${home}`],
];
function run([file, ...through]: string[], ...words: string[]) {
  return spawnSync(file, [...through, process.execPath, main, ...words], { encoding: 'utf8' });
}
function homeOf(uid: number): string {
  const home = mkdtempSync(join(root, 'home-'));
  chownSync(home, uid, uid);
  return home;
}
function agent(through: string[], name: string, flags: string[] = [], script = main): Started {
  const socket = join(homeOf(ALICE), 'socket');
  const node = ['--name', name, '--voters', 'a', '--bind', '127.0.0.1:0', ...ROOMY_FLAGS];
  return new Started(['agent', '--json', ...node, '--socket', socket, ...flags], through, script);
}
const meets = (one: Started, name: string) =>
  expect
    .poll(() => JSON.stringify(one.lines.filter(({ event }) => event === 'member')), {
      timeout: 20_000,
    })
    .toContain(`"${name}"`);

beforeAll(() => {
  chmodSync(root, 0o755);
  for (const part of ['dist', 'package.json'])
    cpSync(join(MAIN, '../../..', part), join(root, part), { recursive: true });
});
beforeEach(({ skip }) => {
  if (process.getuid?.() !== 0 || run(as(ALICE, '/'), '--version').status !== 0)
    skip('needs root, setpriv, and a Node.js that other users may run');
});
afterEach(async () => {
  await endAll();
  for (const uid of [ALICE, BOB])
    for (const file of [sharedKey(uid), `/tmp/bellwether-${uid}.key`])
      rmSync(file, { force: true });
});
afterAll(() => rmSync(root, { recursive: true }));

it('a node on loopback answers its user and root, and no other user', async () => {
  const a = agent(as(ALICE, homeOf(ALICE)), 'a', ['--volatile']);
  const join = ['--join', await addressOf(a)];
  await a.line('elected');
  expect(run(as(ALICE, '/'), 'saved', 'job', '--set', 'secret', ...join).status).toBe(0);
  expect(run(['env'], 'saved', 'job', ...join).stdout).toBe('secret\n');
  expect(a.lines.filter(({ code }) => /peer|key/.test(String(code)))).toEqual([]);
  expect(run(as(BOB, homeOf(BOB)), 'saved', 'job', ...join)).toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('answers only its own user and root'),
  });
}, 60_000);

it('a command finds the key although the first node of its list is down', async () => {
  const alice = as(ALICE, homeOf(ALICE));
  const [gone, a] = [agent(alice, 'b'), agent(alice, 'a')];
  const join = [await addressOf(gone), await addressOf(a)].join();
  gone.kill('SIGKILL');
  await gone.ended();
  expect(run(['env'], 'status', '--join', join).stdout).toContain('voter');
}, 60_000);

it('a command also joins an insecure node of a user who has a key', async () => {
  const alice = as(ALICE, homeOf(ALICE));
  await addressOf(agent(alice, 'a'));
  const open = agent(alice, 'a', ['--insecure']);
  expect(run(alice, 'status', '--join', await addressOf(open)).stdout).toContain('voter');
}, 60_000);

it('processes with other homes, or none to write to, make one key together', async () => {
  const homes = [homeOf(ALICE), homeOf(ALICE), homeOf(ALICE), '/', '/nowhere'];
  const started = homes.map((home, i) => agent(as(ALICE, home), `n${i}`));
  const seeds = await Promise.all(started.map(addressOf));
  const last = agent(
    as(ALICE, '/'),
    'a',
    seeds.flatMap((seed) => ['--join', seed]),
  );
  for (const i of homes.keys()) await meets(last, `n${i}`);
}, 60_000);

it('the key outlasts a logout that empties /dev/shm', async () => {
  const alice = as(ALICE, homeOf(ALICE));
  const seed = await addressOf(agent(alice, 'a'));
  rmSync(sharedKey(ALICE));
  await meets(agent(alice, 'b', ['--join', seed]), 'a');
});

it('a key that another user has put in its place is not used', async () => {
  const planted = `${'A'.repeat(43)}\n`;
  const plant = (file: string) => {
    writeFileSync(file, planted, { mode: 0o644 });
    chownSync(file, BOB, BOB);
  };
  plant(sharedKey(ALICE));
  plant(`/tmp/bellwether-${ALICE}.key`);
  const homeless = agent(as(ALICE, '/'), 'a');
  expect((await homeless.ended()).code).toBe(2);
  expect(homeless.stderr).toMatch(/cannot keep a private one.*BELLWETHER_KEY/);
  const home = homeOf(ALICE);
  await addressOf(agent(as(ALICE, home), 'a'));
  expect(readFileSync(join(home, '.local/state/bellwether-loopback.key'), 'utf8')).not.toBe(
    planted,
  );
});

it('a cluster of the previous release gets the key in rolling restarts', async () => {
  const user = ['env', `HOME=${homeOf(0)}`];
  let last = agent(user, 'a', [], previousCommands());
  let name = 'a';
  for (const [i, flags] of [['--sealing', 'accept'], ['--sealing', 'send'], []].entries()) {
    const next = agent(user, `n${i}`, [...flags, '--join', await addressOf(last)]);
    await meets(next, name);
    last.kill('SIGKILL');
    [last, name] = [next, `n${i}`];
  }
}, 120_000);

it("the advice for a container's open secret works without sudo", async () => {
  const file = '/run/secrets/key';
  const container = (definition: string) => {
    const provide = `mount -t tmpfs none /run; mkdir -m 755 /run/secrets; echo ${'A'.repeat(43)} | install ${definition} /dev/stdin ${file}`;
    const through = ['unshare', '--mount', 'sh', '-ec', `${provide}; exec "$@"`, 'sh'];
    return agent([...through, ...as(ALICE, '/')], 'a', ['--key-file', file]);
  };
  const refused = container('-m 444');
  expect((await refused.ended()).code).toBe(2);
  expect(refused.stderr).toContain(`uid=${ALICE},mode=0400`);
  expect(refused.stderr).not.toContain('sudo');
  await container(`-m 400 -o ${ALICE}`).line('elected');
});

it('the previous release joins with the private key as its key file', async () => {
  const user = ['env', `HOME=${homeOf(0)}`];
  const seed = await addressOf(agent(user, 'a'));
  await meets(
    agent(user, 'b', ['--key-file', sharedKey(0), '--join', seed], previousCommands()),
    'a',
  );
});

it.each([
  ['with its thread', ['--allow-worker']],
  ['without one', []],
])('under --permission, a node %s keeps the key only where it may', (_, flags) => {
  const home = homeOf(ALICE);
  const [file, ...through] = as(ALICE, home);
  const program = `
    const { createNode } = await import('${root}/dist/index.js');
    const options = { name: 'a', voters: ['a'], bind: '127.0.0.1:0' };
    console.log(await createNode(options).then((node) => node.close(), String) ?? 'started');`;
  const under = (...more: string[]) => {
    const limits = ['--permission', '--allow-net', '--allow-fs-read=*', ...flags, ...more];
    const words = [...through, process.execPath, ...limits, '--input-type=module', '-e', program];
    return spawnSync(file, words, { encoding: 'utf8' }).stdout;
  };
  expect(under()).toContain('into BELLWETHER_KEY');
  expect(existsSync(sharedKey(ALICE))).toBe(false);
  expect(under('--allow-fs-write=/dev/shm')).toBe('started\n');
  expect([existsSync(sharedKey(ALICE)), existsSync(join(home, '.local'))]).toEqual([true, false]);
});
