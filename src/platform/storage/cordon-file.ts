import { type CordonState, REASON_MAX } from '../../common/tags/cordon.ts';
import type { CordonStore } from '../../node/cordon.ts';
import { type Disk, causeOf, readText, replaceFile, syncDirectory, unlessMissing } from './disk.ts';
import type { StateFiles } from './state-files.ts';

/**
 * The file that exists while a node is cordoned. It is no part of the journal, so earlier releases
 * ignore it. If it cannot be read, the node is cordoned all the same.
 */
export async function openCordonFile(
  disk: Disk,
  { cordon: file, directory }: StateFiles,
  wallMs: number,
): Promise<CordonStore> {
  const text = await readText(disk, file).catch(() => '');
  const write = async ({ isOn, sinceS, reason }: CordonState): Promise<string | null> => {
    try {
      const content = `${JSON.stringify({ since: sinceS * 1_000, reason })}\n`;
      if (isOn) await replaceFile(disk, file, [Buffer.from(content)]);
      else await unlessMissing(disk.unlink(file));
      await syncDirectory(disk, directory);
      return null;
    } catch (error) {
      return causeOf(error);
    }
  };
  let last: Promise<string | null> = Promise.resolve(null);
  return {
    stored: text === null ? null : stateIn(text, wallMs),
    write: (state) => (last = last.then(() => write(state))),
  };
}

function stateIn(text: string, wallMs: number): CordonState {
  let fields: { readonly since?: unknown; readonly reason?: unknown } = {};
  try {
    fields = Object(JSON.parse(text)) as typeof fields;
  } catch {
    // Only the reason and the age are lost.
  }
  const { since, reason } = fields;
  const sinceMs = typeof since === 'number' && since >= 0 && since < 2 ** 48 ? since : wallMs;
  return {
    isOn: true,
    sinceS: Math.max(0, Math.floor(sinceMs / 1_000)),
    reason: typeof reason === 'string' ? reason.slice(0, REASON_MAX) : '',
  };
}
