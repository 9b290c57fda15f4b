import { readFile } from 'node:fs/promises';
import { type Address, isLoopback, portOf } from '../../src/common/address.ts';
import type { NodeOptions } from '../../src/node/options/options.ts';
import { hasConsent } from '../../src/platform/input/consent.ts';
import { hasKey } from '../../src/platform/storage/key-source.ts';
import { findPrivateKey, privateKey } from '../../src/platform/storage/private-key.ts';

/**
 * The keys with which a visitor tries to join, in turn. A node on loopback has its user's private
 * key unless it is `insecure`, and does not answer a visitor that has the wrong key.
 */
export async function keysToTry(
  options: NodeOptions,
  addresses: readonly Address[],
): Promise<NodeOptions[]> {
  const ports = addresses.filter(isLoopback).map(portOf);
  const key = hasKey(options) || ports.length === 0 ? null : await keyAt(ports);
  if (key === null) return [{}];
  const sealed = { keys: [Buffer.from(key, 'base64url')], discover: false };
  return hasConsent({}, 'insecure') ? [{}, sealed] : [sealed, {}];
}

/**
 * Finds the private key of the user who listens on one of these loopback ports. Linux shows the
 * owner of each socket, so root can find the key of any user's node.
 */
async function keyAt(ports: readonly number[]): Promise<string | null> {
  const tables = await Promise.all(
    ['udp', 'udp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => '')),
  );
  if (tables[0] === '') return findPrivateKey();
  let isOpenToOthers = false;
  for (const line of tables.join('\n').split('\n')) {
    const [, local = '', , , , , , user] = line.trim().split(/\s+/);
    const [host = '', hexPort = ''] = local.split(':');
    if (!ports.includes(parseInt(hexPort, 16))) continue;
    // Of the addresses that loopback reaches, only a wildcard is all zeros.
    if (/[^0]/.test(host)) return findPrivateKey(Number(user));
    isOpenToOthers = true;
  }
  // Nobody listens yet, and the first node of this user may be about to start.
  return isOpenToOthers ? null : privateKey().catch(() => null);
}
