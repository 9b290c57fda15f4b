import assert from 'node:assert/strict';
import type { Guest } from '../guest.ts';
import type { Steps } from '../steps.ts';
import type { Workload } from './workload.ts';

/** The cluster has no storage class. The fourth volume is for a later step that scales up. */
const VOLUMES = `
for i in 0 1 2 3; do
  install -d -o 1000 /srv/claim-$i
  kubectl apply -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: { name: claim-$i }
spec:
  accessModes: [ReadWriteOnce]
  capacity: { storage: 1Gi }
  hostPath: { path: /srv/claim-$i }
END
done`;

const NOTE = 'bellwether saved note --join 127.0.0.1';

/** Takes a running StatefulSet without volumes to ours, as the changelog says. */
export async function addVolumes(app: Workload, steps: Steps, guest: Guest): Promise<void> {
  const step: Steps['step'] = (label, action) => steps.step(`StatefulSet: ${label}`, action);
  await guest.run(VOLUMES);

  app.hasVolumes = false;
  await step('apply without volumes', async () => {
    await app.rollOut('first');
    await app.exec(`${NOTE} --set kept`);
  });
  app.hasVolumes = true;
  await step('add the volumes, one pod at a time', async () => {
    await assert.rejects(app.apply('first'), /Forbidden/);
    await guest.run(`kubectl delete statefulset ${app.name} --cascade=orphan`);
    await app.apply('first');
    for (const i of [0, 1, 2]) {
      await guest.run(`kubectl delete pod ${app.name}-${i}`);
      await app.settled();
    }
  });
  await step('stop all pods, and start them again', async () => {
    await app.scale(0);
    await app.scale(3);
    assert.equal(await app.exec(NOTE), 'kept');
    return 'the saved value is still there';
  });
}
