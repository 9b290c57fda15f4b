import { execFile, spawn } from 'node:child_process';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { askForValue, serveValue } from '../../../cli/exec/value-socket.ts';
import { MAIN, addressOf, endAll, socketOf } from '../../support/processes.ts';
import { roomyAgent } from '../../support/roomy.ts';

afterEach(endAll);

/** Runs a script in which `bw` is the command line, and the agent is the default. */
async function shell() {
  const agent = roomyAgent('n1', '--voters', 'n1', '--no-election');
  const env = { ...process.env, NODE: process.execPath, MAIN, SOCKET: await socketOf(agent) };
  const prelude = 'bw() { "$NODE" "$MAIN" "$@"; }; export BELLWETHER_SOCKET="$SOCKET"';
  const sh = (script: string, ...words: string[]) =>
    new Promise((resolve) =>
      execFile('sh', ['-c', `${prelude}; ${script}`, 'sh', ...words], { env }, (error, out, err) =>
        resolve({ code: error?.code ?? 0, out, err }),
      ),
    );
  await sh('bw lock ready -- true');
  return { agent, sh };
}

it('saved gives back the very text, and keeps it after a mistake', { tags: 'slow' }, async () => {
  const { agent, sh } = await shell();
  for (const text of [' "é%41"\ta,b\x1b\u202e🐑\r', '--help', '--', ''])
    expect(await sh('bw saved feed --set "$1" && bw saved feed', text)).toEqual({
      code: 0,
      out: `${text}\n`,
      err: '',
    });
  await sh("printf 'two\\nlines\\n' | bw saved feed --stdin");
  for (const [script, problem] of [
    [`bw saved feed --set ${'é'.repeat(2_049)}`, '4096 bytes; it has 4098'],
    ["printf '\\377' | bw saved feed --stdin", 'UTF-8'],
    ['true | bw saved feed --stdin', 'empty'],
    ['bw saved --set x', 'give a NAME'],
    ['BELLWETHER_ELECTION=feed BELLWETHER_TOKEN=feed@1 bw saved feed --set x', 'is not set'],
  ])
    expect(await sh(script)).toMatchObject({ code: 2, err: expect.stringContaining(problem) });
  const join = `--join ${await addressOf(agent)} --cluster e2e-${process.pid}`;
  expect(await sh(`bw saved feed ${join}`)).toMatchObject({ out: 'two\nlines\n' });
  expect(await sh('bw saved feed --delete && bw saved feed')).toMatchObject({ code: 0, out: '' });
  expect(JSON.stringify(agent.lines) + agent.stderr).not.toContain('two\\nlines');
});

it(
  'saved --stdin drops what Windows adds to a file, and --set does not',
  { tags: 'slow' },
  async () => {
    const { sh } = await shell();
    for (const [input, value] of [
      ['4200\r\n', '4200'],
      ['\uFEFF4201', '4201'],
      ['\uFEFFtwo\r\nlines\r\n\r\n', 'two\nlines\n'],
      ['4202\r', '4202'],
      [' a\rb\uFEFF \n', ' a\rb\uFEFF '],
      [`\uFEFF${'x'.repeat(256)}\r\n`, 'x'.repeat(256)],
    ])
      expect(await sh('printf %s "$1" | bw saved feed --stdin && bw saved feed', input)).toEqual({
        code: 0,
        out: `${value}\n`,
        err: '',
      });
    for (const [bytes, problem] of [
      ['\\357\\273\\277', 'empty'],
      ['\\377\\3764\\000', 'UTF-8'],
    ])
      expect(await sh('printf "$1" | bw saved feed --stdin', bytes)).toMatchObject({
        code: 2,
        err: expect.stringContaining(problem),
      });
    expect(await sh('bw saved feed --set "$1" && bw saved feed', '\uFEFF1\r\n')).toMatchObject({
      out: '\uFEFF1\r\n\n',
    });
  },
);

it('saved uses the lease of lock, until its command has ended', { tags: 'slow' }, async () => {
  const { sh } = await shell();
  const inner = '"$NODE" "$MAIN" saved --set one && echo "$BELLWETHER_SAVED_AT"';
  const { out: at } = await sh('bw lock sync -- sh -c "$1"', inner);
  expect(await sh('BELLWETHER_SAVED_AT=$1 bw saved --set stale', at.trim())).toMatchObject({
    code: 1,
    err: expect.stringContaining('has ended'),
  });
  expect(await sh('bw lock sync -- "$NODE" "$MAIN" saved sync')).toMatchObject({ out: 'one\n' });
  await sh('bw lock sync -- "$NODE" "$MAIN" saved --delete');
  expect(await sh('bw saved sync')).toMatchObject({ code: 0, out: '' });
});

it(
  'saved passes 4,096 bytes that JSON escapes, lists them and follows them',
  { tags: 'slow' },
  async () => {
    const { agent, sh } = await shell();
    const [first, second] = ['\x01', '\x02'].map((char) => char.repeat(4_096));
    expect(await sh('bw saved feed')).toEqual({
      code: 0,
      out: '',
      err: expect.stringContaining("'feed' has no saved value"),
    });
    const join = ['--join', await addressOf(agent), '--cluster', `e2e-${process.pid}`];
    const printed = [['--socket', await socketOf(agent)], join].map((flags) => {
      const child = spawn(process.execPath, [MAIN, 'saved', 'feed', '--watch', ...flags]);
      onTestFinished(() => void child.kill('SIGKILL'));
      const lines = [];
      createInterface(child.stdout).on('line', (line) => lines.push(line));
      return lines;
    });
    const expectLines = (...lines) =>
      expect.poll(() => printed, { timeout: 60_000 }).toEqual([lines, lines]);
    await expectLines('');
    await sh('bw saved feed --set "$1"', first);
    await expectLines('', first);
    const inner = 'printf %s "$1" | "$NODE" "$MAIN" saved --stdin && "$NODE" "$MAIN" saved';
    expect(await sh('bw lock feed -- sh -c "$1" sh "$2"', inner, second)).toMatchObject({
      out: `${second}\n`,
    });
    await expectLines('', first, second);
    expect(await sh('bw saved --list')).toMatchObject({ out: 'NAME  BYTES\nfeed  4096\n' });
    for (const script of [
      'bw saved --watch',
      'bw saved feed --list',
      'bw saved feed --watch --delete',
    ])
      expect(await sh(script)).toMatchObject({ code: 2, out: '' });
  },
);

function serving() {
  const saves: string[] = [];
  const server = serveValue({ save: async (text) => void saves.push(text) });
  onTestFinished(() => server.close());
  const [programSecret, execSecret, path] = server.at.split(':');
  return { saves, at: server.at, programSecret, execSecret, path };
}

it('the socket of a run passes a value only if both sides know their secrets', async () => {
  const { saves, at, programSecret, execSecret, path } = serving();
  expect(await askForValue(`other:${execSecret}:${path}`, 'a')).toMatchObject({ ok: false });
  expect(await askForValue(`${programSecret}:other:${path}`, 'b')).toMatchObject({ ok: false });
  expect(await askForValue(at, 'c')).toMatchObject({ ok: true });
  expect(saves).toEqual(['c']);
});

it.runIf(process.platform === 'linux')(
  'idle connections do not keep a run from saving',
  async () => {
    const { at, path } = serving();
    const endpoint = `\0${path.slice(1).padEnd(107, '-')}`;
    let closed = 0;
    for (let i = 0; i < 260; i += 1)
      await new Promise((done) => connect(endpoint, done).on('close', () => (closed += 1)));
    await expect.poll(() => closed).toBe(4);
    expect(await askForValue(at, 'saved')).toMatchObject({ ok: true });
  },
);
