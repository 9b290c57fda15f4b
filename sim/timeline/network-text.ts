import type { Degradation } from '../kernel/degraded-links.ts';
import type { Noise } from '../plan/plan.ts';
import { duration } from '../../src/common/text/words.ts';
import { namesText } from './words.ts';

/** A local network may be this slow without being at fault. */
const LOCAL_US = 5_000;

export const share = (ppm: number): string => `${Number((ppm / 10_000).toPrecision(4))}%`;
const length = (us: number): string => duration(us / 1_000);
const listed = (parts: readonly (string | false)[]): string =>
  namesText(
    parts.filter((part) => part !== false),
    Infinity,
  );

/** "300 ms of delay and 5% loss". */
export const degradationText = ({ delayUs, lossPpm }: Degradation): string =>
  listed([delayUs > 0 && `${length(delayUs)} of delay`, lossPpm > 0 && `${share(lossPpm)} loss`]);

/** "a bad network: 300 ms of delay each way and 5% loss"; null for a sound local network. */
export function noiseText(noise: Noise): string | null {
  const isSlow = noise.baseUs + noise.jitterUs + noise.offsetUs > LOCAL_US;
  const isMuch = (us: number): boolean => isSlow && us > LOCAL_US / 3;
  const text = listed([
    isMuch(noise.baseUs) && `${length(noise.baseUs)} of delay each way`,
    isMuch(noise.jitterUs) && `${length(noise.jitterUs)} of jitter`,
    isMuch(noise.offsetUs) && `links up to ${length(noise.offsetUs)} slower`,
    noise.lossPpm > 0 && `${share(noise.lossPpm)} loss`,
    noise.burstPpm > 0 && `bursts of loss ${share(noise.burstPpm)} of the time`,
    noise.tailPpm > 0 && `${share(noise.tailPpm)} up to ${length(noise.tailUs)} late`,
    noise.damagePpm > 0 && `${share(noise.damagePpm)} truncated`,
    noise.duplicatePpm > 0 && `${share(noise.duplicatePpm)} duplicated`,
    noise.reorderPpm > 0 && `${share(noise.reorderPpm)} reordered`,
    noise.mtuBytes > 0 && `an MTU of ${noise.mtuBytes} bytes`,
    noise.bandwidthBps > 0 && `${noise.bandwidthBps / 1_000} kbit/s`,
    noise.latenessUs > 0 && `timers up to ${length(noise.latenessUs)} late`,
  ]);
  return text === '' ? null : `a bad network: ${text}`;
}
