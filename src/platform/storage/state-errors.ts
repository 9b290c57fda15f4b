import { BellwetherError } from '../../common/errors.ts';
import { UnequalWeights } from './earlier-formats.ts';
import { NewerFormat } from './journal-lines.ts';
import type { StateFiles } from './state-files.ts';

/** Why a node cannot start with `file`, and what its operator can do. */
export function unreadableState(
  error: unknown,
  file: string,
  files: StateFiles,
  name: string,
): BellwetherError {
  return new BellwetherError(
    'ERR_STATE',
    explain(error, file, files, name),
    { file },
    {
      cause: error,
    },
  );
}

function explain(error: unknown, file: string, files: StateFiles, name: string): string {
  const { message, code } = error as NodeJS.ErrnoException;
  if (code !== undefined) return `${file} cannot be read: ${String(error)}`;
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
      `To agree, create an empty file and start this node again: touch '${files.equalVotes.replaceAll("'", "'\\''")}'`
    );
  return (
    `${file} does not hold the state of a voter: ${message}. Without it, this node does not know what it has promised, nor who votes. ` +
    `If 'bellwether voters' on another machine lists ${name}, take its vote away there with 'bellwether voters remove ${name}'. ` +
    `Then start this node with an empty directory. Do not use an older copy of the directory: two nodes could then lead at once`
  );
}
