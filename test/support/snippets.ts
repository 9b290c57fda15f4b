import * as simulator from '../../sim/index.ts';
import * as testing from '../../sim/testing/index.ts';
import * as admin from '../../src/admin/index.ts';
import * as metrics from '../../src/api/metrics/metrics.ts';
import * as library from '../../src/index.ts';

const MODULES = {
  bellwether: library,
  'bellwether/admin': admin,
  'bellwether/metrics': metrics,
  'bellwether/sim': simulator,
  'bellwether/testing': testing,
};
const AsyncFunction = (async () => {}).constructor;
const IMPORT = /^import (\{[^}]+\}|\w+) from '([^']+)';$/gm;

/**
 * Loads the imports of a block of the manual, and returns a function that runs the block. Its
 * argument has the names that the block may use or shadow.
 *
 * @param standIns Replacements for exports, by module.
 */
export async function compile(text, standIns = {}) {
  const imported = {};
  for (const [, list, from] of text.matchAll(IMPORT)) {
    const module = MODULES[from] ?? (await import(from));
    for (const [, name, alias = name] of list.matchAll(/(\w+)(?: as (\w+))?/g)) {
      const value = module[list.startsWith('{') ? name : 'default'];
      if (value === undefined) throw new Error(`${from} does not export ${name}`);
      imported[alias] = standIns[from]?.[name] ?? value;
    }
  }
  const body = `{\n${text.replace(IMPORT, '')}\n}`;
  return (scope) => {
    const names = { ...scope, ...imported };
    return new AsyncFunction(...Object.keys(names), body)(...Object.values(names));
  };
}
