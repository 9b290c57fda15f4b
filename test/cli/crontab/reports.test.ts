import { describe, expect, it } from 'vitest';
import { awaitRun, endingText } from '../../../cli/client/await-run.ts';
import { StartQueue } from '../../../cli/crontab/cluster/start-queue.ts';
import { mailOf } from '../../../cli/crontab/runs/mail.ts';
import { OutputLog, WINDOW_BYTES } from '../../../cli/crontab/runs/output-log.ts';
import { FailureHook } from '../../../cli/exec/failures/failure-hook.ts';
import { OutputTail, TAIL_BYTES } from '../../../cli/exec/failures/output-tail.ts';
import { line, site, tableOf } from './site.ts';

const due = new Date('2027-01-08T03:00:00Z');

describe('output', () => {
  it('keeps a bounded end, of whole characters', () => {
    const tail = new OutputTail();
    for (let i = 0; i < 3_000; i += 1) tail.add(Buffer.from('€'.repeat(100)));
    const [note, text] = String(tail.bytes).split('\n');
    expect(text).toBe('€'.repeat(Math.floor(TAIL_BYTES / 3)));
    expect(note).toBe(`[the first ${900_000 - 3 * text.length} bytes of the output are left out]`);
  });

  it('is logged in whole lines, however it arrives', async () => {
    const lines = [];
    const log = new OutputLog((text) => lines.push(text));
    for (const byte of Buffer.from('grün\r\n\nlast')) log.add(Buffer.from([byte]));
    log.add(Buffer.from('€'.repeat(3_000)));
    await log.flush();
    expect(lines).toEqual(['grün', '', `last${'€'.repeat(2_729)}`, '€'.repeat(271)]);
  });

  it('is logged at a bounded rate, and says what is left out', async () => {
    const lines = [];
    let nowMs = 0;
    const log = new OutputLog(
      (text) => lines.push(text),
      () => nowMs,
    );
    for (let i = 0; i < 100; i += 1) log.add(Buffer.from('y\n'.repeat(30_000)));
    nowMs = 10_000;
    log.add(Buffer.from('later\n'));
    await new Promise(setImmediate);
    expect(lines).toHaveLength(50); // the event loop turns in between
    await log.flush();
    const logged = Math.ceil(WINDOW_BYTES / 101);
    expect(lines.slice(logged)).toEqual([
      expect.stringContaining(`[${6_000_000 - 2 * logged} bytes are left out`),
      'later',
    ]);
  });
});

describe('a mail', () => {
  const mailed = {
    name: 'backup',
    user: 'app',
    node: 'n1',
    due,
    output: Buffer.from('Bcc: x\n.\n'),
  };

  it('has the headers of cron, and the output only as its body', () => {
    const variables = { MAILTO: 'a@example.org, b', MAILFROM: 'cron@example.org' };
    const { args, input } = mailOf({ ...mailed, command: './dump.sh', variables });
    expect(args).toEqual(['-i', '-f', 'cron@example.org', 'a@example.org', 'b']);
    const [head, body] = String(input).split('\n\n');
    expect(head).toContain('To: a@example.org,\n b\nSubject: Cron <app@n1> ./dump.sh\n');
    expect(body).toBe('Bcc: x\n.\n');
    expect(mailOf({ ...mailed, command: 'x', variables: { MAILTO: '' } })).toBe(null);
  });

  it('keeps any command inside its subject', () => {
    const command = `echo grün\rBcc: x ${'😀'.repeat(500)}`;
    const { input } = mailOf({ ...mailed, command, variables: { MAILTO: 'a' } });
    const words = /^Subject: (.*(?:\n .*)*)/m.exec(String(input))[1].split('\n ');
    expect(words.filter((word) => !/^=\?UTF-8\?B\?[\w+/=]{1,63}\?=$/.test(word))).toEqual([]);
    const subject = words.map((word) => Buffer.from(word.slice(10, -2), 'base64')).join('');
    expect(subject).toMatch(/^Cron <app@n1> echo grün\\u000dBcc: x (😀)+$/);
  });
});

describe('--on-failure', () => {
  function hookOf() {
    const sent = [];
    const hook = new FailureHook('page', { send: (errand) => sent.push(errand) }, () => {});
    const run = (outcome, reason = null, attempt = 1) =>
      hook.onLine({ node: 'a', event: 'run', election: 'job', due, outcome, reason, attempt });
    return { hook, sent, run, reasons: () => sent.map(({ env }) => env.BELLWETHER_REASON) };
  }

  it.each([
    ['done', null, 1, []],
    ['failed', null, 1, ['failed']],
    ['failed', 'timeout', 1, ['timeout']],
    ['interrupted', null, 1, []],
    ['interrupted', 'cancelled', 1, []],
    ['skipped', 'cancelled', 1, []],
    ['skipped', 'paused', 0, []],
    ['skipped', 'superseded', 0, []],
    ['skipped', 'superseded', 1, ['superseded']],
    ['skipped', 'too-late', 0, ['too-late']],
    ['skipped', 'given-up', 6, ['given-up']],
    ['skipped', 'at-most-once', 1, ['at-most-once']],
  ])('after %s, %s, attempt %i: %j', (outcome, reason, attempt, expected) => {
    const { run, reasons } = hookOf();
    run(outcome, reason, attempt);
    expect(reasons()).toEqual(expected);
  });

  it('runs once, after the last retry, with its output', () => {
    const { hook, sent, run } = hookOf();
    for (const [attempt, retryMs] of [1_000, 2_000, undefined].entries()) {
      const tail = new OutputTail();
      hook.onAttempt('job', due, tail);
      tail.add(Buffer.from(`try ${attempt}`));
      hook.onLine({ event: 'warning', code: 'job-failed', details: { election: 'job', retryMs } });
      run('failed', null, attempt + 1);
    }
    expect(sent.map(({ input }) => String(input))).toEqual(['try 2']);
    expect(sent[0].env).toMatchObject({
      BELLWETHER_ELECTION: 'job',
      BELLWETHER_DUE: due.toISOString(),
    });
  });
});

describe('schedule run --wait', { tags: 'slow' }, () => {
  async function waitFor(form: string, meanwhile = (_s) => {}, options = {}) {
    const s = await site(options);
    await s.startAll(tableOf(line('job', '0 3 29 2 *', form)));
    const { node, jobs, backend } = s.hostOf('c');
    const dueMs = await s.settle(jobs.calls.run('job', undefined));
    const sources = {
      setTimer: (ms, callback) => backend.setTimer(ms, callback),
      status: () => node.status(),
      history: () => node.history({ name: 'job', limit: 100 }),
    };
    const waiting = awaitRun(sources, 'job', dueMs).then((ending) => [ending, s.runs.length]);
    await s.world.run(1_000);
    meanwhile(s);
    const [ending, attempts] = await s.settle(waiting);
    return [endingText('job', ending).replace("the run of 'job' ", ''), attempts];
  }

  it('gives the outcome of the last attempt', async () => {
    expect(await waitFor('slow')).toEqual(['is done on a', 1]);
    expect(await waitFor('fails', undefined, { retries: 2 })).toEqual([
      'has failed on a: exit code 1',
      3,
    ]);
  });

  it('follows a run to the next machine, or says that it is dropped', async () => {
    const kill = (s) => s.kill('a');
    expect(await waitFor('slow', kill)).toEqual([expect.stringMatching(/^is done on [bc]$/), 2]);
    expect(await waitFor('slow', kill, { guarantee: 'at-most-once' })).toEqual([
      'was skipped: at-most-once',
      1,
    ]);
  });

  it('ends with a cancellation, and outlasts the removal of the line', async () => {
    const cancel = (s) => void s.nodeOf('b').cancelRun('job');
    expect(await waitFor('slow', cancel)).toEqual(['was interrupted on a: cancelled', 1]);
    const remove = (s) => ['a', 'b', 'c'].forEach((name) => s.edit(name, tableOf()));
    expect(await waitFor('slow', remove)).toEqual(['is done on a', 1]);
  });
});

it('lines that are due together start a few at a time, and none waits for ever', async () => {
  const { world, hostOf } = await site();
  const queue = new StartQueue(hostOf('a').backend);
  const [started, stop] = [[], new AbortController()];
  const results = Array.from({ length: 10 }, (_, i) =>
    queue
      .inTurn(i === 4 ? stop.signal : new AbortController().signal, (onStarted) => {
        started.push(onStarted);
        return new Promise(() => {});
      })
      .catch((error) => error),
  );
  stop.abort('lost');
  expect([await results[4], started.length]).toEqual(['lost', 4]);
  started[0]();
  started[0]();
  await world.run(100);
  expect(started).toHaveLength(5);
  await world.run(2_100);
  expect(started).toHaveLength(9);
});
