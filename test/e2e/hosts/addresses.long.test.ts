import { afterEach, beforeEach, expect, it } from 'vitest';
import { type Host, Lan, needsHosts } from '../../support/hosts.ts';
import { type Started, endAll } from '../../support/processes.ts';

let lan: Lan;
beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
});
afterEach(async () => {
  await endAll();
  lan?.remove();
});

const names = ['n1', 'n2', 'n3'];
const hostsNamed = (): Host[] => names.map((name, i) => lan.host(name, i + 1));

/** Starts three agents that vote, and resolves as soon as one of them leads. */
async function electing(
  hosts: readonly Host[],
  ...args: string[]
): Promise<{ agents: Started[]; leader: Started }> {
  const agents = hosts.map((host) =>
    host.agent('--preset', 'loopback', '--voters', names.join(), ...args),
  );
  return {
    agents,
    leader: await Promise.any(agents.map(async (agent) => (await agent.line('elected'), agent))),
  };
}

it('all hosts can use one list of names as seeds, even if each knows its own name as 127.0.1.1', async () => {
  const hosts = hostsNamed();
  for (const own of hosts)
    own.writeHostsFile(
      hosts.map(({ name, address }) => `${own.name === name ? '127.0.1.1' : address} ${name}`),
    );
  const { agents } = await electing(hosts, ...names.flatMap((name) => ['--join', `${name}:7946`]));
  await Promise.all(
    agents.slice(1).map((agent) => agent.line('member', { member: 'n1', state: 'alive' })),
  );
  hosts[0]!.plug(false);
  await Promise.all(
    agents.slice(1).map((agent) => agent.line('member', { member: 'n1', state: 'failed' })),
  );
});

it('a voter that advertises a wrong address is reached all the same, and its vote counts', async () => {
  const hosts = hostsNamed();
  const wrong = ['--advertise', '192.0.2.3:7946'];
  const agents = hosts.map((host, i) =>
    host.agent(
      '--preset',
      'loopback',
      '--voters',
      names.join(),
      '--join',
      '10.77.0.1:7946',
      ...(i === 2 ? wrong : []),
    ),
  );
  const warning = await Promise.any(
    agents.slice(0, 2).map((agent) => agent.line('warning', { code: 'address-mismatch' })),
  );
  expect(warning['details']).toEqual({
    member: 'n3',
    claimed: '192.0.2.3:7946',
    reached: '10.77.0.3:7946',
  });
  const first = await Promise.any(agents.map((agent) => agent.line('elected')));
  const dead = first.node === 'n3' ? 0 : names.indexOf(String(first.node));
  const rest = agents.filter((_, i) => i !== dead);
  const lines = rest.map((agent) => agent.lines.length);
  hosts[dead]!.plug(false);
  if (first.node !== 'n3')
    await Promise.any(rest.map((agent, i) => agent.line('elected', {}, lines[i])));
  await Promise.all(
    rest.map((agent) => agent.line('member', { member: names[dead], state: 'failed' })),
  );
  for (const agent of rest)
    expect(
      agent.lines.filter(
        ({ event, member, state }) => event === 'member' && member === 'n3' && state === 'failed',
      ),
    ).toEqual([]);
});

it('a member whose host gets another address stays a member', async () => {
  const hosts = hostsNamed();
  const { agents, leader } = await electing(
    hosts,
    '--join',
    '10.77.0.1:7946',
    '--join',
    '10.77.0.2:7946',
    // The leader must stay until it is killed, also on a busy machine.
    '--lease-ms',
    '2000',
  );
  const moved = agents.findLastIndex((agent) => agent !== leader);
  const others = agents.filter((_, i) => i !== moved);
  await Promise.all(
    others.map((agent) => agent.line('member', { member: names[moved], state: 'alive' })),
  );
  hosts[moved]!.move(9);
  await Promise.all(
    others.map((agent) =>
      agent.line('member', { member: names[moved], state: 'alive', address: '10.77.0.9:7946' }),
    ),
  );
  leader.kill('SIGKILL');
  await Promise.any(
    agents
      .filter((agent) => agent !== leader)
      .map((agent) => agent.line('elected', {}, agent.lines.length)),
  );
});

it('two nodes find each other even if the only seed is dead and one of them was restarted', async () => {
  const hosts = hostsNamed();
  const { agents } = await electing(hosts, '--join', '10.77.0.1:7946');
  await Promise.all(
    agents
      .slice(1)
      .map((agent, i) => agent.line('member', { member: names[2 - i], state: 'alive' })),
  );
  hosts[0]!.plug(false);
  await Promise.all(
    agents.slice(1).map((agent) => agent.line('member', { member: 'n1', state: 'failed' })),
  );
  agents[2]!.kill('SIGTERM');
  await agents[2]!.ended();
  const again = hosts[2]!.agent(
    '--preset',
    'loopback',
    '--voters',
    names.join(),
    '--join',
    '10.77.0.1:7946',
  );
  await again.line('member', { member: 'n2', state: 'alive' });
  await Promise.any(
    [again, agents[1]!].map((agent) =>
      agent.line('elected', {}, agent === again ? 0 : agent.lines.length),
    ),
  );
});
