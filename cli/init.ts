import { checkedSettings } from '../src/startup/create-node.ts';
import { initCluster, type InitOptions } from '../src/startup/init-cluster.ts';
import { flagFor } from './agent/agent-options.ts';
import { ConfigurableCommand } from './common/environment.ts';
import { UsageError } from './common/output.ts';
import { type QuotedFlags, quotesProblem } from './common/quoted-names.ts';
import { print } from './client/client.ts';

export function initCommand(): ConfigurableCommand {
  return new ConfigurableCommand('init', { warnsOfUnknown: false })
    .requiredOption('--state-dir <DIR>', "the first node's state directory")
    .option('--name <NAME>', "the first node's name (default: the host's name)")
    .option('--cluster <NAME>', 'the name of the cluster', 'default')
    .action(async ({ quotedNames = [], ...flags }: InitOptions & QuotedFlags) => {
      if (quotedNames.length > 0) throw new UsageError(quotedNames.map(quotesProblem));
      const { name, cluster } = await checkedSettings(flags, flagFor);
      const { stateDir } = flags;
      await initCluster({ stateDir, name, cluster });
      const given = [
        ...(flags.name === undefined ? [] : ['--name', name]),
        ...(cluster === 'default' ? [] : ['--cluster', cluster]),
        '--state-dir',
        stateDir,
      ];
      print(
        `The cluster has been created, with ${name} as its only voter. Start the agent on this machine with ${given.join(' ')}.`,
      );
    });
}
