import type { Command } from 'commander';
import type { TagsPatch } from '../../src/admin/commands/tags-control.ts';
import type { Tags } from '../../src/common/member.ts';
import { UsageError } from '../common/output.ts';
import { collect, tagPairsOf } from '../common/tag-pairs.ts';
import { AgentClient, type ClientFlags, clientCommand } from './agent-client.ts';
import { printAnswer } from './client.ts';

export function tagsCommand(): Command {
  return clientCommand('tags')
    .argument('[KEY=VALUE...]', 'tags to set; the others stay')
    .option('--delete <KEY>', 'a tag to remove, if it is there; repeatable', collect)
    .action(async (words: string[], flags: ClientFlags & { readonly delete?: string[] }) => {
      const line = `tags ${asOneWord(patchOf(words, flags.delete ?? []))}`;
      const agent = await AgentClient.find(flags);
      // Each process of a machine is a member with its own tags.
      const answers = await Promise.all(agent.processes.map((one) => one.command(line)));
      printAnswer(answers.find(({ ok }) => !ok) ?? answers[0]!, flags, (tags) =>
        Object.entries(tags as Tags).map(([key, value]) => `${key}=${value}`),
      );
    });
}

/** @throws UsageError */
function patchOf(words: readonly string[], deleted: readonly string[]): TagsPatch {
  const problems: string[] = [];
  const patch = new Map<string, string | null>(tagPairsOf('a tag', words, problems));
  for (const key of new Set(deleted)) {
    if (key === '' || key.includes('='))
      problems.push(`--delete needs a key without a value; it is "${key}"`);
    if (patch.has(key)) problems.push(`the tag ${key} cannot be both set and deleted`);
    patch.set(key, null);
  }
  if (problems.length > 0) throw new UsageError(problems);
  return Object.fromEntries(patch);
}

/** The agent splits a command at white space. */
const asOneWord = (patch: TagsPatch): string =>
  JSON.stringify(patch).replace(
    /\s/g,
    (space) => `\\u${space.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
