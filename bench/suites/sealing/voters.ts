import { Agent, sleep } from '../../support/agents.ts';
import { processorMs } from '../../support/process-figures.ts';

const IP_UDP_BYTES = 28;
/**
 * A voter that has just started grants nothing for one lease. This would make the next takeover
 * slower.
 */
const RESTARTED_MS = 2_500;
const NAMES = ['n1', 'n2', 'n3'];

/** Three voter processes with default timings. */
export class Voters {
  readonly #cluster: string;
  readonly #flags: readonly string[];
  readonly #sealBytes: number;
  #agents: Agent[] = [];

  /** @param sealBytes How many bytes a key adds to each datagram. */
  constructor(kind: string, flags: readonly string[], sealBytes: number) {
    this.#cluster = `${kind}-${process.pid}`;
    this.#flags = ['--preset', 'lan', '--voters', NAMES.join(), ...flags];
    this.#sealBytes = sealBytes;
  }

  async start(): Promise<void> {
    const first = new Agent(this.#cluster, NAMES[0]!, ...this.#flags);
    const seed = await first.address();
    const others = NAMES.slice(1).map((name) => this.#agent(name, seed));
    this.#agents = [first, ...others];
    await this.#elected(0);
  }

  #agent(name: string, seed: string): Agent {
    return new Agent(this.#cluster, name, ...this.#flags, '--join', seed);
  }

  /** The first election to a term above `term`. */
  #elected(term: number): Promise<{ agent: Agent; mono: number; term: number }> {
    return Promise.any(
      this.#agents.map(async (agent) => {
        const line = await agent.line((l) => l.event === 'elected' && Number(l['term']) > term);
        return { agent, mono: line.mono, term: Number(line['term']) };
      }),
    );
  }

  /** What a voter uses on average while nothing happens. */
  async idle(
    seconds: number,
  ): Promise<{ readonly processorPct: number; readonly bytesPerSecond: number }> {
    const read = (): Promise<{ busyMs: number; bytes: number }[]> =>
      Promise.all(
        this.#agents.map(async ({ child, ...agent }) => {
          const since = agent.lines.length;
          const busyMs = processorMs(child.pid!).busy;
          child.stdin!.write('metrics\n');
          while (!agent.lines.slice(since).some(({ event }) => event === 'answer')) await sleep(5);
          const answer = agent.lines.slice(since).find(({ event }) => event === 'answer')!;
          const metrics = answer['result'] as Record<string, number>;
          const { 'wire.sent': sent = 0, 'wire.sentBytes': bytes = 0 } = metrics;
          return { busyMs, bytes: bytes + sent * (IP_UDP_BYTES + this.#sealBytes) };
        }),
      );
    const before = await read();
    await sleep(seconds * 1_000);
    const after = await read();
    const perSecond = (of: 'busyMs' | 'bytes'): number =>
      after.reduce((sum, figures, i) => sum + figures[of] - before[i]![of], 0) /
      after.length /
      seconds;
    return { processorPct: perSecond('busyMs') / 10, bytesPerSecond: perSecond('bytes') };
  }

  /** Kills the leader with `kill -9`. @returns Milliseconds until the next leader. */
  async takeover(): Promise<number> {
    const { agent: leader, term } = await this.#latest();
    const killedMs = leader.kill('SIGKILL');
    const others = this.#agents.filter((agent) => agent !== leader);
    this.#agents = others;
    const { mono } = await this.#elected(term);
    this.#agents = [...others, this.#agent(leader.name, await others[0]!.address())];
    await this.#agents.at(-1)!.line(({ event }) => event === 'started');
    await sleep(RESTARTED_MS);
    return mono - killedMs;
  }

  async #latest(): Promise<{ agent: Agent; term: number }> {
    const all = this.#agents.flatMap((agent) =>
      agent.lines
        .filter(({ event }) => event === 'elected')
        .map((line) => ({ agent, term: Number(line['term']) })),
    );
    return all.reduce((a, b) => (b.term > a.term ? b : a));
  }
}
