// Slow and lossy links with the preset `lan`. Only the public `simulate` is used, so that the same
// grid runs on earlier releases.

/** The table has the mean of this many seeds. */
export const SEEDS = 16;
export const TABLE = new URL('table.json', import.meta.url);

const AXES = {
  /** One is a shop beside three voters in a data centre. Three are the voters, each on such a link. */
  candidates: [1, 3],
  tripMs: [700, 1_000, 1_300, 1_900],
  lossPercent: [0, 10, 30],
  onset: ['from the start', 'suddenly'],
  hasDropout: [false, true],
};

export const CELLS = Object.entries(AXES).reduce(
  (cells, [axis, values]) =>
    cells.flatMap((cell) => values.map((one) => ({ ...cell, [axis]: one }))),
  [{}],
);

export const nameOf = ({ candidates, tripMs, lossPercent, onset, hasDropout }) =>
  `${candidates} x ${tripMs} ms, loss ${lossPercent}, ${onset}${hasDropout ? ', dropout' : ''}`;

/** The percentage of the time from 10 s to 50 s in which the job runs. */
export async function percentRunning(simulate, cell, seed) {
  const isShop = cell.candidates === 1;
  const candidates = isShop ? ['n4'] : ['n1', 'n2', 'n3'];
  const steps = candidates.flatMap((node) => [
    {
      at: cell.onset === 'suddenly' ? '10s' : '0s',
      do: 'degrade',
      node,
      direction: 'out',
      delay: `${isShop ? cell.tripMs : cell.tripMs / 2}ms`,
      loss: `${cell.lossPercent}%`,
    },
    ...(cell.hasDropout ? [{ at: '25s', do: 'isolate', node, for: '3s' }] : []),
  ]);
  const expect = [{ measure: 'tenures', atLeast: 0 }];
  const nodes = isShop ? 4 : 3;
  const samples = [];
  let running = 0;
  await simulate({
    scenario: { seed, nodes, voters: 3, stateDirs: true, steps, duration: '51s', expect },
    resources: {},
    service: async (node, { sleep }) => {
      if (candidates.includes(node.name))
        void node.lead('till', async ({ signal }) => {
          running += 1;
          await new Promise((done) => signal.addEventListener('abort', done));
          running -= 1;
        });
      if (node.name !== 'n1') return;
      await sleep(10_000);
      while (samples.length < 400) {
        await sleep(100);
        samples.push(running);
      }
    },
  });
  return (100 * samples.filter((count) => count > 0).length) / samples.length;
}
