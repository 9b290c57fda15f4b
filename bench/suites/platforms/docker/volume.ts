import assert from 'node:assert/strict';
import type { Guest } from '../guest.ts';
import type { Steps } from '../steps.ts';

const LEASE_S = 2;
const LOGS = '/var/lib/docker/containers/*/*-json.log';

/** An only voter, whose state directory lies on a volume. */
const COMPOSE = `
name: volume
services:
  app:
    image: bellwether
    pull_policy: never
    command: [exec, --election, worker, --, bash, /job.sh]
    environment:
      BELLWETHER_NAME: app
      BELLWETHER_VOTERS: app
      BELLWETHER_STATE_DIR: /home/node/state
      BELLWETHER_INSECURE: 'true' # nobody else is on its network
    healthcheck: { disable: true }
    volumes: ['state:/home/node', '/root/clone/bench/suites/platforms/job.sh:/job.sh:ro']
volumes: { state: {} }
`;

/** Second containers of one node on its volume. A holder's name is the id of its container. */
export async function shareVolume(guest: Guest, steps: Steps): Promise<void> {
  const compose = 'docker compose --file volume.yaml';
  await guest.write('volume.yaml', COMPOSE);
  steps.watch(`grep -hoE 'work [0-9.]+ [^ ]+ [0-9]+' ${LOGS} || true`, LEASE_S);

  await steps.step('One volume: `up`', async () => {
    await guest.run(`${compose} up --detach`);
  });
  await steps.step('One volume: `docker compose run` beside the service', async () => {
    const holder = await steps.holder();
    const output = await guest.run(`${compose} run --rm -T app || echo "exit code $?"`);
    assert.match(output, /waits up to 90 s.*\(ERR_STATE\).*exit code 1$/s);
    assert.equal(await steps.holder(), holder);
    return 'the command waits and fails; the service goes on';
  });
  await steps.step('One volume: start a successor, then stop the old container', async () => {
    const old = await steps.holder();
    await guest.run(`${compose} up --detach --no-recreate --scale app=2`);
    await guest.until('the successor to wait', `grep -q 'waits up to 90 s' ${LOGS}`);
    assert.equal(await steps.holder(), old);
    await guest.run(`docker stop ${old}`);
    return 'the successor waits, and then takes over';
  });
  await steps.check('A state directory without a volume', async () => {
    const inLayer = '--env BELLWETHER_STATE_DIR=/tmp/state';
    const run = `${compose} run --rm -T ${inLayer} app agent 2>&1 || echo "exit code $?"`;
    assert.match(await guest.run(run), /on an overlay.*exit code 2$/s);
    return 'the node refuses to start';
  });
  await guest.run(`${compose} down --volumes --remove-orphans`);
}
