/** The commands that may run a node, each with its file. All others only ask an agent. */
export const NODE_COMMANDS: Readonly<Record<string, string>> = {
  agent: 'cli/agent/agent.ts',
  crontab: 'cli/crontab/crontab.ts',
  demo: 'cli/demo/demo.ts',
  exec: 'cli/exec/exec.ts',
  init: 'cli/init.ts',
  sim: 'cli/sim/sim.ts',
};

/** What was typed, without flags. */
export const wordsOf = (typed: readonly string[]): string[] =>
  typed.filter((word) => !word.startsWith('-')).map((word) => word.trimEnd());

/** Whether these arguments may need the protocols. A wrong yes costs only time. */
export function needsLibrary(typed: readonly string[]): boolean {
  const [first = '', second = ''] = wordsOf(typed);
  if (Object.hasOwn(NODE_COMMANDS, first === 'help' ? second : first)) return true;
  return first !== 'lock' && typed.some((word) => /^--(join|discover)/.test(word));
}
