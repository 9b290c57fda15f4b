import { Clock, Crown, Pause, Power, Scissors } from 'lucide-preact';
import type { JSX } from 'preact';
import type { Fault, Timeline } from '../../src/page/timeline.ts';
import { isCutBy } from './naive-run.ts';

interface MapProps {
  readonly nodes: Timeline['nodes'];
  readonly faults: readonly Fault[];
  readonly leaders: readonly string[];
  /** From 0 to 1; null: the leader does not know. */
  readonly leaseLeft: number | null;
  readonly selected: readonly string[];
  readonly onNode: (name: string) => void;
  /** @param cuts The faults that cut this link now. */
  readonly onLink: (a: string, b: string, cuts: readonly Fault[]) => void;
}

const [WIDTH, HEIGHT] = [360, 290];
/** With more nodes, links would cover each other, so only the nodes are drawn. */
const LINKED_NODES = 9;

type Point = readonly [x: number, y: number];

/** Few nodes stand in a circle, and many in a grid. */
function layoutOf(count: number): { readonly radius: number; readonly points: readonly Point[] } {
  const places = Array.from({ length: count }, (_, i) => i);
  if (count <= LINKED_NODES) {
    const angleOf = (i: number): number => (2 * Math.PI * i) / count + (count === 2 ? 1.5708 : 0);
    const middle = HEIGHT / 2 + (count % 2 === 1 ? 34 / count : 0);
    const at = (angle: number): Point => [
      180 + 135 * Math.sin(angle),
      middle - 112 * Math.cos(angle),
    ];
    return { radius: count > 7 ? 20 : 24, points: places.map((i) => at(angleOf(i))) };
  }
  const columns = Math.ceil(Math.sqrt((count * WIDTH) / HEIGHT));
  const cell = Math.min(WIDTH / columns, HEIGHT / Math.ceil(count / columns));
  const at = (i: number): Point => [
    ((i % columns) + 0.5) * cell,
    (Math.floor(i / columns) + 0.5) * cell,
  ];
  return { radius: Math.min(24, cell * 0.38), points: places.map(at) };
}

/** Makes an SVG element act as a toggle button. */
function toggle(label: string, isPressed: boolean, act: () => void) {
  return {
    role: 'button',
    tabindex: 0,
    'aria-label': label,
    'aria-pressed': isPressed,
    onClick: act,
    onKeyDown: (event: KeyboardEvent): void => {
      if (event.key !== 'Enter' && event.key !== ' ') return;
      event.preventDefault();
      act();
    },
  } as const;
}

/** The nodes and their links. A click selects a node, or cuts or heals a link. */
export function ClusterMap(props: MapProps): JSX.Element {
  const { nodes, faults, leaders, leaseLeft, selected, onNode, onLink } = props;
  const { radius, points } = layoutOf(nodes.length);
  const has = (name: string, kind: Fault['kind']): boolean =>
    faults.some((fault) => fault.kind === kind && fault.nodes.includes(name));

  const link = (i: number, j: number): JSX.Element => {
    const [a, b] = [nodes[i]!.name, nodes[j]!.name];
    const [[x1, y1], [x2, y2]] = [points[i]!, points[j]!];
    const harms = faults.filter((fault) => isCutBy(fault, a, b) || isCutBy(fault, b, a));
    const cuts = harms.filter(({ kind }) => kind === 'cut');
    const isDead = has(a, 'down') || has(b, 'down');
    const isLed = leaders.length === 1 && (leaders[0] === a || leaders[0] === b);
    const look =
      cuts.length > 0
        ? 'cut'
        : isDead
          ? 'dead'
          : harms.length > 0
            ? 'kind-degraded'
            : isLed
              ? 'led'
              : '';
    const length = Math.hypot(x2 - x1, y2 - y1);
    const degrees = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
    const middle = `translate(${(x1 + x2) / 2} ${(y1 + y2) / 2})`;
    return (
      <g
        class={`wire ${look}`}
        key={`${a} ${b}`}
        {...toggle(`Cut the link ${a}–${b}`, cuts.length > 0, () => onLink(a, b, cuts))}
      >
        <rect
          x={-length / 2}
          y={-9}
          width={length}
          height={18}
          transform={`${middle} rotate(${degrees})`}
        />
        <line {...{ x1, y1, x2, y2 }} />
        <g class="scissors" transform={middle}>
          <circle r={9} />
          <Scissors x={-6} y={-6} size={12} />
        </g>
      </g>
    );
  };

  const node = ({ name, isVoter }: Timeline['nodes'][number], i: number): JSX.Element => {
    const leads = leaders.includes(name);
    const state = has(name, 'down') ? 'down' : has(name, 'paused') ? 'paused' : 'running';
    const role = !leads ? '' : leaders.length > 1 ? 'rival' : 'leader';
    const Icon = state === 'down' ? Power : state === 'paused' ? Pause : leads ? Crown : null;
    const words = [name, leads && 'leads', state !== 'running' && state, isVoter && 'voter'];
    const label = words.filter(Boolean).join(', ');
    const isApart = nodes.length > LINKED_NODES && has(name, 'cut');
    return (
      <g
        class={`node ${state} ${role}${isApart ? ' apart' : ''}`}
        transform={`translate(${points[i]!.join(' ')}) scale(${radius / 24})`}
        key={name}
        {...toggle(label, selected.includes(name), () => onNode(name))}
      >
        <circle class="halo" r={32} />
        <circle class="body" r={24} />
        {role === 'leader' && leaseLeft !== null && (
          <circle class="lease" r={28} pathLength={1} stroke-dasharray={`${leaseLeft} 1`} />
        )}
        {Icon && <Icon x={-7} y={-17} size={14} />}
        <text y={Icon ? 8 : 0}>{name}</text>
        {has(name, 'clock') && (
          <g class="skew" transform="translate(20 -19)">
            <circle r={9} />
            <Clock x={-6} y={-6} size={12} />
          </g>
        )}
      </g>
    );
  };

  return (
    <svg class="map" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="group" aria-label="Nodes and links">
      {nodes.length <= LINKED_NODES &&
        nodes.flatMap((_, i) => nodes.slice(i + 1).map((_other, k) => link(i, i + 1 + k)))}
      {nodes.map(node)}
    </svg>
  );
}
