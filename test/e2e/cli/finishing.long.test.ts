import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, it } from 'vitest';
import { SAME_REQUEST_MS } from '../../../cli/common/stop-signals.ts';
import { Started, endAll } from '../../support/processes.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const root = mkdtempSync(join(tmpdir(), 'finishing-'));
const NODE = ['--name', 'a', '--voters', 'a', '--bind', '127.0.0.1:0', ...ROOMY_FLAGS];

afterAll(async () => {
  await endAll();
  rmSync(root, { recursive: true });
});

/** A scheduled program that runs until `finish` is called. `stopped` is what gets the signals. */
async function inRun(expect, who, flags = []) {
  const dir = mkdtempSync(join(root, 'run-'));
  const socket = ['--socket', join(dir, 'agent.sock')];
  const isAgent = who === 'its agent';
  const agent =
    who === 'exec'
      ? null
      : new Started(['agent', '--json', ...NODE, ...socket, ...(isAgent ? flags : [])]);
  await agent?.line('elected');
  const exec = new Started([
    ...['exec', '--json', '--election', 'backup', '--schedule', '* * * * * *'],
    ...(agent === null ? NODE : ['--agent', ...socket]),
    ...(isAgent ? [] : flags),
    ...['--shell-command', `echo began >&2; until [ -e ${dir}/end ]; do sleep 0.1; done`],
  ]);
  const stopped = isAgent ? agent : exec;
  const says = (started, text) =>
    expect
      .poll(() => JSON.stringify(started.lines) + started.stderr, { timeout: WAIT_MS })
      .toMatch(text);
  await says(exec, 'began');
  return {
    stopped,
    finish: () => writeFileSync(join(dir, 'end'), ''),
    untilWaiting: () => says(stopped, /"action":"finishing"|waiting for the run of 'backup'/),
    async outcomes() {
      await says(exec, /"outcome":"(?!skipped)/);
      return exec.stderr.match(/(?<="outcome":")(?!skipped)\w+/g);
    },
  };
}

describe.concurrent.for(['exec', 'exec --agent', 'its agent'])('a stop of %s', (who) => {
  const options = { timeout: 90_000 };

  it('waits for the scheduled run, and begins no other', options, async ({ expect }) => {
    const { stopped, untilWaiting, finish, outcomes } = await inRun(expect, who);
    stopped.kill('SIGTERM');
    await untilWaiting();
    finish();
    expect(await stopped.ended()).toEqual({ code: 0, signal: null });
    expect(await outcomes()).toEqual(['done']);
  });

  it('stops the program at the second signal', options, async ({ expect }) => {
    const { stopped, untilWaiting, outcomes } = await inRun(expect, who);
    stopped.kill('SIGTERM');
    await untilWaiting();
    await sleep(SAME_REQUEST_MS);
    stopped.kill('SIGTERM');
    expect(await stopped.ended()).toEqual({ code: 0, signal: null });
    expect(await outcomes()).toEqual(['interrupted']);
  });

  it('or at the first, with --drain-timeout-ms', options, async ({ expect }) => {
    const { stopped, outcomes } = await inRun(expect, who, ['--drain-timeout-ms', '10000']);
    stopped.kill('SIGTERM');
    await stopped.ended();
    expect(await outcomes()).toEqual(['interrupted']);
  });
});
