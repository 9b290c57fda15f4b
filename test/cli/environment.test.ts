import { afterEach, describe, expect, it, vi } from 'vitest';
import { planAgent } from '../../cli/agent/agent-options.ts';
import { agentCommand } from '../../cli/agent/agent.ts';
import { withoutSettings } from '../../cli/common/environment.ts';
import { execCommand } from '../../cli/exec/exec.ts';
import { initCommand } from '../../cli/init.ts';

/** Reads these variables and arguments as an agent does. */
async function read(
  variables: Readonly<Record<string, string>>,
  ...args: string[]
): Promise<ReturnType<typeof agentCommand>> {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const command = agentCommand().action(() => {});
  return command.parseAsync(args, { from: 'user' });
}

afterEach(() => vi.unstubAllEnvs());

describe('settings from the environment', () => {
  it('exist for every flag, and --help-all names them', () => {
    for (const command of [agentCommand(), execCommand()]) {
      const flags = command.options.filter(({ negate }) => !negate);
      expect(flags.length).toBeGreaterThan(20);
      expect(flags.map(({ envVar }) => envVar)).toEqual(
        flags.map(({ long }) => `BELLWETHER_${long!.slice(2).toUpperCase().replaceAll('-', '_')}`),
      );
      expect(command.helpInformation()).toContain('(env: BELLWETHER_VOTERS)');
    }
  });

  it('have the same effect as flags', async () => {
    const variables = {
      BELLWETHER_NAME: 'n1',
      BELLWETHER_VOTERS: 'n1,n2,n3',
      BELLWETHER_JOIN: 'n2, n3:7000',
      BELLWETHER_ELECTION: 'a,b',
      BELLWETHER_TAG: 'zone=a,rack=7',
      BELLWETHER_JSON: 'true',
      BELLWETHER_LEASE_MS: '3000',
      BELLWETHER_LOG_LEVEL: 'warn',
    };
    const fromVariables = (await read(variables)).opts();
    vi.unstubAllEnvs();
    const args = '--name n1 --voters n1,n2,n3 --join n2 --join n3:7000 --election a --election b';
    const more = '--tag zone=a --tag rack=7 --json --lease-ms 3000 --log-level warn';
    expect(fromVariables).toEqual((await read({}, ...`${args} ${more}`.split(' '))).opts());
  });

  it('give way to flags, and count as not set if they are empty', async () => {
    const variables = { BELLWETHER_JOIN: 'n2', BELLWETHER_NAME: 'n1', BELLWETHER_VOTERS: ' ' };
    const options = (await read(variables, '--join', 'n3')).opts();
    expect(options).toMatchObject({ join: ['n3'], name: 'n1' });
    expect(options).not.toHaveProperty('voters');
  });

  it('can switch off everything that has a --no- flag', async () => {
    const command = await read({
      BELLWETHER_DISCOVER: 'false',
      BELLWETHER_ELECTION: 'false',
      BELLWETHER_JSON: 'false',
    });
    expect(command.opts()).toMatchObject({ discover: false, election: false, json: false });
  });

  it('can switch a flag on whose value is optional', async () => {
    expect((await read({ BELLWETHER_PREEMPT: 'true' })).opts()).toMatchObject({ preempt: true });
    expect((await read({ BELLWETHER_PREEMPT: 'false' })).opts()['preempt']).toBeUndefined();
    expect((await read({ BELLWETHER_PREEMPT: '500' })).opts()).toMatchObject({ preempt: '500' });
  });

  it('also apply to init, so that it creates the cluster of the agent', async () => {
    const variables = { NAME: 'web1', CLUSTER: 'prod', STATE_DIR: '/state', VOTERS: 'a' };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(`BELLWETHER_${name}`, value);
    const command = initCommand().action(() => {});
    await command.parseAsync([], { from: 'user' });
    expect(command.opts()).toEqual({ name: 'web1', cluster: 'prod', stateDir: '/state' });
  });

  it('are named in errors', async () => {
    await expect(read({ BELLWETHER_JSON: 'yes' })).rejects.toThrow(
      'BELLWETHER_JSON must be true or false; it is "yes"',
    );
    const command = await read({ BELLWETHER_JSON: '', BELLWETHER_LEASE_MS: 'x' }, '--bind', 'y');
    const message = await planAgent(command.opts()).then(
      () => '',
      (error: Error) => error.message,
    );
    const named = command.nameVariables(message);
    expect(named).toMatch(/BELLWETHER_LEASE_MS must be a number; it is "x"/);
    expect(named).toMatch(/--bind must/);
  });

  it('are not passed on to the command that exec runs', () => {
    expect(withoutSettings({ BELLWETHER_NAME: 'n1', BELLWETHER_KEY: 'k', PATH: '/bin' })).toEqual({
      PATH: '/bin',
    });
  });
});
