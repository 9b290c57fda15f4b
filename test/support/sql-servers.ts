import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { PEERS } from './peers.ts';
import { freePorts } from './ports.ts';

/* Servers from Debian and conda-forge, which listen on 127.0.0.1 for as long as the test lasts. */

const MARIADB = '/usr/sbin/mariadbd';
const MYSQL = join(PEERS, 'mysql/bin/mysqld');
const PGBOUNCER = '/usr/sbin/pgbouncer';
export const hasMariaDb = existsSync(MARIADB);
export const hasMySql = existsSync(MYSQL);
export const hasPgBouncer = existsSync(PGBOUNCER);

/** The user of the servers, which refuse to run as root. */
const USER = userInfo().uid === 0 ? { uid: 65_534, gid: 65_534 } : {};

/** @param prepare Fills the server's folder, and returns its arguments. @returns The port. */
async function serve(
  program: string,
  prepare: (dir: string, port: number) => string[],
  user: typeof USER = USER,
): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), 'sql-server-'));
  if (user.uid !== undefined) chownSync(dir, user.uid, user.gid);
  const port = freePorts();
  const server = spawn(program, prepare(dir, port), { ...user, cwd: dir, stdio: 'ignore' });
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

/** MariaDB with the database `test`, and `root` without a password. */
export const startMariaDb = (): Promise<number> =>
  serve(MARIADB, (dir, port) => {
    const data = ['--no-defaults', `--datadir=${dir}/data`, '--innodb-log-file-size=8M'];
    const install = [...data, '--auth-root-authentication-method=normal'];
    execFileSync('mariadb-install-db', install, { ...USER, cwd: dir, stdio: 'pipe' });
    return [...data, `--socket=${dir}/socket`, '--bind-address=127.0.0.1', `--port=${port}`];
  });

/** MySQL, with `root` without a password. It runs as the caller, who alone may reach the clone. */
export const startMySql = (): Promise<number> =>
  serve(
    MYSQL,
    (dir, port) => {
      const data = ['--no-defaults', `--datadir=${dir}/data`, `--user=${userInfo().username}`];
      execFileSync(MYSQL, [...data, '--initialize-insecure'], { cwd: dir, stdio: 'pipe' });
      return [
        ...data,
        `--socket=${dir}/socket`,
        '--bind-address=127.0.0.1',
        `--port=${port}`,
        '--mysqlx=OFF',
      ];
    },
    {},
  );

/** PgBouncer in transaction mode, for the role `job`. */
export const startPgBouncer = (postgresPort: number, settings: string[] = []): Promise<number> =>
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
      ...settings,
    ];
    writeFileSync(join(dir, 'users'), '"job" ""\n');
    writeFileSync(join(dir, 'pgbouncer.ini'), lines.join('\n'));
    return ['pgbouncer.ini'];
  });
