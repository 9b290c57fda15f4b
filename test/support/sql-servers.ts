import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { freePorts } from './ports.ts';

/* Servers from Debian's packages, which listen on 127.0.0.1 for as long as the test lasts. */

const MARIADB = '/usr/sbin/mariadbd';
const PGBOUNCER = '/usr/sbin/pgbouncer';
export const hasMariaDb = existsSync(MARIADB);
export const hasPgBouncer = existsSync(PGBOUNCER);

/** The user of the servers, which refuse to run as root. */
const USER = userInfo().uid === 0 ? { uid: 65_534, gid: 65_534 } : {};

/** @param prepare Fills the server's folder, and returns its arguments. @returns The port. */
async function serve(
  program: string,
  prepare: (dir: string, port: number) => string[],
): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), 'sql-server-'));
  if (USER.uid !== undefined) chownSync(dir, USER.uid, USER.gid);
  const port = freePorts();
  const server = spawn(program, prepare(dir, port), { ...USER, cwd: dir, stdio: 'ignore' });
  const ended = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await ended;
    rmSync(dir, { recursive: true });
  });
  await vi.waitFor(async () => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    socket.destroy();
  }, 60_000);
  return port;
}

/** MariaDB with the database `test`, which admits any user. */
export const startMariaDb = (): Promise<number> =>
  serve(MARIADB, (dir, port) => {
    const data = ['--no-defaults', `--datadir=${dir}/data`, '--innodb-log-file-size=8M'];
    execFileSync('mariadb-install-db', data, { ...USER, cwd: dir, stdio: 'pipe' });
    return [
      ...data,
      `--socket=${dir}/socket`,
      '--bind-address=127.0.0.1',
      `--port=${port}`,
      '--skip-grant-tables',
    ];
  });

/** PgBouncer in transaction mode, for the role `job`. */
export const startPgBouncer = (postgresPort: number): Promise<number> =>
  serve(PGBOUNCER, (dir, port) => {
    const lines = [
      '[databases]',
      `* = host=127.0.0.1 port=${postgresPort}`,
      '[pgbouncer]',
      'pool_mode = transaction',
      'listen_addr = 127.0.0.1',
      `listen_port = ${port}`,
      'unix_socket_dir =',
      'auth_type = trust',
      'auth_file = users',
    ];
    writeFileSync(join(dir, 'users'), '"job" ""\n');
    writeFileSync(join(dir, 'pgbouncer.ini'), lines.join('\n'));
    return ['pgbouncer.ini'];
  });
