import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';

/** The folder with the server programs of PostgreSQL. Null: they are not installed. */
function serverPrograms(): string | null {
  const debian = '/usr/lib/postgresql';
  const versions = existsSync(debian)
    ? readdirSync(debian).sort((a, b) => Number(b) - Number(a))
    : [];
  const places = [
    ...versions.map((version) => join(debian, version, 'bin')),
    ...(process.env['PATH'] ?? '').split(':'),
  ];
  return (
    places.find(
      (place) => existsSync(join(place, 'initdb')) && existsSync(join(place, 'postgres')),
    ) ?? null
  );
}
const programs = serverPrograms();

export const hasPostgres = programs !== null;
/** For the title of a test that needs a server. */
export const postgresMissing = hasPostgres
  ? ''
  : ' (skipped: no PostgreSQL server, as in the package postgresql, is installed)';

/**
 * A server for one test on a Unix socket. Clients connect to the host `dir` as the user `postgres`.
 */
export interface Postgres {
  readonly dir: string;
  stop(): Promise<void>;
}

/** @param port If given, the server also listens there on 127.0.0.1. */
export async function startPostgres(port?: number): Promise<Postgres> {
  const dir = mkdtempSync(join(tmpdir(), 'postgres-'));
  const data = join(dir, 'data');
  // PostgreSQL refuses to run as root, so it runs as an unprivileged user.
  const as = userInfo().uid === 0 ? { uid: 65_534, gid: 65_534 } : {};
  if (userInfo().uid === 0) execFileSync('chown', ['65534:65534', dir]);
  execFileSync(
    join(programs!, 'initdb'),
    ['-D', data, '-U', 'postgres', '-A', 'trust', '--no-sync'],
    { ...as, stdio: 'ignore' },
  );
  const listening = port === undefined ? ['-h', ''] : ['-h', '127.0.0.1', '-p', String(port)];
  const server = spawn(
    join(programs!, 'postgres'),
    ['-D', data, '-k', dir, ...listening, '-c', 'fsync=off'],
    { ...as, stdio: 'ignore' },
  );
  const ended = new Promise((resolve) => server.on('exit', resolve));
  const answers = async (): Promise<boolean> => {
    const client = new pg.Client({ host: dir, port, database: 'postgres', user: 'postgres' });
    return client.connect().then(
      () => client.end().then(() => true),
      () => false,
    );
  };
  while (server.exitCode === null && !(await answers()))
    await new Promise((resolve) => setTimeout(resolve, 20));
  return {
    dir,
    stop: async () => {
      server.kill('SIGINT');
      await ended;
      rmSync(dir, { recursive: true });
    },
  };
}
