import type { LeaseBroker } from '../../../src/admin/leases/lease-broker.ts';
import { type Line, lineOf } from '../../../src/admin/line.ts';
import type { RunOptions } from '../../exec/run-flags.ts';
import { stuckAfterMs } from '../../exec/scheduled-command.ts';
import { Seat, type SeatHost } from '../cluster/seat.ts';
import { type Borrower, LentRuns } from './lent-runs.ts';
import { BEAT_MS, type ToAgent } from './protocol.ts';

/** A client that has not posted for this long is frozen. */
const SILENT_MS = 5 * BEAT_MS;

interface Client extends Borrower {
  readonly id: string;
  readonly options: RunOptions;
  /** Takes the crontab off the node's list of jobs. */
  readonly unlist: (hasCrashed: boolean) => void;
  isLeaving: boolean;
  cancelExpiry: () => void;
}

const NOBODY: Borrower = { send: () => {}, drainMs: 0, onSilent: () => {} };

/** One crontab in an agent. It outlasts its client for as long as a run has a lease. */
export class Tenant {
  readonly #on: SeatHost;
  readonly #election: string;
  readonly #seat: Seat;
  readonly #runs: LentRuns;
  readonly #onVacant: () => void;
  #client: Client | null = null;
  #isClosing = false;

  /** @param onVacant Called when neither a client nor a run is left. */
  constructor(on: SeatHost, leases: LeaseBroker, election: string, onVacant: () => void) {
    this.#on = on;
    this.#election = election;
    this.#onVacant = onVacant;
    this.#runs = new LentRuns(leases);
    this.#seat = new Seat(on, election, {
      run: (...args) => this.#runs.run(...args, this.#client ?? NOBODY),
      report: (run) => this.#tell(lineOf(on.node.name, 'run', run)),
      say: (action, message) =>
        this.#tell(lineOf(on.node.name, 'crontab', { action, election, message })),
    });
  }

  get hasClient(): boolean {
    return this.#client !== null;
  }

  get hasRuns(): boolean {
    return this.#runs.size > 0;
  }

  /** @returns A function to call when the client's stream has closed. */
  attach(
    { client: id, options, drainMs }: Extract<ToAgent, { type: 'open' }>,
    send: Client['send'],
  ): () => void {
    const unlist = this.#on.jobs.jobRegistry.enter(this.#election);
    const state = { isLeaving: false, cancelExpiry: () => {} };
    // A silent client is detached, so that another machine repeats the run. This machine could not
    // report the run's outcome.
    const onSilent = (): void => this.#detach(client);
    const client: Client = { id, options, drainMs, send, onSilent, unlist, ...state };
    this.#client = client;
    this.#expectBeat(client);
    return onSilent;
  }

  /** @returns False if the sender is not, or no longer, the client. */
  take(message: Exclude<ToAgent, { type: 'open' }>): boolean {
    // These messages count even from a detached client: one that was frozen may still have a run
    // and its lease.
    if (message.type === 'started' || message.type === 'ended')
      return (this.#runs.take(message), true);
    const client = this.#client;
    if (client?.id !== message.client) return false;
    this.#expectBeat(client);
    if (message.type === 'leave') {
      client.isLeaving = true;
      client.unlist(false);
      void this.#seat.leave(message.how).then(() => client.send({ type: 'left' }));
      return true;
    }
    this.#seat.ownTrouble = message.trouble;
    if (message.table !== undefined && !client.isLeaving && !this.#isClosing)
      this.#seat.offer(message.table, { ...client.options, stuckMs: stuckAfterMs(client.drainMs) });
    return true;
  }

  /** Passes on an event of the node if it is about a line. */
  onLine(name: unknown, line: () => Line): void {
    if (typeof name === 'string' && this.#seat.hasLine(name)) this.#tell(line());
  }

  /** The agent is ending. @returns Resolves when the runs have ended. */
  close(how: 'finish' | 'stop'): Promise<void> {
    this.#isClosing = true;
    return this.#seat.leave(how);
  }

  #tell(line: Line): void {
    this.#client?.send({ type: 'line', line });
  }

  #expectBeat(client: Client): void {
    client.cancelExpiry();
    client.cancelExpiry = this.#on.backend.setTimer(SILENT_MS, () => this.#detach(client));
  }

  #detach(client: Client): void {
    if (this.#client !== client) return;
    this.#client = null;
    client.cancelExpiry();
    void this.#seat.leave('retire').then(() => this.#client === null && this.#onVacant());
    client.unlist(!this.#isClosing); // last, because the end of the seat's bid is an orderly one
  }
}
