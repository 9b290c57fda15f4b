import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../support/results.ts';
import type { Guest } from '../guest.ts';
import { cached, onHost, quoted } from '../host.ts';
import { DNS_CACHE_S } from './times.ts';

export const VERSIONS = { Kubernetes: '1.34.3', CoreDNS: '1.8.4' };

const PODS = 'https://127.0.0.1:6443/api/v1/namespaces/default/pods';
const PROGRAMS = 'kube-apiserver kube-controller-manager kube-scheduler kubelet kubectl coredns';

/** Starts the cluster and gives it two keys, unless a kept guest has it already. */
export async function startCluster(guest: Guest): Promise<void> {
  if ((await guest.run('[ -e .kube/started ] || echo new')) !== 'new') return;
  const install = `micromamba create --yes --prefix ./conda --override-channels -c conda-forge \
    kubernetes-{server,client}=${VERSIONS.Kubernetes} coredns=${VERSIONS.CoreDNS}`;
  const folder = await cached('kubernetes', install, (draft) => onHost(install, draft));
  await guest.copy(join(folder, 'conda/bin'), PROGRAMS.split(' '), '/usr/local/bin');
  const script = readFileSync(join(ROOT, 'bench/suites/platforms/kubernetes/start.sh'), 'utf8');
  await guest.run(`DNS_CACHE_S=${DNS_CACHE_S}\n${script}`);
  const keys = ['key', 'wrong'].map(
    (name) => `--from-literal=${name}=${randomBytes(32).toString('base64url')}`,
  );
  await guest.run(`kubectl create secret generic bellwether ${keys.join(' ')}`);
}

/** A command that asks the API about pods, and starts far more quickly than kubectl. */
export const askPods = (rest: string): string => `curl --config .kube/curl ${quoted(PODS + rest)}`;
