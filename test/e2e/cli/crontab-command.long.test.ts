import { execSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { Started, endAll, run } from '../../support/processes.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';

const SOON = { timeout: 60_000, interval: 50 };
const NEVER_SOON = '0 3 29 2 *';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'crontab-'));
  chmodSync(dir, 0o777);
  const sendmail = `#!/bin/sh\n{ echo "$*"; cat; } > ${dir}/mail.new; mv ${dir}/mail.new ${dir}/mail
    [ ! -e ${dir}/no-relay ] || { echo no relay >&2; exit 75; }\n`;
  writeFileSync(join(dir, 'sendmail'), sendmail, { mode: 0o755 });
});
afterEach(async () => {
  await endAll();
  rmSync(dir, { recursive: true });
});

const file = (name: string) =>
  existsSync(join(dir, name)) ? readFileSync(join(dir, name), 'utf8') : '';
const edit = (text: string) =>
  writeFileSync(join(dir, 'jobs'), `HOME=${dir}\n${text}`, { mode: 0o644 });
const named = (name: string, command: string) => `# name: ${name}\n${NEVER_SOON} ${command}\n`;
const UNTIL_GO = 'echo $$ >> began; until [ -e go ]; do sleep 0.1; done; echo >> finished';
const isAlive = (pid: string) =>
  /\) [^Z]/.test(existsSync(`/proc/${pid}`) ? readFileSync(`/proc/${pid}/stat`, 'utf8') : '');

/** Starts a command of one machine, with or without an agent. */
async function machine(mode: string, words: string[]) {
  const address = `127.0.0.1:${freePorts()}`;
  const node = ['--name', 'a', '--voters', 'a', '--bind', address, '--state-dir', `${dir}/state`];
  const socket = ['--socket', join(dir, 'agent.sock')];
  const startAgent = () =>
    new Started(['agent', '--json', '--no-election', ...node, ...ROOMY_FLAGS, ...socket]);
  const agent = mode === 'agent' ? startAgent() : null;
  await agent?.line('socket');
  const flags = agent === null ? [...node, ...ROOMY_FLAGS] : ['--agent', ...socket];
  const env = ['env', `PATH=${dir}:${process.env.PATH}`, 'OUTER=kept', 'BELLWETHER_PRIORITY=0'];
  const it = new Started([words[0], ...flags, ...words.slice(1)], env);
  const ask = (...args: string[]) => run(...args, ...(agent ? socket : ['--join', address]));
  const known = (name: string) =>
    expect
      .poll(async () => (await ask('status', '--json')).stdout, SOON)
      .toContain(`"name":"${name}","cron"`);
  return { it, agent, startAgent, ask, known };
}
const crontab = (mode: string, ...flags: string[]) =>
  machine(mode, ['crontab', join(dir, 'jobs'), ...flags]);

describe.each(['node', 'agent'])('crontab with its %s', { timeout: 180_000 }, (mode) => {
  it('runs a line as cron does, and tells of its failure', async () => {
    const show = 'echo "$A $OUTER $PWD $BELLWETHER_MANUAL$BELLWETHER_PRIORITY 5\\%"';
    edit(
      `MAILTO=ops@example.org\nA = "a b"\n${named('job', `${show}; cat /dev/stdin > /dev/stderr; false | cat%in%put`)}`,
    );
    const hook = `{ echo $BELLWETHER_ELECTION $BELLWETHER_REASON; cat; } >> ${dir}/hook`;
    const { it, ask, known } = await crontab(mode, '--on-failure', hook);
    await known('job');
    const { code, stderr } = await ask('schedule', 'run', 'job', '--wait');
    expect([code, stderr]).toEqual([1, expect.stringMatching(/'job' has failed.*exit code 1/)]);
    const output = `a b kept ${dir} 1 5%\nin\nput\n`;
    await expect.poll(() => file('hook'), SOON).toBe(`job failed\n${output}`);
    await expect.poll(() => file('mail').split('\n\n')[1], SOON).toBe(output);
    expect(file('mail')).toMatch(/^-i ops@example.org\n/);
    expect(it.stderr).toMatch(/Z {2}job: in\n.*Z {2}job: put\n/);
    const children = () =>
      readFileSync(`/proc/${it.child.pid}/task/${it.child.pid}/children`, 'utf8');
    await expect.poll(children, SOON).toBe('');
  });

  it('follows edits, keeps the last good file, and lets a run finish at SIGTERM', async () => {
    edit(named('first', 'true'));
    const { it, ask, known } = await crontab(mode);
    const status = async () => (await ask('status', '--strict')).stdout;
    await known('first');
    edit('61 * * * * secret\n');
    await expect.poll(status, SOON).toMatch(/on a: its file has a mistake in line 2/);
    expect((await ask('schedule', 'run', 'first', '--wait')).code).toBe(0);
    edit(named('second', UNTIL_GO));
    await known('second');
    await expect.poll(async () => (await ask('status', '--strict')).code, SOON).toBe(0);
    await ask('schedule', 'run', 'second');
    await expect.poll(() => file('began'), SOON).not.toBe('');
    it.kill('SIGTERM');
    await expect.poll(() => it.stderr, SOON).toContain('begins no more runs');
    writeFileSync(join(dir, 'go'), '');
    expect([await it.ended(60_000), file('finished')]).toEqual([{ code: 0, signal: null }, '\n']);
    expect(it.stderr).toContain("a ran 'second'");
  });

  it('leaves no command running when it is killed', async () => {
    edit(`@every 1s ${UNTIL_GO}`);
    const { it } = await crontab(mode);
    await expect.poll(() => file('began'), SOON).toMatch(/\n/);
    it.kill('SIGKILL');
    await expect.poll(() => isAlive(file('began').trim()), SOON).toBe(false);
  });

  it('exec --schedule passes the output on, and runs --on-failure after the last retry', async () => {
    const flags = ['--election', 'job', '--schedule', NEVER_SOON, '--retries', '1'];
    const hook = ['--on-failure', `cat >> ${dir}/hook; exit 9`];
    const line = [
      '--shell-command',
      'echo "{}"; echo try $BELLWETHER_ATTEMPT > /dev/stderr; exit 3',
    ];
    const { it, ask, known } = await machine(mode, ['exec', ...flags, ...hook, ...line]);
    await known('job');
    expect((await ask('schedule', 'run', 'job', '--wait')).code).toBe(1);
    await expect
      .poll(() => it.stderr, SOON)
      .toContain("--on-failure for 'job' ended with exit code 9");
    expect(file('hook').split('\n').sort()).toEqual(['', 'try 2', '{}']);
    expect([it.lines, it.stderr.match(/^try \d$/gm)]).toEqual([
      [{}, {}],
      ['try 1', 'try 2'],
    ]);
    it.kill('SIGTERM');
    expect((await it.ended(60_000)).code).toBe(0);
  });
});

describe('crontab', { timeout: 180_000 }, () => {
  it('outlasts a restart of its agent, which waits for the run', async () => {
    edit(`@every 1s ${UNTIL_GO}`);
    const { it, agent, startAgent } = await crontab('agent');
    await expect.poll(() => file('began'), SOON).not.toBe('');
    agent.kill('SIGTERM');
    await agent.line('lease', { action: 'waiting', election: 'crontab' });
    writeFileSync(join(dir, 'go'), '');
    expect([(await agent.ended(60_000)).code, file('finished')]).toEqual([0, '\n']);
    startAgent();
    await expect.poll(() => file('finished').length, SOON).toBeGreaterThan(1);
    expect(it.exit).toBe(null);
  });

  it('mails the end of much output, and shows a sendmail that fails', async () => {
    writeFileSync(join(dir, 'no-relay'), '');
    edit(`MAILTO=ops\n${named('loud', 'yes | head -c 200000000; echo the end')}`);
    const { it, ask, known } = await crontab('agent');
    await known('loud');
    expect((await ask('schedule', 'run', 'loud', '--wait')).code).toBe(0);
    await expect
      .poll(async () => (await ask('status')).stdout, SOON)
      .toContain("sendmail for 'loud' ended with exit code 75: no relay");
    expect(file('mail')).toMatch(/\n\n\[the first 199934472 bytes .*\]\n[y\n]+the end\n$/);
    expect(it.stderr).toContain('bytes are left out here');
    expect((await ask('history', 'loud')).stdout).toContain('no relay');
  });

  it.skipIf(process.getuid() !== 0)('runs each line of --system as its user', async () => {
    edit(named('who', 'daemon echo $UID $(id -G) $USER $LOGNAME > who; echo ok > /dev/stderr'));
    const { ask, known } = await crontab('agent', '--system');
    await known('who');
    expect((await ask('schedule', 'run', 'who', '--wait')).code).toBe(0);
    expect(file('who')).toBe(String(execSync('echo $(id -u daemon; id -G daemon) daemon daemon')));
  });

  it('lists its lines without a cluster, and refuses a bad file with all of its bad lines', async () => {
    edit(`CRON_TZ=Asia/Kolkata\n${named('leap', './leap.sh')}0 0 31 2 * off`);
    expect((await run('crontab', join(dir, 'jobs'), '--list')).stdout).toMatch(
      /^LINE +NAME +NEXT +COMMAND\n4 +leap +20\d\d-02-29T03:00:00\+05:30 +\.\/leap\.sh\n5 +off-\w+ +never +off\n$/,
    );
    edit('@reboot x\n@daily y\n* * *\n');
    const { code, stderr } = await run('crontab', join(dir, 'jobs'), '--agent');
    expect([code, stderr.match(/line \d/g)]).toEqual([2, ['line 2', 'line 4']]);
  });
});
