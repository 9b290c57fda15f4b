import type { Harm } from '../../sim/timeline/network.ts';
import { duration } from '../../src/common/text/words.ts';

/** How a harmed link is drawn. These are class names. */
export type LinkLook = 'cut' | 'one-way' | 'lossy' | 'slow';

export const LOOK_NAMES: Readonly<Record<LinkLook, string>> = {
  cut: 'down',
  'one-way': 'works only along the arrow',
  lossy: 'lossy',
  slow: 'slow',
};

/** The worst that holds of the two directions of a link; null if both are sound. */
export function lookOf(there: Harm, back: Harm): LinkLook | null {
  if (there.isDown || back.isDown) return there.isDown && back.isDown ? 'cut' : 'one-way';
  if (there.loss + back.loss > 0) return 'lossy';
  return there.delayMs + back.delayMs > 0 ? 'slow' : null;
}

/** "Down", "300 ms of delay and 5% loss"; empty for a sound direction. */
export function harmText({ isDown, delayMs, loss }: Harm): string {
  if (isDown) return 'Down';
  return [
    ...(delayMs > 0 ? [`${duration(delayMs)} of delay`] : []),
    ...(loss > 0 ? [`${Number((100 * loss).toPrecision(3))}% loss`] : []),
  ].join(' and ');
}
