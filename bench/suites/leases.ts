import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { askAgentAt } from '../../src/admin/ask-agent.ts';
import { PRESETS, type PresetName } from '../../src/node/options/presets.ts';
import { type Host, Lan } from '../../test/support/hosts.ts';
import { MAIN, type Started, endAll } from '../../test/support/processes.ts';
import { sleep } from '../support/agents.ts';
import { program } from '../support/program.ts';
import { report } from '../support/results.ts';
import { writeKeyFile } from '../support/scratch.ts';
import { summary } from '../support/statistics.ts';

/**
 * Leases over HTTP under kills, freezes and cuts.
 *
 * Kills, freezes and cuts off the HTTP client that holds a lease, or its agent. Three hosts have an
 * agent and two clients each. A client counts as a holder from its grant to the end of the last
 * time that it was promised, even if it is dead. The exit code is 1 if two such times overlap, or
 * if their terms are out of order.
 *
 * `npm run bench -- leases [--faults 100 --preset loopback]`. Needs Linux, root and iproute2.
 * `--overstay-ms 500` makes the clients break their rules, to show that the check can fail.
 */
const { values } = parseArgs({
  options: {
    faults: { type: 'string', default: '100' },
    preset: { type: 'string', default: 'loopback' },
    'overstay-ms': { type: 'string', default: '0' },
  },
});
const CLIENT = program(import.meta.resolve('./leases/client.ts'));
const NAMES = ['n1', 'n2', 'n3'];
const { leaseMs } = PRESETS[values.preset as PresetName];

interface Machine {
  readonly host: Host;
  readonly socket: string;
  agent: Started;
}

interface Tenure {
  readonly term: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly client: Started;
  readonly machine: Machine;
}

const folder = mkdtempSync(join(tmpdir(), 'leases-'));
const keyFile = writeKeyFile(folder);
const lan = new Lan();
const hosts = NAMES.map((name, i) => lan.host(name, i + 1));
const clients = new Map<Started, Machine>();

function startAgent(host: Host, socket: string): Started {
  return host.runNode(
    MAIN,
    ...['agent', '--json', '--no-election', '--name', host.name, '--voters', NAMES.join()],
    ...['--preset', values.preset, '--socket', socket, '--key-file', keyFile],
    ...hosts.flatMap(({ address }) => ['--join', address]),
  );
}

function startClient(machine: Machine): void {
  clients.set(machine.host.runNode(CLIENT, machine.socket, values['overstay-ms']), machine);
}

/** In the order of their terms. Two clients with one term give two entries. */
function tenures(): Tenure[] {
  const all = [...clients].flatMap(([client, machine]) => {
    const byTerm = new Map<number, Tenure>();
    for (const line of client.lines) {
      const { term, fromMs, untilMs } = line as unknown as Tenure;
      const latestMs = Math.max(untilMs, byTerm.get(term)?.untilMs ?? 0);
      byTerm.set(term, { term, fromMs, untilMs: latestMs, client, machine });
    }
    return [...byTerm.values()];
  });
  return all.sort((a, b) => a.term - b.term);
}

/** Waits until all agents are ready, and a client has been promised time since the call. */
async function recovered(machines: readonly Machine[]): Promise<Tenure> {
  const sinceMs = monoMs();
  while (monoMs() < sinceMs + 60_000) {
    await sleep(leaseMs / 4);
    const answers = await Promise.all(
      machines.map(({ socket }) =>
        askAgentAt(socket)('GET', '/health', AbortSignal.timeout(1_000)),
      ),
    );
    const last = tenures().at(-1);
    const isHeld = last?.client.exit === null && last.client.lines.at(-1)!.mono > sinceMs;
    if (isHeld && last.untilMs > monoMs() && answers.every(({ status }) => status === 200))
      return last;
  }
  throw new Error('the cluster has not recovered within a minute');
}

/** Some freezes and cuts end just before the lease does, and some just after it. */
const aWhile = (): Promise<void> => sleep(leaseMs * (0.5 + 2 * Math.random()));

async function freeze(victim: Started): Promise<void> {
  victim.kill('SIGSTOP');
  await aWhile();
  victim.kill('SIGCONT');
}

const FAULTS: Readonly<Record<string, (holder: Tenure) => Promise<void>>> = {
  'Client killed': async ({ client, machine }) => {
    client.kill('SIGKILL');
    await client.ended();
    startClient(machine);
  },
  'Client frozen': ({ client }) => freeze(client),
  'Agent killed': async ({ machine }) => {
    machine.agent.kill('SIGKILL');
    await machine.agent.ended();
    machine.agent = startAgent(machine.host, machine.socket);
  },
  'Agent frozen': ({ machine }) => freeze(machine.agent),
  'Agent cut off': async ({ machine }) => {
    machine.host.plug(false);
    await aWhile();
    machine.host.plug(true);
  },
};

async function measure(): Promise<void> {
  const machines = hosts.map((host): Machine => {
    const socket = join(folder, `${host.name}.sock`);
    return { host, socket, agent: startAgent(host, socket) };
  });
  for (const machine of [...machines, ...machines]) startClient(machine);
  const kinds = Object.keys(FAULTS);
  const lastFaultOf = new Map<number, string>();
  for (let i = 0; i < Number(values.faults); i += 1) {
    const holder = await recovered(machines);
    const kind = kinds[i % kinds.length]!;
    lastFaultOf.set(holder.term, kind);
    await FAULTS[kind]!(holder);
  }
  await recovered(machines);

  // A client that was frozen may read its grant only after the promised time.
  const all = tenures().filter(({ fromMs, untilMs }) => fromMs < untilMs);
  const changes = all.slice(1).map((next, i) => ({
    kind: lastFaultOf.get(all[i]!.term),
    gapMs: next.term === all[i]!.term ? -Infinity : next.fromMs - all[i]!.untilMs,
  }));
  const gapsOf = (kind: string): number[] =>
    changes.filter((change) => change.kind === kind).map(({ gapMs }) => gapMs);
  const overlaps = changes.filter(({ gapMs }) => gapMs < 0).length;
  if (overlaps > 0) console.log(`${overlaps} times, two clients held the lease`);
  else
    report([
      {
        title: 'Leases over HTTP under faults',
        method:
          'Three hosts have an agent and two HTTP clients each, which want the same name. The ' +
          `agents are the voters, with a key and a lease of ${leaseMs} ms. The holder or its ` +
          `agent gets ${values.faults} faults. A freeze or cut lasts 0.5 to 2.5 leases. A client ` +
          'counts as the holder until the last time that it was promised, even if it is dead. ' +
          `The holder changed ${changes.length} times, never with an overlap, and each term was ` +
          'higher.',
        columns: ['From the end of the promised time to the next grant'],
        rows: kinds.map((kind) => ({ label: kind, cells: [summary(gapsOf(kind), 'ms')] })),
      },
    ]);
  if (overlaps > 0) process.exitCode = 1;
}

try {
  await measure();
} finally {
  await endAll();
  lan.remove();
  rmSync(folder, { recursive: true });
}
