import type * as v from 'valibot';
import { parseDurationUs } from '../../src/common/text/duration.ts';
import type { ApplicationPlan, NodePlan, Noise, Plan, Step } from '../plan/plan.ts';
import type { node, scenarioSchema } from './scenario-schema.ts';
import type { StepIn } from './step-schema.ts';

// The fields of a scenario file that differ from those of its plan only in name and unit. Each
// table serves both directions. The schema has checked all that is read here.

export function us(text: string): number {
  const sizeUs = parseDurationUs(text.replace(/^[+-]/, ''))!;
  return text.startsWith('-') ? -sizeUs : sizeUs;
}

export function usText(value: number): string {
  if (value % 1_000_000 === 0) return `${value / 1_000_000}s`;
  return value % 1_000 === 0 ? `${value / 1_000}ms` : `${value}us`;
}

export function ppm(text: string): number {
  const [, sign, number, unit] = /^([+-]?)([0-9.]+)(%|ppm)$/.exec(text)!;
  return Math.round(Number(number) * (unit === '%' ? 10_000 : 1)) * (sign === '-' ? -1 : 1);
}

export const ppmText = (value: number): string => `${value}ppm`;

/** Converts one value. A result of undefined leaves the field out. */
interface Unit {
  read(inFile: unknown): unknown;
  write(inPlan: unknown): unknown;
}

type KeyOfAny<Union> = Union extends unknown ? keyof Union & string : never;
type Table<InFile, InPlan> = readonly (readonly [KeyOfAny<InFile>, KeyOfAny<InPlan>, Unit])[];
type AnyTable = readonly (readonly [string, string, Unit])[];

function convert(table: AnyTable, way: keyof Unit, source: object): object {
  const result: Record<string, unknown> = {};
  for (const [inFile, inPlan, unit] of table) {
    const [from, to] = way === 'read' ? [inFile, inPlan] : [inPlan, inFile];
    const given: unknown = Reflect.get(source, from);
    const value = given === undefined ? undefined : unit[way](given);
    if (value !== undefined) result[to] = value;
  }
  return result;
}

export const toPlan = (table: AnyTable, inFile: object): object => convert(table, 'read', inFile);
export const toFile = (table: AnyTable, inPlan: object): object => convert(table, 'write', inPlan);

const SAME: Unit = { read: (value) => value, write: (value) => value };
const IF_TRUE: Unit = { read: (is) => is || undefined, write: (is) => is || undefined };
const US: Unit = { read: us, write: usText };
const MS: Unit = {
  read: (text: string) => us(text) / 1_000,
  write: (ms: number) => usText(ms * 1_000),
};
const PPM: Unit = { read: ppm, write: ppmText };

const nested = <Key extends keyof File & keyof Plan>(
  key: Key,
  table: Table<File[Key], Plan[Key]>,
): [Key, Key, Unit] => [
  key,
  key,
  { read: (part: object) => toPlan(table, part), write: (part: object) => toFile(table, part) },
];

type File = v.InferOutput<typeof scenarioSchema>;

export const FEATURE_FIELDS: Table<File, Plan> = [
  ['stateDirs', 'stateDirs', IF_TRUE],
  ['diskWrite', 'diskUs', US],
  nested('turns', [
    ['preemptAfter', 'preemptAfterUs', US],
    ['maxTenure', 'maxTenureUs', US],
  ]),
  ['sharedCpu', 'sharedCpuUs', US],
  ['handOn', 'handOn', IF_TRUE],
  ['earlierLease', 'earlierGrantUs', US],
  ['mixedLeases', 'mixedLeasesUs', US],
  nested('order', [['groups', 'groups', SAME]]),
  ['tieSeed', 'tieSeed', SAME],
  ['disaster', 'disaster', IF_TRUE],
  ['ownSeeds', 'ownSeeds', IF_TRUE],
  ['saves', 'saves', IF_TRUE],
  ['longValues', 'longValues', IF_TRUE],
  nested('records', [
    ['names', 'names', SAME],
    ['limit', 'limit', SAME],
  ]),
  ['queues', 'queues', IF_TRUE],
  ['otherVoters', 'otherVoters', IF_TRUE],
  ['slowVoters', 'slowVoters', IF_TRUE],
  ['slowVoterLink', 'slowVoterLink', IF_TRUE],
  ['outage', 'outage', IF_TRUE],
  ['massLoss', 'massLoss', IF_TRUE],
  ['notices', 'notices', IF_TRUE],
];

export const REPLICA_FIELDS: Table<File['replicas'], Plan['replicas']> = [
  ['min', 'min', SAME],
  ['count', 'count', SAME],
  ['seedsListAll', 'seedsListAll', SAME],
  ['dns', 'dns', SAME],
  ['cache', 'cacheUs', US],
  ['lookUp', 'lookUpUs', US],
];

export const NODE_FIELDS: Table<v.InferOutput<typeof node>, NodePlan> = [
  ['name', 'name', SAME],
  ['group', 'group', SAME],
  ['rate', 'ratePpm', PPM],
  ['wall', 'wallMs', MS],
  ['wallDrifts', 'wallDrifts', SAME],
  ['wallTick', 'wallTickUs', US],
  ['uptimeTick', 'uptimeTickUs', US],
  ['priority', 'priority', SAME],
  ['witness', 'witness', IF_TRUE],
  ['noStateDir', 'hasNoStateDir', IF_TRUE],
  ['wrongAddress', 'hasWrongAddress', IF_TRUE],
  ['start', 'startUs', US],
];

export const NETWORK_FIELDS: Table<File['network'], Noise> = [
  ['delay', 'baseUs', US],
  ['jitter', 'jitterUs', US],
  ['offset', 'offsetUs', US],
  ['tail', 'tailPpm', PPM],
  ['tailUpTo', 'tailUs', US],
  ['loss', 'lossPpm', PPM],
  ['bursts', 'burstPpm', PPM],
  ['burst', 'burstUs', US],
  ['damage', 'damagePpm', PPM],
  ['mtu', 'mtuBytes', SAME],
  ['bandwidth', 'bandwidthBps', SAME],
  ['duplicates', 'duplicatePpm', PPM],
  ['duplicateAfter', 'duplicateUs', US],
  ['reorder', 'reorderPpm', PPM],
  ['reorderBy', 'reorderUs', US],
  ['lateTimers', 'latenessUs', US],
];

export const JOB_FIELDS: Table<File['jobs'], ApplicationPlan> = [
  ['settleNow', 'settleNowPpm', PPM],
  ['settleNever', 'settleNeverPpm', PPM],
  ['settleWithin', 'settleMaxUs', US],
  ['standAgainWithin', 'standMaxUs', US],
];

/** All but `do` and `node` of the steps that have one shape in both, unlike cuts and resignations. */
export const STEP_FIELDS: Table<StepIn, Step> = [
  ['down', 'downUs', US],
  ['newAddress', 'newAddress', SAME],
  ['offline', 'offlineUs', US],
  ['for', 'forUs', US],
  ['each', 'eachUs', US],
  ['wakeFirst', 'wakeFirst', SAME],
  ['rate', 'ratePpm', PPM],
  ['step', 'stepMs', MS],
  ['election', 'election', SAME],
  ['priority', 'priority', SAME],
  ['value', 'value', SAME],
  ['noticed', 'isNoticed', SAME],
  ['change', 'change', SAME],
  ['surge', 'surge', SAME],
  ['to', 'to', SAME],
];
