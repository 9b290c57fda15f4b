import { beforeEach, describe, expect, it } from 'vitest';
import { ClockRates, ELAPSED_WRAP_MS, RATES_MAX } from '../../src/election/clock-rates.ts';

const MINUTE_US = 60_000_000;
const peer = (name = 'b', boot = 1) => ({ name, boot, address: '10.0.0.2:1' });
let warned: string[];
let rates: ClockRates;
beforeEach(() => {
  warned = [];
  rates = new ClockRates(50_000, (name, ppm) => warned.push(`${name} ${ppm}`));
});
/** Feeds two samples of a peer's clock, taken a minute apart. It runs faster than ours by `ppm`. */
const run = (
  ppm: number,
  { name = 'b', boot = 1, fromMs = 1_000, fromUs = 0, jitterUs = 0 } = {},
): void => {
  rates.record(peer(name, boot), fromMs % ELAPSED_WRAP_MS, fromUs);
  rates.record(
    peer(name, boot),
    (fromMs + Math.round(60_000 * (1 + ppm / 1e6))) % ELAPSED_WRAP_MS,
    fromUs + MINUTE_US + jitterUs,
  );
};

describe('a peer’s clock that runs too fast or too slow', () => {
  it('is reported after a minute of measurement, and not before', () => {
    rates.record(peer(), 1_000, 0);
    rates.record(peer(), 65_000, MINUTE_US - 1);
    expect(warned).toEqual([]);
    rates.record(peer(), 65_000, MINUTE_US);
    expect(warned).toEqual(['b 66667']);
  });

  it('is reported beyond half of the allowed drift, and not again soon', () => {
    run(25_000);
    expect(warned).toEqual([]);
    run(25_100, { name: 'c' });
    run(-26_000, { name: 'd' });
    expect(warned).toEqual(['c 25100', 'd -26000']);
    rates.record(peer('c'), 1_000 + 61_506 + 61_506, 2 * MINUTE_US);
    expect(warned).toHaveLength(2);
  });

  it('is not confused with a suspend, a restart or a counter that wraps', () => {
    run(500_000);
    run(0, { fromMs: 0, boot: 2, fromUs: 5 * MINUTE_US });
    run(1_000, { name: 'w', fromMs: ELAPSED_WRAP_MS - 30_000 });
    expect(warned).toEqual([]);
    run(30_000, { name: 'x', fromMs: ELAPSED_WRAP_MS - 30_000 });
    expect(warned).toEqual(['x 30000']);
  });

  it('is not confused with a slow network path', () => {
    run(0, { jitterUs: 200_000 });
    expect(warned).toEqual([]);
  });

  it.each([
    ['first', 2_500_000, 0],
    ['second', 0, 2_500_000],
  ])('is not confused with a late %s answer', (_, firstUs, secondUs) => {
    rates.record(peer(), 1_000, firstUs, firstUs);
    rates.record(peer(), 64_000, 63_000_000 + secondUs, secondUs);
    expect(warned).toEqual([]);
  });

  it('is reported over a slow path, by what the round trips cannot explain', () => {
    for (const [name, theirsMs] of [['fast', 63_000] as const, ['slow', 57_000] as const]) {
      rates.record(peer(name), 0, 0, 600_000);
      rates.record(peer(name), theirsMs, MINUTE_US, 600_000);
    }
    expect(warned).toEqual(['fast 40000', 'slow -40000']);
  });

  it('is measured for a limited number of peers', () => {
    rates.record(peer('first'), 1_000, 0);
    for (let i = 0; i < RATES_MAX; i += 1) rates.record(peer(`p${i}`), 1_000, 0);
    // Forgotten meanwhile, so its measurement begins here.
    rates.record(peer('first'), 65_000, MINUTE_US);
    expect(warned).toEqual([]);
  });
});
