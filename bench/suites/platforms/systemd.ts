import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ROOT } from '../../support/results.ts';
import type { Guest } from './guest.ts';
import { MANUAL } from './manual.ts';
import type { Part } from './part.ts';
import type { Steps } from './steps.ts';
import { moveCrontab } from './systemd/crontab.ts';
import { EARLIER, copyPackages } from './systemd/packages.ts';

const LEASE_S = 2;
const UNITS = ['bellwether', 'bellwether-exec@mail'];
const DROP_INS = '/etc/systemd/system/bellwether.service.d';
const JOURNAL = 'journalctl --quiet --output cat --cursor-file /root/cursor';

const pidOf = (unit: string): string => `$(systemctl show --value --property MainPID ${unit})`;
/** The commands that the package's scripts advise. */
const adviceIn = (output: string): string =>
  output.match(/^ {2}(systemctl|until) .*/gm)!.join('\n');

/** Leaves nothing of an earlier cluster, and gives the peers this release. */
async function beginWith(release: 'old' | 'new', guest: Guest, steps: Steps): Promise<void> {
  await guest.run(`systemctl stop n2 n3; dpkg --purge bellwether
    rm -rf cursor state /var/lib/bellwether ${DROP_INS}
    systemctl reset-failed; ln -sf ${release}/bellwether peer
    (umask 077; ./peer keygen > cluster.key); cp cluster.key agent.env ${release}
    ${JOURNAL} --lines 1 > /dev/null`);
  steps.watch(JOURNAL, LEASE_S);
}

const allVote = (guest: Guest): Promise<void> =>
  guest.until('three voters', `curl -sS 127.0.0.1:7947/status | grep '3 of 3 voters answer'`, 90);

/** Shows that n1's units can do the work, and leaves it there for the next fault. */
async function moveWorkHere(guest: Guest, steps: Steps): Promise<void> {
  await allVote(guest);
  await steps.working();
  if ((await steps.holder()) === 'n1') return;
  await guest.run('systemctl stop n2');
  await guest.until('work on n1', `journalctl --lines 3 | grep ': work .* n1 '`, 60);
  await guest.run('systemctl start n2');
  await allVote(guest);
  assert.equal(await steps.holder(), 'n1');
}

async function install(guest: Guest, steps: Steps): Promise<void> {
  await beginWith('new', guest, steps);
  await steps.check('Install: the agent answers as soon as the unit has started', async () => {
    // Unlike our commands, curl does not wait for an agent.
    await guest.run(`cd new; ${MANUAL.installDeb}\ncurl -fsS http://127.0.0.1:7947/members`);
    assert.match(await guest.run('bellwether status || true'), /of 3 voters (answer|can vote)/);
    assert.equal(await guest.run(`systemd-analyze verify ${UNITS.join('.service ')}.service`), '');
    assert.equal(await guest.run('man --warnings bellwether > page; grep -qe --voters page'), '');
  });
  await steps.check('A comment behind a value fails the start, with the cause', async () => {
    const output = await guest.run(`
      echo 'BELLWETHER_STATE_DIR=/var/lib/bellwether # kept' >> /etc/bellwether/agent.env
      systemctl restart bellwether && exit 1
      journalctl --unit bellwether --lines 20
      cp agent.env /etc/bellwether/; systemctl restart bellwether`);
    assert.match(output, /BELLWETHER_STATE_DIR .*comment/);
  });
  await steps.step('`bellwether-exec@`', async () => {
    await guest.run(`systemctl start n2 n3; ${MANUAL.execUnit}`);
    await moveWorkHere(guest, steps);
  });
  await moveCrontab(guest, steps);
  for (const unit of UNITS)
    for (const [what, kill] of [
      ['the main process', `kill -9 ${pidOf(unit)}`],
      ['all processes', `systemctl kill --signal KILL ${unit}`],
    ])
      await steps.step(`\`kill -9\` of ${what} of \`${unit}\``, async () => {
        await guest.run(kill!);
        await moveWorkHere(guest, steps);
      });
  await steps.step("`exec` in place of the agent, by the guide's drop-in", async () => {
    const dropIn = MANUAL.execDropIn.replace('--election worker', '--election mail');
    await guest.write(`${DROP_INS}/override.conf`, dropIn);
    await guest.run('systemctl stop bellwether-exec@mail; systemctl daemon-reload');
    await guest.run('systemctl restart bellwether', 30);
    await guest.until('a quorum', 'curl -fsS http://127.0.0.1:7947/health');
    await guest.run('systemctl stop n2');
  });
}

async function upgrade(guest: Guest, steps: Steps): Promise<void> {
  await beginWith('old', guest, steps);
  await steps.step(`Install ${EARLIER.version} in a new cluster`, async () => {
    // The guide names the present release, and that folder has only the earlier one.
    const installOld = MANUAL.installDeb.replace(/(?<=bellwether_)[^_]+/, '*');
    await guest.run(`systemctl start n2 n3; cd old; ${installOld}${MANUAL.execUnit}`);
    await moveWorkHere(guest, steps);
  });
  await steps.step(`Upgrade from ${EARLIER.version}, one machine at a time`, async () => {
    const pids = `echo ${UNITS.map(pidOf).join(' ')}`;
    const before = await guest.run(pids);
    const output = await guest.run('dpkg --install new/*.deb');
    assert.equal(await guest.run(pids), before, 'the upgrade has restarted a unit');
    await guest.run(adviceIn(output));
    for (const unit of UNITS) await guest.run(`cmp /proc/${pidOf(unit)}/exe new/bellwether`);
    await guest.run('ln -sf new/bellwether peer');
    for (const peer of ['n2', 'n3']) {
      await steps.working();
      await allVote(guest);
      await guest.run(`systemctl restart ${peer}`);
    }
  });
  // The guest's clock catches up with the host's at a reboot, so it cannot measure this pause.
  await steps.check('Reboot, of all three at once', async () => {
    await guest.reboot();
    await moveWorkHere(guest, steps);
    await steps.working();
  });
}

async function remove(guest: Guest, steps: Steps): Promise<void> {
  const hasLeft = async (): Promise<void> => {
    assert.equal(await guest.run(`systemctl list-units --no-legend 'bellwether*'`), '');
    await guest.run('ls /var/lib/bellwether/*.journal; test ! -e /usr/bin/bellwether');
    assert.equal(await guest.run('pgrep --full "job[.]sh n1" || true'), '');
  };
  await steps.step('Remove', async () => {
    await guest.run('apt-get remove --yes bellwether; ls /etc/bellwether/{cluster.key,agent.env}');
    await hasLeft();
  });
  await steps.step('Install again', async () => {
    await guest.run(adviceIn(await guest.run('dpkg --install new/*.deb')));
    await moveWorkHere(guest, steps);
  });
  await steps.step('Purge', async () => {
    await guest.run('apt-get purge --yes bellwether');
    assert.equal(await guest.run(`find /etc -name 'bellwether*'`), '');
    await hasLeft();
  });
}

export const systemd: Part = {
  name: 'systemd',
  title: 'On systemd',
  method:
    'The guest is the voter n1. It installs the `.deb` by the commands of the guides, with the ' +
    'sample `agent.env` and the default timings. The other voters are network namespaces that ' +
    'run the executable: n2 competes for the job, and n3 is a witness. If a fault moves the ' +
    "work to n2, that stops for a moment, so that n1's units must take it back.",
  async run(guest, steps) {
    const here = join(ROOT, 'bench/suites/platforms');
    await copyPackages(guest);
    await guest.copy(join(ROOT, 'deploy/systemd'), ['agent.env'], '/root');
    await guest.copy(here, ['job.sh'], '/usr/local/bin');
    await guest.copy(here, ['systemd/peers.sh'], '/root');
    await guest.run('bash systemd/peers.sh');
    steps.onFailure(`journalctl --lines 2000 | grep -v ': work ' | tail -n 70; bellwether status`);
    await install(guest, steps);
    await upgrade(guest, steps);
    await remove(guest, steps);
    return { systemd: await guest.run('systemctl show --value --property Version') };
  },
};
