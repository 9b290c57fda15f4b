import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { PASTED } from '../../support/manual.ts';

const pathOf = (program: string): string =>
  spawnSync('sh', ['-c', `command -v ${program}`], { encoding: 'utf8' }).stdout.trim();
const ZSH = [pathOf('zsh'), '-f', '-i'];
const BASH = [pathOf('bash'), '--norc', '--noediting', '-i'];

/** No program is on the path. Each shell calls one of these functions instead, and notes the call. */
const PRELUDE = `note() { printf '%s\\n' "$(printf '<%s>' "$@")" >> "$HOME/calls"; }
command_not_found_handle() { note "$@"; }
command_not_found_handler() { note "$@"; }
kill() { note kill "$@"; }
`;

/** The calls that a block makes when it is pasted at a prompt. */
async function callsOf([shell, ...flags]: string[], block: string): Promise<string[]> {
  const home = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
  try {
    // Absolute paths lead into the scratch folder, where their folders exist and a `*` matches.
    const text = block
      .replaceAll('node_modules/.bin/', '')
      .replace(/(?<=^|[\s>])\/[\w./*@-]+/g, (path) => {
        mkdirSync(join(home, dirname(path)), { recursive: true });
        if (path.includes('*')) writeFileSync(join(home, path.replaceAll('*', 'any')), '');
        return `.${path}`;
      });
    mkdirSync(join(home, 'path/to/bellwether'), { recursive: true });
    writeFileSync(join(home, 'calls'), '');
    const env = { PATH: home, HOME: home };
    // Without a session of its own, an interactive shell would read the terminal of the tests.
    const child = spawn(shell!, flags, {
      cwd: home,
      env,
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    child.stdin.end(PRELUDE + text);
    await once(child, 'close');
    // The commands of a pipeline run in any order.
    return readFileSync(join(home, 'calls'), 'utf8')
      .replaceAll(home, '~')
      .split('\n')
      .slice(0, -1)
      .sort();
  } finally {
    rmSync(home, { recursive: true });
  }
}

describe.skipIf(ZSH[0] === '' || process.platform !== 'linux')(
  'at the prompts of zsh and bash',
  () => {
    it('each block of the manual makes the same calls', async () => {
      for (const { page, line, text } of PASTED) {
        const meant = await callsOf(BASH, text);
        expect.soft(meant, `${page}:${line}`).not.toEqual([]);
        expect.soft(await callsOf(ZSH, text), `${page}:${line}`).toEqual(meant);
      }
    });

    it.each([
      'npm test # a comment',
      'to=n1; scp key $to:shop/',
      'curl http://agent/status?limit=1',
      'flags="-a -b"; ls $flags',
    ])('they differ for %s', async (line) => {
      expect(await callsOf(ZSH, `${line}\n`)).not.toEqual(await callsOf(BASH, `${line}\n`));
    });
  },
);
