import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ROOT } from '../../support/results.ts';
import { type Noted, faultsIn, notedIn } from './crontab/due-times.ts';
import type { Guest } from './guest.ts';
import { quoted } from './host.ts';
import { MANUAL } from './manual.ts';
import type { Part } from './part.ts';
import type { Steps } from './steps.ts';
import { copyNewPackage } from './systemd/packages.ts';

const MACHINES = ['n1', 'n2', 'n3'];
const UNIT = 'bellwether-crontab@app';
/** The period in minutes of each job in `app.cron`, by the name that the job logs. */
const MINUTES = {
  ...Object.fromEntries(
    ['job', 'sync', 'clean', 'stage', 'input', 'locked'].map((job) => [job, 1]),
  ),
  ...{ report: 2, backup: 2, 'backed-up': 2 },
};
const APP = `useradd --create-home app; mkdir /home/app/app
  printf '#!/bin/sh\\nnote job\\n' > /home/app/app/job; chmod +x /home/app/app/job`;

const leaderOf = (machine: string): string =>
  `$(machinectl show --value --property Leader ${machine})`;
/** A script for the guest that runs `script` as root on a machine. */
const on = (machine: string, script: string): string =>
  `nsenter --all --target ${leaderOf(machine)} bash -ec ${quoted(`cd /root; ${script}`)}`;

const noted = async (guest: Guest): Promise<Noted[]> =>
  notedIn(await guest.run('cat /srv/seen/runs'));

async function untilWhole(guest: Guest): Promise<void> {
  for (const machine of MACHINES) {
    const isUp = `systemctl is-active ${UNIT} && bellwether status | grep '3 of 3 voters answer'`;
    await guest.until(machine, on(machine, isUp));
  }
}

async function reboot(guest: Guest, machine: string): Promise<void> {
  const before = await guest.run(`echo ${leaderOf(machine)}`);
  await guest.run(`machinectl reboot ${machine}`);
  await guest.until(`the end of ${machine}`, `test ! -e /proc/${before}`);
  await untilWhole(guest);
}

async function install(guest: Guest, steps: Steps): Promise<void> {
  await steps.check('Install the `.deb` on three machines', async () => {
    for (const machine of MACHINES) {
      await guest.until(machine, on(machine, 'systemctl is-active multi-user.target'));
      await guest.run(on(machine, `${APP}\n${MANUAL.installDeb}`));
    }
    assert.equal(await guest.run(on('n1', `systemd-analyze verify ${UNIT}.service`)), '');
  });
  await steps.check("Move a user's crontab of eight lines by the guide", async () => {
    await guest.run(
      `cp crontab/app.cron /srv/seen; ${on('n1', 'crontab -u app /srv/seen/app.cron')}`,
    );
    assert.match(await guest.run(on('n1', MANUAL.saveCrontab)), /^\d+ +backup /m);
    await guest.run(on('n1', 'crontab -u app -r; cp app.cron /srv/seen'));
    for (const machine of MACHINES)
      await guest.run(on(machine, `cp /srv/seen/app.cron .\n${MANUAL.crontabUnit}`));
    await untilWhole(guest);
  });
}

async function rebootInTurn(guest: Guest, steps: Steps): Promise<void> {
  const nowMs = async (): Promise<number> => 1_000 * Number(await guest.run('date +%s'));
  const fromMs = await nowMs();
  const begun = await guest.run('grep -c "^backup " /srv/seen/runs || true');
  await guest.until('a backup', `(($(grep -c "^backup " /srv/seen/runs) > ${Number(begun) || 0}))`);
  const backup = (await noted(guest)).findLast(({ job }) => job === 'backup')!;
  await steps.check('Reboot the active machine during a backup of 40 s', async () => {
    await reboot(guest, backup.machine);
    const ended = (await noted(guest)).findLast(({ job }) => job === 'backed-up');
    assert.deepEqual(ended, { ...backup, job: 'backed-up' });
    return 'the backup finished there';
  });
  const left = new Set(MACHINES).difference(new Set([backup.machine]));
  while (left.size > 0)
    await steps.check('Reboot another machine, a second before a due time', async () => {
      const active = await guest.run(on('n1', 'bellwether leader cron-app'));
      const machine = left.values().find((one) => active.includes(one)) ?? [...left][0]!;
      left.delete(machine);
      await guest.run('sleep $(((119 - $(date +%-S)) % 60))');
      await reboot(guest, machine);
      return active.includes(machine) ? 'it was the active one' : 'it stood by';
    });
  await steps.check('No due time is lost or runs twice', async () => {
    const untilMs = await nowMs();
    await guest.run('sleep 50');
    const all = await noted(guest);
    assert.deepEqual(faultsIn(all, MINUTES, fromMs, untilMs), []);
    assert.match(await guest.run('cat /srv/seen/mail'), /ops@example.org[^]*relay refused: 550/);
    return `${all.filter(({ dueMs }) => dueMs >= fromMs && dueMs <= untilMs).length} notes`;
  });
}

export const crontab: Part = {
  name: 'crontab',
  title: 'A crontab on systemd',
  method:
    'Three containers with their own systemd share the kernel of the guest. Each installs the ' +
    '`.deb` and the crontab by the commands of the guides, with the default timings.',
  async run(guest, steps) {
    await copyNewPackage(guest);
    await guest.copy(join(ROOT, 'deploy/systemd'), ['agent.env'], '/root');
    await guest.copy(join(ROOT, 'bench/suites/platforms'), ['crontab'], '/root');
    await guest.run('new/bellwether keygen > cluster.key; bash crontab/machines.sh', 900);
    const log = `journalctl --no-pager --lines 40 --unit 'bellwether*'; bellwether status`;
    steps.onFailure(['cat /srv/seen/runs', ...MACHINES.map((one) => on(one, log))].join('\n'));
    await install(guest, steps);
    await rebootInTurn(guest, steps);
    return { systemd: await guest.run('systemctl show --value --property Version') };
  },
};
