import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../support/source.ts';

const RULES = 'deploy/prometheus/bellwether.rules.yml';

it('Prometheus raises each alert when it should, and only then', ({ skip }) => {
  const { error, status, stdout, stderr } = spawnSync(
    'promtool',
    ['test', 'rules', RULES.replace(/yml$/, 'test.yml')],
    { cwd: ROOT, encoding: 'utf8' },
  );
  if (error !== undefined) skip('needs promtool (on Debian: apt-get install prometheus)');
  expect(status, stdout + stderr).toBe(0);
});

it('each alert links to a section of the documentation', () => {
  const rules = readFileSync(join(ROOT, RULES), 'utf8');
  const links = [...rules.matchAll(/runbook: (\S+)#(\S+)/g)];
  expect(links).toHaveLength(rules.match(/- alert:/g)!.length);
  for (const [, page, anchor] of links) {
    const headings = readFileSync(join(ROOT, page!), 'utf8').match(/^#+ .+$/gm)!;
    expect(headings.map((heading) => heading.replace(/^#+ /, '').toLowerCase())).toContain(anchor);
  }
});
