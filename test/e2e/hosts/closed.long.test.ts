import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { MAIN, Started, endAll } from '../../support/processes.ts';

withoutConsents();

let lan: Lan;
let folder: string;
let flags: string[];
beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
  folder = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
  const keyFile = join(folder, 'cluster.key');
  writeFileSync(keyFile, 'A'.repeat(43));
  chmodSync(keyFile, 0o644);
  flags = ['--key-file', keyFile, '--no-discover', '--socket', join(folder, 'agent.sock')];
});
afterEach(async () => {
  await endAll();
  lan?.remove();
  if (folder !== undefined) rmSync(folder, { recursive: true });
});

it.each([
  [[], [200, 200, 403, 403]],
  [['--expose-status'], [200, 200, 200, 200]],
])(
  'with %j, another machine gets %j for /live, /metrics, /members and /ui',
  async (more, codes) => {
    const [own, other] = [lan.host('n1', 1), lan.host('n2', 2)];
    await own.agent(...flags, '--http', '0.0.0.0:7947', ...more).line('http');
    const script = `for (const path of ["live", "metrics", "members", "ui"])
    console.log((await fetch("http://${own.address}:7947/" + path)).status)`;
    const printed = other.run(`'${process.execPath}' --input-type=module --eval '${script}'`);
    expect(printed.trim().split('\n').map(Number)).toEqual(codes);
    const asked = other.run(
      `'${process.execPath}' '${MAIN}' members --http ${own.address}:7947 2>&1 || :`,
    );
    expect(asked).toMatch(more.length === 0 ? 'BELLWETHER_EXPOSE_STATUS=true' : /n1 +alive/);
  },
);

it('a key file that all can read is refused, and only warned of on a read-only mount', async () => {
  chmodSync(folder, 0o755);
  const host = lan.host('n1', 1);
  const refused = host.agent(...flags);
  expect(await refused.ended()).toMatchObject({ code: 2 });
  expect(refused.stderr).toContain('chmod o-r');

  const file = join(folder, 'cluster.key');
  const mount = `mount --bind -o ro ${file} ${file}; exec "$@"`;
  const through = ['ip', 'netns', 'exec', host.namespace, 'sh', '-ec', mount, 'sh'];
  const mounted = new Started(['agent', '--json', ...flags], through);
  await mounted.line('warning', { code: 'key-file-exposed' });
});
