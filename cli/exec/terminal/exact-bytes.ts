import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';

export interface Invocation {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** The script is no argument, because other users could read the variables in it. */
const SCRIPT_VARIABLE = 'BELLWETHER_SCRIPT';

/**
 * Node.js replaces bytes that are not UTF-8, as in the name of an old file, and drops variables
 * whose name is a number. If this process was given any, the result is a shell that restores them
 * and then becomes the command.
 */
export function withExactBytes({ command, env }: Invocation): Invocation {
  const given = readOwn('cmdline').slice(-command.length);
  const variables = readOwn('environ').filter((one) => /^(?!BELLWETHER_)[^=]+=/.test(one));
  const isIntact =
    given.every(isText) && variables.every((one) => isText(one) && !/^\d+=/.test(one));
  // `env` would take a program with `=` in its name for a variable.
  if (isIntact || command[0]!.includes('=')) return { command, env };
  const words = command.map((word, index) => {
    const bytes = given[index] ?? '';
    const isDamaged = !isText(bytes) && Buffer.from(bytes, 'latin1').toString() === word;
    return isDamaged ? quote(bytes) : `"\${${index + 1}}"`;
  });
  const otherNames = variables.filter((one) => !hasShellName(one)).map(quote);
  const script = [
    `unset ${SCRIPT_VARIABLE}`,
    ...variables
      .filter((one) => hasShellName(one) && !isText(one))
      .map((one) => `export ${quote(one)}`),
    `exec /usr/bin/env -- ${[...otherNames, ...words].join(' ')}`,
  ].join('\n');
  return {
    command: ['/bin/sh', '-c', `eval "$${SCRIPT_VARIABLE}"`, 'sh', ...command],
    env: { ...env, [SCRIPT_VARIABLE]: script },
  };
}

/** False if Node.js has replaced bytes in an argument of this process. */
export const hasExactArguments = (): boolean => readOwn('cmdline').every(isText);

/** Each character of the result stands for one byte. */
function readOwn(name: 'cmdline' | 'environ'): string[] {
  try {
    return readFileSync(`/proc/self/${name}`, 'latin1').split('\0').slice(0, -1);
  } catch {
    return []; // a program with file capabilities may not read its own environment
  }
}

const isText = (bytes: string): boolean => isUtf8(Buffer.from(bytes, 'latin1'));

/** A shell may drop other variables, such as the functions that bash exports. */
const hasShellName = (variable: string): boolean => /^[A-Za-z_]\w*=/.test(variable);

function quote(bytes: string): string {
  const octal = (run: string): string =>
    run.replace(/./g, (byte) => `\\${byte.charCodeAt(0).toString(8)}`);
  return `'${bytes.replace(/['\x80-\xff]+/g, (run) => `'"$(printf '${octal(run)}')"'`)}'`;
}
