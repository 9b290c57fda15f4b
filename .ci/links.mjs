// Checks that the relative links in the Markdown files of an installed package lead to its own files.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

const [folder] = process.argv.slice(2);
const proseOf = (file) => readFileSync(join(folder, file), 'utf8').replace(/^```[^]*?^```/gm, '');
const links = readdirSync(folder, { recursive: true })
  .filter((file) => file.endsWith('.md'))
  .flatMap((file) =>
    [...proseOf(file).matchAll(/\]\((?![a-z]+:|#)([^)#\s]+)/g)].map(([, target]) => ({
      file,
      target,
    })),
  );
const dead = links.filter(({ file, target }) => !existsSync(join(folder, dirname(file), target)));
for (const { file, target } of dead)
  console.error(`${String(file)} links to ${target}, which is not in the package`);
console.log(`installed: ${links.length - dead.length} of ${links.length} links work`);
process.exitCode = links.length > 0 && dead.length === 0 ? 0 : 1;
