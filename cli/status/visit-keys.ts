import { readFile } from 'node:fs/promises';
import { type Address, isLoopback, portOf } from '../../src/common/address.ts';
import type { NodeOptions } from '../../src/node/options/options.ts';
import { hasConsent } from '../../src/platform/input/consent.ts';
import { hasKey } from '../../src/platform/storage/key-source.ts';
import { findPrivateKey } from '../../src/platform/storage/private-key.ts';

/**
 * The keys with which a visitor tries to join, in turn. A node on loopback has its user's private
 * key unless it is `insecure`, and says nothing to a visitor that has guessed wrong.
 */
export async function keysToTry(
  options: NodeOptions,
  addresses: readonly Address[],
): Promise<NodeOptions[]> {
  const local = addresses.find(isLoopback);
  const key = hasKey(options) || local === undefined ? null : await keyAt(portOf(local));
  if (key === null) return [{}];
  const sealed = { keys: [Buffer.from(key, 'base64url')], discover: false };
  return hasConsent({}, 'insecure') ? [{}, sealed] : [sealed, {}];
}

/** Linux tells who listens on loopback, so root finds the key of any user's node. */
async function keyAt(port: number): Promise<string | null> {
  const tables = await Promise.all(
    ['udp', 'udp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => '')),
  );
  if (tables[0] === '') return findPrivateKey();
  for (const line of tables.join('\n').split('\n')) {
    const [, local = '', , , , , , user] = line.trim().split(/\s+/);
    const [host = '', hexPort = ''] = local.split(':');
    // Of the addresses that loopback reaches, only a wildcard is all zeros.
    if (parseInt(hexPort, 16) === port && /[^0]/.test(host)) return findPrivateKey(Number(user));
  }
  return null;
}
