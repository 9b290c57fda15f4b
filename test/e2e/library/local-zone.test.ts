import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { ROOT } from '../../support/source.ts';

const SERVICE = `
  import { createNode } from 'bellwether';
  const node = await createNode({ name: 'a', voters: ['a'], bind: '127.0.0.1:0' });
  void node.schedule('report', '0 3 * * *', () => {});
  await node.close();`;

it.each([
  ['Europe/London', true],
  ['Etc/UTC', false],
  ['', false],
])('with TZ=%s, a schedule without a zone warns: %s', (TZ, warns) => {
  const args = ['--input-type=module', '--eval', SERVICE];
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, env: { TZ } });
  expect([status, stderr.includes('run in UTC')]).toEqual([0, warns]);
});

it.each([
  ['Asia/Tokyo', 'UTC', true],
  ['UTC', 'Asia/Tokyo', false],
])('CRON_TZ=%s counts before TZ=%s', (CRON_TZ, TZ, warns) => {
  const args = ['--input-type=module', '--eval', SERVICE];
  const { stderr } = spawnSync(process.execPath, args, { cwd: ROOT, env: { CRON_TZ, TZ } });
  expect(stderr.includes('to Asia/Tokyo')).toBe(warns);
});
