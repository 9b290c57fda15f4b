import { FastForward, Pause, Play, SkipBack, StepForward } from 'lucide-preact';
import type { JSX } from 'preact';
import { Button } from '../shell/widgets.tsx';
import { timeText } from '../timeline/format.ts';
import type { Player } from './player.ts';

const SPEEDS = [0.1, 0.5, 1, 4, 20];
const SKIP_MS = 10_000;

interface TransportProps {
  readonly player: Player;
  readonly act: (change: () => void) => void;
}

/** The controls of simulated time. */
export function Transport({ player, act }: TransportProps): JSX.Element {
  const { isPlaying, isBehind, frame } = player;
  return (
    <div class="row" role="group" aria-label="Simulated time" aria-busy={isBehind}>
      <Button
        icon={isPlaying ? Pause : Play}
        label={isPlaying ? 'Pause time' : 'Play'}
        isPrimary
        onClick={() => act(() => (player.isPlaying = !isPlaying))}
      />
      <Button
        icon={StepForward}
        label="Step to the next event"
        onClick={() => act(() => player.step())}
      />
      <Button
        icon={FastForward}
        label="Fast-forward 10 seconds"
        onClick={() => act(() => player.skip(SKIP_MS))}
      />
      <Button
        icon={SkipBack}
        label="Replay the faults"
        onClick={() => act(() => player.rewind())}
      />
      <select
        aria-label="Speed"
        value={player.speed}
        onChange={({ currentTarget }) => act(() => (player.speed = Number(currentTarget.value)))}
      >
        {SPEEDS.map((speed) => (
          <option value={speed}>{speed}×</option>
        ))}
      </select>
      <span class="now" role="timer">
        {timeText(frame.nowMs, 'run', isPlaying ? 100 : 1)}
      </span>
    </div>
  );
}
