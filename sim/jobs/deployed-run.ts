import type { ClusterNode } from '../../src/api/cluster-node.ts';
import type { Run } from '../../src/api/jobs/schedule/schedule.ts';

/** Sleeps on the machine of the run, until `signal` aborts. */
export type Sleep = (forUs: number, signal?: AbortSignal) => Promise<void>;

export interface RunTools {
  readonly run: Run;
  readonly node: ClusterNode;
  readonly sleep: Sleep;
  readonly forUs: number;
}

/** What a job knows at its end. */
export interface Ending {
  readonly isComplete: boolean;
  readonly hasNoticed: boolean;
}

export const LOCK_OF_RUN = 'ledger';
const STEPS = 4;
const UNAWARE: Ending = { isComplete: true, hasNoticed: false };

/** Works in steps, and looks at the signal before each of them. */
async function poll({ sleep, forUs }: RunTools, signal: AbortSignal): Promise<Ending> {
  for (let step = 0; step < STEPS; step += 1) {
    if (signal.aborted) return { isComplete: false, hasNoticed: true };
    await sleep(Math.round(forUs / STEPS));
  }
  return UNAWARE;
}

/** The ways in which jobs treat their signals. None throws, so only the node can tell them apart. */
export const STYLES = {
  'takes no signal': async ({ sleep, forUs }) => sleep(forUs).then(() => UNAWARE),
  'checks and copies it': async ({ run, sleep, forUs }) => {
    const copy = { ...run };
    if (copy.signal.aborted) return { isComplete: false, hasNoticed: true };
    await sleep(forUs);
    JSON.stringify(copy);
    return UNAWARE;
  },
  'passes it on': async ({ run: { signal }, sleep, forUs }) => {
    let hasNoticed = false;
    const notice = (): boolean => (hasNoticed = true);
    signal.addEventListener('abort', notice);
    await sleep(forUs, signal);
    signal.removeEventListener('abort', notice);
    return { isComplete: !hasNoticed, hasNoticed };
  },
  'polls it': (tools) => poll(tools, tools.run.signal),
  'polls a combined one': async (tools) => {
    const signal = AbortSignal.any([tools.run.signal]);
    return { ...(await poll(tools, signal)), hasNoticed: signal.aborted };
  },
  'polls that of a lock': (tools) =>
    tools.node.withLock(LOCK_OF_RUN, ({ signal }) => poll(tools, signal)),
  'takes a lock for each step': async ({ node, sleep, forUs }) => {
    for (let step = 0; step < STEPS; step += 1)
      await node.withLock(LOCK_OF_RUN, () => sleep(Math.round(forUs / STEPS)));
    return UNAWARE;
  },
} satisfies Record<string, (tools: RunTools) => Promise<Ending>>;

export type Style = keyof typeof STYLES;
