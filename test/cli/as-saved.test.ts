import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readScenario } from '../../sim/harness/files.ts';
import { readTextFile } from '../../src/platform/input/text-file.ts';
import { Keys } from '../../src/platform/storage/keys.ts';

const folder = mkdtempSync(join(tmpdir(), 'saved-'));
afterAll(() => rmSync(folder, { recursive: true }));

function save(content: string | Buffer): string {
  const path = join(folder, 'file.json');
  writeFileSync(path, content, { mode: 0o600 });
  return path;
}

const ENCODINGS: Record<string, (text: string) => Buffer> = {
  'UTF-8 with a mark and CRLF': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`),
  'UTF-8 with CR': (text) => Buffer.from(text.replaceAll('\n', '\r')),
};
const SCENARIO = {
  name: 'a',
  question: 'Wer führt, // oder,]?',
  nodes: 3,
  voters: 3,
  duration: '5s',
};
const read = (more: object) => readScenario(save(JSON.stringify({ ...SCENARIO, ...more })));

describe('files as editors save them', () => {
  it.each(Object.entries(ENCODINGS))('%s', async (_, encode) => {
    const keys = `# Schlüssel\n${'A'.repeat(43)}\n`;
    const keyFile = save(encode(keys));
    expect(await readTextFile(keyFile, 1_024)).toBe(keys);
    expect(await Keys.find({ keyFile }, 'default')).not.toBeNull();
    expect(readScenario(save(encode(JSON.stringify(SCENARIO, null, 2))))).toEqual(read({}));
  });

  it('a scenario may have comments and trailing commas', () => {
    const text = `// "mine\n${JSON.stringify(SCENARIO).slice(0, -1)}, "marks": [], /* , */ }`;
    expect(readScenario(save(text))).toEqual(read({}));
    expect(read({}).question).toBe(SCENARIO.question);
  });

  it.each([
    ['UTF-16LE', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['UTF-16BE', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
    ['Latin-1', (text) => Buffer.from(text, 'latin1')],
  ])('%s is refused, with the remedy', async (_, encode) => {
    const keyFile = save(encode(`# Schlüssel\n${'A'.repeat(43)}\n`));
    await expect(Keys.find({ keyFile }, 'default')).rejects.toThrow('save it as UTF-8');
    expect(() => readScenario(save(encode(JSON.stringify(SCENARIO))))).toThrow('save it as UTF-8');
  });
});

describe('what is too large', () => {
  it('files', async () => {
    expect(await readTextFile(save('#'.repeat(1_024)), 1_024)).toHaveLength(1_024);
    const keyFile = save('#'.repeat(2 ** 20 + 1));
    await expect(Keys.find({ keyFile }, 'default')).rejects.toThrow('limit of 64 KiB');
    expect(() => readScenario(keyFile)).toThrow('limit of 1024 KiB');
  });

  const step = { at: '1s', do: 'resign', node: 'leader' };
  it.each([
    [{ nodes: Array.from({ length: 257 }, () => ({})) }, 'nodes: must have at most 256 entries'],
    [{ steps: Array.from({ length: 10_001 }, () => 0) }, 'steps: must have at most 10000 entries'],
    [{ duration: '25h' }, 'duration: must be at most 24h'],
    [{ duration: `${'9'.repeat(500)}s` }, 'duration: must be at most 24h'],
    [{ network: { delay: '9999999h' } }, 'network.delay: must be at most 1000000h'],
    [{ earlierLease: '100h' }, 'limit of 24h'],
    [{ steps: [{ ...step, every: '0s' }] }, 'steps.0.every: must be at least 1us'],
    [{ steps: [{ ...step, every: '0.1us' }] }, 'steps.0.every: must be at least 1us'],
    [{ steps: [{ ...step, every: '1us' }] }, 'at most 100000 times'],
    [{ steps: [{ ...step, every: '1s', until: '999h' }] }, 'at most 100000 times'],
  ])('scenario %#', (more, message) => {
    expect(() => read(more)).toThrow(message);
  });

  it('a scenario at the limits is read', () => {
    const { plan } = read({ duration: '24h', steps: [{ ...step, every: '1h' }] });
    expect(plan.steps).toHaveLength(24);
  });
});
