import { Command } from 'commander';
import { PICTURES, draw } from '../../sim/app/pictures.ts';
import { readScenario } from '../../sim/harness/files.ts';
import { writeLine, writeNow } from '../common/output.ts';
import { SimExit, SimUsage } from './options.ts';
import { legend, tellPicture } from './picture-text.ts';

export function pictureCommand(): Command {
  return new Command('picture')
    .description(
      'draw three faults that give a simple lock two leaders at once, and what Bellwether does',
    )
    .argument('[NAME]', `one of ${PICTURES.map(({ id }) => id).join(', ')} (default: all)`)
    .option('--json', 'one JSON object per picture')
    .action(async (name: string | undefined, flags: { readonly json?: boolean }) => {
      const chosen = PICTURES.filter(({ id }) => name === undefined || id === name);
      if (chosen.length === 0)
        throw new SimUsage(
          `there is no picture "${name}"; there are ${PICTURES.map(({ id }) => id).join(', ')}`,
        );
      const width = process.stdout.columns ?? 80;
      if (flags.json !== true) writeNow(`${legend(width).join('\n')}\n\n`);
      for (const picture of chosen) {
        const drawn = await draw(picture, readScenario(picture.scenario).plan);
        if (drawn.bellwetherOverlapMs > 0) process.exitCode = SimExit.safety;
        if (flags.json === true) writeLine({ event: 'picture', name: picture.id, ...drawn });
        else writeNow(`\n${tellPicture(drawn, width).join('\n')}\n\n`);
      }
    });
}
