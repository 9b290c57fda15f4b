import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { LINK_DELAY_MAX_MS } from '../../sim/kernel/degraded-links.ts';
import { duration } from '../../src/common/text/words.ts';
import { namesText } from '../../sim/timeline/words.ts';
import type { Step } from './script.ts';

interface DegradeProps {
  readonly targets: readonly string[];
  readonly add: (...steps: Step[]) => void;
}

/** Asks for the delay and the loss of the targets' links. The browser refuses wrong values. */
export function DegradeForm({ targets, add }: DegradeProps): JSX.Element {
  const [delayText, setDelay] = useState('300');
  const [lossText, setLoss] = useState('5');
  const [delayMs, percent] = [Number(delayText), Number(lossText)];
  const isIdle = delayMs === 0 && percent === 0;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const harm = { delay: `${delayMs}ms`, loss: `${percent}%` };
    if (event.submitter?.getAttribute('name') === 'link')
      add({ do: 'degrade', node: targets[0]!, peer: targets[1]!, ...harm });
    else add(...targets.map((node): Step => ({ do: 'degrade', node, ...harm })));
  };
  return (
    <form class="stack degrade" aria-label="Delay and loss" onSubmit={submit}>
      <div class="row">
        <label class="row">
          Delay in ms
          <input
            type="number"
            min={0}
            max={LINK_DELAY_MAX_MS}
            value={delayText}
            onInput={(event) => setDelay(event.currentTarget.value)}
          />
        </label>
        <label class="row">
          Loss in %
          <input
            type="number"
            min={0}
            max={100}
            step={0.1}
            value={lossText}
            onInput={(event) => setLoss(event.currentTarget.value)}
          />
        </label>
      </div>
      <p class="small-print">
        Both apply to each direction
        {delayMs > 0 && `: a round trip takes ${duration(2 * delayMs)} longer`}.
      </p>
      <div class="row">
        <button class="button primary" disabled={isIdle}>
          All links of {namesText(targets, 3)}
        </button>
        {targets.length === 2 && (
          <button class="button" name="link" disabled={isIdle}>
            Only {targets.join('–')}
          </button>
        )}
      </div>
    </form>
  );
}
