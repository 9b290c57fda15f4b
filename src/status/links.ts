import { majorityOf } from '../common/majority.ts';
import { type Member, isRunning } from '../common/member.ts';
import { readMtuTag } from '../common/tags/mtu-tag.ts';
import { MTU_TAG } from '../common/tags/reserved-tags.ts';
import type { Survey } from '../node/elections/survey.ts';
import type { NodePort } from '../node/port.ts';
import { NODES_AT_ONCE, type Reach } from '../node/voters/reach.ts';
import type { CurrentWarning } from './cluster-status.ts';
import { condition, fromTable } from './conditions.ts';

const LINKS_SHOWN = 10;

const answeringIn = ({ voters }: Survey): readonly string[] =>
  voters.filter(({ state }) => state === 'answers').map(({ name }) => name);

/** The voters that answer, and then the other leaders. */
function testedIn(survey: Survey): readonly string[] {
  const leaders = [...survey.elections.values()].flatMap(({ leader }) => leader ?? []);
  return [...new Set([...answeringIn(survey), ...leaders])];
}

/** Surveys the voters, and tests whether they and the leaders reach each other. */
export async function surveyWithLinks(
  port: NodePort,
  prefix: Uint8Array,
): Promise<{ readonly survey: Survey; readonly reach: Reach }> {
  const first = await port.survey(prefix);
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

export function conditionsOfLinks(survey: Survey, reach: Reach): CurrentWarning[] {
  const links = [...reach].flatMap(([node, reached]) =>
    answeringIn(survey)
      .filter((voter) => !reached.includes(voter))
      .map((voter) => [node, voter].sort().join(' and ')),
  );
  const advice = 'look at the network and the firewalls between the two, in both directions';
  return [...new Set(links)]
    .slice(0, LINKS_SHOWN)
    .map((link) => condition('link-down', `${link} do not reach each other`, advice));
}
