import { describe, expect, it } from 'vitest';
import { TestMachines } from '../support/machines.ts';

describe('a witness', () => {
  it('votes but never leads, so that two nodes with a witness survive the loss of either node', async () => {
    for (const victim of ['x', 'y']) {
      const site = new TestMachines();
      const names = ['x', 'y', 'w'];
      const [x, y, w] = names.map(
        (name) =>
          site.start(name, { voters: names, role: name === 'w' ? 'witness' : 'candidate' }).node,
      );
      await site.run(1_000);
      await expect(w!.campaign('job')).rejects.toMatchObject({ code: 'ERR_NOT_CANDIDATE' });
      for (const node of [x!, y!])
        void node.lead(
          'job',
          ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)),
        );
      await site.run(2_000);
      expect(site.leader('job')).not.toBe(null);
      site.kill(victim);
      await site.run(3_000);
      expect(site.leader('job')).toBe(victim === 'x' ? 'y' : 'x');
    }
  });
});
