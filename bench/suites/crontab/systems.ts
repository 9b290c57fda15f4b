import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Network } from '../../support/network.ts';
import { Program, waitFor } from '../../support/processes.ts';
import { ROOT } from '../../support/results.ts';
import { writeKeyFile } from '../../support/scratch.ts';

const BELLWETHER = [process.execPath, join(ROOT, 'dist/cli/main.js')];

export interface Started {
  /** The processes of the machine that runs the lines. */
  readonly pids: () => readonly number[];
  /** How often the lines have moved to a machine. */
  readonly takeovers: () => number;
}

/** Starts a system on the file `jobs` in the folder. */
export type Start = (folder: string) => Promise<Started>;

/**
 * @param commandsOf Returns the commands for one machine, given the flags of its node and its
 * socket.
 */
async function threeMachines(
  folder: string,
  leads: RegExp,
  commandsOf: (ofNode: string[], socket: string[]) => string[][],
): Promise<Started> {
  const { hosts } = new Network(3);
  const shared = [
    ...['--voters', hosts.map(({ name }) => name).join(), '--key-file', writeKeyFile(folder)],
    ...['--join', hosts.map(({ address }) => address).join()],
  ];
  const leaders: Program[][] = [];
  for (const host of hosts) {
    const own = ['--name', host.name, '--state-dir', join(folder, host.name)];
    const socket = ['--socket', join(folder, `${host.name}.sock`)];
    const onLine = (line: string): unknown => leads.test(line) && leaders.push(programs);
    // Linux divides CPU time by session, and each guard has its own. So each program gets one too.
    const programs: Program[] = commandsOf([...own, ...shared], socket).map(
      (words) => new Program(['setsid', ...BELLWETHER, ...words], host, onLine),
    );
  }
  if (!(await waitFor(() => leaders.length > 0, 60_000))) throw new Error('nobody leads');
  return {
    pids: () => leaders.at(-1)!.flatMap(({ pid, children }) => [pid, ...children]),
    takeovers: () => leaders.length,
  };
}

export const ownNode: Start = (folder) =>
  threeMachines(folder, /runs the crontab/, (ofNode) => [
    ['crontab', join(folder, 'jobs'), ...ofNode],
  ]);

export const withAgent: Start = (folder) =>
  threeMachines(folder, /runs the crontab/, (ofNode, socket) => [
    ['agent', '--no-election', ...ofNode, ...socket],
    ['crontab', join(folder, 'jobs'), '--agent', ...socket],
  ]);

/**
 * Starts `exec` with one schedule that is never due during the run, to measure its memory. The
 * leader and the standbys have the same processes.
 */
export const oneExec: Start = (folder) =>
  threeMachines(folder, /runs the program/, (ofNode) => [
    ['exec', '--election', 'job', '--schedule', '@yearly', ...ofNode, '--', 'true'],
  ]);

/** Starts Debian's cron in a mount namespace, which hides this machine's own crontabs and cron. */
export const debianCron: Start = (folder) => {
  mkdirSync(join(folder, 'empty'));
  writeFileSync(join(folder, 'none'), '');
  const script = `cd "$0"; mount --bind empty /etc/cron.d; mount --bind none /etc/crontab
    mount -t tmpfs none /run; mount -t tmpfs none /var/spool/cron
    install -D -m 600 jobs /var/spool/cron/crontabs/root; exec cron -f`;
  const { pid } = new Program(['unshare', '--mount', 'sh', '-ec', script, folder], null);
  return Promise.resolve({ pids: () => [pid], takeovers: () => 1 });
};
