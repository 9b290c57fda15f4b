import { spawnSync } from 'node:child_process';
import { hostname } from 'node:os';
import { describe, expect, it } from 'vitest';
import { shellCommand } from '../../../cli/exec/shell-line.ts';

function outcome([file, ...args]: string[]) {
  const env = { PATH: process.env.PATH };
  const { status, stdout, stderr } = spawnSync(file, args, { encoding: 'utf8', env });
  return { status, stdout, stderr };
}
const ours = (line: string, named = '') => outcome(shellCommand(line, named));

describe('a pipeline', () => {
  it.each([
    ['(exit 3) | cat', 3, ''],
    ['true | (exit 3) | cat', 3, ''],
    ['(exit 3) | yes | head -1', 3, 'y\n'],
    ['false | cat && echo uploaded', 1, ''],
    ['false | cat || echo alerted', 0, 'alerted\n'],
    ['false | cat; echo restarted', 0, 'restarted\n'],
    ['rows=$(false | cat) || echo none', 0, 'none\n'],
    ['set -e; { false; echo on; } | cat; echo on', 1, ''],
    ['{ false || true; } | wc -l', 0, '0\n'],
    ["sh -c 'kill -PIPE $$'", 141, ''],
  ])('fails with a stage: %s', (line, status, stdout) => {
    expect(ours(`${line}; exit $?`)).toEqual({ status, stdout, stderr: '' });
  });

  it.each([
    'yes | head -1',
    'yes | cat | head -1 && echo next',
    'yes |\n  head -1 && echo next',
    'yes 2>&1 |& head -1 && echo next',
    'A=1 yes | grep -q y || echo missing',
    'if yes | grep -q y; then yes | head -1; else echo missing; fi && echo next',
    '! yes | grep -q y',
    'set -e; yes | head -1; echo next',
    'while :; do echo y; done | head -1 && echo next',
    'for i in 1 2; do yes | head -1 || exit; done | cat',
    'set a; for i do yes | head -1 || exit; done',
    'for ((i = 0; i < (1 | 2); i++)); do yes | head -1 || exit; done',
    'a=$(yes | head -1) && b="`yes | head -1`" && c="$(yes ")" | head -1)" && echo $a $b $c',
    'first() { yes | head -1; }; first && echo next',
    'function first { yes | head -1; }; first && echo next',
    '(yes | head -1) && { yes; } | head -1',
    'case b in a|b) yes | head -1;; (c|d) echo;; esac | cat',
    'cat <(yes | head -1 && echo next)',
    'cat <<EOF | cat # a | b\na | "b\nEOF\nyes | head -1',
    "cat <<-'E F' | cat\n\ta | b\n\tE F\nyes | head -1",
    "echo a\\|b 'c|d' \"e|f\" $'g\\'|h' ${x:-i|j} $((1 | 2)) a#b if { done | cat",
    '[[ b =~ ^(a|b)$ ]] | cat',
    'list=(a "b|c"); ((1 | 2)) && echo "${list[1]}" >| /dev/null | cat',
    'echo a | read x; echo "[$x]"',
    'echo "a | cat',
    '(exit 7); echo "ended with $?" | cat',
    'set -e; false || echo "failed with $?" | cat',
    'x=$(echo a | while read l; do case $l in a) echo yes;; esac; done); echo $x',
  ])('otherwise means what it does in bash: %s', (line) => {
    const { status, stdout } = outcome(['bash', '-c', line]);
    expect(ours(line, '/bin/bash')).toMatchObject({ status, stdout });
  });
});

it.each([
  ['echo $HOSTNAME', '', `${hostname()}\n`],
  ['(echo locked >&200) 200>&1', '/bin/sh', 'locked\n'],
  ['echo "a\\tb"', '', 'a\tb\n'],
  ['echo -e "a\\tb"; echo -n c', '/bin/zsh', 'a\tb\nc'],
  ['echo "a\\tb"', '/bin/bash', 'a\\tb\n'],
])('%s with SHELL=%s', (line, named, stdout) => {
  expect(ours(line, named)).toEqual({ status: 0, stdout, stderr: '' });
});

it.each([
  'UID=1234 printenv UID',
  'printenv UID',
  'set -e; x=$(false; echo on); echo $x',
  'n=$(echo a | wc -l); echo $n',
])('a line keeps the meaning that it has in dash: %s', (line) => {
  const inDash = outcome(['dash', '-c', line]);
  expect(ours(line)).toEqual(inDash);
});

it('a pipeline in a substitution also works without bash', () => {
  const script = shellCommand('n=$(echo a | wc -l); echo $n', '/bin/bash').at(-1);
  expect(outcome(['dash', '-c', script])).toEqual({ status: 0, stdout: '1\n', stderr: '' });
});
