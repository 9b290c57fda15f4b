import type { Command } from 'commander';
import { isObject } from '../../src/admin/ask-agent.ts';
import type { NoticeLine } from '../../src/admin/script-api.ts';
import type { BroadcastResult } from '../../src/index.ts';
import { Exit, writeLine } from '../common/output.ts';
import { AgentClient, type ClientFlags, clientCommand } from './agent-client.ts';
import { print, queryOf } from './client.ts';

/** How long the agent waits for members that do not confirm. */
const BROADCAST_MS = 5_000;

export function broadcastCommand(): Command {
  return clientCommand('broadcast', { json: 'one line with reached, heard and missed' })
    .argument('<TOPIC>', 'up to 64 ASCII characters, without spaces')
    .argument('<TEXT>', 'up to 900 bytes')
    .option('--to <NAME...>', 'only to these members (default: all, this one included)')
    .action(
      async (topic: string, text: string, flags: ClientFlags & { readonly to?: string[] }) => {
        const agent = await AgentClient.find(flags);
        const notice = { topic, text, to: flags.to };
        const report = await agent.post<BroadcastResult>(
          '/v1/notices',
          notice,
          isReport,
          BROADCAST_MS,
        );
        if (flags.json === true) writeLine(report);
        else printReport(report);
        if (report.missed.length > 0) process.exitCode = Exit.failed;
      },
    );
}

function printReport({ reached, heard, missed, mayBeCutOff }: BroadcastResult): void {
  const unheard = reached.filter((name) => !heard.includes(name));
  print(`heard: ${heard.join(', ') || 'nobody'}`);
  if (unheard.length > 0) print(`reached, with no known listener: ${unheard.join(', ')}`);
  if (missed.length > 0) print(`missed: ${missed.join(', ')}`);
  if (mayBeCutOff) print('this node has not found its cluster, so it may have missed others');
}

export function subscribeCommand(): Command {
  return clientCommand('subscribe', { json: 'one line with from, topic and text for each notice' })
    .argument('<TOPIC>')
    .action(async (topic: string, flags: ClientFlags) => {
      const agent = await AgentClient.find(flags);
      const path = `/v1/notices${queryOf('topic', topic)}`;
      for await (const notices of agent.follow<NoticeLine>(path, isNotice))
        for (const notice of notices)
          if (flags.json === true) writeLine(notice);
          else print(notice.text);
    });
}

const isReport = (body: unknown): boolean =>
  isObject(body) && ['reached', 'heard', 'missed'].every((list) => Array.isArray(body[list]));
const isNotice = (line: unknown): boolean => isObject(line) && typeof line['text'] === 'string';
