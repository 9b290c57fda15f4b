import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { monoMs } from '../../cli/common/output.ts';
import { Lan } from '../../test/support/hosts.ts';
import { type Started, endAll } from '../../test/support/processes.ts';
import { sleep, tell } from '../support/agents.ts';

/**
 * The time to a first leader for hosts that find each other by multicast DNS.
 *
 * Three hosts run the same command with a key file, without any address. Default timings. Needs
 * Linux and root. `npm run bench -- discovery [REPETITIONS [PAUSE_MS]]`.
 *
 * Without a pause between the starts, three processes start on the processors of one machine. This
 * takes longer than on three machines.
 */
const REPETITIONS = Number(process.argv[2] ?? 30);
const PAUSE_MS = Number(process.argv[3] ?? 0);
const LIMIT_MS = 3_000;
const MAIN = fileURLToPath(new URL('../../cli/main.js', import.meta.url));

const directory = mkdtempSync(join(tmpdir(), 'bellwether-'));
const keyFile = join(directory, 'key');
writeFileSync(keyFile, randomBytes(32).toString('base64url'), { mode: 0o600 });

const lan = new Lan();
const [fromStart, fromReady]: [number[], number[]] = [[], []];
try {
  const hosts = [1, 2, 3].map((last) => lan.host(`n${last}`, last));
  for (let i = 0; i < REPETITIONS; i += 1) {
    let startedMs = 0;
    const agents: Started[] = [];
    for (const host of hosts) {
      if (agents.length > 0) await sleep(PAUSE_MS);
      startedMs = monoMs();
      agents.push(
        host.runNode(
          MAIN,
          'agent',
          '--json',
          '--name',
          host.name,
          '--voters',
          'n1,n2,n3',
          '--key-file',
          keyFile,
        ),
      );
    }
    const { mono } = await Promise.any(agents.map((agent) => agent.line('elected')));
    const ready = await Promise.all(agents.map((agent) => agent.line('started')));
    fromStart.push(mono - startedMs);
    fromReady.push(mono - Math.max(...ready.map((line) => line.mono)));
    await endAll();
  }
} finally {
  await endAll();
  lan.remove();
  rmSync(directory, { recursive: true });
}
console.log(
  `from the last start to a leader: ${tell(fromStart)}; within ${LIMIT_MS} ms: ${fromStart.filter((ms) => ms <= LIMIT_MS).length}`,
);
console.log(`from the last node's socket to a leader: ${tell(fromReady)}`);
console.log(`load of this machine in the last minute: ${loadavg()[0]!.toFixed(1)}`);
