import assert from 'node:assert/strict';
import type { Guest } from '../guest.ts';
import type { Steps } from '../steps.ts';
import { BASE_IMAGE } from './base-image.ts';

/** The guest's own address in the network of these steps. */
const UPSTREAM = '172.30.0.1';
const PROBE = '172.30.0.10';
const STRANGER = '172.30.0.99';

/** The facts about Docker's resolver on which `seedsListAll` and `seedsCacheMs: 0` rest. */
export async function checkDns(guest: Guest, steps: Steps): Promise<void> {
  const pid = await guest.run(`{
    docker network create --subnet 172.30.0.0/24 dns
    systemd-run --collect --unit upstream dnsmasq --keep-in-foreground --no-resolv --no-hosts \
      --bind-interfaces --listen-address ${UPSTREAM} --host-record stranger,${STRANGER},600
    docker run --detach --name asker --network dns --dns ${UPSTREAM} ${BASE_IMAGE} sleep infinity
    } > /dev/null 2>&1
    docker inspect --format '{{.State.Pid}}' asker`);
  const dig = (words: string): Promise<string> =>
    guest.run(`nsenter --net --target ${pid} dig @127.0.0.11 ${words}`);
  const describe = async (name: string): Promise<string> => {
    const answer = await dig(`+noall +comments +answer ${name}`);
    return `TTL ${/(\d+)\sIN\sA/.exec(answer)![1]}, flags ${/;; flags: (.*?);/.exec(answer)![1]}`;
  };
  const place = `--ip ${PROBE} --network dns --network-alias app`;
  const state = `docker inspect --format '{{.State.Status}}' probe`;
  const check = (what: string, script: string, status: string, isListed: boolean): Promise<void> =>
    steps.check(`DNS: a container that ${what}`, async () => {
      await guest.run(script);
      assert.equal(await dig('+short app'), isListed ? PROBE : '');
      assert.equal(await guest.run(state), status);
      return isListed ? 'listed' : 'not listed';
    });

  await check(
    'is not yet healthy',
    `docker run --detach --name probe ${place} --health-cmd false --health-interval 10s \
      --health-retries 1 ${BASE_IMAGE} bash -c 'trap "echo TERM" TERM; while :; do sleep 1; done'`,
    'running',
    true,
  );
  await steps.check('DNS: a name without a dot that no container has', async () => {
    assert.equal(await dig('+short stranger'), STRANGER);
    return `forwarded (${await describe('stranger')}; Docker's own: ${await describe('app')})`;
  });
  const unhealthy = 'until docker ps | grep unhealthy; do sleep 3; done';
  await check('is unhealthy', unhealthy, 'running', true);
  await check('is paused', 'docker pause probe', 'paused', true);
  const disconnect = 'docker unpause probe; docker network disconnect dns probe';
  await check('is disconnected from the network', disconnect, 'running', false);
  await check(
    'is stopping',
    `docker network connect --ip ${PROBE} --alias app dns probe
    docker stop --time 600 probe &
    until docker logs probe | grep TERM; do sleep 1; done`,
    'running',
    true,
  );
  await check('has been killed', 'docker kill probe; docker wait probe', 'exited', false);
  // The delay doubles with each crash, and is 13 s after the eighth.
  await check(
    'waits for its restart',
    `docker rm probe
    docker run --detach --name probe ${place} --restart always ${BASE_IMAGE} false
    until (($(docker inspect --format '{{.RestartCount}}' probe) >= 8)); do sleep 2; done`,
    'restarting',
    false,
  );
  await guest.run('docker rm --force probe asker; systemctl stop upstream; docker network rm dns');
}
