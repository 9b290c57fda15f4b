import { describe, expect, it } from 'vitest';
import { PROGRAMS, terminated } from '../../support/closing-programs.ts';
import { ROOMY } from '../../support/roomy.ts';

const LIBRARY = new URL('../../../dist/index.js', import.meta.url).href;
const OPTIONS = { name: 'only', bind: '127.0.0.1:0', voters: ['only'], ...ROOMY };
/**
 * Finds needless waits without a clock: one for the drain would last a day, and a timer that outlives
 * the node is printed. `npm run bench -- exit` measures the time.
 */
const OPEN = `
import { createNode } from '${LIBRARY}';
const node = await createNode({ ...${JSON.stringify(OPTIONS)}, drainTimeoutMs: 86_400_000 });
process.on('SIGTERM', async () => {
  await node.close();
  if (process.getActiveResourcesInfo().includes('Timeout')) console.error('a timer is left');
});
`;

describe.concurrent(
  'a program that closes its node on SIGTERM ends by itself, with exit code 0 and nothing on standard error',
  () => {
    it.each(PROGRAMS)('%s', async (_, body) => {
      const { code, stderr } = await terminated(OPEN + body);
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    });

    it('except for an error of its job, which is printed even if there is no logger', async () => {
      const { code, stderr } = await terminated(`${OPEN}
      node.on('warning', ({ code }) => code === 'job-failed' && console.log(code));
      await node.lead('job', async () => {
        throw new Error('no database');
      });`);
      expect(code).toBe(0);
      expect(stderr).toMatch(/^bellwether: job-failed: the job of 'job' threw "no database"/);
      expect(stderr).toContain('Error: no database');
    });
  },
);
