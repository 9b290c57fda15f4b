import { randomUUID } from 'node:crypto';
import { CRONTAB_ROUTE } from '../../../src/admin/leases/lease-api.ts';
import type { AgentAnswer } from '../../../src/admin/ask-agent.ts';
import { parseJson } from '../../../src/common/parse.ts';
import { onAbort, pause } from '../../../src/node/waiting.ts';
import { hostTimers } from '../../../src/platform/host-timers.ts';
import { type Line, UsageError } from '../../common/output.ts';
import type { AgentLease } from '../../exec/via-agent/agent-lease.ts';
import type { AgentLeases } from '../../exec/via-agent/agent-leases.ts';
import type { Table } from '../cluster/table.ts';
import type { CrontabPlan, Machine } from '../machine.ts';
import { runBorrowed } from './borrowed-run.ts';
import { BEAT_MS, type FromAgent, type RunOrder, type Told } from './protocol.ts';

const RETRY_MS = 200;
/** An agent that takes longer to answer is frozen. */
const ANSWER_MS = 10_000;

/** A crontab's connection to the local agent. It outlasts restarts of that agent. */
export class AgentLink {
  readonly #leases: AgentLeases;
  readonly #plan: CrontabPlan;
  readonly #machine: Machine<AgentLease>;
  readonly #drainMs: number;
  /** The runs in progress, by the ids of their leases. */
  readonly #runs = new Map<string, { stop: AbortController; ended: Promise<unknown> }>();
  /**
   * The client's id. Each stream gets a new one, so that the agent can recognise a late message
   * from an earlier stream.
   */
  #client = '';
  /** Ends the present wait between two posts. */
  #wake = (): void => {};

  constructor(
    leases: AgentLeases,
    plan: CrontabPlan,
    machine: Machine<AgentLease>,
    drainMs: number,
  ) {
    this.#leases = leases;
    this.#plan = plan;
    this.#machine = machine;
    this.#drainMs = drainMs;
  }

  /** Call this when the machine's table or trouble has changed. */
  update(): void {
    this.#wake();
  }

  /**
   * @returns Resolves after a request to stop, when no run is left.
   * @throws UsageError if the agent will never serve this crontab.
   */
  async run(): Promise<void> {
    const { finishing, stopping } = this.#plan.stops;
    using _finishing = onAbort(finishing, () => this.#wake());
    using _stopping = onAbort(stopping, () => {
      for (const { stop } of this.#runs.values()) stop.abort();
      this.#wake();
    });
    let said = '';
    try {
      while (!finishing.aborted) {
        const why = await this.#connect();
        if (why !== said && !finishing.aborted) this.#machine.say('waiting', `waiting: ${why}`);
        said = why === LOST ? '' : why;
        await pause(hostTimers, RETRY_MS, finishing);
      }
    } finally {
      await Promise.all(this.#runs.values().map(({ ended }) => ended));
    }
  }

  /**
   * Opens a stream from the agent, and reads it to its end.
   *
   * @returns Why the stream has ended or could not be opened.
   */
  async #connect(): Promise<string> {
    this.#leases.checkOwner();
    this.#client = randomUUID();
    const over = new AbortController();
    const giveUp = setTimeout(() => over.abort(), ANSWER_MS);
    // JSON has no infinity, which is the default of each limit.
    const limits = Object.entries(this.#plan.options).filter(([, value]) => value !== Infinity);
    const open = {
      type: 'open',
      options: Object.fromEntries(limits),
      drainMs: this.#drainMs,
    } as const;
    const { status, body, lines } = await this.#post(open, over.signal);
    clearTimeout(giveUp);
    if (status === 404) throw tooOld();
    if (status === 400) throw new UsageError([String(body['message'])]);
    if (lines === undefined)
      return status === 0 ? 'the agent does not answer' : String(body['message']);
    const posting = this.#keepPosting(over.signal).then(() => over.abort());
    for await (const some of lines)
      for (const text of some) this.#receive(parseJson(text) as FromAgent, over);
    over.abort();
    await posting;
    return LOST;
  }

  async #keepPosting(over: AbortSignal): Promise<void> {
    const { finishing, stopping } = this.#plan.stops;
    let offered: Table | null = null;
    while (!over.aborted) {
      const woken = new AbortController();
      this.#wake = () => woken.abort();
      using _over = onAbort(over, this.#wake);
      const { table, trouble } = this.#machine;
      const { status } = await this.#post(
        finishing.aborted
          ? { type: 'leave', how: stopping.aborted ? 'stop' : 'finish' }
          : { type: 'offer', trouble, ...(table !== offered && { table }) },
      );
      if (status !== 204) return;
      offered = table;
      await pause(hostTimers, BEAT_MS, woken.signal);
    }
  }

  #receive(message: FromAgent, stream: AbortController): void {
    if (message.type === 'run') this.#begin(message);
    else if (message.type === 'stop') this.#runs.get(message.id)?.stop.abort();
    else if (message.type === 'left') stream.abort();
    else if (message.type === 'line') {
      const line = withDates(message.line);
      this.#leases.write(line);
      this.#machine.messenger.onLine(line);
    }
  }

  #begin(order: RunOrder): void {
    const stop = new AbortController();
    if (this.#plan.stops.stopping.aborted) stop.abort();
    const tell = (told: Told): Promise<unknown> => this.#post(told);
    const running = runBorrowed(order, this.#leases, this.#machine.runner, tell, stop.signal);
    this.#runs.set(order.id, { stop, ended: running.then(() => this.#runs.delete(order.id)) });
  }

  #post(told: Told, giveUp = AbortSignal.timeout(ANSWER_MS)): Promise<AgentAnswer> {
    const message = { ...told, election: this.#plan.source.election, client: this.#client };
    return this.#leases.ask('POST', CRONTAB_ROUTE, giveUp, message);
  }
}

const LOST = 'the connection to the agent has ended';

const tooOld = (): UsageError =>
  new UsageError([
    'this agent serves no crontab, because it is a service or of a release before 0.14; restart it as `bellwether agent` of this release',
  ]);

function withDates(line: Line): Line {
  const dates = ['due', 'through'].filter((field) => typeof line[field] === 'string');
  return {
    ...line,
    ...Object.fromEntries(dates.map((one) => [one, new Date(line[one] as string)])),
  };
}
