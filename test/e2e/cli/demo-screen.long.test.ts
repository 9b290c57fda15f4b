import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../../support/source.ts';

/** Makes each node, which alone has a channel to its parent, write to standard error. */
const COMPLAINS = `--import=data:text/javascript,process.send&&console.error('complaint')`;

it("the demo's screen has the standard error of its nodes in its log, and nowhere else", async () => {
  const command = `stty cols 100 rows 40; exec '${process.execPath}' dist/cli/main.js demo --nodes 1 --seconds 2`;
  const env = { ...process.env, NODE_OPTIONS: COMPLAINS };
  const terminal = spawn('script', ['-qec', command, '/dev/null'], { cwd: ROOT, env });
  onTestFinished(() => void terminal.kill());
  let printed = '';
  terminal.stdout.on('data', (bytes) => (printed += bytes));
  await once(terminal, 'close');
  const text = stripVTControlCharacters(printed);
  expect(text).toMatch(/\d {2}n1 {2}complaint/);
  expect(text).not.toMatch(/(?<!n1 {2})complaint/);
});
