import assert from 'node:assert/strict';
import type { Guest } from './guest.ts';
import { VERSIONS, startCluster } from './kubernetes/cluster.ts';
import { imageOf, loadImages } from './kubernetes/images.ts';
import {
  DNS_CACHE_S,
  LEASE_S,
  MIN_READY_S,
  PROBE_S,
  PROGRESS_S,
  SEEDS_CACHE_S,
} from './kubernetes/times.ts';
import { addVolumes } from './kubernetes/claims.ts';
import { VOLUME_MANIFEST, shareVolume } from './kubernetes/volume.ts';
import { Workload } from './kubernetes/workload.ts';
import type { Part } from './part.ts';
import type { Steps } from './steps.ts';

/** Longer than CoreDNS keeps an answer. */
const PAST_CACHE_S = 2 * DNS_CACHE_S;

/** Judges the job of these pods from now on. */
function watch({ name }: Workload, steps: Steps): void {
  // A log that has not changed since the last reading but one has nothing new.
  steps.watch(
    `[ -e read-1 ] || touch --date @0 read-1 read-2
    mv read-2 read-3; mv read-1 read-2; touch read-1
    find logs -name '${name}-*' -newer read-3 -exec cut -d ' ' -f 4- {} + | sed -n '/^work /p'`,
    LEASE_S,
  );
}

async function checkWrongKey(app: Workload, guest: Guest): Promise<string> {
  const before = await app.pods();
  await app.apply('first', 'wrong');
  await app.startedBeside(before);
  await guest.run(`sleep ${SEEDS_CACHE_S + 5 * PROBE_S}`);
  const states = (await app.pods()).map(({ metadata, status }) => {
    const age = before.some((pod) => pod.metadata.uid === metadata.uid) ? 'old' : 'new';
    const { ready, restartCount } = status.containerStatuses![0]!;
    assert(age === 'old' || restartCount === 0, 'the new pod has crashed');
    return `${age} ${ready && metadata.deletionTimestamp === undefined ? 'ready' : 'unready'}`;
  });
  // A StatefulSet stops a pod before it starts the successor.
  const kept = before.slice(app.kind === 'StatefulSet' ? 1 : 0);
  assert.deepEqual(states.sort(), ['new unready', ...kept.map(() => 'old ready')]);
  return 'the rollout stops at one pod';
}

/** The steps that both manifests must pass. */
async function operate(app: Workload, steps: Steps, guest: Guest): Promise<void> {
  const step: Steps['step'] = (label, action) => steps.step(`${app.kind}: ${label}`, action);
  await step('roll out a wrong key', () => checkWrongKey(app, guest));
  await step('roll out a release', () => app.rollOut('faulty'));
  await step('it crashes in all pods; roll out a fix', async () => {
    await app.crash();
    assert(await app.allowsDrain(), 'the budget blocks a drain');
    await app.rollOut('fixed');
  });
  await step('evict the holder', async () => {
    const [name, pods] = [await steps.holder(), await app.pods()];
    const holder = pods.find(({ metadata }) => metadata.name === name)!;
    const other = pods.find((pod) => pod !== holder)!;
    assert(await app.evict(holder), 'the budget refuses the first eviction');
    assert(!(await app.evict(other)), 'the budget allows two evictions at once');
    await app.settled();
    return 'passed; a second eviction must wait';
  });
  await step('scale to 4', () => app.scale(4));
  await step('scale to 2', () => app.scale(2));
}

async function checkDns(app: Workload, guest: Guest): Promise<string> {
  const pod = (await app.pods())[0]!;
  // While tini is stopped, it does not pass SIGTERM on, and the replica keeps running.
  await app.signal(pod, 'STOP');
  assert(await app.evict(pod, { gracePeriodSeconds: 120 }), 'the budget refuses the eviction');
  await guest.run(`sleep ${PAST_CACHE_S}`);
  const listed = await app.listed();
  const later = (await app.pods()).find(({ metadata }) => metadata.uid === pod.metadata.uid);
  assert(later?.metadata.deletionTimestamp, 'the pod is not terminating');
  assert(listed.includes(pod.status.podIP!), `DNS lists only ${listed.join()}`);
  await app.signal(pod, 'CONT');
  await app.settled(2);
  return `DNS still lists it after ${PAST_CACHE_S} s`;
}

/** Shows that the step with the crashing release can fail: 0.5 asked for a quorum in its probe. */
async function checkDeadEnd(old: Workload, steps: Steps): Promise<string> {
  await old.crash();
  assert(!(await old.allowsDrain()), 'the budget allows a drain');
  await assert.rejects(old.rollOut('fixed'), /exceeded its progress deadline/);
  const fixed = (await old.pods()).filter(
    ({ spec }) => spec.containers[0]!.image === imageOf('fixed'),
  );
  assert.deepEqual(
    fixed.map(({ status }) => status.containerStatuses?.[0]?.restartCount),
    [0],
  );
  await assert.rejects(steps.working(4 * LEASE_S), /the work has not come back/);
  return 'fails as expected: the rollout stops at one pod, nobody works, and evictions are refused';
}

export const kubernetes: Part = {
  name: 'kubernetes',
  title: 'Kubernetes',
  method: `One node runs the API server, the scheduler, the controllers that the manifests need, the kubelet with containerd, and CoreDNS with a cache of ${DNS_CACHE_S} s. The image has our command line and entry point on Debian, and runs the job under \`exec\`. The manifests differ from ours in the image's name and in their times: the preset is \`edge\`, \`seedsCacheMs\` and the delays of the startup and readiness probes are ${SEEDS_CACHE_S} s, their period is ${PROBE_S} s, \`minReadySeconds\` is ${MIN_READY_S}, and \`progressDeadlineSeconds\` is ${PROGRESS_S}.`,
  programs: { micromamba: 'conda-forge' },
  machine: { memoryMb: 6_144 },

  async run(guest, steps) {
    steps.onFailure(`journalctl --no-pager --lines 20 --unit 'k8s-*'
      kubectl get pods --output wide; kubectl events | tail -n 20
      for log in $(ls -t logs/* | head -n 6); do echo $log; grep -v ' F work ' $log | tail; done`);
    await steps.check('Start the cluster', () => startCluster(guest));
    await steps.check('Load the images', () => loadImages(guest));

    const old = new Workload(guest, 'bench/suites/platforms/kubernetes/deployment-0.5.yaml');
    watch(old, steps);
    await steps.step("0.5's Deployment: apply", () => old.rollOut('faulty'));
    await steps.check("0.5's Deployment: it crashes in all pods; roll out a fix", () =>
      checkDeadEnd(old, steps),
    );

    const replicas = new Workload(guest, 'deploy/kubernetes.replicas.yaml');
    await steps.step('Deployment: apply over that', () => replicas.rollOut('first'));
    await operate(replicas, steps, guest);
    await steps.step('Deployment: a pod is slow to terminate', () => checkDns(replicas, guest));
    await replicas.scale(0);

    const voters = new Workload(guest, 'deploy/kubernetes.yaml');
    watch(voters, steps);
    await addVolumes(voters, steps, guest);
    await operate(voters, steps, guest);
    await voters.scale(0);

    const alone = new Workload(guest, VOLUME_MANIFEST);
    watch(alone, steps);
    await shareVolume(alone, steps, guest);

    const containerd = await guest.run("containerd --version | cut -d ' ' -f 3");
    return { ...VERSIONS, containerd };
  },
};
