import { useEffect, useReducer } from 'preact/hooks';
import type { Player } from './player.ts';

/** Drawing 30 times a second is smooth enough, and leaves time for the simulator. */
const FRAME_MS = 30;
/** A longer wait between frames means that the tab was hidden. That time does not count. */
const WAIT_MAX_MS = 250;
const WORK_MS = 40;

/**
 * Keeps a player running while `isShown`, and renders when it has a new frame.
 *
 * @returns A function that applies a change to the player and renders.
 */
export function usePlayer(player: Player, isShown: boolean): (change: () => void) => void {
  const [, render] = useReducer((count: number, _: null) => count + 1, 0);
  const tick = (realMs: number): void => {
    const untilMs = performance.now() + WORK_MS;
    player.tick(realMs, () => performance.now() < untilMs);
  };
  useEffect(() => {
    if (!isShown) return undefined;
    let lastMs = performance.now();
    let request = requestAnimationFrame(function onFrame(nowMs) {
      request = requestAnimationFrame(onFrame);
      if (nowMs - lastMs < FRAME_MS) return;
      const { frame, isBehind } = player;
      tick(Math.min(WAIT_MAX_MS, nowMs - lastMs));
      lastMs = nowMs;
      if (player.frame !== frame || player.isBehind !== isBehind) render(null);
    });
    return () => cancelAnimationFrame(request);
  }, [player, isShown]);
  return (change) => {
    change();
    tick(0);
    render(null);
  };
}
