import { stripVTControlCharacters } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ScrollingLog } from '../../cli/demo/scrolling-log.ts';

it('erases a pinned line before each new one, and draws it again below', () => {
  let written = '';
  const terminal = {
    isTTY: true,
    columns: 80,
    rows: 24,
    write: (text: string) => (written += text),
  };
  const stdout = vi.spyOn(process, 'stdout', 'get').mockReturnValue(terminal as never);
  vi.stubEnv('TERM', 'xterm');
  onTestFinished(() => {
    stdout.mockRestore();
    vi.unstubAllEnvs();
  });
  const log = new ScrollingLog();
  log.pin('address');
  log.write('one');
  log.write('two');
  const shown = stripVTControlCharacters(written.replaceAll('\u001b[1A\u001b[2K', '<erase>'));
  expect(shown.replace(/.*\n<erase>/g, '')).toBe('one\ntwo\naddress\n');
});
