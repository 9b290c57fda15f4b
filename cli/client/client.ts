import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import type { VotersEvent } from '../../src/node/events/types.ts';
import type { Health } from '../../src/node/diagnostics/health.ts';
import type { VotersChanged, VotersView } from '../../src/node/voters/admin.ts';
import { formatVoter } from '../../src/common/text/voter-text.ts';
import {
  AgentClient,
  type ClientFlags,
  NOT_AT_PORT,
  STARTING_MS,
  clientCommand,
} from './agent-client.ts';
import { isObject } from '../../src/admin/ask-agent.ts';
import type { Answer, MemberLine, leaderOf } from '../../src/admin/commands/control.ts';
import { Exit, UsageError, printable, writeLine, writeNow } from '../common/output.ts';

const WAIT_MAX_S = 86_400;
/**
 * How long to wait for the first answer. The agent asks the voters about an election only when it
 * is asked itself, and they answer within a renewal or two.
 */
const FIRST_ANSWER_MS = 3_000;
const ASK_AGAIN_MS = 100;

type LeaderAnswer = ReturnType<typeof leaderOf>;

export function leaderCommand(): Command {
  return clientCommand('leader', { reads: true })
    .option('--here', 'exit code 0 only if the agent that answers leads itself')
    .argument(
      '[ELECTION]',
      'default: the one for which the agent is a candidate; needed if there are several',
    )
    .action(async (election: string | undefined, flags: ClientFlags & { readonly here?: true }) => {
      const agent = await AgentClient.find({ ...flags, needsTrust: flags.here === true });
      const ask = (): Promise<LeaderAnswer> =>
        agent.view(`/leader${queryOf('election', election)}`, isLeader);
      const timeout = AbortSignal.timeout(FIRST_ANSWER_MS);
      let leader = await ask();
      while (leader.reason === 'unknown' && leader.followed !== false && !timeout.aborted) {
        await sleep(ASK_AGAIN_MS);
        leader = await ask();
      }
      if (flags.json === true) writeLine(leader);
      else if (leader.known)
        print(
          `${leader.name} leads '${leader.election}' in term ${leader.term}${leader.address === null ? '' : ` at ${leader.address}`}`,
        );
      else {
        print(`nobody is known to lead '${leader.election}': ${leader.reason}`);
        for (const sentence of await explainAt(agent, leader.election)) print(`  ${sentence}`);
      }
      if (!leader.known || (flags.here === true && !leader.here)) process.exitCode = Exit.failed;
    });
}

export function healthCommand(): Command {
  return clientCommand('health', { reads: true }).action(async (flags: ClientFlags) => {
    const agent = await AgentClient.find(flags);
    const health = await agent.view<Health>('/health', isHealth);
    if (flags.json === true) writeLine(health);
    else for (const line of [health.ready ? 'ready' : 'not ready', ...health.reasons]) print(line);
    if (!health.ready) process.exitCode = Exit.failed;
  });
}

const AFTER_FORCE =
  'Empty the state directory of each lost voter before it starts again. If voters were forced ' +
  'before, do the same for each unreachable node that ran that command or was named in it. ' +
  'Otherwise an earlier list can return, and a partition can have two leaders.';

export function votersCommand(): Command {
  return clientCommand('voters', { reads: true })
    .argument('[WORDS...]', 'list (default), add NAME…, remove NAME…, replace OLD NEW, force NAME…')
    .option(
      '--wait <SECONDS>',
      'how long to wait for a change; if it takes longer, the answer says what it waits for',
      '30',
    )
    .option('--yes', 'with force: a majority of the voters is gone for good')
    .action(
      async (
        words: readonly string[],
        flags: ClientFlags & { readonly wait: string; readonly yes?: boolean },
      ) => {
        const waitS = Number(flags.wait);
        if (!(waitS > 0 && waitS <= WAIT_MAX_S))
          throw new UsageError([
            `--wait must be seconds, more than 0 and at most a day; it is "${flags.wait}"`,
          ]);
        if (flags.http !== undefined && (words[0] ?? 'list') !== 'list')
          throw new UsageError([NOT_AT_PORT]);
        const agent = await AgentClient.find(flags);
        const line = [
          'voters',
          ...words,
          '--wait',
          waitS,
          ...(flags.yes === true ? ['--yes'] : []),
        ].join(' ');
        const answer =
          flags.http === undefined
            ? await agent.commandAtMachineNode(line, waitS * 1_000)
            : { command: line, ok: true, result: await agent.view('/voters', areVoters) };
        printAnswer(answer, flags, (result) => {
          if (!('after' in (result as object))) {
            const view = result as VotersView;
            if (view.voters.length === 0)
              return [
                'none yet; name them with --voters on every node, or create the cluster with `bellwether init`',
              ];
            return [
              `${listOf(view)}; a leader needs ${view.needed} of them${view.waitsFor === null ? '' : `; a change waits for ${view.waitsFor}`}`,
              ...(view.missing ?? []).map(formatVoter),
            ];
          }
          const { before, after } = result as VotersChanged;
          return [`before: ${listOf(before)}`, `now:    ${listOf(after)}`];
        });
        if (answer.ok && words[0] === 'force') print(AFTER_FORCE, 2);
      },
    );
}

export function leaveCommand(): Command {
  return clientCommand('leave').action(async (flags: ClientFlags) => {
    const agent = await AgentClient.find(flags, STARTING_MS, true);
    const refused = new AbortController();
    const ended = agent.ended(refused.signal);
    const answer = await agent.command('leave').catch((error: unknown) => {
      refused.abort(); // the open connection would keep this process running
      throw error;
    });
    await ended;
    printAnswer(answer, flags, (result) => [
      result === 'leaving' ? 'left' : 'left; the node is closed, but its service was not stopped',
    ]);
  });
}

export function resignCommand(): Command {
  return clientCommand('resign')
    .argument(
      '[ELECTION]',
      'default: the one for which the agent is a candidate; needed if there are several',
    )
    .action(async (election: string | undefined, flags: ClientFlags) => {
      const agent = await AgentClient.find(flags);
      printAnswer(await agent.commandAtLeader(`resign ${election ?? ''}`), flags);
    });
}

export function handoverCommand(): Command {
  return clientCommand('handover')
    .argument('<ELECTION>')
    .argument('<NODE>')
    .action(async (election: string, node: string, flags: ClientFlags) => {
      const agent = await AgentClient.find(flags);
      printAnswer(await agent.commandAtLeader(`handover ${election} ${node}`), flags);
    });
}

/** An agent takes only short command lines. */
const FORGET_AT_ONCE = 50;
const FORGET_MS = 60_000;

export function forgetCommand(): Command {
  return clientCommand('forget')
    .argument('<JOB...>', 'jobs that `status` reports as crashed')
    .action(async (jobs: string[], flags: ClientFlags) => {
      const agent = await AgentClient.find(flags);
      for (let at = 0; at < jobs.length && !process.exitCode; at += FORGET_AT_ONCE) {
        const some = jobs.slice(at, at + FORGET_AT_ONCE);
        printAnswer(await agent.command(`forget ${some.join(' ')}`, FORGET_MS), flags);
      }
    });
}

export function dismissCommand(): Command {
  return clientCommand('dismiss')
    .argument('<NODE>', 'a member that `status` lists as failed')
    .action(async (name: string, flags: ClientFlags) => {
      const agent = await AgentClient.find(flags);
      printAnswer(await agent.command(`dismiss ${name}`), flags);
    });
}

export function explainCommand(): Command {
  return clientCommand('explain', { reads: true })
    .argument('[ABOUT]', 'an election or a node; default: the agent itself')
    .action(async (about: string | undefined, flags: ClientFlags) => {
      const agent = await AgentClient.find(flags);
      const sentences = await explainAt(agent, about);
      if (flags.json === true) writeLine(sentences);
      else for (const sentence of sentences) print(sentence);
    });
}

const explainAt = (agent: AgentClient, about: string | undefined): Promise<readonly string[]> =>
  agent.view(`/explain${queryOf('about', about)}`, Array.isArray);

export const queryOf = (key: string, value: string | undefined): string =>
  value === undefined ? '' : `?${new URLSearchParams({ [key]: value }).toString()}`;

/** Prints the answer to a command, and sets the exit code. */
export function printAnswer(
  answer: Answer,
  { json }: ClientFlags,
  linesOf = (result: unknown): readonly string[] => [String(result)],
): void {
  if (json === true) writeLine(answer);
  else if (answer.ok) for (const line of linesOf(answer['result'])) print(line);
  else print(String(answer['message']), 2);
  if (!answer.ok) process.exitCode = answer['code'] === 'ERR_OPTIONS' ? Exit.usage : Exit.failed;
}

const listOf = ({ voters }: VotersEvent): string => voters.join(', ') || 'none yet';

/** Prints one line. Escapes control characters, because parts of it may come from other nodes. */
export function print(line: string, fd = 1): void {
  writeNow(`${printable(line)}\n`, fd);
}

export const membersAt = (agent: AgentClient): Promise<readonly MemberLine[]> =>
  agent.view('/members', areMembers);
const areMembers = (body: unknown): boolean => Array.isArray(body) && body.every(isMember);
export const isMember = (one: unknown): boolean =>
  isObject(one) &&
  isObject(one['tags']) &&
  ['name', 'state', 'address'].every((field) => typeof one[field] === 'string');
const areVoters = (body: unknown): boolean => isObject(body) && Array.isArray(body['voters']);
const isHealth = (body: unknown): boolean =>
  isObject(body) && typeof body['ready'] === 'boolean' && Array.isArray(body['reasons']);
const isLeader = (body: unknown): boolean =>
  isObject(body) && typeof body['known'] === 'boolean' && typeof body['election'] === 'string';

/** Joins the cells of each row, so that the columns are aligned. */
export function rowsOf(cells: readonly (readonly string[])[]): readonly string[] {
  const rows = cells.map((row) => row.map(printable));
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column]!))
      .join('  ')
      .trimEnd(),
  );
}
