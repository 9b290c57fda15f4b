import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { read } from '../../support/manual.ts';

const SETTINGS = ['etc/bellwether/agent.env', 'etc/bellwether/cluster.key'];
const WANTS = 'etc/systemd/system/multi-user.target.wants';

/** A folder that stands for `/`, with these files. The system's tools only print their call. */
function machine(files: string[], { isActive = false } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'deb-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (file: string, text = '') => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text, { mode: 0o755 });
  };
  for (const file of files) write(file);
  for (const folder of [WANTS, 'run/systemd/system'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const tool of ['systemctl', 'deb-systemd-invoke', 'useradd', 'groupadd'])
    write(`bin/${tool}`, `#!/bin/sh\necho "ran ${tool} $*"\n[ "$2" != is-active ] || ${isActive}`);
  const run = (script: string, ...words: string[]): string => {
    const text = read(`scripts/executable/debian/${script}`);
    const moved = text.replace(/ \/(?=etc\/|run\/|var\/|usr\/local\/)/g, ` ${root}/`);
    const env = { PATH: `${root}/bin:/usr/bin:/bin` };
    const said = execFileSync('sh', ['-c', moved, script, ...words], { env, encoding: 'utf8' });
    return said.replaceAll(root, '');
  };
  const enable = (unit: string) => symlinkSync('/nowhere', join(root, WANTS, unit));
  return { run, enable, list: (folder: string) => readdirSync(join(root, folder)) };
}

describe.skipIf(process.platform !== 'linux')('the scripts of the .deb', () => {
  it('start nothing at an installation, and print the steps of the manual', () => {
    const said = machine([]).run('postinst', 'configure');
    const steps = said.match(/(install -m|systemctl enable).*/g)!;
    expect(steps).toHaveLength(3);
    for (const step of steps) expect(read('docs/guides/production.md')).toContain(step);
    expect(said).not.toMatch(/^ran .*(start|enable)|hides/m);
  });

  it('leave a running agent alone at an upgrade', () => {
    const { run } = machine(SETTINGS, { isActive: true });
    const said = run('prerm', 'upgrade', '2') + run('postinst', 'configure', '1');
    expect(said).toContain('was not restarted');
    expect(said).not.toMatch(/^ran .*(start|stop)/m);
  });

  it('stop the programs first at a removal, and name them at the next installation', () => {
    const { run, enable } = machine(SETTINGS);
    enable('bellwether-exec@mail.service');
    expect(run('prerm', 'remove')).toMatch(/stop bellwether-exec@\*.*\n.*stop bellwether.service/);
    run('postrm', 'remove');
    expect(run('postinst', 'configure', '1')).toContain(
      "systemctl enable --now bellwether 'bellwether-exec@mail.service'\n",
    );
  });

  it('treat a crontab like a program, and keep its file at a purge', () => {
    const own = ['etc/bellwether/app.cron', 'etc/bellwether/app.cron.env'];
    const { run, enable, list } = machine([...SETTINGS, ...own]);
    enable('bellwether-crontab@app.service');
    expect(run('prerm', 'remove')).toMatch(/ bellwether-crontab@\*.*\n.*stop bellwether.service/);
    expect(run('postinst', 'configure', '1')).toContain("'bellwether-crontab@app.service'\n");
    run('postrm', 'purge');
    expect([list('etc/bellwether'), list(WANTS)]).toEqual([['app.cron'], []]);
  });

  it.each(['usr/local/bin/bellwether', 'etc/systemd/system/bellwether.service'])(
    'say that /%s hides the package',
    (file) => expect(machine([file]).run('postinst', 'configure')).toContain(`/${file} hides`),
  );

  it("delete the key and the settings at a purge, but not the state or the user's files", () => {
    const kept = ['etc/bellwether/exec/job.sh', 'var/lib/bellwether/journal'];
    const { run, enable, list } = machine([...SETTINGS, 'etc/bellwether/exec/mail.env', ...kept]);
    for (const unit of ['bellwether', 'bellwether-exec@mail', 'other']) enable(`${unit}.service`);
    expect(run('postrm', 'purge')).toContain('/var/lib/bellwether is kept');
    const left = ['etc/bellwether', 'etc/bellwether/exec', 'var/lib/bellwether', WANTS].map(list);
    expect(left).toEqual([['exec'], ['job.sh'], ['journal'], ['other.service']]);
  });
});
