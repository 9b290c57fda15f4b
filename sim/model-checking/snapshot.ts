/**
 * The present moment of every core, on all its clocks. To let time pass, all other moments are made
 * older. So states that differ only in when they came about are the same state.
 */
export const NOW_US = 1e12;
/** Moments lie between these. Durations, terms and ids are smaller, and limits are larger. */
const FIRST_MOMENT_US = 1e11;
const LAST_MOMENT_US = 1e13;

/** A part of the election, which says itself what its state is (src/election/snapshot.ts). */
interface Part {
  snapshot(): object;
  /** Missing if the state is only in maps, sets and other parts. */
  restore?(snapshot: object): void;
}

/**
 * Fields that get the same value before each step. They only move a repetition by milliseconds, or
 * test a disk that never fails here.
 */
const RESET = new Map<string, unknown>([
  ['roundTripUs', 1_000],
  ['probeUs', Infinity],
]);
/** Writes take no time here, so their numbers make no difference between two steps. */
const isTicket = (name: string): boolean => name === 'ticket' || name.endsWith('Ticket');
/**
 * A `NameState` compares this session with those that bid now. If nothing else refers to it, it has
 * ended and can be forgotten.
 */
const WEAK = 'resigned';

/** The state of one object, and of everything that it refers to. */
export interface StateSnapshot {
  readonly objects: readonly object[];
  /** For each object its size, or the names of its fields, and then its values. */
  readonly contents: readonly unknown[];
  /** Equal for equal states. */
  readonly key: string;
}

/** Lists of field names, so that snapshots share them. */
const known = new Map<string, readonly string[]>();

const isPart = (object: object): object is Part => 'snapshot' in object;

/** The state of a part, or a plain object itself. */
function stateOf(object: object): Record<string, unknown> {
  if (isPart(object)) return object.snapshot() as Record<string, unknown>;
  if (object.constructor !== Object)
    throw new Error(`${object.constructor.name} has no snapshot()`);
  return object as Record<string, unknown>;
}

/** The fields that hold data. The wall clock stands still here, and is no moment. */
function fieldsOf(state: Record<string, unknown>): readonly string[] {
  const names = Object.keys(state);
  const kind = names.join();
  return known.getOrInsertComputed(kind, () =>
    names.filter((name) => name !== 'wallMs' && typeof state[name] !== 'function'),
  );
}

const isMoment = (value: unknown): value is number =>
  typeof value === 'number' && value >= FIRST_MOMENT_US && value < LAST_MOMENT_US;

/**
 * Copies the state of `root`. Functions count as constants, so they may not close over variables.
 */
export function capture(root: object): StateSnapshot {
  const objects = [root];
  const places = new Map<unknown, number>([[root, 0]]);
  const contents: unknown[] = [];
  let key = '';
  const note = (value: unknown): void => {
    contents.push(value);
    if (typeof value === 'object' && value !== null) {
      const place = places.getOrInsertComputed(value, () => objects.push(value) - 1);
      key += `#${place},`;
    } else key += isMoment(value) ? `@${value - NOW_US},` : `${String(value)},`;
  };
  const compare = (a: unknown, b: unknown): number => {
    const [x, y] = typeof a === 'object' ? [places.get(a) ?? 0, places.get(b) ?? 0] : [a, b];
    return (x as number) < (y as number) ? -1 : 1;
  };
  for (const object of objects) {
    key += '|';
    if (object instanceof Map) {
      contents.push(object.size);
      for (const entry of [...(object as Map<unknown, unknown>)].sort(([a], [b]) => compare(a, b)))
        entry.forEach(note);
    } else if (object instanceof Set || Array.isArray(object)) {
      const values = [...(object as Iterable<unknown>)];
      contents.push(values.length);
      (object instanceof Set ? values.sort(compare) : values).forEach(note);
    } else {
      const state = stateOf(object);
      const fields = fieldsOf(state);
      contents.push(fields);
      for (const name of fields) {
        const value = state[name];
        if (RESET.has(name)) note(RESET.get(name));
        else if (isTicket(name)) note(value === null ? null : 0);
        else note(name === WEAK && !places.has(value) ? null : value);
      }
    }
  }
  return { objects, contents, key };
}

/**
 * Writes a state back into the objects that it was taken from, as if `laterUs` had passed.
 *
 * @param horizonUs Earlier moments are all the same to a core, because no rule looks back this far.
 */
export function restore(
  { objects, contents }: StateSnapshot,
  laterUs: number,
  horizonUs = Infinity,
): void {
  let at = 0;
  const next = (): unknown => {
    const value = contents[at++];
    return isMoment(value) ? Math.max(value - laterUs, NOW_US - horizonUs) : value;
  };
  for (const object of objects) {
    const head = contents[at++] as number | readonly string[];
    if (typeof head !== 'number') {
      const state = (isPart(object) ? {} : object) as Record<string, unknown>;
      for (const name of head) state[name] = next();
      if (isPart(object)) object.restore?.(state);
      continue;
    }
    if (Array.isArray(object)) object.length = 0;
    else (object as Map<unknown, unknown> | Set<unknown>).clear();
    for (let left = head; left > 0; left -= 1) {
      if (object instanceof Map) object.set(next(), next());
      else if (object instanceof Set) object.add(next());
      else (object as unknown[]).push(next());
    }
  }
}
