import { Command } from 'commander';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { loadScenario } from '../../sim/harness/files.ts';
import { planOf } from '../../sim/plan/generate.ts';
import { underSeed } from '../../sim/plan/reseed.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { pageWith } from '../../src/admin/page/html.ts';
import { openBrowser } from '../common/browser.ts';
import { writeNow } from '../common/output.ts';
import { checkHtmlFile } from './html.ts';
import { wholeNumber, withFile, writeText } from './options.ts';

interface PlayFlags {
  readonly seed?: string;
  readonly html?: string;
  readonly open: boolean;
}

export function playCommand(): Command {
  return new Command('play')
    .description('open the playground: a simulated cluster in your browser, with faults by click')
    .argument('[NAME|FILE]', 'a scenario to begin with')
    .option('--seed <S>', 'begin with the run that `sim run` gives with this seed')
    .option('--html <FILE>', 'write the page there (default: into a new temporary folder)')
    .option('--no-open', 'only print where the page is')
    .action(async (name: string | undefined, flags: PlayFlags) => {
      const seed =
        flags.seed === undefined ? undefined : wholeNumber('--seed', flags.seed, 0, 0xffff_ffff);
      const scenario = scenarioOf(name, seed);
      if (flags.html !== undefined) checkHtmlFile(flags.html);
      const file = flags.html ?? temporaryFile();
      writeText(file, pageWith({ view: 'playground', scenario }));
      const url = pathToFileURL(file).href;
      writeNow(`Playground: ${url}\n`);
      if (flags.open && !(await openBrowser(url)))
        writeNow('No browser could be started. Open that file in one, on any machine.\n');
    });
}

/** The JSON of the scenario to begin with. Undefined gives a blank cluster. */
function scenarioOf(name: string | undefined, seed: number | undefined): unknown {
  if (name === undefined)
    return seed === undefined
      ? undefined
      : scenarioOfPlan(planOf(seed), `seed-${seed}`, 'Does the cluster survive random faults?');
  const { json, named } = loadScenario(name);
  const plan = underSeed(named.plan, seed);
  return plan === named.plan
    ? json
    : scenarioOfPlan(plan, `${named.name}-seed-${seed}`, named.question);
}

const temporaryFile = (): string =>
  withFile(() => join(mkdtempSync(join(tmpdir(), 'bellwether-')), 'playground.html'));
