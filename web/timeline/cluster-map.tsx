import { ArrowRight, Clock, Crown, Pause, Power, Scissors } from 'lucide-preact';
import type { JSX } from 'preact';
import { NetworkState } from '../../sim/timeline/network.ts';
import type { Fault, Timeline } from '../../src/admin/page/timeline.ts';
import { LOOK_NAMES, lookOf } from './link-looks.ts';
import { tellingParts } from './node-labels.ts';

/** What a click on a link does. */
export interface LinkClick {
  readonly label: string;
  readonly act: () => void;
}

interface MapProps {
  readonly nodes: Timeline['nodes'];
  readonly faults: readonly Fault[];
  readonly leaders: readonly string[];
  /** From 0 to 1; null: the leader does not know. */
  readonly leaseLeft?: number | null;
  readonly selected?: readonly string[];
  /** Without this and `clickOnLink`, the map is only a picture. */
  readonly onNode?: (name: string) => void;
  readonly clickOnLink?: (a: string, b: string) => LinkClick;
}

const [WIDTH, HEIGHT] = [360, 290];
/** With more nodes, links would cover each other, so only the nodes are drawn. */
export const LINKED_NODES = 9;

/** A longer name does not fit the circle of its node, and stands below it. */
const NAME_IN_CIRCLE = 5;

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

/** Makes an SVG element act as a button. */
function asButton(label: string, act: () => void, isPressed?: boolean) {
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

/** The nodes and their links. In the playground, a click selects a node, or cuts or heals a link. */
export function ClusterMap(props: MapProps): JSX.Element {
  const { nodes, faults, leaders, leaseLeft = null, selected = [], onNode, clickOnLink } = props;
  const network = new NetworkState(nodes, faults);
  const { cutOff } = network;
  const { radius, points } = layoutOf(nodes.length);
  const areNamesShort = nodes.every(({ name }) => name.length <= NAME_IN_CIRCLE);
  const has = (name: string, kind: Fault['kind']): boolean =>
    faults.some((fault) => fault.kind === kind && fault.nodes.includes(name));

  const placeOf = (i: number): string => `translate(${points[i]!.join(' ')}) scale(${radius / 24})`;

  const link = (i: number, j: number): JSX.Element => {
    const [a, b] = [nodes[i]!.name, nodes[j]!.name];
    const [[x1, y1], [x2, y2]] = [points[i]!, points[j]!];
    const click = clickOnLink?.(a, b);
    const isDead = has(a, 'down') || has(b, 'down');
    const isLed = leaders.length === 1 && (leaders[0] === a || leaders[0] === b);
    const back = network.harmOf(b, a);
    const harm = lookOf(network.harmOf(a, b), back);
    const isBroken = harm === 'cut' || harm === 'one-way';
    const look = isBroken ? harm : isDead ? 'dead' : (harm ?? (isLed ? 'led' : ''));
    const length = Math.hypot(x2 - x1, y2 - y1);
    const degrees = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
    const middle = `translate(${(x1 + x2) / 2} ${(y1 + y2) / 2})`;
    return (
      <g class={`wire ${look}`} key={`${a} ${b}`} {...(click && asButton(click.label, click.act))}>
        {click && <title>{click.label}</title>}
        {!click && harm !== null && <title>{`${a}–${b}: ${LOOK_NAMES[harm]}`}</title>}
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
          {harm === 'one-way' ? (
            <g transform={`rotate(${back.isDown ? degrees : degrees + 180})`}>
              <ArrowRight x={-6} y={-6} size={12} />
            </g>
          ) : (
            <Scissors x={-6} y={-6} size={12} />
          )}
        </g>
      </g>
    );
  };

  const node = ({ name, isVoter, group }: Timeline['nodes'][number], i: number): JSX.Element => {
    const leads = leaders.includes(name);
    const state = has(name, 'down') ? 'down' : has(name, 'paused') ? 'paused' : 'running';
    const role = !leads ? '' : leaders.length > 1 ? 'rival' : 'leader';
    const Icon = state === 'down' ? Power : state === 'paused' ? Pause : leads ? Crown : null;
    const words = [name, group, leads && 'leads', state !== 'running' && state, isVoter && 'voter'];
    const label = words.filter(Boolean).join(', ');
    const isApart = cutOff.includes(name);
    return (
      <g
        class={`node ${state} ${role}${isApart ? ' apart' : ''}`}
        transform={placeOf(i)}
        key={name}
        {...(onNode && asButton(label, () => onNode(name), selected.includes(name)))}
      >
        {!onNode && isApart && <title>{`${name} is cut off`}</title>}
        <circle class="halo" r={32} />
        <circle class="body" r={24} />
        {role === 'leader' && leaseLeft !== null && (
          <circle class="lease" r={28} pathLength={1} stroke-dasharray={`${leaseLeft} 1`} />
        )}
        {Icon && <Icon x={-7} y={areNamesShort ? -17 : -7} size={14} />}
        {areNamesShort && <text y={Icon ? 8 : 0}>{name}</text>}
        {has(name, 'clock') && (
          <g class="skew" transform="translate(20 -19)">
            <circle r={9} />
            <Clock x={-6} y={-6} size={12} />
          </g>
        )}
      </g>
    );
  };

  const room = nodes.length > LINKED_NODES ? 10 : 16;
  const names = tellingParts(
    nodes.map(({ name }) => name),
    room,
  );
  const groups = tellingParts(
    nodes.flatMap(({ group }) => group ?? []),
    room,
  );
  const captions = ({ name, group }: Timeline['nodes'][number], i: number): JSX.Element[] =>
    [
      ...(areNamesShort ? [] : [names.get(name)]),
      ...(group === undefined ? [] : [groups.get(group)]),
    ].map((text, line) => (
      <text class="caption" transform={placeOf(i)} y={42 + 13 * line}>
        {text}
      </text>
    ));

  return (
    <svg
      class="map"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      role={onNode ? 'group' : 'img'}
      aria-label="Nodes and links"
    >
      {nodes.length <= LINKED_NODES &&
        nodes.flatMap((_, i) => nodes.slice(i + 1).map((_other, k) => link(i, i + 1 + k)))}
      {nodes.map(node)}
      {nodes.flatMap(captions)}
    </svg>
  );
}
