import { type KeyObject, createHmac, createSecretKey } from 'node:crypto';
import { KEYS_MAX, SECRET_BYTES } from '../../common/sealing.ts';

/** What one cluster derives from a shared secret. The secret cannot be computed from it. */
export interface ClusterKey {
  /** 4 hex digits by which people can tell keys apart. */
  readonly id: string;
  readonly root: KeyObject;
}

/** @param secret 32 random bytes. The caller may overwrite them afterwards. */
export function clusterKey(secret: Uint8Array, cluster: string): ClusterKey {
  const root = createSecretKey(
    createHmac('sha256', secret).update(`bellwether sealed v1\0${cluster}`).digest(),
  );
  return { id: createHmac('sha256', root).update('id').digest('hex').slice(0, 4), root };
}

export function isSameKey(a: ClusterKey, b: ClusterKey): boolean {
  return a.root.equals(b.root);
}

/** A secret as text: 43 characters of base64url. */
const SECRET = /^[A-Za-z0-9_-]{43}$/;

/** A wrong file has one on each line. */
const PROBLEMS_MAX = 5;

export const isSecret = (text: string): boolean => SECRET.test(text);

/**
 * Reads a key file: one secret per line; `#` begins a comment. A node seals with the first secret,
 * and opens with all of them.
 *
 * @returns The secrets, or the first problems found. A problem names the line, and never shows its text.
 */
export function readSecrets(text: string): {
  readonly secrets: readonly Uint8Array[];
  readonly problems: readonly string[];
} {
  const secrets: Uint8Array[] = [];
  const problems: string[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const word = line.replace(/#.*/, '').trim();
    if (word === '') continue;
    const secret = Buffer.from(word, 'base64url');
    if (!isSecret(word) || secret.length !== SECRET_BYTES)
      problems.push(`line ${index + 1} is not a key; \`bellwether keygen\` prints one`);
    else if (secrets.some((other) => secret.equals(other)))
      problems.push(`line ${index + 1} repeats an earlier key`);
    else secrets.push(secret);
  }
  if (secrets.length === 0 && problems.length === 0)
    problems.push('there is no key; `bellwether keygen` prints one');
  if (secrets.length > KEYS_MAX)
    problems.push(
      `there are ${secrets.length} keys; at most ${KEYS_MAX} may be in use at one time`,
    );
  const more = problems.length - PROBLEMS_MAX;
  if (more > 0) problems.splice(PROBLEMS_MAX, more, `and ${more} more problems`);
  return { secrets, problems };
}
