import { afterEach, expect, it } from 'vitest';
import { Started, agent, endAll, socketOf } from '../../support/processes.ts';

const SOON = { timeout: 20_000, interval: 100 };
const SETTINGS = ['--voters', 'a', '--preset', 'lan'];
const PRINT_DUE = ['--', 'sh', '-c', `printf '{"due":"%s"}\\n' $BELLWETHER_DUE`];

afterEach(endAll);

it.for([
  ['its own node', async () => ['--name', 'a', '--bind', '127.0.0.1:0', ...SETTINGS]],
  [
    'an agent',
    async () => ['--agent', '--socket', await socketOf(agent('a', ...SETTINGS, '--no-election'))],
  ],
])('exec with %s runs at the due times of an interval', async ([, flags]) => {
  const schedule = ['--election', 'job', '--schedule', '@every 2s from 2020-01-01T00:00:01Z'];
  const exec = new Started(['exec', ...(await flags()), ...schedule, ...PRINT_DUE]);
  await expect.poll(() => exec.lines.length, SOON).toBeGreaterThan(1);
  for (const { due } of exec.lines) expect(due).toMatch(/[13579]\.000Z$/);
});
