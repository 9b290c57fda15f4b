/** One write that reached a resource. */
export interface Write {
  /** Simulated true time, µs. */
  readonly atUs: number;
  readonly node: string;
  /** Terms of different elections, such as two items of `distribute`, cannot be compared. */
  readonly election?: string | undefined;
  readonly term: number;
  readonly value: unknown;
  readonly accepted: boolean;
}

/** The writer of a resource and its clock. The simulator fills it in for each job. */
export interface Writer {
  readonly node: string;
  readonly election?: string | undefined;
  readonly term: number;
  nowUs(): number;
}

/** A simulated resource to which only the leader should write. */
export interface Resource<Handle> {
  readonly kind: string;
  readonly writes: readonly Write[];
  /** Makes the handle that a job writes with. */
  handle(writer: Writer): Handle;
  /** What went wrong with it, in words. */
  problems(): readonly string[];
}

export interface StoreHandle {
  /** @returns Whether the store accepted the value. */
  write(value: unknown): boolean;
}

/**
 * A store that accepts every write, such as a file, a plain table or a message queue. It reports
 * writes of a former leader that follow those of a later one.
 */
export function plainStore(): Resource<StoreHandle> {
  return store('plain store', () => true);
}

/**
 * A store that remembers the highest term it has seen and refuses lower ones (fencing: Kleppmann
 * 2016).
 */
export function fencedStore(): Resource<StoreHandle> {
  const highest = new Map<string | undefined, number>();
  return store('fenced store', ({ election, term }) => {
    if (term < (highest.get(election) ?? 0)) return false;
    highest.set(election, term);
    return true;
  });
}

function store(kind: string, takes: (writer: Writer) => boolean): Resource<StoreHandle> {
  const writes: Write[] = [];
  return {
    kind,
    writes,
    handle: (writer) => ({
      write: (value) => {
        const accepted = takes(writer);
        writes.push(writeOf(writer, value, accepted));
        return accepted;
      },
    }),
    problems: () => byElection(writes).flatMap((some) => staleWrites(kind, some)),
  };
}

export interface CounterHandle {
  /** @returns The new value. */
  add(by?: number): number;
}

/** A number that every job may raise. It reports the same problems as a plain store. */
export function counter(): Resource<CounterHandle> & { readonly value: number } {
  const writes: Write[] = [];
  let value = 0;
  return {
    kind: 'counter',
    writes,
    get value() {
      return value;
    },
    handle: (writer) => ({
      add: (by = 1) => {
        value += by;
        writes.push(writeOf(writer, value, true));
        return value;
      },
    }),
    problems: () => byElection(writes).flatMap((some) => staleWrites('counter', some)),
  };
}

export interface CronHandle {
  /** Runs whatever is due now: calls `run` with the slot's number, unless it already ran it. */
  tick(run: (slot: number) => void): void;
}

/**
 * Slots of equal length, each of which should run once. It reports slots that ran twice or never.
 */
export function cron(everyMs: number): Resource<CronHandle> {
  const writes: Write[] = [];
  const everyUs = everyMs * 1_000;
  return {
    kind: 'cron',
    writes,
    handle: (writer) => {
      let last = -1;
      return {
        tick: (run) => {
          const slot = Math.floor(writer.nowUs() / everyUs);
          if (slot === last) return;
          last = slot;
          writes.push(writeOf(writer, slot, true));
          run(slot);
        },
      };
    },
    problems: () => byElection(writes).flatMap(wrongSlots),
  };
}

function writeOf(writer: Writer, value: unknown, accepted: boolean): Write {
  const { node, election = '', term } = writer;
  return { atUs: writer.nowUs(), node, election, term, value, accepted };
}

function byElection(writes: readonly Write[]): Write[][] {
  const groups = new Map<string | undefined, Write[]>();
  for (const write of writes) groups.getOrInsert(write.election, []).push(write);
  return [...groups.values()];
}

function wrongSlots(writes: readonly Write[]): string[] {
  const runs = new Map<unknown, number>();
  for (const { value } of writes) runs.set(value, (runs.get(value) ?? 0) + 1);
  const twice = [...runs]
    .filter(([, count]) => count > 1)
    .map(([slot, count]) => `slot ${Number(slot)} ran ${count} times`);
  const never: string[] = [];
  for (let slot = Number(writes[0]!.value); slot <= Number(writes.at(-1)!.value); slot += 1)
    if (!runs.has(slot)) never.push(`slot ${slot} never ran`);
  return [...twice, ...never];
}

function staleWrites(kind: string, writes: readonly Write[]): string[] {
  let highest: Write | null = null;
  const problems: string[] = [];
  for (const write of writes) {
    if (!write.accepted) continue;
    if (highest !== null && write.term < highest.term) {
      problems.push(
        `the ${kind} took a write from the old leader ${write.node} (term ${write.term}), ${((write.atUs - highest.atUs) / 1_000).toFixed(1)} ms after one from the new leader ${highest.node} (term ${highest.term})`,
      );
    } else highest = write;
  }
  return problems;
}
