import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../support/source.ts';

interface Panel {
  readonly id: number;
  readonly title: string;
  readonly type: string;
  readonly description?: string;
  readonly gridPos: {
    readonly x: number;
    readonly y: number;
    readonly w: number;
    readonly h: number;
  };
}

const text = readFileSync(join(ROOT, 'deploy/grafana/bellwether.json'), 'utf8');
const { panels } = JSON.parse(text) as { readonly panels: readonly Panel[] };

/**
 * Checks the dashboard against the types that Grafana publishes for dashboards and for the options
 * of each panel. Returns the errors of the compiler.
 */
function typeErrors(board: string): string {
  const types = [...new Set(panels.map(({ type }) => type))];
  const fileOf = (type: string): string =>
    join(
      ROOT,
      'node_modules/@grafana/schema/dist/types/raw/composable',
      type.replace('-', ''),
      'panelcfg/x/types.gen.js',
    );
  const source = `
import type { Dashboard, Panel } from '@grafana/schema';
${types.map((type, i) => `import type * as panel${i} from '${fileOf(type)}';`).join('\n')}
/** As JSON has it: the words of an enum instead of its members. */
type Plain<T> = T extends string ? \`\${T}\` : T extends object ? { [K in keyof T]: Plain<T[K]> } : T;
type PanelOf<Type, Options, Custom> = Omit<Plain<Panel>, 'type' | 'options' | 'fieldConfig'> & {
  type: Type;
  options: Plain<Options>;
  fieldConfig: Plain<Panel['fieldConfig']> & { defaults: { custom?: Partial<Plain<Custom>> } };
};
type OurPanel = ${types.map((type, i) => `PanelOf<'${type}', panel${i}.Options, ${type === 'stat' ? 'object' : `panel${i}.FieldConfig`}>`).join(' | ')};
export const board: Omit<Plain<Dashboard>, 'panels'> & { panels: OurPanel[] } = ${board};
`;
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  // The folder is below the root, so that the compiler finds the package.
  const folder = mkdtempSync(join(ROOT, 'build/board-'));
  try {
    writeFileSync(join(folder, 'board.ts'), source);
    const flags = [
      '--noEmit',
      '--strict',
      '--skipLibCheck',
      '--target',
      'es2023',
      '--module',
      'nodenext',
      '--types',
      '',
    ];
    execFileSync(
      process.execPath,
      [
        join(ROOT, 'node_modules/typescript/bin/tsc'),
        '--ignoreConfig',
        ...flags,
        join(folder, 'board.ts'),
      ],
      { encoding: 'utf8' },
    );
    return '';
  } catch (error) {
    return (error as { stdout: string }).stdout;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

it('the Grafana dashboard matches the types that Grafana publishes', { tags: 'slow' }, () => {
  expect(typeErrors(text)).toBe('');
  expect(typeErrors(text.replace('"colorMode": "value"', '"colorMode": "valu"'))).toContain('valu');
});

it('the panels of the Grafana dashboard have descriptions and do not overlap', () => {
  expect(panels.filter(({ description = '' }) => description === '')).toEqual([]);
  expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
  const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
    Array.from({ length: w * h }, (_, i) => `${x + (i % w)},${y + Math.floor(i / w)}`),
  );
  expect(new Set(cells).size).toBe(cells.length);
});
