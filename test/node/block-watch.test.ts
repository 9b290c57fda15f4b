import { expect, it } from 'vitest';
import { BlockWatch } from '../../src/node/elections/block-watch.ts';

it.each([1_000, 1_010, 1_300])(
  'a hang is noticed one heartbeat after a limit of %i ms',
  (limit) => {
    let nowUs = 0;
    let timer;
    const driver = {
      settings: { election: { renewUs: 150_000 } },
      runtime: { elapsedUs: () => nowUs },
      events: { warn: () => {} },
      dispatch: { announced: new Map() },
      tags: { isBlocked: false },
      setTimer: (afterMs, callback) => (timer = { atUs: nowUs + afterMs * 1_000, callback }),
    };
    const watch = new BlockWatch(driver, { setState: () => {} }, limit, () => 0);
    while (!watch.isHung) {
      nowUs = timer.atUs;
      timer.callback();
    }
    expect(nowUs / 1_000).toBeCloseTo(limit + 250, 1);
  },
);
