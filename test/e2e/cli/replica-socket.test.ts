import { existsSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { Started, endAll, run, socketOf } from '../../support/processes.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';

afterEach(endAll);

it(
  'commands and their leases follow a replica through a restart, which changes its name',
  { tags: 'slow' },
  async () => {
    const name = `app-${process.pid}`;
    const flags = ['--name', name, '--min-replicas', '1', ...ROOMY_FLAGS];
    const start = () => new Started(['agent', '--json', '--bind', '127.0.0.1:0', ...flags]);
    const first = start();
    const socket = await socketOf(first);
    const program = ['sh', '-c', `echo '{"event":"works"}'; exec sleep 600`];
    const job = new Started([
      'exec',
      '--agent',
      '--name',
      name,
      '--election',
      'job',
      '--',
      ...program,
    ]);
    await job.line('works');
    first.kill('SIGKILL');
    await socketOf(start());
    await job.line('works', {}, 1);
    expect(existsSync(socket)).toBe(false);
    expect(await run('leave', '--name', name)).toMatchObject({ code: 0 });
  },
);
