import { BellwetherError } from '../../src/common/errors.ts';
import { VERSION } from '../../src/common/version.ts';
import {
  type EventFacts,
  type LogEntry,
  describeEvent,
  onEachEvent,
} from '../../src/node/events/text.ts';
import { duration } from '../../src/common/words.ts';
import type { ClusterNode } from '../../src/cluster-node.ts';
import { type Line, lineOf, printable } from '../common/output.ts';

/** Writes every event of a node as a line, at the moment when it happens. */
export function writeEvents(node: ClusterNode, write: (line: Line) => void): void {
  onEachEvent(node, (event, facts) => {
    // `stopped` follows `closed`, and the command line never leads per partition.
    if (event === 'closed' || event === 'partition') return;
    write(
      lineOf(
        node.name,
        event,
        event === 'started' ? { ...facts, pid: process.pid, version: VERSION } : facts,
      ),
    );
  });
  node.on('elect', (facts) => write(lineOf(node.name, 'elect', { ...facts })));
}

/** Calls `listener` if the cluster refuses the running node: for its name, or for its voters. */
export function onRefusal(node: ClusterNode, listener: (error: BellwetherError) => void): void {
  const { name } = node;
  node.on('name-conflict', ({ rival, gaveUp }) => {
    const message = `another running process at ${rival} has the name '${name}'; stop it, or give this node another name`;
    if (gaveUp) listener(new BellwetherError('ERR_NAME_CONFLICT', message, { name, rival }));
  });
  node.on('warning', ({ code, details }) => {
    if (code === 'ERR_VOTERS_DIFFER')
      listener(new BellwetherError('ERR_VOTERS_DIFFER', String(details['message'])));
  });
}

/** For the demo, which nobody reads the next day. */
export const timeOf = (line: Line): string => new Date(line.at).toISOString().slice(11, 23);

/** The line as text for people. */
export function humanLine(line: Line): string {
  return printable(`${new Date(line.at).toISOString()}  ${entryOf(line).text}`);
}

/** Whether the line matters only to people who look for a fault. */
export const isRoutine = (line: Line): boolean => entryOf(line).level === 'debug';

const NODE_EVENTS: readonly string[] = [
  'started',
  'member',
  'self',
  'leader',
  'elected',
  'lost',
  'quorum',
  'voters',
  'run',
  'warning',
];

export function entryOf(line: Line): LogEntry {
  const { node, event } = line;
  if (NODE_EVENTS.includes(event))
    return describeEvent(
      node,
      event as keyof EventFacts,
      line as unknown as EventFacts[keyof EventFacts],
    );
  return { level: event === 'elect' ? 'debug' : 'info', text: ownSentence(line) };
}

/** The text of events that only the command line reports. */
function ownSentence(line: Line): string {
  const text = (field: string): string => {
    const value = line[field];
    return typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
  };
  switch (line.event) {
    case 'command':
      if (line['action'] === 'started')
        return `${line.node} runs the program (pid ${text('pid')}, term ${text('term')})`;
      if (line['action'] === 'stopping')
        return `${text('signal')}: the program has ${duration(Number(line['drainMs']))} to end; a second signal kills it`;
      if (line['error'] !== undefined) return `the program could not be started: ${text('error')}`;
      if (line['by'] === 'guard-lost')
        return 'the program no longer runs here, because its guard process has ended';
      if (line['code'] === null && line['signal'] === null)
        return 'the program was not started, because this node was about to stop leading';
      return `the program ${line['by'] === 'deadline' ? 'was stopped because the lease was ending' : 'has ended'}: ${line['signal'] === null ? `exit code ${text('code')}` : text('signal')}`;
    case 'lease':
    case 'address':
    case 'check':
      return text('message');
    case 'schedule':
      return `${line.node} runs the program ${text('guarantee')} at '${text('cron')}' in ${text('timeZone')}, next at ${text('next')}`;
    case 'elect':
      return `${line.node} is ${line['next'] === true ? 'now' : 'no longer'} the next leader of '${text('election')}'`;
    case 'http':
      return `${line.node} answers HTTP at ${text('address')}`;
    case 'socket':
      return `${line.node} takes commands at ${text('path')}`;
    case 'lease-socket':
      return `${line.node} serves leases at ${text('path')}`;
    case 'stopped':
      return `${line.node} stopped: ${text('reason')}`;
    case 'answer':
      return line['ok'] === true
        ? `${text('command')}: ${text('result')}`
        : `${text('command')}: ${text('message')} (${text('code')})`;
    default:
      return `${line.event} ${JSON.stringify(line)}`;
  }
}
