import { execFileSync } from 'node:child_process';

const isKnown = (flag: string) => process.allowedNodeEnvironmentFlags.has(flag);

/** The flags with which this Node.js may only read files and use the network. */
export const READ_ONLY = [
  isKnown('--permission') ? '--permission' : '--experimental-permission',
  '--allow-fs-read=*',
  ...['--allow-net'].filter(isKnown),
];

/** Whether this Node.js can sync a file under these flags. Some versions forbid it. */
export function maySync(flags: string[], file: string): boolean {
  const program = `
    const file = await (await import('node:fs/promises')).open(process.argv[1], 'w');
    console.log(await file.sync().then(() => 'synced', ({ code }) => code));
    await file.close();`;
  const args = [...flags, '--no-warnings', '--input-type=module', '--eval', program, file];
  return execFileSync(process.execPath, args, { encoding: 'utf8' }) === 'synced\n';
}
