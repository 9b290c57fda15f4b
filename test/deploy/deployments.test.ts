import { afterEach, describe, expect, it, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { planAgent } from '../../cli/agent/agent-options.ts';
import { agentCommand } from '../../cli/agent/agent.ts';
import { portOf } from '../../src/common/address.ts';
import {
  DEPLOYMENTS,
  type Deployment,
  readDeployFile,
  replicaDeployments,
} from '../support/deployments.ts';

afterEach(() => vi.unstubAllEnvs());

/** Reads the settings as an agent of this deployment does. */
async function planOf({ command, variables }: Deployment): ReturnType<typeof planAgent> {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const agent = agentCommand().action(() => {});
  expect(command[0]).toBe(agent.name());
  await agent.parseAsync(command.slice(1), { from: 'user' });
  return planAgent(agent.opts());
}

describe.each(DEPLOYMENTS)('$file', (deployment) => {
  it('sets only variables that an agent reads', () => {
    const known = agentCommand().options.map(({ envVar }) => envVar);
    const unknown = Object.keys(deployment.variables).filter((name) => !known.includes(name));
    expect(unknown.filter((name) => name !== 'BELLWETHER_KEY')).toEqual([]);
  });

  it('makes all its machines voters that find each other', async () => {
    const { options } = await planOf(deployment);
    expect(options.voters).toEqual(deployment.hostNames);
    expect([deployment.hostNames, deployment.commonNames]).toContainEqual(options.seeds);
  });
});

describe.each(replicaDeployments())('$file', (deployment) => {
  it('makes replicas whose seed lists them all, and leaves them time to stop', async () => {
    const { app, service, variables, commonName } = deployment;
    const known = ['BELLWETHER_KEY', ...agentCommand().options.map(({ envVar }) => envVar)];
    expect(Object.keys(variables).filter((name) => !known.includes(name))).toEqual([]);
    const { options, settings } = await planOf(deployment);
    const { spec } = deployment.deployment ?? {};
    expect(options).toMatchObject({ minReplicas: app?.deploy.replicas ?? spec.replicas });
    expect(options.seeds).toEqual([commonName]);
    // Only Docker's DNS is both complete and without a cache.
    expect([options.seedsListAll, options.seedsCacheMs]).toEqual(
      app ? [true, 0] : [undefined, undefined],
    );
    const graceS = app?.stop_grace_period ?? spec.template.spec.terminationGracePeriodSeconds;
    expect(Number.parseInt(graceS)).toBeGreaterThanOrEqual((5 * settings.election.leaseUs) / 1e6);
    if (service === undefined) return;
    expect(service.spec).toMatchObject({ clusterIP: 'None', publishNotReadyAddresses: true });
    expect(spec.template.metadata.labels).toMatchObject(service.spec.selector);
  });
});

describe.each(['kubernetes.yaml', 'kubernetes.replicas.yaml'])('%s', (file) => {
  const [, workload, budget] = parseAllDocuments(readDeployFile(file)).map((one) => one.toJS());
  const [{ startupProbe, readinessProbe, livenessProbe, env }] =
    workload.spec.template.spec.containers;

  it('halts a rollout at a pod that cannot join, and leaves it time to ask the others', () => {
    expect(startupProbe.httpGet).toEqual({ path: '/rollout', port: 'http' });
    expect(startupProbe.initialDelaySeconds).toBeGreaterThanOrEqual(35);
    expect(startupProbe.timeoutSeconds).toBeGreaterThan(5);
  });

  it('lets a rollout and a drain go on without a quorum', () => {
    expect([readinessProbe.httpGet.path, livenessProbe.httpGet.path]).toEqual(['/live', '/live']);
    expect(budget.spec.unhealthyPodEvictionPolicy).toBe('AlwaysAllow');
  });

  it('stops the next pod only when every DNS cache lists the last new one', () => {
    expect(readinessProbe.initialDelaySeconds).toBeGreaterThanOrEqual(35);
    expect(budget.spec.maxUnavailable).toBe(1);
  });

  it('does not take a pod for dead because DNS has dropped it', () => {
    expect(env.map(({ name }) => name)).not.toContain('BELLWETHER_SEEDS_LIST_ALL');
  });
});

it('the deployments open the ports on which agents listen', async () => {
  const ports = [];
  for (const deployment of DEPLOYMENTS) {
    const { settings, http } = await planOf(deployment);
    ports.push([portOf(settings.bind), portOf(http!)]);
  }
  const [gossip, http] = ports[0]!;
  expect(ports).toEqual(DEPLOYMENTS.map(() => [gossip, http]));
  expect(readDeployFile('Dockerfile')).toContain(`\nEXPOSE ${gossip}/udp ${http}/tcp\n`);

  const compose = parse(readDeployFile('compose.yaml'), { merge: true }) as {
    readonly services: Readonly<Record<string, { readonly ports: readonly string[] }>>;
  };
  for (const service of Object.values(compose.services))
    expect(service.ports).toEqual([expect.stringMatching(new RegExp(`:${http}$`))]);

  const kubernetes = parseAllDocuments(readDeployFile('kubernetes.yaml'));
  for (const path of [
    ['spec', 'ports'],
    ['spec', 'template', 'spec', 'containers', 0, 'ports'],
  ]) {
    const opened = kubernetes.map((document) => document.getIn(path)).find(Boolean);
    expect(JSON.parse(JSON.stringify(opened))).toMatchObject([
      { protocol: 'UDP', [path.length === 2 ? 'port' : 'containerPort']: gossip },
      { protocol: 'TCP', [path.length === 2 ? 'port' : 'containerPort']: http },
    ]);
  }
});

describe.each(['kubernetes.yaml', 'kubernetes.replicas.yaml'])('a rollout of %s', (file) => {
  it('starts no pod beside an old one that has the same state directory', () => {
    const { kind, spec } = parseAllDocuments(readDeployFile(file))[1]!.toJS();
    const variables = spec.template.spec.containers[0].env.map(({ name }) => name);
    const startsFirst = kind === 'Deployment' && spec.strategy?.type !== 'Recreate';
    expect(startsFirst && variables.includes('BELLWETHER_STATE_DIR')).toBe(false);
  });
});
