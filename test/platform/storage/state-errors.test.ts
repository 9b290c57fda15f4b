import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Damaged } from '../../../src/platform/storage/journal-lines.ts';
import { unreadableState, unusableDirectory } from '../../../src/platform/storage/state-errors.ts';
import { othersStatesOf, stateFilesOf } from '../../../src/platform/storage/state-files.ts';

const refused = Object.assign(new Error('permission denied'), { code: 'EACCES' });
let files;
beforeEach(() => {
  files = stateFilesOf(mkdtempSync(join(tmpdir(), 'bw-scratch-')), 'shop', 'n1');
  writeFileSync(files.journal, '');
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(files.directory, { recursive: true });
});

it.skipIf(process.platform === 'win32')(
  'files of another user come with the command that gives them back',
  async () => {
    const user = statSync(files.journal).uid + 1;
    vi.spyOn(process, 'geteuid').mockReturnValue(user);
    const chown = `${user}:${process.getegid()} ${files.directory}`;
    const { message } = await unreadableState(refused, files.journal, files, 'n1');
    expect(message).toMatch(/belongs to (root|user \d+), and this process runs as user/);
    expect(message).toContain(`sudo chown -h ${chown}/shop.n1.*`);
    expect((await unusableDirectory(refused, 'state', files)).message).toContain(
      `chown -R ${chown}`,
    );
  },
);

it('a file that cannot be read for another reason is not to be deleted', async () => {
  const { message } = await unreadableState(refused, files.journal, files, 'n1');
  expect(message).toContain('Do not delete or restore');
  expect(message).not.toContain('chown');
});

it('a damaged journal is replaced without the list of voters, and without touching other nodes', async () => {
  const { message } = await unreadableState(new Damaged('torn'), files.journal, files, 'n1');
  expect(message).toContain('without the list of voters');
  expect(message).toContain(`rm -f ${files.marker} ${files.journal} ${files.shutdown}`);
});

it('only the states of the same cluster count as those of another name', () => {
  const markers = ['shop.a%3Ab.example', 'blog.n2', 'shop.eu.n1'].map(
    (stem) => `${stem}.voter.json`,
  );
  expect(othersStatesOf(markers, 'state', { cluster: 'shop', name: 'n1' })).toEqual([
    { name: 'a:b.example', files: join('state', 'shop.a%3Ab.example.*') },
  ]);
});
