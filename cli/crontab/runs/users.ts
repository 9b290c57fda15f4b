import { execFile } from 'node:child_process';
import { homedir, userInfo } from 'node:os';
import { promisify } from 'node:util';
import type { GuardUser } from '../../exec/guard/guard-messages.ts';

const LOOKUP_MS = 10_000;

export interface User extends GuardUser {
  readonly home: string;
}

/** Asks `getent`, which also knows the users of LDAP. @returns Null if there is no such user. */
export async function lookUpUser(name: string): Promise<User | null> {
  const options = { env: { PATH: '/usr/bin:/bin' }, timeout: LOOKUP_MS };
  const { stdout } = await promisify(execFile)('getent', ['--', 'passwd', name], options).catch(
    () => ({ stdout: '' }),
  );
  const [found, , uid, gid, , home = '/'] = stdout.split(':');
  return found === name ? { name, uid: Number(uid), gid: Number(gid), home } : null;
}

/** The user of this process. In a container, its id may have no entry. */
export function ownUser(): Pick<User, 'name' | 'home'> {
  try {
    return { name: userInfo().username, home: homedir() };
  } catch {
    return { name: String(process.getuid?.()), home: process.env['HOME'] || '/' };
  }
}
