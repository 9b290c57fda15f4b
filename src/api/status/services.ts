import { type Member, isRunning } from '../../common/member.ts';
import { type Row, isKind } from '../../exchange/job-list/rows.ts';
import { idleElectionsOf } from '../../common/tags/idle-tag.ts';
import { SERVICES_TAG } from '../../common/tags/reserved-tags.ts';
import { type ServiceState, servicesIn } from '../../common/tags/services-tag.ts';
import { listed } from '../../common/text/words.ts';
import type { Survey } from '../../node/elections/survey.ts';
import type { CurrentWarning } from './cluster-status.ts';
import { condition, fromTable } from './conditions.ts';
import { conditionsOfStandbys } from './standbys.ts';

/** How many conditions of one kind, and how many nodes in one, are spelt out at any limit. */
const NAMED_MAX = 10;

type MemberService = ServiceState & { readonly node: string };

/** The part of the status report that is about addresses, health checks, idle leaders and standbys. */
export interface ServicesReport {
  readonly conditions: readonly CurrentWarning[];
  /** What the first line says about them; empty if nothing needs attention. */
  readonly remarks: readonly string[];
}

export function servicesReport(
  survey: Survey,
  members: readonly Member[],
  rows: readonly Row[],
  limit: number,
): ServicesReport {
  const byName = new Map<string, MemberService[]>();
  for (const { name: node, tags } of members.filter(isRunning))
    for (const state of servicesIn(tags[SERVICES_TAG]))
      byName.getOrInsert(state.name, []).push({ ...state, node });
  const addresses: CurrentWarning[] = [];
  const checks: CurrentWarning[] = [];
  for (const [name, all] of byName) {
    // The voters list no name without a candidate, such as one whose nodes are all unhealthy.
    const leader = survey.elections.get(name)?.leader ?? null;
    if (leader === null && !survey.isComplete) continue;
    // While a machine leads, the faults of those that wait cost nothing yet.
    const deciding = all.filter(({ node }) => leader === null || node === leader);
    const { address = null } =
      deciding.find((one) => one.address !== null && (leader === null || one.isAddressFailing)) ??
      {};
    if (address !== null) addresses.push(ofAddress(name, address, leader));
    const failing = deciding.filter((one) => one.isCheckFailing).map(({ node }) => node);
    if (failing.length > 0) checks.push(ofCheck(name, failing, leader));
  }
  const ofWorkers = rows.filter(({ name }) => !byName.has(name));
  checks.push(...ofUnhealthyWorkers(survey, ofWorkers));
  const idle = ofIdleLeaders(survey, members, rows);
  const alone = conditionsOfStandbys(survey, members, rows);
  const crontabs = rows
    .filter(isKind('crontab'))
    .map(({ name, node, problem, advice }) =>
      condition('crontab', `the crontab '${name}' on ${node}: ${problem}`, advice),
    );
  const say = ({ length }: readonly unknown[], one: string, many: string): string[] =>
    length === 0 ? [] : [`${length} ${length === 1 ? one : many}`];
  return {
    conditions: [addresses, checks, idle, alone, crontabs].flatMap((all) =>
      all.slice(0, Math.max(NAMED_MAX, limit)),
    ),
    remarks: [
      ...say(addresses, 'address is served by no machine', 'addresses are served by no machine'),
      ...say(checks, 'program has no healthy leader', 'programs have no healthy leader'),
      ...say(idle, 'job is led by an idle agent', 'jobs are led by idle agents'),
      ...say(alone, 'job has no standby', 'jobs have no standby'),
      ...say(crontabs, 'crontab needs attention', 'crontabs need attention'),
    ],
  };
}

function ofUnhealthyWorkers({ elections }: Survey, rows: readonly Row[]): CurrentWarning[] {
  const nodes = new Map<string, string[]>();
  for (const { kind, name, node } of rows)
    if (kind === 'unhealthy' && !elections.get(name)?.leader)
      nodes.getOrInsert(name, []).push(node);
  return [...nodes].map(([election, all]) =>
    fromTable('no-healthy-leader', { election, members: listed(all.sort().slice(0, NAMED_MAX)) }),
  );
}

function ofIdleLeaders(
  { elections }: Survey,
  members: readonly Member[],
  rows: readonly Row[],
): CurrentWarning[] {
  const leaders = new Map<string, string>();
  for (const { name, node, agent: leader } of rows.filter(isKind('idle'))) {
    if (elections.get(name)?.leader !== leader) continue;
    // Ignore the report of an agent that is idle itself. It has the job a moment before it says so.
    if (!idleElectionsOf(members.find((one) => one.name === node)).includes(name))
      leaders.set(name, leader);
  }
  return [...leaders].map(([election, leader]) => fromTable('idle-leader', { election, leader }));
}

const ofAddress = (name: string, address: string, leader: string | null): CurrentWarning =>
  condition(
    'address-unserved',
    `no machine serves ${address}: ${leader === null ? `nobody leads '${name}'` : `${leader} leads '${name}', but cannot take or keep the address`}`,
    `read the log of exec on ${leader ?? 'the machines that should hold it'}`,
  );

const ofCheck = (name: string, nodes: readonly string[], leader: string | null): CurrentWarning =>
  condition(
    'no-healthy-leader',
    leader === null
      ? `nobody leads '${name}', and its check fails on ${listed([...new Set(nodes)].slice(0, NAMED_MAX))}`
      : `${leader} leads '${name}' although its check fails there`,
    'read the warning check-failed in the log of exec, and repair what it checks',
  );
