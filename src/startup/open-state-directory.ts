import type { StateDirectory } from '../platform/storage/state-directory.ts';
import type * as Storage from './storage.ts';

/** The journal and zlib are loaded only by a node that has a directory. */
export const loadStorage = (): Promise<typeof Storage> => import('./storage.ts');

/** `StateDirectory.open`. */
export async function openStateDirectory(
  ...parts: Parameters<typeof StateDirectory.open>
): Promise<StateDirectory> {
  const storage = await loadStorage();
  return storage.StateDirectory.open(...parts);
}
