import type { AgentNode } from '../../../src/admin/agent-node.ts';
import type { RunWithCheckpoint } from '../../../src/api/jobs/schedule/schedule.ts';
import type { LeadOptions } from '../../../src/api/leadership/lead.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { ms } from '../../../src/common/clocks.ts';
import type { RunEvent } from '../../../src/common/run-event.ts';
import { factsOfRun } from '../../../src/exchange/history/facts.ts';
import type { LocalNode } from '../../../src/node/local-node.ts';
import { Candidacy } from './candidacy.ts';
import { Edits } from './edits.ts';
import type { LineSettings } from './line-schedule.ts';
import { Lines } from './lines.ts';
import { NoticeBoard } from './notice-board.ts';
import { removeLine } from './removal.ts';
import { Roster } from './roster.ts';
import { StartQueue } from './start-queue.ts';
import type { Runner, Table, TableLine, Trouble } from './table.ts';
import { Troubles } from './troubles.ts';
import { Turnout } from './turnout.ts';
import { type Vote, mayRun, votesOf } from './votes.ts';

const REVIEW_MS = 500;
/**
 * An outvoted machine keeps its lines for this long, because an edit reaches the machines one after
 * another.
 */
const OUTVOTED_MS = 2_000;
/**
 * How long a machine that has lost a tie trusts the saved digest. It then bids again, in order to
 * read the current one.
 */
const INCUMBENT_MS = 10_000;

export type SeatHost = Pick<AgentNode, 'node' | 'jobs' | 'placement'> & {
  readonly backend: LocalNode;
};

/**
 * One machine's part in a crontab. Machines whose file may run bid for the crontab's election, and
 * only its leader has schedules for the lines. Each line has its own lease, so a run can finish on
 * one machine while all other lines have moved on.
 */
export class Seat {
  /** A problem of the process that has the file, such as a mistake in that file. */
  ownTrouble: Trouble | null = null;
  readonly #on: SeatHost;
  readonly #election: string;
  readonly #runner: Runner;
  readonly #candidacy: Candidacy;
  readonly #lines: Lines;
  readonly #roster: Roster;
  readonly #board: NoticeBoard;
  readonly #troubles: Troubles;
  readonly #starts: StartQueue;
  readonly #edits = new Edits();
  readonly #turnout = new Turnout();
  #offer: { readonly table: Table; readonly settings: LineSettings } | null = null;
  /** The table whose lines this machine begins; null unless it is the active one. */
  #active: { readonly table: Table; readonly over: AbortController } | null = null;
  /** The saved digest that this node read at the start of its last tenure. */
  #found: { readonly digest: string | null; readonly atMs: number } | null = null;
  /** The last time at which this machine's file was not outvoted. */
  #mayRunMs = -Infinity;
  #cancelReview = (): void => {};

  constructor(on: SeatHost, election: string, runner: Runner, lead: LeadOptions = {}) {
    this.#on = on;
    this.#election = election;
    this.#runner = runner;
    this.#candidacy = new Candidacy(on.node, election, lead, (digest) => {
      this.#found = this.#candidacy.isLeader ? { digest, atMs: this.#nowMs } : null;
      this.#review();
    });
    this.#lines = new Lines(on, (...args) => this.#run(...args));
    this.#board = new NoticeBoard(on.backend, on.placement.list, election);
    this.#troubles = new Troubles(on.backend, this.#candidacy, this.#lines, this.#board);
    this.#starts = new StartQueue(on.backend);
    this.#roster = new Roster(on, election, (name, over) => this.#remove(name, over));
  }

  /** Whether this is the name of a line that may have a run here. */
  hasLine(name: string): boolean {
    return this.#lines.has(name);
  }

  /** Puts this machine's file up for the vote, in place of the last one. */
  offer(table: Table, settings: LineSettings): void {
    if (this.#offer === null) this.#turnout.begin((this.#mayRunMs = this.#nowMs));
    this.#offer = { table, settings };
    this.#review();
  }

  /**
   * Takes the offer back, and hands the crontab over.
   *
   * @param how The method of `LineSchedule` that ends the lines. It decides whether their runs may
   * finish.
   * @returns Resolves when they have ended.
   */
  async leave(how: 'retire' | 'finish' | 'stop'): Promise<void> {
    this.#offer = null;
    const ended = this.#lines.end(how);
    this.#review();
    await ended;
    this.#review();
  }

  #review(): void {
    const { backend } = this.#on;
    this.#cancelReview();
    if (backend.closing.signal.aborted) return;
    const others = this.#others;
    if (this.#offer === null) this.#standDown();
    else this.#decide(this.#offer.table, others);
    const digest = this.#offer?.table.digest ?? null;
    const { isFinishing } = this.#lines;
    this.#board.setVote({ digest, isActive: this.#active !== null, isFinishing });
    const outvotedMs = this.#nowMs - this.#mayRunMs;
    const trouble = digest === null ? null : this.#troubles.worst(others, digest, outvotedMs);
    if (trouble?.isNew === true) this.#runner.say('trouble', this.#sentenceOf(trouble));
    this.#board.setTrouble(digest === null ? null : (this.ownTrouble ?? trouble));
    if (digest !== null) this.#cancelReview = backend.setTimer(REVIEW_MS, () => this.#review());
  }

  #decide(table: Table, others: ReadonlyMap<string, Vote>): void {
    const voted = [...others].flatMap(([name, { digest }]) =>
      digest ? [[name, digest] as const] : [],
    );
    this.#turnout.note(new Map(voted), this.#nowMs);
    const ofActive = others.values().find(({ isActive }) => isActive)?.digest ?? null;
    if (!this.#candidacy.isLeader) this.#endLines();
    if (!mayRun(table.digest, this.#turnout.digests, this.#incumbent(table, ofActive))) {
      if (this.#active === null || this.#nowMs >= this.#mayRunMs + OUTVOTED_MS) this.#standDown();
      return;
    }
    this.#mayRunMs = this.#nowMs;
    this.#candidacy.stand();
    if (this.#candidacy.isLeader && this.#isSettled(table)) this.#runLines(table);
    if (this.#active !== null || ofActive === table.digest)
      this.#edits.note(table, this.#on.jobs.time().nowMs ?? this.#on.backend.runtime.now().wallMs);
  }

  /** The digest that wins a tie. */
  #incumbent({ digest }: Table, ofActive: string | null): string | null {
    if (this.#active !== null) return digest;
    const found = this.#found;
    if (this.#candidacy.isLeader) return found!.digest;
    return ofActive ?? (found && this.#nowMs < found.atMs + INCUMBENT_MS ? found.digest : null);
  }

  /**
   * Whether the file is the one in force, or no crontab that is still starting could outvote it.
   */
  #isSettled({ digest }: Table): boolean {
    if (this.#active !== null || (this.#found!.digest ?? digest) === digest) return true;
    return this.#turnout.isSettled(digest, this.#on.backend.members(), this.#nowMs);
  }

  #runLines(table: Table): void {
    const before = this.#active;
    if (before?.table === table) return;
    before?.over.abort();
    this.#active = { table, over: new AbortController() };
    const count = `${table.lines.length} line${table.lines.length === 1 ? '' : 's'}`;
    this.#runner.say('active', `${this.#on.node.name} runs the crontab, with ${count}`);
    if (table.digest !== (before?.table ?? this.#found!).digest) this.#candidacy.save(table.digest);
    this.#lines.set(table.lines, this.#offer!.settings);
    const names = table.lines.map(({ name }) => name);
    void this.#roster.keepOnly(names, this.#active.over.signal);
  }

  /** The lines end first, so that none begins here once another machine leads. */
  #standDown(): void {
    this.#endLines();
    this.#candidacy.withdraw();
  }

  #endLines(): void {
    if (this.#active === null) return;
    this.#active.over.abort();
    [this.#active, this.#found] = [null, null];
    void this.#lines.end('retire');
    this.#runner.say('inactive', `${this.#on.node.name} begins no more runs of the crontab`);
  }

  #run(line: TableLine, run: RunWithCheckpoint, lease: Lease): Promise<unknown> {
    if (this.#edits.cameBetween(run))
      throw new Error('the line was edited after an earlier attempt, so the run is not repeated');
    return this.#starts.inTurn(run.signal, (onStarted) =>
      this.#runner.run(line, run, lease, onStarted),
    );
  }

  /**
   * Removes a line's schedule, unless this file wins only because other machines are away. Their
   * lines would otherwise lose their records and pauses.
   */
  async #remove(name: string, over: AbortSignal): Promise<boolean> {
    const { backend } = this.#on;
    if (!this.#turnout.isLasting(this.#active!.table.digest, backend.members())) return false;
    const isFinishing = (): boolean =>
      this.#lines.isFinishing || this.#others.values().some((vote) => vote.isFinishing);
    const onDropped = (run: RunEvent): void => {
      backend.note(factsOfRun(run));
      this.#runner.report(run);
    };
    return removeLine({ ...this.#on, isFinishing, onDropped }, name, over);
  }

  #sentenceOf({ problem, advice }: Trouble): string {
    return `the crontab '${this.#election}' on ${this.#on.node.name}: ${problem}; ${advice}`;
  }

  get #others(): Map<string, Vote> {
    const votes = votesOf(this.#on.backend.members(), this.#election);
    votes.delete(this.#on.node.name);
    return votes;
  }

  get #nowMs(): number {
    return ms(this.#on.backend.runtime.elapsedUs());
  }
}
