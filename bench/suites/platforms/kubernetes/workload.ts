import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { ROOT } from '../../../support/results.ts';
import type { Guest } from '../guest.ts';
import { quoted } from '../host.ts';
import { askPods } from './cluster.ts';
import { type Release, imageOf } from './images.ts';
import { MIN_READY_S, PROBE_S, PROGRESS_S, SEEDS_CACHE_S } from './times.ts';

export interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string; deletionTimestamp?: string };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly {
      readonly containerID?: string;
      readonly ready: boolean;
      readonly restartCount: number;
    }[];
  };
}

/** An operator's actions on one of our manifests: a Service, a controller and a budget. */
export class Workload {
  readonly kind: string;
  readonly name: string;
  /** Set this to false to apply the manifest without that probe. */
  hasReadinessProbe = true;
  /** Set this to false to apply a StatefulSet without its volumes and state directories. */
  hasVolumes = true;
  readonly #replicas: number;
  readonly #service: string;
  readonly #guest: Guest;
  readonly #text: string;

  constructor(guest: Guest, file: string) {
    this.#guest = guest;
    this.#text = readFileSync(join(ROOT, file), 'utf8');
    const [service, controller] = parseAllDocuments(this.#text);
    this.kind = controller!.get('kind') as string;
    this.name = controller!.getIn(['metadata', 'name']) as string;
    this.#replicas = controller!.getIn(['spec', 'replicas']) as number;
    this.#service = service!.getIn(['metadata', 'name']) as string;
  }

  /** Applies the manifest, with no other changes than these. @param key Its name in the secret. */
  async apply(release: Release, key: 'key' | 'wrong' = 'key'): Promise<void> {
    const manifest = this.hasVolumes
      ? this.#text
      : this.#text.replace(/STATE_DIR, value: \S+/, "VOLATILE, value: 'true'");
    const documents = parseAllDocuments(manifest.replace('key: key }', `key: ${key} }`));
    const controller = documents[1]!;
    const container = ['spec', 'template', 'spec', 'containers', 0];
    controller.setIn([...container, 'image'], imageOf(release));
    const setVariable = (name: string, value: string): void =>
      controller.addIn([...container, 'env'], { name, value });
    setVariable('BELLWETHER_PRESET', 'edge');
    if (!this.hasReadinessProbe) controller.deleteIn([...container, 'readinessProbe']);
    if (!this.hasVolumes) {
      controller.deleteIn(['spec', 'volumeClaimTemplates']);
      controller.deleteIn([...container, 'volumeMounts', 1]);
    }
    for (const kind of ['startupProbe', 'readinessProbe']) {
      const probe = [...container, kind];
      if (!controller.hasIn(probe)) continue;
      controller.setIn([...probe, 'periodSeconds'], PROBE_S);
      if (controller.hasIn([...probe, 'initialDelaySeconds']))
        controller.setIn([...probe, 'initialDelaySeconds'], SEEDS_CACHE_S);
    }
    if (this.kind === 'Deployment') {
      if (this.#text.includes('BELLWETHER_MIN_REPLICAS'))
        setVariable('BELLWETHER_SEEDS_CACHE_MS', String(SEEDS_CACHE_S * 1_000));
      controller.setIn(['spec', 'minReadySeconds'], MIN_READY_S);
      controller.setIn(['spec', 'progressDeadlineSeconds'], PROGRESS_S);
    }
    const text = quoted(documents.map(String).join(''));
    await this.#guest.run(`kubectl apply --server-side --force-conflicts -f - <<< ${text}`);
  }

  async rollOut(release: Release): Promise<void> {
    await this.apply(release);
    await this.#guest.run(`kubectl rollout status ${this.kind}/${this.name}`);
    await this.settled();
  }

  async scale(count: number): Promise<void> {
    await this.#guest.run(`kubectl scale ${this.kind}/${this.name} --replicas ${count}`);
    await this.settled(count);
  }

  /** Waits until there are only `count` pods, which are ready. */
  async settled(count = this.#replicas): Promise<void> {
    const isReady = ({ metadata, status }: Pod): boolean =>
      metadata.deletionTimestamp === undefined && status.containerStatuses?.[0]?.ready === true;
    await this.#until(
      `${count} ready pods`,
      (pods) => pods.length === count && pods.every(isReady),
    );
  }

  /** Waits until the container of a pod that is not among `old` has started. */
  async startedBeside(old: readonly Pod[]): Promise<void> {
    const isNew = ({ metadata, status }: Pod): boolean =>
      old.every((pod) => pod.metadata.uid !== metadata.uid) &&
      status.containerStatuses?.[0]?.containerID !== undefined;
    await this.#until('a new pod', (pods) => pods.some(isNew));
  }

  async pods(): Promise<readonly Pod[]> {
    const list = await this.#guest.run(`${askPods(`?labelSelector=app=${this.name}`)} --fail`);
    return (JSON.parse(list) as { items: Pod[] }).items;
  }

  /** Signals process 1 of the pod's container. */
  async signal({ status }: Pod, signal: 'KILL' | 'STOP' | 'CONT'): Promise<void> {
    const id = status.containerStatuses![0]!.containerID!.replace('containerd://', '');
    await this.#guest.run(`ctr --namespace k8s.io tasks kill --signal SIG${signal} ${id}`);
  }

  /** Runs a command in the first pod's container, with its variables. @returns The output. */
  async exec(command: string): Promise<string> {
    const [{ status }] = (await this.pods()) as [Pod];
    const id = status.containerStatuses![0]!.containerID!.replace('containerd://', '');
    return this.#guest.run(`ctr --namespace k8s.io tasks exec --exec-id ask ${id} ${command}`);
  }

  /** Sets off the fault of the release `faulty` in every pod. */
  async crash(): Promise<void> {
    for (const pod of await this.pods()) {
      const volumes = `/var/lib/kubelet/pods/${pod.metadata.uid}/volumes`;
      await this.#guest.run(`touch ${volumes}/kubernetes.io~empty-dir/tmp/crash`);
      await this.signal(pod, 'KILL');
    }
    const isCrashing = ({ status }: Pod): boolean =>
      status.containerStatuses!.every(({ ready, restartCount }) => !ready && restartCount > 0);
    await this.#until('a crash loop', (pods) => pods.every(isCrashing));
  }

  /** Asks for an eviction, as `kubectl drain` does. @returns Whether the budget allows it. */
  async evict({ metadata: { name } }: Pod, deleteOptions: object = {}): Promise<boolean> {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name }, deleteOptions };
    const answer = await this.#guest.run(
      `${askPods(`/${name}/eviction`)} --json ${quoted(JSON.stringify(body))}`,
    );
    const { code } = JSON.parse(answer) as { code: number };
    assert(code === 201 || code === 429, answer);
    return code === 201;
  }

  /**
   * Whether a drain could evict the first pod. Like `kubectl drain`, this asks again after 5 s:
   * the API server also answers 429 if the status of an unready pod changes during the request.
   */
  async allowsDrain(): Promise<boolean> {
    const [pod] = await this.pods();
    const ask = (): Promise<boolean> => this.evict(pod!, { dryRun: ['All'] });
    if (await ask()) return true;
    await this.#guest.run('sleep 5');
    return ask();
  }

  /** The addresses that CoreDNS gives for the Service. */
  async listed(): Promise<readonly string[]> {
    const name = `${this.#service}.default.svc.cluster.local`;
    return (await this.#guest.run(`dig +short @192.0.2.1 ${name}`)).split('\n');
  }

  async #until(what: string, test: (pods: readonly Pod[]) => boolean): Promise<void> {
    for (let tries = 0; !test(await this.pods()); tries += 1) {
      assert(tries < 50, `waited in vain for ${what}`);
      await this.#guest.run('sleep 3');
    }
  }
}
