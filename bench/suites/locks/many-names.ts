import { sleep } from '../../support/agents.ts';
import type { NodeProcess, ProcessCluster } from '../../support/node-process.ts';
import { type Row, whole } from './row.ts';

const VALUE_BYTES = 200;
const OTHER_LEASES = 10;

/** What one run with many names has cost. */
export interface NamesRun {
  readonly count: number;
  readonly phasesMs: ReadonlyMap<string, number>;
  /** Leases that a running node has lost. */
  readonly lost: number;
  readonly wrongValues: number;
  readonly voterMb: number;
  /** The highest 99th percentile of any process in any phase, so that idle time hides nothing. */
  readonly delay: { readonly p99Ms: number; readonly where: string };
}

/** A holder takes and saves all names and is killed. A standby takes over, and a voter is replaced. */
export async function runNames(cluster: ProcessCluster, count: number): Promise<NamesRun> {
  const [holder, standby, bystander, spare] = await Promise.all([
    cluster.add('holder'),
    cluster.add('standby'),
    cluster.add('bystander'),
    cluster.add('n4', { hasStateDir: true }),
  ]);
  await bystander.ask('take', 'other', OTHER_LEASES);
  const voters = [...cluster.voters, spare];
  const running = new Set([...voters, holder, standby, bystander]);
  const phasesMs = new Map<string, number>();
  const lost = new Map<NodeProcess, number>();
  let voterMb = 0;
  let delay = { p99Ms: 0, where: '' };

  const phase = async (what: string, work: () => Promise<unknown>): Promise<number> => {
    await Promise.all([...running].map((node) => node.ask('figures')));
    const fromMs = performance.now();
    await work();
    const tookMs = performance.now() - fromMs;
    const delays: string[] = [];
    for (const node of running) {
      const { p99Ms, worstMs, peakMb, lost: lostSoFar } = await node.ask('figures');
      lost.set(node, lostSoFar);
      if (voters.includes(node)) voterMb = Math.max(voterMb, peakMb);
      if (p99Ms > delay.p99Ms) delay = { p99Ms, where: `${node.name}, ${what}` };
      delays.push(`${node.name} ${whole(p99Ms)} (${whole(worstMs)})`);
    }
    const details = `event loop delay p99 (worst) in ms: ${delays.join(', ')}`;
    console.error(`${whole(count)} names, ${what}: ${whole(tookMs)} ms; ${details}`);
    return tookMs;
  };
  const timed = async (what: string, work: () => Promise<unknown>): Promise<void> =>
    void phasesMs.set(what, await phase(what, work));

  await timed('take all', () => holder.ask('take', 'name', count));
  await timed('save all', () => holder.ask('save', VALUE_BYTES));
  let takenOver!: Promise<void>;
  // Nothing shows when the voters have all of the standby's bids, so this wait is not timed.
  await phase('stand by', () => {
    takenOver = standby.ask('take', 'name', count);
    return Promise.race([takenOver, sleep(1_000 + count / 5)]);
  });
  await timed('kill the holder', () => {
    running.delete(holder);
    holder.child.kill('SIGKILL');
    return takenOver;
  });
  await timed('replace a voter', () => voters[0]!.ask('changeVoters', { replace: { n3: 'n4' } }));
  const wrongValues = await standby.ask('countWrong', VALUE_BYTES);
  return { count, phasesMs, lost: sum(lost.values()), wrongValues, voterMb, delay };
}

const sum = (values: Iterable<number>): number => [...values].reduce((a, b) => a + b, 0);

/** Each phase is judged alone: in a sum, the leases that two of them wait for would hide the rest. */
export function namesRows(few: NamesRun, many: NamesRun): Row[] {
  const names = `${whole(many.count)} names`;
  const allowed = (1.2 * many.count) / few.count;
  const times = [...many.phasesMs].map(([what, ms]): Row => {
    const fewMs = few.phasesMs.get(what)!;
    return {
      what: `${names}: ${what}`,
      measured: `${whole(ms)} ms, ${whole(few.count)} names ${whole(fewMs)} ms: ${(ms / fewMs).toFixed(1)} ×`,
      target: `at most ${Number(allowed.toFixed(1))} ×`,
      isMet: ms <= allowed * fewMs,
    };
  });
  const none = (what: string, count: number): Row => ({
    what: `${names}: ${what}`,
    measured: whole(count),
    target: '0',
    isMet: count === 0,
  });
  return [
    ...times,
    none('other leases lost', few.lost + many.lost),
    none('saved values lost', few.wrongValues + many.wrongValues),
    {
      what: `${names}: peak memory of a voter`,
      measured: `${whole(many.voterMb)} MB`,
      target: 'under 200 MB',
      isMet: many.voterMb < 200,
    },
    {
      what: `${names}: event loop delay, p99`,
      measured: `${whole(many.delay.p99Ms)} ms (${many.delay.where})`,
      target: 'under 50 ms',
      isMet: many.delay.p99Ms < 50,
    },
  ];
}
