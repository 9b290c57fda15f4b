import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Socket } from 'node:net';
import { send } from '../../cli/exec/guard/guard-messages.ts';
import { CommandProcesses, findByEnvironment } from '../../cli/exec/guard/command-processes.ts';

/** Higher than any process id. */
const NO_SUCH_PID = 2 ** 30;

afterEach(() => vi.restoreAllMocks());

const refuseSignals = (code: string): void => {
  vi.spyOn(process, 'kill').mockImplementation(() => {
    throw Object.assign(new Error(`kill ${code}`), { code });
  });
};

it('the messages of exec and its guard have no characters that end a line for Node 24', () => {
  const sent: string[] = [];
  const socket = { destroyed: false, write: (text: string) => sent.push(text) };
  const command = ['a\u2028b\u2029c'];
  const message = { type: 'prepare', command, stopBeforeMs: 0, drainMs: 0 } as const;
  send(socket as unknown as Socket, message);
  expect(sent[0]).not.toMatch(/[\u2028\u2029]/);
  expect(JSON.parse(sent[0]!)).toEqual(message);
});

describe('the processes of a command', () => {
  it('that belong to another user now cannot be killed, and count as alive', () => {
    refuseSignals('EPERM');
    const processes = new CommandProcesses(NO_SUCH_PID);
    expect(() => processes.kill()).not.toThrow();
    expect(processes.isAlive()).toBe(true);
  });

  it('that /proc hides count as alive', () => {
    vi.spyOn(process, 'kill').mockReturnValue(true);
    expect(new CommandProcesses(NO_SUCH_PID).isAlive()).toBe(true);
  });

  it('that are reaped during the search do not count as hidden', () => {
    refuseSignals('ESRCH');
    vi.mocked(process.kill).mockReturnValueOnce(true);
    expect(new CommandProcesses(NO_SUCH_PID).isAlive()).toBe(false);
  });

  it('that have ended do not count as alive', () => {
    refuseSignals('ESRCH');
    const processes = new CommandProcesses(NO_SUCH_PID);
    expect(() => processes.kill()).not.toThrow();
    expect(processes.isAlive()).toBe(false);
  });
});

it.skipIf(process.platform !== 'linux')(
  'a command that was never reported is found by all its variables',
  async () => {
    const env = { BELLWETHER_NODE: `test-${process.pid}`, BELLWETHER_TERM: '7' };
    const child = spawn('sleep', ['600'], { detached: true, env: { ...process.env, ...env } });
    expect(findByEnvironment({ ...env, BELLWETHER_TERM: '70' })).toBe(null);
    findByEnvironment(env)!.kill();
    expect(await once(child, 'exit')).toEqual([null, 'SIGKILL']);
  },
);
