import { ms } from '../../common/clocks.ts';
import { majorityOf } from '../../common/majority.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { readMtuTag } from '../../common/tags/mtu-tag.ts';
import { MTU_TAG } from '../../common/tags/reserved-tags.ts';
import { linkDownText } from '../../common/text/voter-text.ts';
import { listed } from '../../common/text/words.ts';
import type { Row } from '../../exchange/job-list/rows.ts';
import type { Survey } from '../../node/elections/survey.ts';
import type { JobsAnswer } from '../../node/job-list/merge-findings.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { NODES_AT_ONCE, type Reach, linkWaitMs } from '../../node/voters/reach.ts';
import { waitFor } from '../../node/waiting.ts';
import type { CurrentWarning } from './cluster-status.ts';
import { condition, fromTable } from './conditions.ts';

const LINKS_SHOWN = 10;
/** Each standby costs four datagrams for each voter, so a large cluster is tested only in part. */
const STANDBYS_MAX = 4 * NODES_AT_ONCE;

/** A tested node, and the node that it does not reach. */
export type Link = readonly [node: string, relay: string];

/** What the link tests have found. A node that has ended meanwhile looks like a broken link here. */
export interface Tested {
  /** The voters that served as relays. */
  readonly relays: readonly string[];
  readonly reach: Reach;
  readonly ofSilent: readonly Link[];
  readonly ofStandbys: readonly Link[];
}

export interface Links {
  /** Of the voters that answer, and of the leaders. */
  readonly reach: Reach;
  /** The links that are down between a voter and another voter, a leader or this node. */
  readonly links: readonly Link[];
  /** The links that are down between a voter and a candidate that neither votes nor leads. */
  readonly ofStandbys: readonly Link[];
}

const answeringIn = ({ voters }: Survey): readonly string[] =>
  voters.filter(({ state }) => state === 'answers').map(({ name }) => name);

/** The voters that answer, and then the other leaders. */
function testedIn(survey: Survey): readonly string[] {
  const leaders = [...survey.elections.values()].flatMap(({ leader }) => leader ?? []);
  return [...new Set([...answeringIn(survey), ...leaders])];
}

/**
 * Tests whether the voters reach each other, the leaders and the other candidates.
 *
 * @param listing Names the candidates. It waits for a voter that has just gone silent, and so does
 * that voter's test, so the two run together.
 */
export async function testLinks(
  backend: NodeBackend,
  survey: Survey,
  listing: Promise<JobsAnswer>,
): Promise<Tested> {
  const covered = new Set([...testedIn(survey), ...survey.voters.map(({ name }) => name)]);
  const ofVoters = Promise.all([
    reachOfAnswering(backend, survey),
    linksOfSilentVoters(backend, survey),
  ]);
  const testStandbys = async ({
    rows,
    silentVoters = [],
  }: JobsAnswer): Promise<readonly Link[]> => {
    const others = candidatesIn(rows).filter((name) => !covered.has(name));
    const standbys = others.slice(0, STANDBYS_MAX);
    // A broken link takes the whole wait, so all are tested at once if the relays have the room.
    if (covered.size + standbys.length > NODES_AT_ONCE) await ofVoters;
    const voters = answeringIn(survey).filter((voter) => !silentVoters.includes(voter));
    return linksOfStandbys(backend, voters, standbys);
  };
  const [[reach, ofSilent], ofStandbys] = await Promise.all([ofVoters, listing.then(testStandbys)]);
  return { relays: answeringIn(survey), reach, ofSilent, ofStandbys };
}

const isWhole = (reach: Reach, relays: readonly string[]): boolean =>
  reach.values().every((reached) => reached.length === relays.length);

export const hasFailures = ({ relays, reach, ofSilent, ofStandbys }: Tested): boolean =>
  !isWhole(reach, relays) || ofSilent.length + ofStandbys.length > 0;

async function reachOfAnswering(backend: NodeBackend, survey: Survey): Promise<Reach> {
  const voters = answeringIn(survey);
  const nodes = voters.length < majorityOf(survey.voters.length) ? [] : testedIn(survey);
  const reach = new Map<string, readonly string[]>();
  // Each batch with a broken link takes the whole wait, and one is enough to report.
  for (let at = 0; at < nodes.length; at += NODES_AT_ONCE) {
    if (!isWhole(reach, voters) || backend.isClosed) break;
    const batch = nodes.slice(at, at + NODES_AT_ONCE);
    for (const [node, reached] of await backend.testReach(batch, voters)) reach.set(node, reached);
  }
  return reach;
}

/**
 * Leaves out the nodes that have ended during the tests, because they are no broken links. By now
 * such a voter no longer counts as answering, and such a leader has reached nobody.
 *
 * @param survey One from after the tests, if they have failures.
 */
export function confirmLinks(backend: NodeBackend, tested: Tested, survey: Survey): Links {
  const [still, answering] = [testedIn(survey), answeringIn(survey)];
  const reach = new Map<string, readonly string[]>();
  for (const [node, reached] of tested.reach) {
    const isUnbroken = (voter: string): boolean =>
      reached.includes(voter) || !tested.relays.includes(voter);
    if (still.includes(node) && reached.length > 0) reach.set(node, answering.filter(isUnbroken));
  }
  const isDown = isBetweenRunning(backend, survey);
  return {
    reach,
    links: [...linksIn(survey, reach), ...tested.ofSilent.filter(isDown)],
    ofStandbys: tested.ofStandbys.filter(isDown),
  };
}

/** The paths on which members have found that only large datagrams get lost. */
export function conditionsOfMtu(members: readonly Member[]): CurrentWarning[] {
  return members
    .filter(isRunning)
    .flatMap(({ name, tags }) => {
      const loss = readMtuTag(tags[MTU_TAG]);
      return loss === null ? [] : fromTable('large-datagrams-lost', { member: name, ...loss });
    })
    .slice(0, LINKS_SHOWN);
}

/** The broken links that `reach` shows. */
const linksIn = (survey: Survey, reach: Reach): readonly Link[] =>
  [...reach].flatMap(([node, reached]) =>
    answeringIn(survey)
      .filter((voter) => !reached.includes(voter))
      .map((voter): Link => [node, voter]),
  );

/** The nodes that have jobs, by the voters' findings. */
export const candidatesIn = (rows: readonly Row[]): readonly string[] =>
  rows.filter(({ kind }) => kind === 'list').map(({ node }) => node);

/** The broken links of the voters that run, but do not answer this node. */
function linksOfSilentVoters(backend: NodeBackend, survey: Survey): Promise<readonly Link[]> {
  const silent = survey.voters.filter(({ state }) => state === 'silent').map(({ name }) => name);
  return brokenLinks(backend, silent, [
    ...new Set([...answeringIn(survey), backend.settings.name]),
  ]);
}

/** The broken links between the voters and the candidates that neither vote nor lead. */
async function linksOfStandbys(
  backend: NodeBackend,
  voters: readonly string[],
  standbys: readonly string[],
): Promise<readonly Link[]> {
  if (standbys.length === 0 || backend.isClosed) return [];
  // A test crosses the link to its relay several times, so a slow one would look like a broken link.
  const slowMs = ms(backend.settings.election.renewUs) / 2;
  const tripsMs = await backend.roundTripsMs(voters);
  const relays = voters.filter((_, i) => (tripsMs[i] ?? 0) <= slowMs);
  if (relays.length === 0) return [];
  const links: Link[] = [];
  for (let at = 0; at < standbys.length && links.length === 0; at += NODES_AT_ONCE) {
    const batch = standbys.slice(at, at + NODES_AT_ONCE);
    links.push(...(await brokenLinks(backend, batch, relays)));
  }
  return links;
}

/** Tests the links between `nodes` and `relays`. A node that is dead or paused has no broken link. */
async function brokenLinks(
  backend: NodeBackend,
  nodes: readonly string[],
  relays: readonly string[],
): Promise<readonly Link[]> {
  const alive = aliveNames(backend);
  const tested = nodes.filter((node) => alive.has(node));
  if (tested.length === 0 || backend.isClosed) return [];
  const reach = new Map(await backend.testReach(tested, relays));
  const tripsMs = await backend.roundTripsMs(tested);
  const stillAlive = aliveNames(backend);
  // A node whose round trip outlasts the test would fail a second one too.
  const waitMs = linkWaitMs(backend.settings.election.renewUs);
  const unheard = tested.filter(
    (node, i) => reach.get(node)!.length === 0 && (tripsMs[i] ?? 0) < waitMs,
  );
  for (const node of unheard) reach.delete(node);
  // A probe also goes through other members. A node that answers it may just have resumed.
  const probed = unheard.filter((node) => stillAlive.has(node) && !backend.isClosed);
  const answers = await Promise.all(probed.map((node) => answersProbe(backend, node)));
  const running = probed.filter((_, i) => answers[i]);
  if (running.length > 0 && !backend.isClosed)
    for (const [node, reached] of await backend.testReach(running, relays))
      reach.set(node, reached);
  return [...reach].flatMap(([node, reached]) =>
    relays.filter((relay) => !reached.includes(relay)).map((relay): Link => [node, relay]),
  );
}

const answersProbe = (backend: NodeBackend, node: string): Promise<boolean> =>
  waitFor<boolean>(
    backend,
    { signal: backend.closing.signal },
    (done, fail) => void backend.askIncarnation(node).then((answer) => done(answer !== null), fail),
    () => false,
  );

const aliveNames = (backend: NodeBackend): ReadonlySet<string> =>
  new Set(backend.members().flatMap(({ name, state }) => (state === 'alive' ? name : [])));

/** A node that has ended during the test is no broken link. @param survey One from after the test. */
function isBetweenRunning(backend: NodeBackend, survey: Survey): (link: Link) => boolean {
  const running = new Set(backend.members().flatMap((one) => (isRunning(one) ? one.name : [])));
  const relays = [...answeringIn(survey), backend.settings.name];
  return ([node, relay]) => running.has(node) && relays.includes(relay);
}

/** The other ends of the broken links of `node`. */
export const unreachedBy = (node: string, links: readonly Link[]): readonly string[] =>
  links.flatMap((link) => (link.includes(node) ? link.filter((end) => end !== node) : []));

/** @param candidates Those of them whose broken links leave them too few voters are named too. */
export function conditionsOfLinks(
  { voters }: Survey,
  links: readonly Link[],
  candidates: readonly string[],
): CurrentWarning[] {
  const texts = [...new Set(links.map((link) => linkDownText(...link)))];
  const advice = 'look at the network and the firewalls between the two, in both directions';
  const more = `${texts.length - LINKS_SHOWN} more of the kind link-down are left out`;
  const needed = majorityOf(voters.length);
  const running = voters
    .filter(({ state }) => state === 'answers' || state === 'starting' || state === 'silent')
    .map(({ name }) => name);
  const missingFor = (node: string): readonly string[] => {
    const unreached = unreachedBy(node, links);
    return running.filter((voter) => unreached.includes(voter));
  };
  const linked = new Set(running.length < needed ? [] : links.flat());
  const cutOff = candidates.filter(
    (node) => linked.has(node) && running.length - missingFor(node).length < needed,
  );
  return [
    ...texts.slice(0, LINKS_SHOWN).map((text) => condition('link-down', text, advice)),
    ...(texts.length > LINKS_SHOWN ? [condition('more', more, 'repair these links first')] : []),
    ...cutOff
      .slice(0, LINKS_SHOWN)
      .map((node) =>
        condition(
          'standby-no-quorum',
          `${node} cannot take over any job, because it has no quorum: it does not reach ${listed(missingFor(node))}`,
          `look at the network and the firewalls between ${node} and these voters, in both directions`,
        ),
      ),
  ];
}
