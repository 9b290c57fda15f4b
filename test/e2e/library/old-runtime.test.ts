import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { MAIN } from '../../support/processes.ts';
import { ROOT } from '../../support/source.ts';

const AS_OLD = ['--import', 'data:text/javascript,delete Map.prototype.getOrInsert'];
const PROGRAM = `await (await import(process.argv[1])).createNode({ bind: '127.0.0.1:0' })`;
const TEST_CLUSTER = `(await import(process.argv[1])).createTestCluster({ voters: ['a'] })`;

it.each([
  ['createNode', ['--input-type=module', '--eval', PROGRAM, join(ROOT, 'dist/index.js')]],
  [
    'createTestCluster',
    ['--input-type=module', '--eval', TEST_CLUSTER, join(ROOT, 'dist/testing.js')],
  ],
  ['the command line', [MAIN, 'sim', 'run', '--seed', '1']],
])('%s names a Node.js that is too old as the cause', async (_, args) => {
  await expect(promisify(execFile)(process.execPath, [...AS_OLD, ...args])).rejects.toMatchObject({
    stderr: expect.stringContaining('too old: Bellwether needs the features of Node.js 26'),
  });
});
