import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { planAgent } from '../../cli/agent/agent-options.ts';
import type { BellwetherError } from '../../src/common/errors.ts';
import type { NodeOptions } from '../../src/node/options/options.ts';
import { mountIn } from '../../src/platform/storage/mounts.ts';
import { checkedSettings } from '../../src/startup/create-node.ts';
import { refuseUnsafe } from '../../src/startup/refusals.ts';

const system = vi.hoisted(() => ({ mounts: null as string | null }));
vi.mock('../../src/platform/storage/mounts.ts', async (original) => {
  const real = await original<typeof import('../../src/platform/storage/mounts.ts')>();
  const mountOf = async (file: string) =>
    system.mounts === null ? real.mountOf(file) : real.mountIn(system.mounts, file);
  return { ...real, mountOf };
});

const keys = [new Uint8Array(32)];
const voter = { name: 'a', voters: ['a'] };
const EXT4 = 0xef53n;

let folder: string;
let type: bigint;

beforeEach(() => {
  vi.stubEnv('BELLWETHER_INSECURE', undefined);
  vi.stubEnv('BELLWETHER_VOLATILE', undefined);
  folder = mkdtempSync('/tmp/bw-scratch-'); // a user's own temporary folder may be closed to others
  type = EXT4;
  system.mounts = null;
  vi.stubEnv('INVOCATION_ID', undefined);
  const { statfs } = fs;
  const ofType = async (path: string) => ({ ...(await statfs(path, { bigint: true })), type });
  vi.spyOn(fs, 'statfs').mockImplementation(ofType as typeof statfs);
});
afterEach(() => rmSync(folder, { recursive: true }));

async function refusals(options: NodeOptions): Promise<readonly string[]> {
  return refuseUnsafe(options, await checkedSettings(options)).then(
    () => [],
    ({ code, details, message }: BellwetherError) => {
      expect(code).toBe('ERR_OPTIONS');
      return (details['problems'] as string[] | undefined) ?? [message];
    },
  );
}

const saying = (...patterns: RegExp[]): unknown[] =>
  patterns.map((one) => expect.stringMatching(one));

describe('a node', () => {
  it('hears all refusals at once, each with the safe remedy before the consent', async () => {
    expect(await refusals({ ...voter, keyFile: undefined })).toEqual(
      saying(
        /no key.*bellwether keygen.*keyFile.*insecure or BELLWETHER_INSECURE=true$/,
        /no state directory.*stateDir.*volatile or BELLWETHER_VOLATILE=true$/,
      ),
    );
  });

  it('on the command line hears them with the names of flags', async () => {
    await expect(planAgent({ name: 'a', voters: 'a', logLevel: 'silent' })).rejects.toThrow(
      /--key-file.*--insecure[^]*--state-dir.*--volatile/,
    );
  });

  it.each<[string, NodeOptions]>([
    ['a voter on loopback', { ...voter, bind: '127.0.0.1:7946' }],
    ['a voter on the loopback of IPv6', { ...voter, bind: '[::1]:7946' }],
    ['a replica on loopback', { minReplicas: 1, bind: '127.0.0.1:7946' }],
    ['a node without voters and directory', { keys }],
    ['a candidate that the voters do not name', { keys, name: 'b', voters: ['a'] }],
    ['a replica with seeds', { keys, minReplicas: 3, seeds: ['app'] }],
    ['a replica that asks for multicast', { keys, minReplicas: 3, discover: true }],
    ['a voter with both consents', { ...voter, insecure: true, volatile: true }],
  ])('starts as %s', async (_, options) => {
    expect(await refusals(options)).toEqual([]);
  });

  it.each([undefined, false])(
    'is no replica without seeds, with discover: %s',
    async (discover) => {
      const options = { minReplicas: 1, seeds: [], discover, insecure: true, volatile: true };
      expect(await refusals(options)).toEqual(saying(/no seeds.*DNS name.*discover$/));
    },
  );

  it('takes a consent from its variable, unless the option denies it', async () => {
    vi.stubEnv('BELLWETHER_INSECURE', '"TRUE"\r');
    vi.stubEnv('BELLWETHER_VOLATILE', '1');
    expect(await refusals(voter)).toEqual([]);
    expect(await refusals({ ...voter, insecure: false })).toEqual(saying(/no key/));
  });

  it.each([
    ['false', /no key/],
    ['', /no key/],
    ['no', /BELLWETHER_INSECURE must be true or false/],
  ])('takes the variable "%s" for no consent', async (text, problem) => {
    vi.stubEnv('BELLWETHER_INSECURE', text);
    expect(await refusals({})).toEqual(saying(problem));
  });
});

describe.runIf(process.platform === 'linux')('a state directory', () => {
  it.each([
    ['an overlay', 0x794c7630n],
    ['tmpfs', 0x01021994n],
    ['ramfs', -0x7a7ba70an], // as a 32-bit system reports it
  ])('on %s is refused before it exists, if the node could vote', async (_, magic) => {
    const options = { keys, stateDir: join(folder, 'not', 'yet') };
    expect(await refusals(options)).toEqual([]);
    type = magic;
    expect(await refusals(options)).toEqual(saying(/not\/yet lies in memory or on an overlay/));
    for (const more of [{ volatile: true }, { bind: '127.0.0.1:0' }, { role: 'observer' } as const])
      expect(await refusals({ ...options, ...more })).toEqual([]);
  });

  it.each([
    ['kubernetes.io~empty-dir/data', saying(/emptyDir.*persistent volume/)],
    ['kubernetes.io~empty-dir/data/sub', saying(/emptyDir/)],
    ['kubernetes.io~csi/pvc-1/mount', []],
  ])('in the volume %s', async (volume, problems) => {
    system.mounts = `9 1 8:1 /var/lib/kubelet/pods/1/volumes/${volume} ${folder} rw - ext4 /dev/sda1 rw`;
    const options = { keys, stateDir: join(folder, 'state') };
    expect(await refusals(options)).toEqual(problems);
    expect(await refusals({ ...options, bind: '127.0.0.1:0' })).toEqual([]);
  });
});

describe('a key file', () => {
  function keyIn(directoryMode: number, mode: number): string {
    const keyFile = join(folder, 'inner', 'cluster.key');
    mkdirSync(join(folder, 'inner'), { mode: 0o755 });
    writeFileSync(keyFile, '');
    chmodSync(keyFile, mode);
    chmodSync(join(folder, 'inner'), 0o755);
    chmodSync(folder, directoryMode);
    return keyFile;
  }

  it("that another user owns gets advice that leaves it readable for the node's user", async () => {
    const keyFile = keyIn(0o711, 0o644);
    const geteuid = vi.spyOn(process, 'geteuid').mockReturnValue(61_234);
    const found = await refusals({ keyFile });
    geteuid.mockRestore();
    expect(found).toEqual(saying(/sudo chown 61234 \S+cluster.key` and then `sudo chmod o-r/));
  });

  it('that all users can reach and read is refused, also through a link or the variable', async () => {
    const keyFile = keyIn(0o711, 0o644);
    expect(await refusals({ keyFile })).toEqual(saying(/all users.*chmod o-r \S+cluster.key/));
    expect(await refusals({ keyFile, insecure: true })).toEqual([]);
    mkdirSync(join(folder, 'own'), { mode: 0o700 });
    symlinkSync(keyFile, join(folder, 'own', 'link'));
    vi.stubEnv('BELLWETHER_KEY_FILE', join(folder, 'own', 'link'));
    expect(await refusals({})).toEqual(saying(/all users/));
  });

  it.each([
    ['in a closed home', 0o750, 0o644],
    ['that a group can read', 0o755, 0o640],
  ])('%s is accepted', async (_, directoryMode, mode) => {
    expect(await refusals({ keyFile: keyIn(directoryMode, mode) })).toEqual([]);
  });

  it.each([
    ['a secret of Kubernetes', '/ FOLDER ro - tmpfs', undefined, 0],
    ['a read-only image', '/ / ro - overlay', undefined, 0],
    ["a machine's read-only root", '/ / ro shared:1 - ext4', undefined, 1],
    ['a directory that a unit protects', 'FOLDER FOLDER ro - ext4', 'a1', 1],
  ])('that all users read, in %s', async (_, mount, invocation, count) => {
    system.mounts = `9 1 8:1 ${mount.replaceAll('FOLDER', folder)} none rw`;
    vi.stubEnv('INVOCATION_ID', invocation);
    expect(await refusals({ keyFile: keyIn(0o711, 0o644) })).toHaveLength(count);
  });

  it('lies on the innermost and latest mount that contains it', () => {
    const table = [
      '1 0 8:1 / / rw,relatime - ext4 /dev/sda1 rw',
      '2 1 0:2 / /run/my\\040secrets rw - tmpfs tmpfs rw',
      '3 2 0:2 / /run/my\\040secrets ro,relatime - tmpfs tmpfs rw',
      '4 1 8:1 /key /etc/key ro - ext4 /dev/sda1 rw',
    ].join('\n');
    const paths = ['/run/my secrets/key', '/etc/key', '/etc/key2'];
    expect(paths.map((path) => mountIn(table, path)!.options[0])).toEqual(['ro', 'ro', 'rw']);
  });
});
