import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Command, Option } from 'commander';
import { readScenario } from '../../sim/harness/files.ts';
import { openWorker } from '../../sim/harness/pool.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { shrinkPlan, signatureOf } from '../../sim/harness/shrink.ts';
import { type Plan, planOf } from '../../sim/index.ts';
import { quoted } from '../../src/common/text/shell.ts';
import { PRESETS } from '../../src/node/options/presets.ts';
import { writeLine, writeNow } from '../common/output.ts';
import { nameOfBug, writeScenario } from './keep.ts';
import {
  type SeedFlags,
  SimExit,
  SimUsage,
  mutantOf,
  ownOption,
  refuseSeedFlags,
  wantedOf,
  wholeNumber,
  withFile,
  workloadOf,
  workloadOption,
} from './options.ts';

interface ShrinkFlags extends SeedFlags {
  readonly mutant?: string;
  readonly out?: string;
  readonly json?: boolean;
}

export function shrinkCommand(): Command {
  return new Command('shrink')
    .description('make a failing run small, and keep it as a scenario file')
    .argument('<SEED|FILE>', 'a seed of the swarm, or a scenario')
    .option(
      '--nodes <N>',
      'how many nodes the seed was run with, or the A..B that was given to `sim swarm`',
    )
    .option('--voters <N>', 'how many of them voted')
    .addOption(new Option('--preset <NAME>', 'its timings').choices(Object.keys(PRESETS)))
    .option('--time <D>', 'how long things went wrong in it')
    .addOption(workloadOption())
    .addOption(ownOption('--mutant <ID>', 'plant this bug first'))
    .option('--out <FILE>', 'where to write the scenario (default: a name that says what broke)')
    .option('--json', 'one JSON object per line')
    .action(async (what: string, flags: ShrinkFlags) => {
      const plan = planToShrink(what, flags);
      const workload = workloadOf(flags);
      const out = flags.out ?? '.';
      const isFolder = existsSync(out) && statSync(out).isDirectory();
      if (!isFolder && !out.endsWith('.json'))
        throw new SimUsage(`--out must be a folder or end in .json; it is "${out}"`);
      // Fail now, not after minutes of work.
      withFile(() => accessSync(existsSync(out) ? out : dirname(out), constants.W_OK));
      await using worker = openWorker(mutantOf(flags.mutant) ?? null);
      const startedMs = Date.now();
      const [first] = await worker.run([plan], workload);
      if (first!.verdict === 'pass')
        throw new SimUsage('that run passes: there is nothing to shrink');
      if (flags.json !== true)
        writeNow(
          `${plan.steps.length} steps, ${plan.nodes.length} nodes: ${signatureOf(first!)}: ${first!.words ?? ''}\n`,
        );
      const shrunk = await shrinkPlan(plan, (plans) => worker.run(plans, workload));
      const name = nameOfBug(signatureOf(first!), plan);
      const scenario = scenarioOfPlan(
        shrunk.plan,
        name,
        `Does this still break ${signatureOf(first!)}? (shrunk from ${plan.steps.length} steps in ${shrunk.runs} runs)`,
      );
      // The file must give the run that was shrunk, so read it back and run it once more.
      const again = planOfScenario(JSON.parse(JSON.stringify(scenario))).plan;
      const [check] = await worker.run([again], workload);
      const file = isFolder ? join(out, `${name}.json`) : out;
      writeScenario(file, scenario);
      const seconds = (Date.now() - startedMs) / 1000;
      const replay = `bellwether sim replay ${quoted(file)}${workload === undefined ? '' : ' --workload jobs'}${flags.mutant === undefined ? '' : ` --mutant ${flags.mutant}`}`;
      if (flags.json === true)
        writeLine({
          event: 'verdict',
          schema: 1,
          verdict: 'shrunk',
          signature: signatureOf(shrunk.last),
          steps: shrunk.plan.steps.length,
          from: plan.steps.length,
          nodes: shrunk.plan.nodes.length,
          runs: shrunk.runs,
          seconds,
          file,
          replay,
          reproduces: check!.verdict !== 'pass',
        });
      else {
        writeNow(
          `${shrunk.plan.steps.length} steps, ${shrunk.plan.nodes.length} nodes, after ${shrunk.runs} runs in ${seconds.toFixed(1)} s: ${signatureOf(shrunk.last)}: ${shrunk.last.words ?? ''}\n`,
        );
        for (const one of scenario.steps ?? []) writeNow(`  ${JSON.stringify(one)}\n`);
        writeNow(`kept as ${file}\nreplay: ${replay}\n`);
        if (check!.verdict === 'pass')
          writeNow('FAIL (nondeterminism): read back from that file, the run passes\n');
      }
      process.exitCode = check!.verdict === 'pass' ? SimExit.nondeterminism : SimExit.pass;
    });
}

function planToShrink(what: string, flags: ShrinkFlags): Plan {
  if (!/^[0-9]+$/.test(what)) {
    refuseSeedFlags(flags);
    return readScenario(what).plan;
  }
  const seed = wholeNumber('SEED', what, 0, 0xffff_ffff);
  return planOf(seed, wantedOf(flags)(seed));
}
