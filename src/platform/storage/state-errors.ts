import { stat } from 'node:fs/promises';
import { BellwetherError } from '../../common/errors.ts';
import { commandLine, quoted, removal } from '../../common/text/shell.ts';
import { UnequalWeights } from './earlier-formats.ts';
import { NewerFormat } from './journal-lines.ts';
import type { StateFiles } from './state-files.ts';

const GUIDE = 'docs/guides/maintenance.md';
/** An operator who finds no advice tends to delete the directory. */
const KEEP = 'Do not delete or restore the files: they may hold the only copy of saved values';

/** Why a node cannot start with `file`, and what its operator can do. */
export async function unreadableState(
  error: unknown,
  file: string,
  files: StateFiles,
  name: string,
): Promise<BellwetherError> {
  const message = await explain(error, file, files, name);
  return new BellwetherError('ERR_STATE', message, { file }, { cause: error });
}

/** Why a node cannot open its state directory, and what its operator can do. */
export async function unusableDirectory(
  error: unknown,
  stateDir: string,
  { directory }: StateFiles,
): Promise<BellwetherError> {
  const owners = await ownersOf(error, directory);
  const advice =
    owners === null
      ? 'Check the path, and that its disk is mounted and this user may write there'
      : `It ${owners.words}. Start the node as that user or, if the directory is this node's alone, run: sudo chown -R ${owners.ours} ${quoted(directory)}`;
  return new BellwetherError(
    'ERR_STATE',
    `the state directory ${stateDir} cannot be used: ${String(error)}. ${advice}. A node that has run before must get the same directory again, not an empty one`,
    { file: stateDir },
    { cause: error },
  );
}

async function explain(
  error: unknown,
  file: string,
  files: StateFiles,
  name: string,
): Promise<string> {
  const { message, code } = error as NodeJS.ErrnoException;
  const owners = await ownersOf(error, file);
  if (owners !== null)
    return (
      `${file} cannot be read, because it ${owners.words}; the node was probably started once as that user. ` +
      `Stop that process if it still runs, and give the files back: sudo chown -h ${owners.ours} ${quoted(files.stem)}.*`
    );
  if (code !== undefined)
    return `${file} cannot be read: ${String(error)}. Remove that cause, and start this node again. ${KEEP}. If the disk is broken, see "Replace a disk" in ${GUIDE}`;
  if (error instanceof NewerFormat)
    return (
      `${file} was written by a newer release of Bellwether (${message}), and was left unchanged. ` +
      `Start this node with that release again. To go back to this one, follow the rollback steps in that release's documentation; ` +
      `do not just delete or restore the directory, because a voter that forgets can help to elect a second leader`
    );
  if (error instanceof UnequalWeights)
    return (
      `${file} was written by Bellwether 0.1, and its voters have unequal weights (${message}). ` +
      `Now each voter has one vote, so a majority of these voters must run. ` +
      `To agree, create an empty file and start this node again: ${commandLine('touch', [files.equalVotes])}`
    );
  return (
    `${file} does not hold the state of a voter: ${message}. Without it, this node does not know what it has promised, nor who votes. ` +
    `If 'bellwether voters' on another machine lists ${name}, take its vote away there with \`${commandLine('bellwether voters remove', [name])}\`. ` +
    `If that finds no quorum, or there is no other voter, stop here and see "Lose a quorum" in ${GUIDE}. ` +
    `Otherwise remove this node's files, and start it without the list of voters; with the list, or with an older copy of the files, two nodes could lead at once. ` +
    `Here: ${removal([files.marker, files.journal, files.shutdown])}`
  );
}

/** @returns Null unless access was refused to a path that belongs to another user. */
async function ownersOf(
  error: unknown,
  path: string,
): Promise<{ readonly words: string; readonly ours: string } | null> {
  const { code } = error as NodeJS.ErrnoException;
  if (code !== 'EACCES' && code !== 'EPERM') return null;
  const owner = (await stat(path).catch(() => null))?.uid;
  const user = process.geteuid?.();
  if (owner === undefined || user === undefined || owner === user) return null;
  return {
    words: `belongs to ${owner === 0 ? 'root' : `user ${owner}`}, and this process runs as user ${user}`,
    ours: `${user}:${process.getegid!()}`,
  };
}
