import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { humanLine } from '../../cli/agent/event-lines.ts';
import { lineOf, printable, writeNow } from '../../cli/common/output.ts';

/**
 * A text that clears the screen in two ways, changes the direction of writing, and begins a new
 * line.
 */
const HOSTILE = '\u001b[2J\u009b2J\u007f\u202e\u2066\u061c\u2028\r\nforged';
const SHOWN = '\\u001b[2J\\u009b2J\\u007f\\u202e\\u2066\\u061c\\u2028\\u000d\\nforged';

describe('text for people', () => {
  it('shows control characters instead of executing them', () => {
    expect(printable(HOSTILE)).toBe(SHOWN);
    expect(printable('Zürich 東京 עברית 🙂')).toBe('Zürich 東京 עברית 🙂');
  });

  it('has one line for an event, whatever is in it', () => {
    const line = humanLine(
      lineOf('n1', 'warning', { code: 'some', details: { message: HOSTILE } }),
    );
    expect(line).toMatch(/ {2}some: /);
    expect(line.endsWith(SHOWN)).toBe(true);
  });

  it('does not say of a command that it has ended if it never started', () => {
    const facts = { action: 'ended', code: null, signal: null };
    const say = (more: object): string => humanLine(lineOf('n1', 'command', { ...facts, ...more }));
    expect(say({ error: 'spawn worker ENOENT' })).toMatch(/could not be started: spawn worker/);
    expect(say({ by: 'deadline' })).toMatch(/the program was not started/);
    expect(say({ code: 3 })).toMatch(/the program has ended: exit code 3$/);
  });

  it('does not say that the command ran on if only exec was paused: its guard has stopped it', () => {
    const lost = { election: 'leader', term: 3, reason: 'suspended', overrunMs: 3_500 };
    const ended = { action: 'ended', code: null, signal: 'SIGTERM', by: 'deadline' };
    expect(humanLine(lineOf('n1', 'lost', lost))).toMatch(
      /; it noticed this 3\.5 s after the lease had ended \(term 3\)$/,
    );
    expect(humanLine(lineOf('n1', 'command', ended))).toMatch(
      /the program was stopped because the lease was ending: SIGTERM$/,
    );
  });

  it('is escaped when it is written, and JSON keeps its meaning', () => {
    const dir = mkdtempSync(join(tmpdir(), 'output-'));
    const fd = openSync(join(dir, 'file'), 'w+');
    writeNow(`${JSON.stringify({ text: HOSTILE })}\n${HOSTILE}\n`, fd);
    const [json, ...text] = readFileSync(join(dir, 'file'), 'utf8').split('\n');
    closeSync(fd);
    rmSync(dir, { recursive: true });
    expect(JSON.parse(json!)).toEqual({ text: HOSTILE });
    expect(json).toBe(printable(json!));
    expect(text).toEqual([SHOWN.replace('\\nforged', ''), 'forged', '']);
  });
});
