import { createLogUpdate } from 'log-update';
import { entryOf } from '../../src/admin/line.ts';
import { timeOf } from '../agent/event-lines.ts';
import type { Line } from '../common/output.ts';
import type { DemoProcess, DemoProcesses } from './demo-processes.ts';
import { RECENT, type Scene, draw } from './screen.ts';
import type { DemoActions } from './demo-actions.ts';
import { type Takeover, formatAction } from './summary.ts';

const FRAME_MS = 100;

interface Show {
  readonly processes: DemoProcesses;
  readonly actions: DemoActions;
  readonly leaseMs: number;
  readonly preset: string;
  readonly presetNote: string | null;
  quit(): void;
}

export interface Screen {
  readonly isOpen: boolean;
  open(show: Show): void;
  addLine(line: Line): void;
  addText(text: string): void;
  close(): void;
}

/** Draws the screen, reads keys, and restores the terminal at the end. */
export function openScreen(): Screen {
  const update = createLogUpdate(process.stdout, { showCursor: false });
  const recent: string[] = [];
  let show: Show | null = null;
  let selected: string | null = null;
  let takeover: Scene['takeover'] = null;
  /** What was left of the leader's lease, by its last report, when the user did something to it. */
  let leftMs: number | null = null;
  let quitting = false;
  let timer: NodeJS.Timeout | null = null;

  const frame = (): void => {
    if (show === null) return;
    const { columns, rows } = process.stdout;
    update(
      draw({
        nodes: show.processes.all,
        selected,
        leaseMs: show.leaseMs,
        preset: show.preset,
        presetNote: show.presetNote,
        takeover,
        recent,
        columns,
        rows,
      }),
    );
  };
  const target = (): DemoProcess | null =>
    selected === null ? (show?.actions.leader ?? null) : (show?.processes.byName(selected) ?? null);
  const onKey = (bytes: Buffer): void => {
    if (show === null) return;
    const { actions, processes } = show;
    for (const key of bytes.toString()) {
      if (key === 'q' || key === '\u0003') {
        quitting = true; // later actions are the demo's own: it resumes a stopped leader
        return show.quit();
      }
      if (key >= '1' && key <= '9')
        selected = processes.byName(`n${key}`) === undefined ? selected : `n${key}`;
      else if (key === '0' || key === '\u001b') selected = null;
      else if (key === 'h') actions.act('heal', null);
      else if (key === 'c')
        for (const node of selected === null ? processes.all : [target()])
          actions.act('resume', node);
      else if (key === 'r')
        for (const node of selected === null ? processes.all : [target()])
          actions.act('restart', node);
      else {
        const verb = ({ k: 'kill', p: 'pause', s: 'resign', x: 'partition' } as const)[key];
        if (verb !== undefined) actions.act(verb, target());
      }
    }
    frame();
  };
  const addText = (text: string): void => {
    recent.push(text.replace(/[\t\n]/g, ' '));
    if (recent.length > RECENT) recent.shift();
  };

  return {
    get isOpen() {
      return timer !== null;
    },
    addText,
    open: (given) => {
      show = given;
      process.stdin.setRawMode(true).resume().on('data', onKey);
      timer = setInterval(frame, FRAME_MS);
      frame();
    },
    addLine: (line) => {
      if (line.event === 'action') {
        const node = show?.processes.byName(String(line['target']));
        if (
          node !== undefined &&
          line['action'] !== 'resume' &&
          line['action'] !== 'restart' &&
          node.leads !== null &&
          node.status !== null
        )
          leftMs = Math.max(0, node.status.remainingMs - (line.mono - node.status.mono));
      }
      if (line.event === 'takeover') {
        takeover = { ...(line as unknown as Takeover), leftMs };
        leftMs = null;
      }
      if (
        !['elected', 'lost', 'action', 'quorum', 'warning'].includes(line.event) &&
        !(line.event === 'member' && line['state'] === 'failed')
      )
        return;
      addText(
        line.event === 'action'
          ? `${timeOf(line)}  ${quitting ? 'the demo' : 'you'}  ${formatAction(line)}`
          : `${timeOf(line)}  ${line.node}  ${entryOf(line).text}`,
      );
    },
    close: () => {
      if (timer !== null) clearInterval(timer);
      timer = null;
      frame();
      update.done();
      process.stdin.setRawMode(false).pause();
    },
  };
}
