import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, expect, it } from 'vitest';
import { addressOf, endAll, run } from '../../support/processes.ts';
import { ROOT } from '../../support/source.ts';
import { roomyAgent } from '../../support/roomy.ts';

const dir = mkdtempSync(join(tmpdir(), 'deprecated-'));
afterEach(endAll);
afterAll(() => rmSync(dir, { recursive: true }));

it(
  '`--bootstrap-expect` joins a cluster that exists, and creates none',
  { tags: 'slow' },
  async () => {
    const flags = (name: string) => ['--bootstrap-expect', '3', '--state-dir', join(dir, name)];
    const founder = roomyAgent('n0', ...flags('n0'));
    expect(await founder.ended()).toMatchObject({ code: 2 });
    expect(founder.stderr).toContain('bellwether init');

    const first = roomyAgent('n1', '--voters', 'n1', '--state-dir', join(dir, 'n1'));
    await first.line('elected');
    const second = roomyAgent('n2', ...flags('n2'), '--join', await addressOf(first));
    await second.line('leader', { leader: 'n1' });
    const warnings = second.lines.filter(({ code }) => code === 'deprecated');
    expect(warnings).toMatchObject([{ details: { options: '--bootstrap-expect' } }]);
  },
);

it('`voters --http` lists the voters, and changes nothing', async () => {
  const only = roomyAgent('n1', '--voters', 'n1', '--http', '127.0.0.1:0');
  const http = String((await only.line('http'))['address']);
  const listed = await run('voters', '--http', http, '--json');
  expect(JSON.parse(listed.stdout)).toMatchObject({ ok: true, result: { voters: ['n1'] } });
  expect(await run('voters', 'add', 'n2', '--http', http)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('Unix socket'),
  });
});

it('`sim explore` runs with its former flags, and warns once', async () => {
  const flags = '--messages --restarts 2 --depth 1 --start in-office --jobs 1'.split(' ');
  expect(await run('sim', 'explore', ...flags)).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^bellwether: deprecated .*: --restarts, --messages\n$/),
  });
});

it('a program without a logger gets one DeprecationWarning', async () => {
  const program = `
    import { createNode } from 'bellwether';
    const options = { name: 'n1', bind: '127.0.0.1:0', voters: ['n1'], weights: [1], reclaim: true };
    await (await createNode(options)).close();`;
  const args = ['--input-type=module', '--eval', program];
  const { stderr } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  expect(stderr.match(/DeprecationWarning: .*/g)).toEqual([
    expect.stringContaining('reclaim, weights'),
  ]);
});
