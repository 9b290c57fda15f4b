import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SAME_REQUEST_MS } from '../../../cli/common/stop-signals.ts';
import { readProcess, readProcesses } from '../../../cli/exec/guard/process-table.ts';
import { needsHosts } from '../../support/hosts.ts';
import { MAIN, Started, endAll } from '../../support/processes.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const root = mkdtempSync(join(tmpdir(), 'signals-'));
const SOCKET = ['--socket', join(root, 'agent.sock')];
const NODE = ['--name', 'a', '--voters', 'a', '--bind', '127.0.0.1:0', ...ROOMY_FLAGS];
const SOON = { timeout: WAIT_MS };
const SERVER = join(root, 'server.cjs');
let names = 0;

beforeAll(async () => {
  writeFileSync(
    SERVER,
    `const say = (event) => console.log(JSON.stringify({ event, pid: process.pid }));
    for (const name of ['SIGUSR1', 'SIGUSR2']) process.on(name, () => say(name));
    process.on('SIGTERM', () => setTimeout(() => (say('saved'), process.exit()), 100));
    setInterval(() => {}, 1_000);
    say('up');`,
  );
  writeFileSync(
    join(root, 'package.json'),
    JSON.stringify({ scripts: { start: `${SERVE}; true` } }),
  );
  await new Started(['agent', '--json', ...NODE, ...SOCKET]).line('elected');
});
afterAll(async () => {
  await endAll();
  rmSync(root, { recursive: true });
});

const WORDS = {
  exec: () => ['exec', ...NODE],
  'exec --agent': () => ['exec', '--agent', ...SOCKET, '--election', `job${(names += 1)}`],
  lock: () => ['lock', `job${(names += 1)}`, ...SOCKET],
};
type Kind = keyof typeof WORDS;
const SERVE = `'${process.execPath}' ${SERVER}`;

/** `setsid` keeps the terminal of whoever runs the tests away. */
const start = (kind: Kind, line: string, ...before: string[]): Started =>
  new Started([...WORDS[kind](), '--', 'sh', '-c', line], ['setsid', ...before]);

const guardOf = ({ child }: Started): number =>
  readProcesses()!.find(({ parent }) => parent === child.pid)!.pid;

describe.each(Object.keys(WORDS) as Kind[])('%s', (kind) => {
  it.each([
    ['the program', `exec ${SERVE}`],
    ['the one that handles them in a pipeline', `${SERVE} | (trap '' TERM; exec cat)`],
    ['the one behind a trap on EXIT', `exec bash -c "trap 'true' EXIT; ${SERVE}; true"`],
    ['the one behind npm', `cd ${root}; exec npm start --silent`],
  ])('passes SIGUSR1 and SIGUSR2 on to %s, and drains at SIGQUIT', async (_, line) => {
    const command = start(kind, line);
    await command.line('up');
    for (const name of ['SIGUSR1', 'SIGUSR2'] as const) {
      command.kill(name);
      await command.line(name);
    }
    command.kill('SIGQUIT');
    expect((await command.ended()).signal).toBeNull();
    expect(command.lines.map(({ event }) => event)).toEqual(['up', 'SIGUSR1', 'SIGUSR2', 'saved']);
  });

  it.each([
    ['a child of its shell', `${SERVE}; true`],
    ['in another group', `timeout 600 ${SERVE}; true`],
    ['in another session', `setsid --fork --wait ${SERVE}; true`],
  ])('leaves no work that is %s, if it is killed together with its guard', async (_, line) => {
    const command = start(kind, line);
    const pid = Number((await command.line('up'))['pid']);
    const both = [command.child.pid!, guardOf(command)];
    // Stopped first, so that neither can act on the death of the other.
    for (const name of ['SIGSTOP', 'SIGKILL']) for (const one of both) process.kill(one, name);
    await expect.poll(() => readProcess(pid), SOON).toBeNull();
  });
});

it('a script gets a signal that it has a trap for', async () => {
  const say = (event: string): string => `echo '{"event":"${event}"}'`;
  const line = `got() { ${say('trapped')}; }; trap got USR2; ${say('up')}; while sleep 0.1; do :; done`;
  const command = start('exec --agent', line);
  await command.line('up');
  command.kill('SIGUSR2');
  expect(await command.line('trapped')).toBeDefined();
});

it('a run is not done if a supervisor signals all its processes, and exec hears of it last', async () => {
  const schedule = ['--json', '--schedule', '* * * * * *', '--', process.execPath, SERVER];
  const command = new Started([...WORDS['exec --agent'](), ...schedule]);
  const pid = Number((await command.line('up'))['pid']);
  const guard = guardOf(command);
  // The guard learns of its signal and of the program's end together, however slow the machine is.
  process.kill(guard, 'SIGSTOP');
  for (const one of [guard, pid]) process.kill(one, 'SIGTERM');
  await expect.poll(() => readProcess(pid), SOON).toBeNull();
  process.kill(guard, 'SIGCONT');
  await expect.poll(() => /"outcome":"(\w+)"/.exec(command.stderr)?.[1], SOON).toBe('interrupted');
  // The run is repeated at once and never ends, so only a second signal stops it.
  await command.line('up', {}, 1);
  command.kill('SIGTERM');
  await expect.poll(() => command.stderr, SOON).toContain('"action":"finishing"');
  await sleep(SAME_REQUEST_MS);
  command.kill('SIGTERM');
  await command.ended();
});

it.for([
  ['is asked to end', `timeout 600 ${SERVE}; true`],
  [
    'is killed',
    `timeout 600 sh -c 'trap "" TERM; echo "{\\"event\\":\\"up\\",\\"pid\\":$$}"; while :; do sleep 0.1; done'; true`,
  ],
])('without /proc, work under timeout %s with its script', async ([fate, line], context) => {
  needsHosts(context);
  // The stand-in accepts only options that the `ps` of macOS has, and reads /proc in another place.
  const bin = mkdtempSync(join(root, 'bin-'));
  const options = '-A -o pid= -o ppid= -o pgid= -o stat= -o comm=';
  const ps = `#!/bin/sh
    [ "$*" = '${options}' ] || exit 1
    echo >> ${bin}/asked
    exec unshare --mount sh -c 'mount --bind ${bin}/proc /proc && exec /bin/ps ${options}'`;
  writeFileSync(join(bin, 'ps'), ps, { mode: 0o755 });
  const hide = `mkdir ${bin}/proc && mount --bind /proc ${bin}/proc && mount -t tmpfs none /proc`;
  const command = new Started(
    [...WORDS['exec --agent'](), '--drain-timeout-ms', '3s', '--', 'sh', '-c', line!],
    ['unshare', '--mount', 'sh', '-c', `${hide} && PATH=${bin}:$PATH exec "$@"`, 'sh'],
  );
  const pid = Number((await command.line('up'))['pid']);
  command.kill('SIGTERM');
  await expect.poll(() => command.stderr, SOON).toContain('the program has ended');
  expect(readProcess(pid)).toBeNull();
  expect(command.lines.some(({ event }) => event === 'saved')).toBe(fate === 'is asked to end');
  expect(readFileSync(join(bin, 'asked'), 'utf8')).not.toBe('');
});

it('the program gets the certificates of Node.js, which its guard is spared', async () => {
  const line = `printf '{"event":"has","file":"%s"}\\n' "$NODE_EXTRA_CA_CERTS"`;
  const command = start('lock', line, 'env', 'NODE_EXTRA_CA_CERTS=/dev/null');
  expect(await command.line('has')).toMatchObject({ file: '/dev/null' });
});

it('a script with a trap on EXIT gets a signal that none of its children handles', async () => {
  const say = (event: string): string => `echo '{"event":"${event}"}'`;
  const line = `got() { ${say('trapped')}; }; trap got USR2; trap true EXIT; ${say('up')}; while sleep 0.1; do :; done`;
  const command = new Started([...WORDS['exec --agent'](), '--', 'bash', '-c', line]);
  await command.line('up');
  command.kill('SIGUSR2');
  expect(await command.line('trapped')).toBeDefined();
});

it.each([
  ['a child that it is just starting', 'while sleep 0.002; do :; done'],
  ['a substitution', 'while x=`sleep 0.02; echo ok`; do :; done'],
  [
    'a pipeline',
    'set -o pipefail; while { sleep 0.02; echo; } | while read; do :; done; do :; done',
  ],
  [
    'a function in the background',
    'w() { while sleep 0.1; do :; done; }; w & while sleep 0.02; do :; done',
  ],
])('a script with a trap on EXIT gets its signal, and not %s', async (_, loop) => {
  const script = join(root, 'forks.sh');
  const got = `got() { n=$((n + 1)); echo '{"event":"got'$n'"}'; }`;
  writeFileSync(script, `${got}; trap true EXIT; trap got USR2; echo '{"event":"up"}'; ${loop}`);
  const command = new Started([...WORDS['exec --agent'](), '--', 'bash', script]);
  await command.line('up');
  for (let sent = 1; sent <= 20; sent += 1) {
    command.kill('SIGUSR2');
    expect(await command.line(`got${sent}`)).toBeDefined();
  }
  command.kill('SIGTERM');
  await command.ended();
});

describe('of several shells with a trap on EXIT, the outermost script gets the signal', () => {
  const say = (event) => `echo '{"event":"${event}"}'`;
  const [outer, helper] = [join(root, 'outer.sh'), join(root, 'helper.sh')];

  it.each([
    ['as the program', (go) => ['--', 'bash', outer, go]],
    ['in a shell line', (go) => ['--shell-command', `trap true EXIT; bash ${outer} ${go}; true`]],
    [
      'as the reader of a pipe',
      (go) => ['--shell-command', `until [ -e ${go} ]; do sleep 0.1; done | bash ${outer} ${go}`],
    ],
  ])('%s', async (_, words) => {
    const go = join(root, `go${(names += 1)}`);
    writeFileSync(helper, `trap true EXIT; ${say('up')}; until [ -e $1 ]; do sleep 0.1; done`);
    const traps = `got() { ${say('trapped')}; }; trap got USR2; trap true EXIT`;
    writeFileSync(
      outer,
      `set -e; ${traps}; bash ${helper} $1 & wait $! || wait $!; ${say('done')}`,
    );
    const command = new Started([...WORDS['exec --agent'](), ...words(go)]);
    await command.line('up');
    command.kill('SIGUSR2');
    await command.line('trapped');
    writeFileSync(go, '');
    expect((await command.ended()).code).toBe(0);
    expect(command.lines.map(({ event }) => event)).toEqual(['up', 'trapped', 'done']);
  });
});

it('the program gets the preloads of NODE_OPTIONS, which its guard is spared', async () => {
  const [preload, loaded] = [join(root, 'preload.cjs'), join(root, 'loaded')];
  writeFileSync(preload, `require('fs').appendFileSync('${loaded}', process.argv[1] + '\\n');`);
  await start('lock', `exec ${SERVE}`, 'env', `NODE_OPTIONS=--require=${preload}`).line('up');
  expect(readFileSync(loaded, 'utf8').trim().split('\n')).toEqual([MAIN, SERVER]);
});

it('a command under lock keeps the variables of its scheduled run', async () => {
  const line = `printf '{"event":"has","run":"%s"}\\n' "$BELLWETHER_DUE $BELLWETHER_ATTEMPT $BELLWETHER_MANUAL"`;
  const run = [
    'BELLWETHER_DUE=2027-01-01T03:00:00Z',
    'BELLWETHER_ATTEMPT=2',
    'BELLWETHER_MANUAL=1',
  ];
  const command = start('lock', line, 'env', ...run);
  expect(await command.line('has')).toMatchObject({ run: '2027-01-01T03:00:00Z 2 1' });
});

describe('a stage of a shell line that writes to a pipe', () => {
  const say = (event: string): string => `echo '{"event":"${event}"}'`;
  const exec = (line: string) => new Started([...WORDS['exec --agent'](), '--shell-command', line]);

  it('gets a signal that it traps beside EXIT', async () => {
    const script = join(root, 'reloads.sh');
    const traps = `got() { ${say('trapped')}; }; trap got USR2; trap true EXIT`;
    writeFileSync(script, `${traps}; ${say('up')}; while sleep 0.1; do :; done`);
    const command = exec(`bash ${script} | cat`);
    await command.line('up');
    command.kill('SIGUSR2');
    expect(await command.line('trapped')).toBeDefined();
  });

  it('gets a signal that it traps in the line itself', async () => {
    const trap = `got() { ${say('trapped')}; }; trap got USR2`;
    const command = exec(`{ ${trap}; ${say('up')}; while sleep 0.1; do :; done; } | cat`);
    await command.line('up');
    command.kill('SIGUSR2');
    expect(await command.line('trapped')).toBeDefined();
  });

  it('has drained before the line cleans up', async () => {
    const cleanUp = `clean() { ${say('cleaned')}; }; trap clean EXIT`;
    const command = exec(`exec 3>&1; ${cleanUp}; ${SERVE} >&3 | cat`);
    await command.line('up');
    command.kill('SIGTERM');
    await command.ended();
    expect(command.lines.map(({ event }) => event)).toEqual(['up', 'saved', 'cleaned']);
  });
});
