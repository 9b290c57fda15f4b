import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { read } from '../../support/manual.ts';
import { ROOMY } from '../../support/roomy.ts';
import { ROOT } from '../../support/source.ts';

withoutConsents();

/** On another port, with times for a busy machine, and with the job in only one terminal. */
const JOB = /Save this as `job\.mjs`:\s+```js\n(.*?)```/s
  .exec(read('README.md'))![1]
  .replace(':7946', ':17946')
  .replace('logger: console', `$&, ...${JSON.stringify(ROOMY)}`)
  .replace('void node.schedule', 'if (process.env.WORKS) $&');

it("on a laptop, Ctrl-C in the idle first terminal does not disturb the README's job", async () => {
  const home = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  mkdirSync(join(home, 'node_modules'));
  symlinkSync(ROOT, join(home, 'node_modules/bellwether'));
  writeFileSync(join(home, 'job.mjs'), JOB);
  const printed = { log: '', warnings: '' };
  function terminal(WORKS: string) {
    const env = { ...process.env, HOME: home, WORKS };
    const child = spawn(process.execPath, ['job.mjs', hostname()], { cwd: home, env });
    child.stdout.on('data', (text) => (printed.log += text));
    child.stderr.on('data', (text) => (printed.warnings += text));
    const ended = once(child, 'close');
    onTestFinished(async () => void (child.kill('SIGKILL'), await ended));
    return child;
  }
  const logs = (text: RegExp) => expect.poll(() => printed.log, { timeout: 30_000 }).toMatch(text);

  const first = terminal('');
  await logs(/is a member/);
  terminal('1');
  await logs(/ran 'report'/);
  first.kill('SIGINT');
  await logs(/taken over the port[^]*ran 'report'[^]*ran 'report'/);
  expect(printed.log).not.toContain('stops leading');
  expect(printed.warnings).not.toMatch(/record-doubtful|may have been lost|no saved value/);
  // The step with three machines has other voters, so it needs a directory of its own.
  expect(readdirSync(join(home, '.local/state'))).not.toContain('job');
}, 120_000);
