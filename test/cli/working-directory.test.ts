import { lchownSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { workingPath } from '../../cli/exec/working-directory.ts';

let root = '';
let release = '';
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'deploy-')));
  release = join(root, 'releases/1');
  mkdirSync(release, { recursive: true });
  symlinkSync('releases/1', join(root, 'blue'));
});
afterEach(() => rmSync(root, { recursive: true }));

it('the path that was typed counts before any other link', async () => {
  symlinkSync('releases/1', join(root, 'current'));
  expect(await workingPath(release, join(root, 'blue'))).toBe(join(root, 'blue'));
  expect(await workingPath(release, '')).toBe(join(root, 'current'));
});

it('a link with another name than `current` counts only if it was typed', async () => {
  expect(await workingPath(release, release)).toBe(release);
  expect(await workingPath(release, '')).toBe(release);
});

it.skipIf(process.geteuid?.() !== 0)('the link of a stranger is not followed', async () => {
  symlinkSync('releases/1', join(root, 'current'));
  lchownSync(join(root, 'current'), 61_234, 61_234);
  expect(await workingPath(release, '')).toBe(release);
});
