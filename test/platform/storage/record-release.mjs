// Lets a built release write its state directories into a folder. `npm run record-release` runs it,
// and packs them into `released/VERSION.tar.gz`:
//   node test/platform/storage/record-release.mjs VERSION dist/index.js FOLDER
// The nodes of one cluster share a directory there. `term.txt` is the last term that a leader had.
// A directory that exists is left as it is.
import { execFile } from 'node:child_process';
import { Socket } from 'node:dgram';
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { storedValue } from './stored-value.mjs';

const [release, library, folder] = process.argv.slice(2);
const { createNode } = await import(pathToFileURL(resolve(library)).href);
const voters = ['n1', 'n2', 'n3'];

/** @param options For all nodes, and in `each` for single ones. */
async function record(story, count, { each = {}, ...options }, act) {
  const stateDir = join(folder, `${release}-${story}`);
  if (existsSync(stateDir)) return;
  const nodes = [];
  for (let i = 1; i <= count; i += 1) {
    const seeds = nodes.map((node) => node.self.address);
    const common = { cluster: 'shop', bind: '127.0.0.1:0', stateDir, seeds };
    nodes.push(await createNode({ name: `n${i}`, ...common, ...options, ...each[`n${i}`] }));
  }
  await (await nodes[0].campaign('job')).release();
  await act(nodes);
  const lease = await nodes[0].campaign('job');
  writeFileSync(join(stateDir, 'term.txt'), `${lease.term}\n`);
  await lease.release();
  await sleep(2_000);
  await Promise.all(nodes.map((node) => node.close()));
}

/** Leaves each kind of record that a schedule has. `schedules.json` holds them as they were saved. */
async function runSchedules(nodes) {
  const jobs = {
    done: () => {},
    failed: () => Promise.reject(new Error('the job fails')),
    interrupted: ({ signal }) => sleep(60_000, null, { signal }),
  };
  const stop = new AbortController();
  const options = { timeZone: 'Europe/Berlin', signal: stop.signal };
  const ended = Object.entries(jobs).map(([name, job]) =>
    nodes[0].schedule(name, '* * * * * *', job, options),
  );
  ended.push(nodes[0].schedule('waiting', '0 0 29 2 *', nothing, options));
  await sleep(5_500 - (Date.now() % 1_000)); // between two due times, so that no run is left open
  stop.abort();
  await Promise.allSettled(ended);
  await sleep(1_000); // n1 may not have been among the voters that a save has waited for
  const journal = join(folder, `${release}-schedules`, 'shop.n1.journal');
  const records = {};
  for (const name of [...Object.keys(jobs), 'waiting']) records[name] = storedValue(journal, name);
  const file = join(folder, `${release}-schedules`, 'schedules.json');
  writeFileSync(file, `${JSON.stringify(records, null, 2)}\n`);
}

/** Leaves each kind of control, and a cordon. `controls.json` holds the controls as they were saved. */
async function controlSchedules([n1, , n3]) {
  const stop = new AbortController();
  const jobs = {
    paused: nothing,
    'paused-until': nothing,
    requested: ({ signal }) => sleep(60_000, null, { signal }),
  };
  const ended = Object.entries(jobs).map(([name, job]) =>
    n1.schedule(name, '* * * * * *', job, { signal: stop.signal }),
  );
  await sleep(2_500);
  await n1.pauseSchedule('paused', { reason: 'größe "0.4"' });
  await n1.pauseSchedule('paused-until', { forMs: 3_600_000 });
  // The request stays, because the run before it never ends.
  await n1.runSchedule('requested');
  stop.abort();
  await Promise.allSettled(ended);
  const controls = {};
  for (const name of Object.keys(jobs)) {
    const lease = await n1.campaign(`~controls/${name}`);
    controls[name] = await lease.saved();
    await lease.release();
  }
  await n3.cordon({ reason: 'new disk' });
  const file = join(folder, `${release}-controls`, 'controls.json');
  writeFileSync(file, `${JSON.stringify(controls, null, 2)}\n`);
}

/** Leaves notes of several kinds. `history.json` holds the entries that the release made of them. */
async function makeHistory([n1, n2]) {
  const stop = new AbortController();
  const job = ({ due }) => {
    if (due.getSeconds() % 2 === 0) throw new Error('größe "0.6"');
  };
  const options = { signal: stop.signal, guarantee: 'at-most-once' };
  const ended = [n1, n2].map((node) => node.schedule('nightly', '* * * * * *', job, options));
  await sleep(5_500);
  await n1.pauseSchedule('nightly', { reason: 'migration' });
  stop.abort();
  await Promise.allSettled(ended);
  await n1.removeSchedule('nightly');
  await sleep(2_000);
  const { entries } = await n1.history({ name: 'nightly' });
  const file = join(folder, `${release}-history`, 'history.json');
  writeFileSync(file, `${JSON.stringify(entries, null, 2)}\n`);
}

/** Leaves the report of a job whose only candidate has crashed. */
async function abandonJob([n1, n2]) {
  const job = () => sleep(1_000).then(() => Promise.reject(new Error('the job fails')));
  await Promise.allSettled([n2.lead('mailer', job, { onError: 'throw' })]);
  while ((await n1.status()).brokenJobs.length === 0) await sleep(1_000);
}

/** Leaves the record of an interval that has not been due yet. */
async function awaitInterval([n1]) {
  const options = { timeZone: 'Europe/Berlin', signal: AbortSignal.timeout(2_500) };
  await n1.schedule('payroll', '@every 14d from 2032-01-05T09:00+01:00', nothing, options);
}

/** Leaves notes of lost contact, and the jobs of n1. `history.json` holds the entries of contact. */
async function rebootSwitch([n1]) {
  await n1.lead('mailer', nothing, { signal: AbortSignal.timeout(2_000) });
  const send = Reflect.get(Socket.prototype, 'send');
  Socket.prototype.send = (...args) => process.nextTick(args.at(-1), null);
  await sleep(15_000);
  Socket.prototype.send = send;
  await sleep(10_000);
  const { entries } = await n1.history({ all: true });
  const contact = entries.filter(({ kind }) => kind === 'contact');
  const file = join(folder, `${release}-contact`, 'history.json');
  writeFileSync(file, `${JSON.stringify(contact, null, 2)}\n`);
}

/**
 * Leaves the checkpoint of a run, and the notes of an operator who has set one value and deleted
 * another. `history.json` holds the entries of those notes.
 */
async function keepCheckpoints([n1]) {
  const stop = new AbortController();
  const job = ({ save }) => save('größe "0.11"').then(() => stop.abort());
  await n1.schedule('orders', '* * * * * *', job, { signal: stop.signal });
  await n1.withLock('export', (lease) => lease.save('row 7'));
  const main = resolve(library, '../cli/main.js');
  const saved = [main, 'saved', '--cluster', 'shop', '--join', n1.self.address];
  await promisify(execFile)(process.execPath, [...saved, 'import', '--set', 'row 5000']);
  await promisify(execFile)(process.execPath, [...saved, 'export', '--delete']);
  await sleep(2_000);
  const { entries } = await n1.history({ all: true });
  const repairs = entries.filter(({ kind }) => kind === 'saved');
  const file = join(folder, `${release}-checkpoint`, 'history.json');
  writeFileSync(file, `${JSON.stringify(repairs, null, 2)}\n`);
}

/** Leaves the due time of a request that has run. `request.json` holds it, and the controls. */
async function runRequest([n1]) {
  const stop = new AbortController();
  let dueMs;
  const job = ({ due }) => void (dueMs = due.getTime());
  const ended = n1.schedule('report', '0 0 29 2 *', job, { signal: stop.signal });
  await sleep(2_500);
  await n1.runSchedule('report');
  await sleep(2_500);
  stop.abort();
  await ended;
  const controls = await n1.withLock('~controls/report', (lease) => lease.saved());
  const file = join(folder, `${release}-request`, 'request.json');
  writeFileSync(file, `${JSON.stringify({ dueMs, controls }, null, 2)}\n`);
}

/** Leaves journals of format 4. `values.json` holds what was saved last under each name. */
async function saveLongValues([n1]) {
  const values = {
    shortest: 'x'.repeat(257),
    longest: 'größe\n'.repeat(512),
    shortened: 'größe',
    deleted: null,
  };
  for (const [name, text] of Object.entries(values))
    await n1.withLock(name, async ({ save, deleteSaved }) => {
      await save('before'.repeat(100));
      await (text === null ? deleteSaved() : save(text));
    });
  const file = join(folder, `${release}-long-values`, 'values.json');
  writeFileSync(file, `${JSON.stringify(values, null, 2)}\n`);
}

/** Leaves the records of a crontab's lines, and their roster. `lines.json` holds their names. */
async function runCrontab([n1]) {
  const dir = join(folder, `${release}-crontab`);
  writeFileSync(join(dir, 'jobs.cron'), '0 0 29 2 * echo kept\n0 0 29 2 * echo removed\n');
  const main = resolve(library, '../cli/main.js');
  const node = ['--cluster', 'shop', '--name', 'n4', '--bind', '127.0.0.1:0'];
  const flags = [
    ...node,
    '--join',
    n1.self.address,
    '--voters',
    voters.join(),
    '--election',
    'cron',
  ];
  const running = promisify(execFile)(process.execPath, [main, 'crontab', 'jobs.cron', ...flags], {
    cwd: dir,
  });
  let names = null;
  while (names === null) names = await sleep(2_000).then(() => n1.saved('cron/lines-0'));
  await sleep(2_000);
  running.child.kill();
  await running;
  writeFileSync(join(dir, 'lines.json'), `${JSON.stringify(names.split(' '))}\n`);
}

/** Only n1 and n2 grant the lease of n2, and the ceiling of n1 is not its own lease. */
const MIXED_LEASES = { n1: { leaseMs: 1_000, maxLeaseMs: 3_000 }, n2: { leaseMs: 3_000 } };

async function saveNote([, n2]) {
  const lease = await n2.campaign('note');
  await lease.save('größe');
  await lease.release();
}

const nothing = () => {};
const replace = ([n1]) => n1.changeVoters({ replace: { n3: 'n4' } });

await record('changed', 4, { voters }, async (nodes) => {
  const texts = [
    ['note', 'größe "0.2"\n'],
    ['long', 'x'.repeat(256)],
    ['blank', ''],
  ];
  for (const [name, text] of texts) {
    const lease = await nodes[1].campaign(name);
    await lease.save('before');
    await lease.save(text);
    await lease.release();
  }
  const reader = await nodes[1].campaign('read');
  await reader.saved();
  await reader.release();
  await replace(nodes);
  await nodes[2].close();
});
await record('schedules', 3, { voters }, runSchedules);
await record('controls', 3, { voters }, controlSchedules);
await record('process', 3, { voters, releaseOnExit: true, crashDrainMs: 150 }, saveNote);
await record('mixed-leases', 3, { voters, each: MIXED_LEASES }, saveNote);
await record('history', 3, { voters }, makeHistory);
await record('jobs', 3, { voters }, abandonJob);
await record('interval', 3, { voters }, awaitInterval);
// The story replaces `send`, which does not reach another thread.
await record('contact', 5, { voters, maxBlockMs: false }, rebootSwitch);
await record('checkpoint', 3, { voters }, keepCheckpoints);
await record('request', 3, { voters }, runRequest);
await record('long-values', 3, { voters }, saveLongValues);
await record('crontab', 3, { voters }, runCrontab);
