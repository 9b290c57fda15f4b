import { chownSync } from 'node:fs';
import type { Command } from '../support/processes.ts';
import { versionOf } from '../support/results.ts';
import { temporaryFolder } from '../support/scratch.ts';
import type { Settings } from './programs/postgres-lock.ts';
import { type ElectionSystem, LEASE_MS, type Place, debianVersion, nodeProgram } from './system.ts';

/** With its defaults, the server waits for over two hours, or for ever. */
export const GIVE_UP_MS = 5 * LEASE_MS;
/** PostgreSQL refuses to run as root. */
const NOBODY = 65_534;

const majorVersion = (): string => debianVersion('postgresql').split('.')[0]!;

function server({ host }: Place, settings: Readonly<Record<string, number>> = {}): Command {
  const folder = temporaryFolder();
  chownSync(folder, NOBODY, NOBODY);
  const script = `
    PATH=/usr/lib/postgresql/${majorVersion()}/bin
    cd "$0" && initdb -D data -U postgres -A trust --no-sync &&
      echo 'host all all samenet trust' >> data/pg_hba.conf &&
      exec postgres -D data -k . -h ${host.address} "$@"`;
  return [
    ...['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'],
    ...['sh', '-c', script, folder],
    ...Object.entries(settings).map(([name, value]) => `--${name}=${value}`),
  ];
}

const candidate = ({ servers }: Place, check: Settings['check']): Command =>
  nodeProgram('postgres-lock', { host: servers[0]!.address, check } satisfies Settings);

export const postgresLock: ElectionSystem = {
  title: 'PostgreSQL lock',
  settings:
    'One server without a replica, with its defaults. Each candidate waits in `pg_advisory_lock` ' +
    "on a connection of its own, and leads until that connection ends. The server uses Linux's " +
    'keepalives, which begin after two hours.',
  versions: () => ({
    PostgreSQL: debianVersion(`postgresql-${majorVersion()}`),
    pg: versionOf('node_modules/pg'),
  }),
  serverCount: 1,
  server,
  candidate: (place) => candidate(place, null),
  givesUpAfterMs: GIVE_UP_MS,
};

export const postgresLockWithTimeouts: ElectionSystem = {
  ...postgresLock,
  title: 'PostgreSQL, tuned',
  settings:
    'The same with a keepalive every second, and with `tcp_user_timeout` and ' +
    '`idle_session_timeout` of 2 s. The holder sends a query every 0.5 s, and stops leading if ' +
    'the answer takes over 1 s. Together, these make the lock a lease.',
  server: (place) =>
    server(place, {
      tcp_keepalives_idle: 1,
      tcp_keepalives_interval: 1,
      tcp_keepalives_count: 1,
      tcp_user_timeout: LEASE_MS,
      idle_session_timeout: LEASE_MS,
    }),
  candidate: (place) => candidate(place, { everyMs: LEASE_MS / 4, timeoutMs: LEASE_MS / 2 }),
};
