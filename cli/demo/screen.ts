import { stripVTControlCharacters, styleText } from 'node:util';
import sliceAnsi from 'slice-ansi';
import { printable } from '../common/output.ts';
import { formatCause, type Takeover } from './summary.ts';
import type { DemoProcess } from './demo-processes.ts';

export interface Scene {
  readonly nodes: readonly DemoProcess[];
  readonly selected: string | null;
  readonly leaseMs: number;
  readonly preset: string;
  readonly presetNote?: string | null;
  readonly takeover: (Takeover & { readonly leftMs: number | null }) | null;
  /** Oldest first. The screen shows the latest ones, as many as fit. */
  readonly recent: readonly string[];
  /** The size of the terminal. */
  readonly columns: number;
  readonly rows: number;
}

/** How many recent events the screen shows below the table. A low terminal gets fewer. */
export const RECENT = 7;
const RECENT_MIN = 2;
/** Lines of the screen apart from nodes and recent events, including the line of the cursor. */
const FRAME_LINES = 13;
/** If all names together are longer than this, the column `sees` shows one sign for each node. */
const NAMES_MAX = 20;
/** Width of the column `sees` if the signs do not fit either, and it counts them. */
const COUNTS = '10● 10? 10× 1–'.length;
const BELIEF = 19;
/** Width of the bar that shows how much of a lease is left. A bar below the minimum is left out. */
const BAR_MAX = 20;
const BAR_MIN = 4;
const MS = '1234 ms'.length;

const KEYS = [
  ['k', 'kill'],
  ['p', 'pause'],
  ['c', 'continue'],
  ['r', 'restart'],
  ['s', 'step down'],
  ['x', 'cut off'],
  ['h', 'heal'],
  ['q', 'quit'],
] as const;

const dim = (text: string): string => styleText('dim', text);
const bold = (text: string): string => styleText('bold', text);

/**
 * Draws the whole screen as text, which happens ten times a second. No line is wider than the
 * terminal, because a line that wraps moves all lines below it. The screen is not higher than the
 * terminal either: it leaves out nodes instead. The function is pure, so that tests can check it.
 */
export function draw(scene: Scene): string {
  const { leaseMs, takeover } = scene;
  const nodes = scene.nodes.map((node) =>
    isSucceeded(node, scene.nodes) ? { ...node, leads: null } : node,
  );
  const names = nodes.map(({ name }) => name);
  const wide = names.join(' ').length > NAMES_MAX;
  const spare = scene.columns - '   1 n12  1234567 cut off     '.length - 2 - BELIEF - 1 - MS;
  const isCounted = wide && names.length > Math.max(COUNTS, spare);
  const sees = isCounted
    ? COUNTS
    : Math.max('sees'.length, wide ? names.length : names.join(' ').length);
  const bar = Math.min(BAR_MAX, spare - sees - 1);
  const shown = shownNodes(nodes, scene);
  const lines = [
    '',
    `  ${bold('Bellwether')}  ${nodes.length} processes agree on one leader over UDP.  ${dim(`${scene.preset}, lease ${leaseMs} ms`)}`,
    scene.presetNote ? dim(`  ${scene.presetNote}`) : '',
    dim(
      `     ${'node'.padEnd(4)} ${'pid'.padEnd(7)} ${'state'.padEnd(11)} ${'sees'.padEnd(sees)}  ${'leader it sees'.padEnd(BELIEF)} lease left`,
    ),
  ];
  for (const [i, node] of nodes.entries()) {
    if (!shown.includes(node)) continue;
    const { status } = node;
    const running = node.state === 'running';
    const stateAt = (name: string): string | null =>
      running ? (status?.members.find((member) => member.name === name)?.state ?? null) : null;
    const signs = isCounted
      ? countedSigns(names.map(stateAt))
      : names.map((name) => dot(stateAt(name), name, wide)).join(wide ? '' : ' ');
    const seen = signs + ' '.repeat(Math.max(0, sees - stripVTControlCharacters(signs).length));
    const leftMs =
      running && status !== null && node.leads !== null ? Math.max(0, status.remainingMs) : null;
    const mark = scene.selected === node.name ? styleText('cyan', '>') : ' ';
    lines.push(
      ` ${mark} ${dim(i < 9 ? String(i + 1) : ' ')} ${bold(node.name.padEnd(4))} ${String(node.child?.pid ?? '').padEnd(7)} ${stateOf(node)} ${seen}  ${beliefOf(node)} ${leftMs === null ? '' : leaseLeft(leftMs, leaseMs, bar)}`,
    );
  }
  lines.push(
    shown.length < nodes.length
      ? dim(`     and ${nodes.length - shown.length} more, which a taller terminal shows`)
      : '',
    dim(
      `     sees: ${wide ? '● alive' : styleText('green', 'alive')} ${styleText('yellow', 'suspect?')} ${styleText('red', 'failed×')} left–`,
    ),
    '',
  );
  lines.push(
    takeover === null
      ? dim('  No takeover yet. Press k to kill the leader.')
      : `  Takeover: ${bold(`${Math.round(takeover.ms)} ms`)} after ${formatCause(takeover.cause)}, ${takeover.from}→${takeover.to}${takeover.leftMs === null ? '' : dim(` (${Math.round(takeover.leftMs)} ms of lease left)`)}`,
  );
  lines.push('');
  // Always the same number of lines, because a screen that grows and shrinks flickers.
  const room = Math.max(RECENT_MIN, Math.min(RECENT, scene.rows - FRAME_LINES - nodes.length));
  const recent = scene.recent.slice(-room);
  for (let i = 0; i < room; i += 1) lines.push(dim(`  ${printable(recent[i] ?? '')}`));
  lines.push(
    '',
    `  ${KEYS.map(([name, does]) => key(name, does)).join('  ')}`,
    `  ${key(`1-${Math.min(9, nodes.length)}`, 'choose')}  ${dim(scene.selected === null ? 'keys act on the leader' : `keys act on ${scene.selected}; 0: on the leader again`)}`,
  );
  return lines.map((line) => sliceAnsi(line, 0, scene.columns).trimEnd()).join('\n');
}

/** The nodes that get a row: leaders and the chosen one first, then those with a fault. */
function shownNodes(nodes: readonly DemoProcess[], { rows, selected }: Scene): DemoProcess[] {
  const rankOf = ({ name, state, leads, isCut }: DemoProcess): number => {
    if (leads !== null && state === 'running') return 0;
    if (name === selected) return 1;
    return isCut || state === 'dead' || state === 'paused' ? 2 : 3;
  };
  return nodes
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .slice(0, Math.max(1, rows - FRAME_LINES - RECENT_MIN));
}

function countedSigns(states: readonly (string | null)[]): string {
  return ['alive', 'suspect', 'failed', 'left']
    .filter((state) => states.includes(state))
    .map((state) => `${states.filter((one) => one === state).length}${dot(state, '', true)}`)
    .join(' ');
}

/**
 * Whether another node was elected after the end of the lease that this one last reported. A leader
 * that wakes from a pause takes a moment to say that it has lost.
 */
function isSucceeded({ leads, status }: DemoProcess, nodes: readonly DemoProcess[]): boolean {
  if (leads === null || status === null) return false;
  const endMono = Math.max(leads.sinceMono, status.mono + status.remainingMs);
  return nodes.some((other) => other.leads !== null && other.leads.sinceMono > endMono);
}

function beliefOf({ name, state, status }: DemoProcess): string {
  if (state !== 'running' || status === null) return ' '.repeat(BELIEF);
  if (status.leader === null)
    return dim(`nobody: ${status.reason ?? 'unknown'}`.slice(0, BELIEF).padEnd(BELIEF));
  return `${status.leader === name ? 'itself' : status.leader}, term ${shortTerm(status.term)}`.padEnd(
    BELIEF,
  );
}

function leaseLeft(leftMs: number, leaseMs: number, bar: number): string {
  const text = `${String(Math.round(leftMs)).padStart(4)} ms`;
  if (bar < BAR_MIN) return text;
  const filled = Math.min(bar, Math.round((leftMs / leaseMs) * bar));
  return `${styleText('green', '█'.repeat(filled))}${dim('░'.repeat(bar - filled))} ${text}`;
}

/**
 * After a cold start, terms begin at the wall clock. Their last digits are enough to compare them.
 */
function shortTerm(term: number): string {
  return term < 100_000 ? String(term) : `…${String(term % 100_000).padStart(5, '0')}`;
}

function key(name: string, does: string): string {
  return `${styleText(['bold', 'cyan'], name)} ${does}`;
}

/** How a node sees a member: by its name, or by one sign if there are many. */
function dot(state: string | null, name: string, isSign: boolean): string {
  const number = isSign ? '' : name.slice(1);
  switch (state) {
    case 'alive':
      return styleText('green', isSign ? '●' : name);
    case 'suspect':
      return styleText('yellow', `${number}?`);
    case 'failed':
      return styleText('red', `${number}×`);
    case 'left':
      return dim(`${number}–`);
    default:
      return dim('·'.repeat(isSign ? 1 : name.length));
  }
}

function stateOf(node: DemoProcess): string {
  const [text, colour] =
    node.state === 'dead'
      ? (['dead', 'red'] as const)
      : node.state === 'paused'
        ? (['paused', 'yellow'] as const)
        : node.state === 'starting'
          ? (['starting', 'dim'] as const)
          : node.leads !== null
            ? ([node.isCut ? 'LEADS, cut' : 'LEADS', 'green'] as const)
            : node.isCut
              ? (['cut off', 'yellow'] as const)
              : (['standby', 'reset'] as const);
  return styleText(colour, text.padEnd(11));
}
