import { ms } from '../common/clocks.ts';
import { majorityOf } from '../common/majority.ts';
import { type Member, isRunning } from '../common/member.ts';
import { readMtuTag } from '../common/tags/mtu-tag.ts';
import { MTU_TAG } from '../common/tags/reserved-tags.ts';
import { linkDownText } from '../common/text/voter-text.ts';
import { listed } from '../common/text/words.ts';
import type { Row } from '../job-list/rows.ts';
import type { Survey } from '../node/elections/survey.ts';
import type { NodePort } from '../node/port.ts';
import { NODES_AT_ONCE, type Reach, linkWaitMs } from '../node/voters/reach.ts';
import { waitFor } from '../waiting.ts';
import type { CurrentWarning } from './cluster-status.ts';
import { condition, fromTable } from './conditions.ts';

const LINKS_SHOWN = 10;
/** Each standby costs four datagrams for each voter, so a large cluster is tested only in part. */
const STANDBYS_MAX = 4 * NODES_AT_ONCE;

/** A tested node, and the node that it does not reach. */
export type Link = readonly [node: string, relay: string];

interface Surveyed {
  readonly survey: Survey;
  /** Of the voters that answer, and of the leaders. */
  readonly reach: Reach;
  /** The links that are down between a voter and another voter, a leader or this node. */
  readonly links: readonly Link[];
}

const answeringIn = ({ voters }: Survey): readonly string[] =>
  voters.filter(({ state }) => state === 'answers').map(({ name }) => name);

/** The voters that answer, and then the other leaders. */
function testedIn(survey: Survey): readonly string[] {
  const leaders = [...survey.elections.values()].flatMap(({ leader }) => leader ?? []);
  return [...new Set([...answeringIn(survey), ...leaders])];
}

/** Surveys the voters, and tests whether they and the leaders reach each other. */
export async function surveyWithLinks(port: NodePort, prefix: Uint8Array): Promise<Surveyed> {
  const first = await port.survey(prefix);
  const [{ survey, reach }, ofSilent] = await Promise.all([
    reachOfAnswering(port, prefix, first),
    linksOfSilentVoters(port, first),
  ]);
  // The later survey shows whether the relays still run, and this node knows that of itself.
  const isOwnOnly = ofSilent.every(([, relay]) => relay === port.settings.name);
  const later = isOwnOnly || port.isClosed ? survey : await port.survey(prefix);
  const links = [...linksIn(survey, reach), ...ofSilent.filter(isBetweenRunning(port, later))];
  return { survey, reach, links };
}

async function reachOfAnswering(
  port: NodePort,
  prefix: Uint8Array,
  first: Survey,
): Promise<Omit<Surveyed, 'links'>> {
  const voters = answeringIn(first);
  const nodes = voters.length < majorityOf(first.voters.length) ? [] : testedIn(first);
  const found: [string, readonly string[]][] = [];
  const isWhole = (): boolean => found.every(([, reached]) => reached.length === voters.length);
  // Each batch with a broken link takes the whole wait, and one is enough to report.
  for (let at = 0; at < nodes.length && isWhole() && !port.isClosed; at += NODES_AT_ONCE)
    found.push(...(await port.testReach(nodes.slice(at, at + NODES_AT_ONCE), voters)));
  if (isWhole() || port.isClosed) return { survey: first, reach: new Map(found) };
  // A node that has just ended is no broken link. By now such a voter no longer counts as
  // answering, and such a leader has reached nobody.
  const survey = await port.survey(prefix);
  const [still, answering] = [testedIn(survey), answeringIn(survey)];
  const reach = new Map<string, readonly string[]>();
  for (const [node, reached] of found) {
    const isUnbroken = (voter: string): boolean =>
      reached.includes(voter) || !voters.includes(voter);
    if (still.includes(node) && reached.length > 0) reach.set(node, answering.filter(isUnbroken));
  }
  return { survey, reach };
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
function linksOfSilentVoters(port: NodePort, survey: Survey): Promise<readonly Link[]> {
  const silent = survey.voters.filter(({ state }) => state === 'silent').map(({ name }) => name);
  return brokenLinks(port, silent, [...new Set([...answeringIn(survey), port.settings.name])]);
}

/** The broken links between the voters and the candidates that neither vote nor lead. */
export async function linksOfStandbys(
  port: NodePort,
  prefix: Uint8Array,
  survey: Survey,
  candidates: readonly string[],
): Promise<readonly Link[]> {
  const tested = new Set([...testedIn(survey), ...survey.voters.map(({ name }) => name)]);
  const standbys = candidates.filter((name) => !tested.has(name)).slice(0, STANDBYS_MAX);
  if (standbys.length === 0 || port.isClosed) return [];
  // A test crosses the link to its relay several times, so a slow one would look like a broken link.
  const slowMs = ms(port.settings.election.renewUs) / 2;
  const relays = answeringIn(survey).filter((voter) => (port.roundTripMs(voter) ?? 0) <= slowMs);
  if (relays.length === 0) return [];
  const links: Link[] = [];
  for (let at = 0; at < standbys.length && links.length === 0; at += NODES_AT_ONCE) {
    const batch = standbys.slice(at, at + NODES_AT_ONCE);
    links.push(...(await brokenLinks(port, batch, relays)));
  }
  if (links.length === 0 || port.isClosed) return [];
  return links.filter(isBetweenRunning(port, await port.survey(prefix)));
}

/** Tests the links between `nodes` and `relays`. A node that is dead or paused has no broken link. */
async function brokenLinks(
  port: NodePort,
  nodes: readonly string[],
  relays: readonly string[],
): Promise<readonly Link[]> {
  const alive = aliveNames(port);
  const tested = nodes.filter((node) => alive.has(node));
  if (tested.length === 0 || port.isClosed) return [];
  const reach = new Map(await port.testReach(tested, relays));
  const stillAlive = aliveNames(port);
  // A node whose round trip outlasts the test would fail a second one too.
  const waitMs = linkWaitMs(port.settings.election.renewUs);
  const isTooSlow = (node: string): boolean => (port.roundTripMs(node) ?? 0) >= waitMs;
  const unheard = tested.filter((node) => reach.get(node)!.length === 0 && !isTooSlow(node));
  for (const node of unheard) reach.delete(node);
  // A probe also goes through other members. A node that answers it may just have resumed.
  const probed = unheard.filter((node) => stillAlive.has(node) && !port.isClosed);
  const answers = await Promise.all(probed.map((node) => answersProbe(port, node)));
  const running = probed.filter((_, i) => answers[i]);
  if (running.length > 0 && !port.isClosed)
    for (const [node, reached] of await port.testReach(running, relays)) reach.set(node, reached);
  return [...reach].flatMap(([node, reached]) =>
    relays.filter((relay) => !reached.includes(relay)).map((relay): Link => [node, relay]),
  );
}

const answersProbe = (port: NodePort, node: string): Promise<boolean> =>
  waitFor<boolean>(
    port,
    { signal: port.closing.signal },
    (done, fail) => void port.askIncarnation(node).then((answer) => done(answer !== null), fail),
    () => false,
  );

const aliveNames = (port: NodePort): ReadonlySet<string> =>
  new Set(port.members().flatMap(({ name, state }) => (state === 'alive' ? name : [])));

/** A node that has ended during the test is no broken link. @param survey One from after the test. */
function isBetweenRunning(port: NodePort, survey: Survey): (link: Link) => boolean {
  const running = new Set(port.members().flatMap((one) => (isRunning(one) ? one.name : [])));
  const relays = [...answeringIn(survey), port.settings.name];
  return ([node, relay]) => running.has(node) && relays.includes(relay);
}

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
  const unreachedBy = (node: string): readonly string[] =>
    running.filter((voter) =>
      links.some((link) => voter !== node && link.includes(node) && link.includes(voter)),
    );
  const linked = new Set(running.length < needed ? [] : links.flat());
  const cutOff = candidates.filter(
    (node) => linked.has(node) && running.length - unreachedBy(node).length < needed,
  );
  return [
    ...texts.slice(0, LINKS_SHOWN).map((text) => condition('link-down', text, advice)),
    ...(texts.length > LINKS_SHOWN ? [condition('more', more, 'repair these links first')] : []),
    ...cutOff
      .slice(0, LINKS_SHOWN)
      .map((node) =>
        condition(
          'standby-no-quorum',
          `${node} cannot take over any job, because it has no quorum: it does not reach ${listed(unreachedBy(node))}`,
          `look at the network and the firewalls between ${node} and these voters, in both directions`,
        ),
      ),
  ];
}
