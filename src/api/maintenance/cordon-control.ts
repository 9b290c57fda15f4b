import type { ClusterNode } from '../cluster-node.ts';
import { isRunning } from '../../common/member.ts';
import { areSiblings } from '../../common/names/siblings.ts';
import { listed } from '../../common/text/words.ts';
import type { Internals } from '../internals.ts';
import type { Cordoned } from '../leadership/cordoning.ts';
import type { NodeBackend } from '../../node/backend.ts';
import type { ClusterStatus, MemberStatus } from '../status/cluster-status.ts';
import { bringBack } from './bring-back.ts';
import { RebootGuard } from './reboot-guard.ts';

type Cordonable = Pick<Internals, 'backend' | 'placement' | 'cordoning'> & {
  readonly node: ClusterNode;
};

/** The answer to the commands `cordon` and `cordon-strict`. */
export interface CordonAnswer extends Cordoned {
  /** Whether all work goes on without this machine; see `RebootGuard`. */
  readonly maySwitchOff: boolean;
  /** The same in a sentence, with the cause. */
  readonly verdict: string;
  /** The other nodes on this machine that still lead. */
  readonly leadingBeside?: readonly string[];
  /** False if `cordon-strict` was refused, and has left no cordon of its own. */
  readonly isCordoned: boolean;
  /** The jobs that such a refusal has moved, and that have not come back yet. */
  readonly notBack?: readonly string[];
  /** The kept jobs that fail on a standby, which has a minute to take them over. */
  readonly onTrial?: readonly string[];
}

/** The calls that are under way in one agent. They share its cordon. */
interface Calls {
  count: number;
  /** `cordon-strict` has set the cordon, and no call has come to rely on it. */
  isOnTrial: boolean;
  /** Where the jobs were before that. */
  origins?: ReadonlyMap<string, string>;
}

/** Without voters there is no quorum to lose, and no lease to move. */
const MEMBER_MAY_GO: CordonAnswer = {
  kept: [],
  maySwitchOff: true,
  verdict: 'this machine may be switched off',
  leadingBeside: [],
  isCordoned: true,
};

const callsByBackend = new WeakMap<NodeBackend, Calls>();

/**
 * @param isStrict Leaves an earlier cordon as it is. A node that is refused lifts the cordon that
 *   it has set, because the other machines would count it as gone, and be refused too.
 *   It also takes its jobs back.
 */
export async function runCordon(
  on: Cordonable,
  words: readonly string[],
  isStrict: boolean,
): Promise<CordonAnswer> {
  const { node, backend, cordoning, placement } = on;
  const before = isStrict ? await node.status({ limit: 0 }) : null;
  const guard = new RebootGuard(on);
  // A plain cordon takes effect at once, however slow the voters are.
  const begun = guard.begin();
  const certain = isStrict ? await begun : null;
  const calls = callsByBackend.getOrInsert(backend, { count: 0, isOnTrial: false });
  const wasCordoned = backend.cordonReason() !== null;
  if (before === null) calls.isOnTrial = false;
  else if (!wasCordoned && countsForOthers(before)) {
    // No work moves for a refusal that is certain.
    const obstacle = outageOf(before) ?? certain;
    if (obstacle !== null) return { kept: [], ...verdictOf(obstacle, before), isCordoned: false };
    calls.isOnTrial = true;
    calls.origins = guard.origins;
  }
  const hasReason = words.length > 0 && !(isStrict && wasCordoned);
  const asked = new Set(placement.names);
  let answer: CordonAnswer;
  let notBack: readonly string[] = [];
  calls.count += 1;
  try {
    const options = hasReason ? { reason: words.join(' ') } : {};
    const [early] = await Promise.all([cordoning.cordon(options, false, isStrict), begun]);
    const status = await node.status({ limit: 0 });
    if (status.isMembersOnly) {
      calls.isOnTrial = false;
      return MEMBER_MAY_GO;
    }
    const leadingBeside = leadingBesideOf(status);
    const ofMachines = neighbourObstacle(status, leadingBeside) ?? outageOf(status);
    let obstacle = ofMachines ?? (await guard.obstacle(early.kept, isStrict));
    // A refusal that no other standby can cure is given at once: another machine may wait for it.
    const isCurable = guard.failing.length + cordoning.rescued.size > 0;
    if (!calls.isOnTrial || obstacle === null || isCurable) await cordoning.afterTrial();
    if (ofMachines === null && cordoning.rescued.size > 0 && !backend.closing.signal.aborted)
      obstacle = await guard.obstacleAfterRescue((await cordoning.look(asked)).kept, isStrict);
    const isMoved = obstacle === null && early.kept.length === 0;
    const late = isMoved || backend.closing.signal.aborted ? early : await cordoning.look(asked);
    // Add the failures that the guard saw, because a job in a crash loop may be up at any one look.
    const kept = [...new Set([...late.kept, ...guard.failing])].sort();
    if (obstacle === null) calls.isOnTrial = false;
    answer = { kept, ...verdictOf(obstacle, status), leadingBeside, isCordoned: !calls.isOnTrial };
    const onTrial = kept.filter((job) => cordoning.isInLongTrial(job));
    if (onTrial.length > 0) answer = { ...answer, onTrial };
  } finally {
    calls.count -= 1;
    if (calls.count === 0 && calls.isOnTrial) {
      calls.isOnTrial = false;
      // A node that is closing takes no `uncordon`, and its next start must not be cordoned.
      await (backend.closing.signal.aborted ? backend.setCordon(false, null) : node.uncordon());
      notBack = await bringBack(backend, calls.origins!);
    }
  }
  return notBack.length === 0 ? answer : { ...answer, notBack };
}

/** @param words The reason of the only cordon to lift. Without them, any cordon is lifted. */
export async function runUncordon(
  { node, backend }: Cordonable,
  words: readonly string[],
): Promise<string> {
  const reason = backend.cordonReason();
  if (words.length > 0 && reason !== null && reason !== words.join(' '))
    return `still cordoned, ${reason === '' ? 'without a reason' : `for another reason: ${reason}`}`;
  await node.uncordon();
  return 'uncordoned';
}

/** A refusal also names the broken links, because they may be its cause. */
const verdictOf = (
  obstacle: string | null,
  { warnings }: ClusterStatus,
): Pick<CordonAnswer, 'maySwitchOff' | 'verdict'> => ({
  maySwitchOff: obstacle === null,
  verdict:
    obstacle === null
      ? 'this machine may be switched off without losing the quorum'
      : [
          `do not switch this machine off: ${obstacle}`,
          ...warnings.flatMap(({ code, message }) => (code === 'link-down' ? message : [])),
        ].join('; '),
});

/** The running members on the machine of the node that has made the report. */
function membersHere({ node, members }: ClusterStatus): readonly MemberStatus[] {
  const { machine } = members.find(({ name }) => name === node)!;
  return members.filter((member) => member.machine === machine && isRunning(member));
}

/** The other nodes on this machine that lead, or may. What a sibling has kept is in `kept`. */
const leadingBesideOf = (status: ClusterStatus): readonly string[] =>
  membersHere(status)
    .filter(
      ({ name, leads }) =>
        (leads > 0 || (!status.isComplete && status.verdict !== 'down')) && name !== status.node,
    )
    .filter(({ name, cordon }) => cordon === null || !areSiblings(name, status.node))
    .map(({ name }) => name);

/** The refusal for other nodes on this machine. An idle voter counts too: others rely on it. */
function neighbourObstacle(status: ClusterStatus, leading: readonly string[]): string | null {
  const voting = membersHere(status).filter(({ isVoter, cordon }) => isVoter && cordon === null);
  const names = [...new Set([...leading, ...voting.map(({ name }) => name)])];
  if (names.length === 0) return null;
  return `this cordon does not cover ${listed(names)} on the same machine; cordon or stop ${names.length === 1 ? 'that node' : 'those nodes'} too`;
}

const outageOf = ({ verdict, summary, isMembersOnly }: ClusterStatus): string | null =>
  verdict === 'down' && !isMembersOnly ? summary : null;

/** Whether there is another machine, whose guard a cordon of this node would hold up. */
function countsForOthers(status: ClusterStatus): boolean {
  const here = membersHere(status).map(({ name }) => name);
  const counted = [...status.voters, ...status.members.filter(isRunning)];
  return counted.some(({ name }) => !here.includes(name));
}
