import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import { isRunning } from '../../common/member.ts';
import { areSiblings } from '../../common/names/siblings.ts';
import { commandLine } from '../../common/text/shell.ts';
import { didYouMean } from '../../node/options/arguments.ts';
import { pause } from '../../node/waiting.ts';
import type { AgentNode } from '../agent-node.ts';

/** Maximum times that `forget` checks whether the voters have stopped reporting the jobs. */
const LOOKS = 10;

const refusal = (why: string): BellwetherError => new BellwetherError('ERR_OPTIONS', why);

/** Ends the reports of crashed jobs. It forgets all of them or none. */
export async function runForget(
  { backend, jobs }: AgentNode,
  names: readonly string[],
): Promise<string> {
  const abandoned = async (): Promise<ReadonlySet<string>> => {
    const { rows } = await backend.askFindings(backend.voterNames());
    return new Set(rows.filter(({ kind }) => kind === 'abandoned').map(({ name }) => name));
  };
  const reported = await abandoned();
  for (const name of names) {
    if (!reported.has(name))
      throw refusal(`no job '${name}' is reported as crashed${didYouMean(name, [...reported])}`);
    if (jobs.jobRegistry.has(name))
      throw new BellwetherError('ERR_BUSY', `this node still has '${name}'; stop the job first`);
  }
  const unheard = backend.hasQuorum()
    ? ''
    : '; this node has no quorum, so repeat this if other voters still report it';
  for (const name of names) jobs.jobRegistry.forget(name);
  for (let looks = 0; looks < LOOKS && !backend.closing.signal.aborted; looks += 1) {
    const left = await abandoned();
    if (!names.some((name) => left.has(name)))
      return `${names.length === 1 ? `'${names[0]}' is` : `${names.length} jobs are`} no longer expected to run${unheard}`;
    await pause(
      backend,
      Math.max(250, ms(backend.settings.election.renewUs)),
      backend.closing.signal,
    );
  }
  throw new BellwetherError('ERR_TIMEOUT', 'not all voters have confirmed it yet; try again');
}

/** Turns a failed member into one that has left, with the other processes of its node. */
export async function runDismiss({ backend }: AgentNode, name: string): Promise<string> {
  const members = backend.members();
  const voters = backend.voterNames();
  const member = members.find((one) => one.name === name);
  if (isRunning(member))
    throw refusal(`${name} still counts as running; stop it, or wait until it is listed as failed`);
  if (voters.includes(name))
    throw refusal(
      `${name} is a voter; first take its vote away: ${commandLine('bellwether voters remove', [name])}`,
    );
  if (member === undefined) {
    const known = members.map((one) => one.name);
    throw refusal(
      `this node knows no member '${name}'${didYouMean(name, known)}; run this where \`status\` lists it`,
    );
  }
  // Refuse without a quorum: behind a partition, the member may still run and have become a voter,
  // and replicas trust a voter's leave.
  if (voters.length > 0 && !backend.hasQuorum())
    throw new BellwetherError(
      'ERR_BUSY',
      'this node has no quorum, so it may be the one that is cut off',
    );
  for (const one of members)
    if ((one === member || areSiblings(one.name, name)) && !voters.includes(one.name))
      await backend.dismiss(one.name);
  return `${name} counts as having left`;
}
