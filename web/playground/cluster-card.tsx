import { Clock, Pause, Power, Scissors, Snail, Split, Undo2 } from 'lucide-preact';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Fault, Timeline } from '../../src/page/timeline.ts';
import { namesText } from '../../sim/timeline/words.ts';
import { Button, Card } from '../shell/widgets.tsx';
import { ClusterMap } from '../timeline/cluster-map.tsx';
import { DegradeForm } from './degrade-form.tsx';
import type { Player } from './player.ts';
import { type Step, UNTIL_UNDONE } from './script.ts';

interface ClusterProps {
  readonly player: Player;
  /** Bellwether's timeline, or that of the naive loop. */
  readonly timeline: Timeline;
  readonly act: (change: () => void) => void;
}

const UNDO: Partial<Record<Fault['kind'], string>> = {
  cut: 'Heal',
  degraded: 'Heal',
  down: 'Start',
  paused: 'Resume',
  clock: 'Correct',
};

/** The cluster as it is now, with the buttons that harm it and undo the harm. */
export function ClusterCard({ player, timeline, act }: ClusterProps): JSX.Element {
  const { frame } = player;
  const [selected, select] = useState<readonly string[]>([]);
  const [panel, open] = useState<'skew' | 'degrade' | null>(null);
  const nodes = timeline.nodes.slice(0, frame.script.nodeCount);
  const faults = timeline.faults.filter(({ toMs, kind }) => toMs === null && kind !== 'waiting');
  const leaders = timeline.tenures
    .filter(({ election, toMs }) => toMs === null && election === timeline.elections[0])
    .map(({ node }) => node);
  const targets = selected.length > 0 ? selected : leaders.slice(0, 1);
  const without = (...kinds: Fault['kind'][]): string[] =>
    targets.filter((name) => !faults.some((f) => kinds.includes(f.kind) && f.nodes.includes(name)));
  const [alive, running] = [without('down'), without('down', 'paused')];

  const add = (...steps: Step[]): void => {
    select([]);
    open(null);
    act(() => player.add(...steps));
  };
  const cutLink = (a: string, b: string): void => add({ do: 'cut', sides: [[a], [b]] });
  const undo = (...some: Fault[]): void =>
    some.every((fault) => player.canUndo(fault))
      ? act(() => player.undo(...some))
      : add({ do: 'heal' });
  const percent = frame.driftPpm / 10_000;
  const skews: readonly (readonly [string, (node: string) => Step])[] = [
    [`${percent}% slow`, (node) => ({ do: 'drift', node, rate: `-${percent}%` })],
    [`${percent}% fast`, (node) => ({ do: 'drift', node, rate: `${percent}%` })],
    ['Set 1 h ahead', (node) => ({ do: 'wall', node, step: '1h' })],
    ['Set 1 h back', (node) => ({ do: 'wall', node, step: '-1h' })],
    ['Half speed: beyond the limit', (node) => ({ do: 'drift', node, rate: '-50%' })],
  ];

  return (
    <Card
      title="Cluster"
      actions={<span class="key">Click a node to select it, a link to cut it</span>}
    >
      <ClusterMap
        {...{ nodes, faults, leaders, selected }}
        leaseLeft={timeline === frame.naive ? null : frame.leaseLeft}
        onNode={(name) =>
          select(selected.includes(name) ? selected.filter((n) => n !== name) : [...selected, name])
        }
        onLink={(a, b, cuts) => (cuts.length > 0 ? undo(...cuts) : cutLink(a, b))}
      />
      <div class="stack" role="group" aria-label="Faults">
        <h3>
          {selected.length > 0
            ? `Target: ${namesText(selected)}`
            : targets.length > 0
              ? `Target: the leader, ${targets[0]}`
              : 'Nobody leads: select a target'}
        </h3>
        <div class="harms">
          <Button
            icon={Split}
            isDisabled={targets.length === 0 || targets.length === nodes.length}
            onClick={() => add({ do: 'partition', sides: [[...targets], 'rest'] })}
          >
            Split off
          </Button>
          <Button
            icon={Power}
            isDisabled={alive.length === 0}
            onClick={() => add(...alive.map((node): Step => ({ do: 'crash', node })))}
          >
            Kill
          </Button>
          <Button
            icon={Pause}
            label="Pause the process"
            isDisabled={running.length === 0}
            onClick={() =>
              add(...running.map((node): Step => ({ do: 'pause', node, for: UNTIL_UNDONE })))
            }
          >
            Pause
          </Button>
          <Button
            icon={Clock}
            label="Skew the clock"
            isPressed={panel === 'skew'}
            isDisabled={targets.length === 0}
            onClick={() => open(panel === 'skew' ? null : 'skew')}
          >
            Skew
          </Button>
          <Button
            icon={Snail}
            label="Degrade the links: add delay and loss"
            isPressed={panel === 'degrade'}
            isDisabled={targets.length === 0 || nodes.length === 1}
            onClick={() => open(panel === 'degrade' ? null : 'degrade')}
          >
            Degrade
          </Button>
        </div>
        {selected.length === 2 && (
          <Button icon={Scissors} onClick={() => cutLink(selected[0]!, selected[1]!)}>
            Cut only the link between them
          </Button>
        )}
        {panel === 'degrade' && targets.length > 0 && <DegradeForm targets={targets} add={add} />}
        {panel === 'skew' && targets.length > 0 && (
          <div class="row" role="group" aria-label="Clock faults">
            {skews.map(([name, stepOf]) => (
              <Button onClick={() => add(...targets.map(stepOf))}>{name}</Button>
            ))}
          </div>
        )}
      </div>
      {faults.length === 0 && (
        <p class="small-print">
          These nodes run the shipped protocol in simulated time. The ring shows how much of its
          lease the leader has left. Split it off, and watch it stop before the next one starts.
        </p>
      )}
      {faults.length > 0 && (
        <ul class="in-force" aria-label="Faults to undo">
          {faults.map((fault) => {
            const verb = player.canUndo(fault) ? UNDO[fault.kind] : fault.links && 'Heal all';
            return (
              <li class={`chip kind-${fault.kind}`} key={`${fault.fromMs} ${fault.text}`}>
                <span>{fault.text}</span>
                {verb && (
                  <Button icon={Undo2} label={`${verb}: ${fault.text}`} onClick={() => undo(fault)}>
                    {verb}
                  </Button>
                )}
              </li>
            );
          })}
        </ul>
      )}
    </Card>
  );
}
