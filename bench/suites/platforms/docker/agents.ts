import assert from 'node:assert/strict';
import type { Guest } from '../guest.ts';
import { MANUAL, lineOf } from '../manual.ts';
import type { Steps } from '../steps.ts';

const LEASE_S = 2;
const KEY = 'export BELLWETHER_KEY=$(cat /root/key)';
const UP = 'docker compose up --detach --wait';

const ALL_VOTE = `
  (for pid in $(docker inspect --format '{{.State.Pid}}' $(docker ps --quiet)); do
    nsenter --net --target $pid curl -sS --max-time 5 127.0.0.1:7947/voters || exit 1
  done) > voters &&
  ! grep -v '"settled":true.*"total":3' voters && ! grep '"missing"' voters`;

/** Each health check starts Node.js, which takes the emulator several seconds. */
const CHECK_RARELY = `
  { echo FROM bellwether; grep ^HEALTHCHECK clone/deploy/Dockerfile; } |
    sed 's/--interval=[^ ]*/--interval=10m --start-interval=8s/' | docker build --tag bellwether -`;

async function watchJobs(guest: Guest, steps: Steps): Promise<void> {
  await guest.run(': > work.log');
  steps.watch('cat work.log', LEASE_S);
}

/** deploy/Dockerfile and deploy/compose.yaml, by the commands of the guide. */
export async function runFixedAgents(guest: Guest, steps: Steps): Promise<void> {
  const build = lineOf(MANUAL.tryAgents, 'docker build');
  await steps.check('Build `deploy/Dockerfile`', async () => {
    await guest.run(`cd clone; ${build}`, 1_800);
    assert.match(await guest.run('docker run --rm bellwether --licenses'), /^MIT License/);
    const files = await guest.run('docker run --rm --entrypoint find bellwether . -type d');
    assert.doesNotMatch(files, /mutants|directed/);
  });
  await guest.run('systemd-run -Gu jobs bash /root/clone/bench/suites/platforms/docker/jobs.sh');
  await watchJobs(guest, steps);
  await steps.step('`compose.yaml`: `up`', async () => {
    const rest = MANUAL.tryAgents.replace(build, '');
    const output = await guest.run(`cd clone; ${rest}\necho "$BELLWETHER_KEY" > /root/key`);
    assert.match(output, /3 of 3 voters answer/);
  });
  const compose = `${KEY}; docker compose -f clone/deploy/compose.yaml`;
  await steps.step('`compose.yaml`: kill the holder', async () => {
    await guest.run(`${compose} kill ${await steps.holder()}`);
  });
  await guest.run(`${compose} down --volumes`);
  await addVolume(guest, steps, compose);
}

/** Takes the agents of the Compose file without volumes to ours, as the changelog says. */
async function addVolume(guest: Guest, steps: Steps, compose: string): Promise<void> {
  const ours = await guest.run('cat clone/deploy/compose.yaml');
  await guest.write('volatile.yaml', withoutVolumes(ours));
  await watchJobs(guest, steps);
  await steps.step('`compose.yaml` without volumes: `up`', async () => {
    await guest.run(`${KEY}; docker compose -f volatile.yaml up --detach --wait`);
    await guest.run(`${compose} exec -T n1 bellwether saved note --set kept`);
  });
  await steps.step('`compose.yaml`: add the volume, one service at a time', async () => {
    for (const name of ['n1', 'n2', 'n3']) await guest.run(`${compose} up --detach --wait ${name}`);
  });
  await steps.step('`compose.yaml`: `down` and `up`', async () => {
    await guest.run(`${compose} down; ${compose} up --detach --wait`);
    assert.equal(await guest.run(`${compose} exec -T n1 bellwether saved note`), 'kept');
    return 'the saved value is still there';
  });
  await guest.run(`${compose} down --volumes`);
}

const withoutVolumes = (file: string): string =>
  file
    .replace(/BELLWETHER_STATE_DIR: .*/, "BELLWETHER_VOLATILE: 'true'")
    .replace(/^ *volumes: .*/gm, '');

/** deploy/compose.replicas.yaml. A holder's name is the id of its container. */
export async function runReplicas(guest: Guest, steps: Steps): Promise<void> {
  const run = (script: string): Promise<string> =>
    guest.run(`cd clone; ${KEY}; export COMPOSE_FILE=deploy/compose.replicas.yaml\n${script}`);
  const running = async (): Promise<string[]> => (await run('docker ps --quiet')).split('\n');
  const holderAndAnother = async (): Promise<string> => {
    const holder = await steps.holder();
    return `${holder} ${(await running()).find((id) => id !== holder)}`;
  };
  const step = (label: string, script: string, count: number): Promise<void> =>
    steps.step(`Replicas: ${label}`, async () => {
      await run(script);
      // The next fault must meet a cluster that has recovered from this one.
      if (count >= 3) await guest.until('three voters', ALL_VOTE, 90);
      assert.equal((await running()).length, count);
    });
  const saved = (): Promise<string> =>
    guest.run('set -o pipefail; grep ^saved work.log | tail -n 1');

  await guest.run(CHECK_RARELY);
  await watchJobs(guest, steps);
  await step('`up`', UP, 3);
  await step('kill the holder', `docker kill ${await steps.holder()}`, 2);
  await step('start it again', UP, 3);
  const pids = `$(docker inspect --format '{{.State.Pid}}' ${await holderAndAnother()})`;
  await step('two crash, and Docker restarts them', `kill -9 ${pids}; sleep 5`, 3);
  const remove = `docker rm --force ${await holderAndAnother()}`;
  await step('kill two, and start new ones', `${remove}; ${UP}`, 3);
  await step('`restart`', 'docker compose restart', 3);

  const before = await saved();
  await step('scale up to five', `${UP} --scale app=5`, 5);
  await step('scale down to three', `${UP} --scale app=3`, 3);
  const old = await running();
  await step("the guide's deploy", MANUAL.deployReplicas, 3);
  assert.ok(!(await running()).some((id) => old.includes(id)), 'an old container still runs');
  await step('scale down to one', `${UP} --scale app=1`, 1);
  assert.equal(await saved(), before, 'scaling or the deploy has lost the saved value');
  await run('docker compose down');
}
