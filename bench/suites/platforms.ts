import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { chosen, refuse } from '../support/arguments.ts';
import { report } from '../support/results.ts';
import { crontab } from './platforms/crontab.ts';
import { docker } from './platforms/docker.ts';
import { Guest } from './platforms/guest.ts';
import { CACHE, requirePrograms, say } from './platforms/host.ts';
import { kubernetes } from './platforms/kubernetes.ts';
import type { Part } from './platforms/part.ts';
import { startQemu } from './platforms/qemu.ts';
import { COLUMNS, Steps } from './platforms/steps.ts';
import { systemd } from './platforms/systemd.ts';

/**
 * The files of deploy/ on real systemd, Docker and Kubernetes, in an emulated machine.
 *
 * `npm run bench -- platforms [systemd] [crontab] [docker] [kubernetes]` runs these parts, or all. It needs
 * root on Debian for x64, but neither KVM nor an image registry, and the guest has no network.
 * It needs Debian's qemu-system-x86, mmdebstrap and e2fsprogs, and a clone with its history. The
 * part `kubernetes` also needs micromamba and 6 GiB of memory. All parts take about two hours.
 * Its downloads and builds stay in ~/.cache/bellwether-platforms, which you may delete.
 * DEBIAN_MIRROR names another mirror. `--save` writes each part that passes to
 * bench/results/platforms.
 *
 * --keep        Leaves the guest running. The next run with --keep uses it again.
 * --run SCRIPT  Only runs a script in the part's running guest. `poweroff` ends the guest.
 */
const PARTS: readonly Part[] = [systemd, crontab, docker, kubernetes];

const folderOf = ({ name }: Part): string => join(CACHE, `running-${name}`);

async function connectTo(folder: string): Promise<Guest> {
  for (let tries = 0; tries < 30; tries += 1) {
    const guest = await Guest.at(folder, 'suite');
    if (guest !== null) return guest;
    await sleep(1_000);
  }
  throw new Error(`QEMU has not started:\n${readFileSync(join(folder, 'qemu.log'), 'utf8')}`);
}

async function runPart(part: Part, isKept: boolean): Promise<void> {
  const { name, title, method, machine = {} } = part;
  const running = await Guest.at(folderOf(part), 'suite');
  if (running !== null && !isKept)
    throw new Error(
      `its guest still runs. End it: npm run bench -- platforms ${name} --run poweroff`,
    );
  const end = running === null ? await startQemu(folderOf(part), machine, isKept) : null;
  try {
    say(`${name}: waiting for the guest`);
    const guest = running ?? (await connectTo(folderOf(part)));
    await guest.booted();
    const steps = new Steps(guest);
    const versions = await part.run(guest, steps);
    const table = { title, method, columns: COLUMNS, rows: steps.rows };
    report([table], { versions, part: name });
  } finally {
    if (!isKept) end?.();
  }
}

async function runScript(part: Part, script: string): Promise<void> {
  const guest = await Guest.at(folderOf(part), 'console');
  if (guest === null) throw new Error('no guest runs; start one with --keep');
  console.log(await guest.run(script));
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { keep: { type: 'boolean', default: false }, run: { type: 'string' } },
});
const byName = Object.fromEntries(PARTS.map((part) => [part.name, part]));
const parts = chosen('The list of parts', positionals.join() || undefined, byName);
if (process.platform !== 'linux' || process.arch !== 'x64' || process.getuid?.() !== 0)
  refuse('This suite needs root on Linux for x64, to install Debian into a folder.');
requirePrograms({
  'qemu-system-x86_64': "Debian's qemu-system-x86",
  mmdebstrap: "Debian's mmdebstrap",
  mke2fs: "Debian's e2fsprogs",
  systemctl: "Debian's systemd",
  setpriv: "Debian's util-linux",
  ...Object.fromEntries(parts.flatMap(({ programs = {} }) => Object.entries(programs))),
});
for (const part of parts) {
  try {
    await (values.run === undefined ? runPart(part, values.keep) : runScript(part, values.run));
  } catch (error) {
    console.error(`${part.name}: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
process.exit();
