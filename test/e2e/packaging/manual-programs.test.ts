/** @module-tag slow */
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SCRIPTS } from '../../support/manual.ts';
import { projectWithPackage } from '../../support/packed.ts';
import { WAIT_MS } from '../../support/wait.ts';

let cwd;
beforeAll(() => void (cwd = projectWithPackage()));
afterAll(() => rmSync(cwd, { recursive: true }));

function run(file, text, flags = []) {
  writeFileSync(join(cwd, file), text);
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, file], {
    cwd,
    encoding: 'utf8',
    timeout: WAIT_MS,
  });
  return { status, stdout, stderr };
}

it.each(SCRIPTS.filter(({ label }) => label === 'run'))(
  'the program at $page:$line runs from the packed package',
  ({ text, output = expect.any(String) }) => {
    expect(run('program.mjs', text)).toEqual({ status: 0, stdout: output, stderr: '' });
  },
);

it.each([
  ['ES modules', '--experimental-require-module'],
  ['CommonJS build', '--no-experimental-require-module'],
])('the %s can simulate a bundled scenario and a file, and write a report', (_, flag) => {
  writeFileSync(join(cwd, 'own.json'), '{ "nodes": 3, "duration": "5s" }');
  const text = `
    const { simulate } = require('bellwether/sim');
    const job = ({ use }) => use.store.write('done');
    for (const scenario of ['crash-leader', 'own.json'])
      simulate({ scenario, job, html: 'report.html' }).then(({ outcome }) => console.log(outcome));`;
  const flags = [flag, '--disable-warning=ExperimentalWarning'];
  expect(run('program.cjs', text, flags)).toEqual({
    status: 0,
    stdout: 'safe\nsafe\n',
    stderr: '',
  });
});
