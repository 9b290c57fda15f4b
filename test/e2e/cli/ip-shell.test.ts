import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { IpShell } from '../../../cli/exec/address/ip.ts';
import { removeAddress } from '../../../cli/exec/address/removal.ts';
import { CommandProcesses } from '../../../cli/exec/guard/command-processes.ts';
import { WAIT_MS } from '../../support/wait.ts';

/** For the tests in which one request runs into the limit, and another one must not. */
const LIMIT_MS = 3_000;

describe.skipIf(process.platform !== 'linux')('with an ip that speaks only at its end', () => {
  let folder = '';
  let shell: IpShell;
  const fakeIp = (script: string): void =>
    writeFileSync(join(folder, 'ip'), `#!/bin/sh\nall=$(cat)\n${script}\n`, { mode: 0o755 });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ip-'));
    vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`);
    shell = new IpShell(4, WAIT_MS);
  });
  afterEach(() => {
    if (shell.pid !== null) process.kill(shell.pid, 'SIGKILL');
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });

  it('each request gets its own answer, and stays text', async () => {
    fakeIp(`printf '%s\\n' "$all"; test "$all" != fail`);
    expect(await shell.run('[1]', '["$(id) %s *"]')).toMatchObject({
      isOk: true,
      lists: [[1], ['$(id) %s *']],
    });
    expect(await shell.run('fail')).toEqual({ isOk: false, lists: [], problem: 'fail' });
  });

  it('a request that hangs is dead before it fails, and the next one works', async () => {
    shell = new IpShell(4, LIMIT_MS);
    fakeIp(`test "$all" != hang || { echo $$ > ${folder}/pid; exec sleep 600; }; echo []`);
    shell.prepare();
    const processes = new CommandProcesses(shell.pid!);
    expect(await shell.run('hang')).toMatchObject({ isOk: false, lists: [] });
    expect(readFileSync(join(folder, 'pid'), 'utf8')).toMatch(/\d/);
    await expect.poll(() => processes.isAlive()).toBe(false);
    expect(await shell.run('show')).toMatchObject({ isOk: true, lists: [[]] });
  });

  it(
    'a request that was frozen on its way is dropped, even if its sender does not run',
    { tags: 'slow' },
    async () => {
      shell = new IpShell(4, LIMIT_MS);
      fakeIp(`printf %s "$all" >> ${folder}/applied`);
      await shell.run('first');
      process.kill(-shell.pid!, 'SIGSTOP');
      const late = shell.run('late');
      execFileSync('sh', [
        '-c',
        `sleep ${(LIMIT_MS + 100) / 1_000}; kill -CONT -${shell.pid}; sleep 0.3`,
      ]);
      expect(await late).toMatchObject({ isOk: false });
      expect(readFileSync(join(folder, 'applied'), 'utf8')).toBe('first');
    },
  );

  it.each([
    ['[]', true],
    ['[{"addr_info":[{}]}]', true],
    ['[{"addr_info":[{"local":"10.0.0.100"}]}]', false],
    ['[{"addr_info":[', false],
    ['', false],
  ])('the list %j says that the address is gone: %s', async (list, isGone) => {
    fakeIp(`echo '${list}'`);
    expect(await removeAddress({ address: '10.0.0.100', family: 4, device: 'eth0' })).toBe(isGone);
  });
});
