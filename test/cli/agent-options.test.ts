import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { planAgent } from '../../cli/agent/agent-options.ts';
import { agentCommand } from '../../cli/agent/agent.ts';
import { execCommand } from '../../cli/exec/exec.ts';
import { flagOf } from '../../cli/agent/option-flags.ts';

/** Reads arguments as the command line does. */
async function plan(...args: string[]): ReturnType<typeof planAgent> {
  const command = agentCommand().action(() => {});
  await command.parseAsync(['--name', 'n1', ...args], { from: 'user' });
  return planAgent(command.opts());
}

describe('the elections of an agent', () => {
  it('are `leader` by default, or those that are given', async () => {
    expect((await plan('--voters', 'n1')).elections).toEqual(['leader']);
    expect((await plan('--voters', 'n1', '--election', 'a', '--election', 'b')).elections).toEqual([
      'a',
      'b',
    ]);
    expect((await plan('--voters', 'n1', '--no-election')).elections).toEqual([]);
  });

  it.each([
    ['a witness', '--voters', 'n1,n2,n3', '--role', 'witness'],
    ['an observer', '--voters', 'n2', '--role', 'observer'],
    ['a node without voters'],
  ])('do not exist for %s, and are refused if given', async (_, ...args) => {
    expect((await plan(...args)).elections).toEqual([]);
    await expect(plan(...args, '--election', 'a')).rejects.toThrow(/never leads/);
  });
});

describe('a tag', () => {
  it('may have any name', async () => {
    const { settings } = await plan('--tag', '__proto__=x', '--tag', 'constructor=y');
    expect(Object.entries(settings.tags)).toEqual([
      ['__proto__', 'x'],
      ['constructor', 'y'],
    ]);
  });
});

describe('the flags for the options in docs/guides/tuning.md', () => {
  it('exist for each option', () => {
    const page = readFileSync(new URL('../../docs/guides/tuning.md', import.meta.url), 'utf8');
    const explained = [...page.matchAll(/`([a-z]+[A-Z][A-Za-z]+)`\*\*/g)].map(([, option]) =>
      flagOf(option!),
    );
    expect(explained).toContain('--drain-timeout-ms');
    for (const command of [agentCommand(), execCommand()])
      expect(command.options.map(({ long }) => long)).toEqual(expect.arrayContaining(explained));
  });

  it('set the options', async () => {
    const { settings } = await plan(
      '--drain-timeout-ms',
      '60000',
      '--drift-ppm',
      '90000',
      '--packet-budget-bytes',
      '1200',
      '--receive-buffer-bytes',
      '65536',
    );
    expect(settings.election).toMatchObject({
      drainTimeoutUs: 60_000_000,
      driftPpm: 90_000,
      packetBudget: 1_200,
    });
    expect(settings).toMatchObject({
      receiveBufferBytes: 65_536,
      membership: { packetBudget: 1_200 },
    });
  });

  it('are named in errors', async () => {
    await expect(plan('--drift-ppm', 'much', '--packet-budget-bytes', '9000')).rejects.toThrow(
      /--drift-ppm must be a number.*\n.*--packet-budget-bytes must be a whole number from 1100 to 2048/,
    );
  });
});
