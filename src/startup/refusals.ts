import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { isLoopback } from '../common/address.ts';
import { commandLine } from '../common/text/shell.ts';
import { type NodeOptions, type NodeSettings, isNonVoting } from '../node/options/options.ts';
import { refuseOptions } from '../node/options/validate.ts';
import { CONSENTS, type Consent, hasConsent } from '../platform/input/consent.ts';
import { fileSystemOf } from '../platform/storage/file-system.ts';
import { hasKey, isMountedSecret, keyFileOf, mayAllRead } from '../platform/storage/key-source.ts';

type Label = (option: string) => string;

/** What could go wrong, with the safe remedy; null if nothing can. */
type Risk = string | null;

/**
 * Refuses a node that strangers could control, that would lose acknowledged values, or that could
 * begin a second cluster, unless its user has accepted that by name.
 *
 * @param label Returns what the caller calls an option, such as a command's flag.
 * @throws BellwetherError `ERR_OPTIONS`, which lists all refusals.
 */
export async function refuseUnsafe(
  options: NodeOptions,
  settings: NodeSettings,
  label: Label = (option) => option,
): Promise<void> {
  const unless = (consent: Consent, risk: Risk): Risk =>
    risk === null || hasConsent(options, consent)
      ? null
      : `${risk}. Or accept the risk with ${label(consent)} or ${CONSENTS[consent]}=true`;
  const problems = [
    unless('insecure', missingKey(options, settings, label) ?? (await exposedKey(options))),
    unless('volatile', await lostValues(options, settings, label)),
    secondCluster(options, settings, label),
  ].filter((problem) => problem !== null);
  refuseOptions(problems);
}

function missingKey(options: NodeOptions, { bind }: NodeSettings, label: Label): Risk {
  if (hasKey(options) || isLoopback(bind)) return null;
  return `this node has no key, so anybody who reaches ${bind} would control the cluster; run \`bellwether keygen > cluster.key\` and give all nodes that file as ${label('keyFile')}, or on a single machine set ${label('bind')} to 127.0.0.1:7946`;
}

async function exposedKey(options: NodeOptions): Promise<Risk> {
  const file = keyFileOf(options);
  if (file === undefined || !(await mayAllRead(file)) || (await isMountedSecret(file))) return null;
  // A node that reads the file only as one of all users would be locked out by `chmod` alone.
  const uid = process.geteuid?.() ?? 0;
  const problem = `all users of this machine can read the key file ${file}`;
  // A `chmod` would not help: each new container gets this file anew, and has no sudo.
  if (/^(\/var)?\/run\/secrets\//.test(file))
    return `${problem}; give the secret the mode 0400 and the uid ${uid} in the service's secrets of Compose, or with Podman's \`--secret NAME,uid=${uid},mode=0400\``;
  const isOwner = uid === 0 || (await stat(file)).uid === uid;
  const chown = isOwner ? '' : `\`${commandLine(`sudo chown ${uid}`, [file])}\` and then `;
  const chmod = commandLine(isOwner ? 'chmod o-r' : 'sudo chmod o-r', [file]);
  return `${problem}; run ${chown}\`${chmod}\``;
}

async function lostValues(
  { stateDir, voters = [] }: NodeOptions,
  { name, role, bind }: NodeSettings,
  label: Label,
): Promise<Risk> {
  if (isNonVoting(role) || isLoopback(bind)) return null;
  if (stateDir === undefined)
    return voters.includes(name)
      ? `this voter has no state directory, so a restart of the voters would lose saved values, last runs and pauses; set ${label('stateDir')} to a directory on a disk or a persistent volume`
      : null;
  if ((await fileSystemOf(resolve(stateDir))) !== 'volatile') return null;
  return `the state directory ${stateDir} lies in memory or on an overlay, such as a container's own layer, or in an emptyDir, so a reboot or a deploy would lose saved values, last runs and pauses; move it to a disk or a persistent volume`;
}

function secondCluster(
  { seeds = [], discover }: NodeOptions,
  { replicas, bind }: NodeSettings,
  label: Label,
): Risk {
  if (replicas === undefined || seeds.length > 0 || discover === true || isLoopback(bind))
    return null;
  return `this replica has no seeds, so replicas that miss each other would each elect a leader; set ${label('seeds')} to a DNS name that lists all of them. Or accept the risk with an explicit ${label('discover')}`;
}
