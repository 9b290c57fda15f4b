import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/results.ts';

/** The one block of code on a page of docs/ that has `mark` in its text or behind its fence. */
export function blockOf(page: string, mark: string): string {
  const text = readFileSync(join(ROOT, 'docs', page), 'utf8');
  const blocks = [...text.matchAll(/^```.*\n([^]*?)^```$/gm)].filter(([all]) => all.includes(mark));
  if (blocks.length !== 1) throw new Error(`${page} has ${blocks.length} blocks with "${mark}"`);
  return blocks[0]![1]!;
}

const systemdExample = (name: string): string =>
  readFileSync(join(ROOT, 'examples/systemd', name), 'utf8');

const CONTAINERS = 'guides/containers.md';
const deployShop = blockOf(CONTAINERS, '--no-recreate');

/** Commands and files from the manual, so that the suite runs the same ones as a reader. */
export const MANUAL = {
  installDeb: blockOf('guides/production.md', 'apt install ./bellwether_'),
  execUnit: blockOf('reference/exec.md', 'enable --now bellwether-exec@mail'),
  saveCrontab: blockOf('guides/crontab.md', 'crontab -u app -l'),
  crontabUnit: blockOf('guides/crontab.md', 'enable --now bellwether-crontab@'),
  cronSettings: systemdExample('backup.env'),
  cronDropIn: systemdExample('user.conf'),
  reloadDropIn: systemdExample('reload.conf'),
  execDropIn: blockOf('guides/production.md', 'ExecStart=bellwether exec'),
  tryAgents: blockOf(CONTAINERS, 'docker build -t bellwether'),
  // The same deploy for the agent's replicas, whose image is already built.
  deployReplicas: deployShop.replace('docker compose build\n', '').replaceAll('shop', 'app'),
  installShop: blockOf('getting-started.md', 'mkdir shop'),
  startShop: blockOf(CONTAINERS, 'docker compose logs --follow'),
  deployShop,
  shopFiles: {
    'server.mjs': blockOf('getting-started.md', '```js server.mjs'),
    'cluster.mjs': blockOf(CONTAINERS, '```js cluster.mjs'),
    Dockerfile: blockOf(CONTAINERS, 'WORKDIR /shop'),
    'compose.yaml': blockOf(CONTAINERS, '```yaml'),
  },
};

/** The line of a block that has `mark`. */
export function lineOf(block: string, mark: string): string {
  const line = block.split('\n').find((one) => one.includes(mark));
  if (line === undefined) throw new Error(`"${mark}" is not in this block:\n${block}`);
  return line;
}
