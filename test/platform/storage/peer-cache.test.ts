import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { LocalNode } from '../../../src/node/local-node.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { REMEMBERED_MAX } from '../../../src/platform/storage/peer-cache.ts';
import { MemoryDisk } from '../../support/memory-disk.ts';
import { directoryOn } from './helpers.ts';
import { fakeAllTimers } from '../../support/fake-time.ts';

describe('remembered peers', () => {
  const FILE = 'shop.n1.peers';
  let disk: MemoryDisk;
  beforeEach(() => {
    disk = new MemoryDisk();
    fakeAllTimers();
  });
  afterEach(() => vi.useRealTimers());

  async function started(name = 'n1') {
    const directory = directoryOn(disk, silentLogger, name);
    await directory.peers.load();
    return directory;
  }
  const remembered = async (name?: string) => (await started(name)).peers.read();

  /** The second address is that of a failed member. */
  async function following(addresses: readonly string[]) {
    const listeners = new Map<string, () => void>();
    const members = addresses.map((address, i) => ({
      name: `m${i}`,
      address,
      state: i === 1 ? 'failed' : 'alive',
    }));
    const directory = await started();
    directory.peers.follow({
      name: 'n1',
      members: () => [{ name: 'n1', address: '10.0.0.9:1', state: 'alive' }, ...members],
      events: { on: (event: string, listener: () => void) => listeners.set(event, listener) },
    } as unknown as LocalNode);
    const update = () => {
      listeners.get('updated')!();
      return vi.advanceTimersByTimeAsync(1_000);
    };
    return { directory, members, update };
  }

  it('are the running members without the node itself, and are read after a restart', async () => {
    await (await following(['10.0.0.1:1', '10.0.0.2:1', '10.0.0.3:1'])).update();
    expect(await remembered()).toEqual(['10.0.0.1:1', '10.0.0.3:1']);
    expect(await remembered('other')).toEqual([]);
  });

  it('are written again for a new address, but not for tags, which would wear out memory cards', async () => {
    const { members, update } = await following(['10.0.0.1:1']);
    await update();
    const calls = disk.calls.length;
    await update();
    expect(disk.calls).toHaveLength(calls);
    members[0]!.address = '10.0.0.5:5';
    await update();
    expect(await remembered()).toEqual(['10.0.0.5:5', '10.0.0.1:1']);
  });

  it('are kept after they have gone, until the limit is reached', async () => {
    await (await following(['10.0.0.1:1'])).update();
    await (await following(['10.0.0.7:1'])).update();
    expect(await remembered()).toEqual(['10.0.0.7:1', '10.0.0.1:1']);
    await (await following(Array.from({ length: 100 }, (_, i) => `10.0.1.${i + 1}:1`))).update();
    expect(await remembered()).toHaveLength(REMEMBERED_MAX);
  });

  it('are written when the node closes, and malformed entries of the file are ignored', async () => {
    await (await following(['10.0.0.1:1'])).directory.close();
    expect(String(disk.files[FILE])).toBe('["10.0.0.1:1",{"seeds":[]}]');
    for (const text of ['', '{}', '[1, "x", null, "10.0.0.1:1"]']) {
      disk.put(FILE, text);
      expect(await remembered()).toEqual(text.includes('x') ? ['10.0.0.1:1'] : []);
    }
  });

  describe('and the seeds', () => {
    const [PRODUCTION, STAGING] = ['10.0.0.1:1', '10.9.0.1:1'];
    async function runWith(seeds, members) {
      const { directory, update } = await following(members);
      directory.peers.read(seeds, members);
      await update();
    }
    const readWith = async (seeds, found) => (await started()).peers.read(seeds, found);

    it.each([
      ['the same in another order, without DNS', ['n2', 'n1'], [], [PRODUCTION]],
      ['none', [], [], [PRODUCTION]],
      ['others in the same cluster', ['n3'], [PRODUCTION], [PRODUCTION]],
      ['those of another cluster', ['s2'], [STAGING], []],
      ['others, without DNS', ['s2'], [], []],
      ['only the node itself', ['n1'], ['10.9.0.9:1'], []],
    ])('which are now %s', async (_, seeds, found, expected) => {
      await runWith(['n1', 'n2'], [PRODUCTION]);
      expect(await readWith(seeds, found)).toEqual(expected);
    });

    it('survive a typo, and are replaced once the new seeds have led to a member', async () => {
      await runWith(['n2'], [PRODUCTION]);
      await runWith(['typo'], []);
      expect(await readWith(['typo'], [])).toEqual([]);
      expect(await readWith(['n2'], [])).toEqual([PRODUCTION]);
      await runWith(['s2'], [STAGING]);
      expect(await readWith(['s2'], [])).toEqual([STAGING]);
    });

    it('of an earlier release are taken to be the same', async () => {
      disk.put(FILE, JSON.stringify([PRODUCTION]));
      expect(await readWith(['floating'], ['10.0.0.100:1'])).toEqual([PRODUCTION]);
    });

    it('have changed if there were none', async () => {
      await runWith([], [PRODUCTION]);
      expect(await readWith(['s2'], [])).toEqual([]);
    });

    it('are not proved right by a sibling', async () => {
      await runWith(['n2'], [PRODUCTION]);
      const { directory, members, update } = await following(['10.0.0.9:2']);
      members[0].name = 'n1~7956';
      directory.peers.read(['typo'], []);
      await update();
      expect(await readWith(['n2'], [])).toEqual([PRODUCTION]);
    });
  });

  it('move out of the file of an earlier release', async () => {
    disk.put(`${FILE}.json`, '["10.0.0.1:1"]');
    await (await following([])).update();
    expect(Object.keys(disk.files)).toEqual([FILE]);
    expect(await remembered()).toEqual(['10.0.0.1:1']);
  });
});
