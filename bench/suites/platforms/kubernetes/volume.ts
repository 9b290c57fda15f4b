import assert from 'node:assert/strict';
import type { Guest } from '../guest.ts';
import type { Steps } from '../steps.ts';
import { imageOf } from './images.ts';
import type { Workload } from './workload.ts';

export const VOLUME_MANIFEST = 'bench/suites/platforms/kubernetes/deployment-volume.yaml';

const RECREATE = '{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}';

/** Rolling updates of an only voter, whose old and new pod share a volume. */
export async function shareVolume(app: Workload, steps: Steps, guest: Guest): Promise<void> {
  const step: Steps['step'] = (label, action) => steps.step(`One volume: ${label}`, action);
  await guest.run('install -d -o 1000 /srv/volume');

  app.hasReadinessProbe = false;
  await step('apply', () => app.rollOut('first'));
  await step('a rolling update without a readiness probe', () => app.rollOut('fixed'));

  app.hasReadinessProbe = true;
  await step('a rolling update with a readiness probe', async () => {
    const holder = await steps.holder();
    await assert.rejects(app.rollOut('first'), /exceeded its progress deadline/);
    const next = (await app.pods()).find(({ metadata }) => metadata.name !== holder)!;
    await guest.run(`grep 'make the deploy stop the old one first' logs/${next.metadata.name}_*`);
    assert.equal(await steps.holder(), holder);
    return 'the rollout stalls, and the new pod says why; the old pod goes on';
  });
  await step('set the strategy `Recreate`', async () => {
    await guest.run(`kubectl patch deployment ${app.name} --type merge --patch '${RECREATE}'`);
    await app.settled();
    const [pod] = await app.pods();
    assert.equal(pod!.spec.containers[0]!.image, imageOf('first'));
    return 'the stalled rollout finishes';
  });
  await step('an update with `Recreate` and a readiness probe', () => app.rollOut('fixed'));
}
