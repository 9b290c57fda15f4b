import assert from 'node:assert/strict';
import type { Guest } from '../guest.ts';
import { MANUAL } from '../manual.ts';
import type { Steps } from '../steps.ts';

const HOME = '/home/app';
/** Each line, the outcome of its run, and a test of what it has left in the user's home. */
const CRONTAB: readonly (readonly [line: string, outcome: string, test: string])[] = [
  ['echo rows | gzip > backup-$(date +%Y).gz', 'done', 'zcat backup-*.gz | grep rows'],
  ['ls /nowhere &> backup.log', 'failed', 'grep nowhere backup.log'],
  ['cd ~/app/current && ./job >> ~/job.log 2>&1', 'done', 'grep "release 1" job.log'],
  ['(sleep 5; touch finished) > /dev/null 2>&1 &', 'done', 'ls finished'],
  ['bellwether lock database -- touch locked', 'done', 'ls locked'],
];
const DAEMON = `#!/bin/sh
trap 'echo reloaded >> ${HOME}/daemon.log' USR2
echo started >> ${HOME}/daemon.log
while :; do sleep 0.2; done
`;

async function enable(guest: Guest, name: string, settings: string, dropIn: string): Promise<void> {
  await guest.write(`/etc/bellwether/exec/${name}.env`, settings);
  await guest.write(`/etc/systemd/system/bellwether-exec@${name}.service.d/override.conf`, dropIn);
  await guest.run(`systemctl daemon-reload; systemctl start bellwether-exec@${name}`);
}

const remove = (guest: Guest, name: string): Promise<string> =>
  guest.run(`systemctl stop bellwether-exec@${name}
    rm -r /etc/bellwether/exec/${name}.env /etc/systemd/system/bellwether-exec@${name}.service.d`);

/** Needs the agent's unit, with a quorum. */
export async function moveCrontab(guest: Guest, steps: Steps): Promise<void> {
  await guest.run(`id app || useradd --create-home app
    runuser -u app -- sh -ec 'cd ${HOME}; mkdir -p app/releases/1; ln -sfn releases/1 app/current
      printf "#!/bin/sh\\necho release 1\\n" > app/current/job; chmod +x app/current/job'`);
  for (const [i, [line, outcome, test]] of CRONTAB.entries())
    await steps.check(`A crontab's \`${line.replace('|', '\\|')}\``, async () => {
      const name = `cron${i}`;
      const settings = MANUAL.cronSettings.replace(/(?<=SHELL_COMMAND=').*(?=')/, () => line);
      const log = `journalctl --unit bellwether-exec@${name} --output cat`;
      await enable(guest, name, `${settings}BELLWETHER_JSON=true\n`, MANUAL.cronDropIn);
      await guest.until('the schedule', `bellwether schedule run ${name}`, 90);
      await guest.until('the run', `${log} | grep '"event":"run"'`, 90);
      assert.match(await guest.run(log), new RegExp(`"outcome":"${outcome}"`));
      await guest.run(`cd ${HOME}; ${test}`);
      await remove(guest, name);
      await guest.until('its removal', `bellwether schedule remove ${name}`, 90);
    });
  await steps.check('A daemon that reloads at a signal', async () => {
    await guest.write('/usr/local/bin/daemon', DAEMON);
    await guest.run('chmod +x /usr/local/bin/daemon');
    const dropIn = MANUAL.cronDropIn + MANUAL.reloadDropIn;
    await enable(guest, 'daemon', 'COMMAND=/usr/local/bin/daemon\n', dropIn);
    await guest.until('the daemon', `grep started ${HOME}/daemon.log`, 90);
    await guest.run('systemctl reload bellwether-exec@daemon');
    await guest.until('the reload', `grep reloaded ${HOME}/daemon.log`, 90);
    assert.equal(await guest.run(`cat ${HOME}/daemon.log`), 'started\nreloaded');
    await remove(guest, 'daemon');
  });
}
