import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import * as library from '../../src/index.ts';
import { ClusterNode } from '../../src/api/cluster-node.ts';
import { PAGES, read } from '../support/manual.ts';
import { ROOT, filesBelow } from '../support/source.ts';

const code = [...filesBelow('src'), ...filesBelow('sim'), ...filesBelow('test')].map((path) => ({
  path,
  text: read(path),
}));

describe('the documents', () => {
  /** The anchors that GitHub gives to a page's headings. */
  const anchorsOf = (path: string): string[] =>
    [...read(path).matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
      heading!
        .toLowerCase()
        .replace(/[^\p{L}\p{N}\s_-]/gu, '')
        .replaceAll(' ', '-'),
    );

  it('link only to pages and headings that exist', () => {
    const isBroken = (page: string, target: string, anchor: string | undefined): boolean => {
      const path = target === '' ? page : join(dirname(page), target);
      return (
        !existsSync(join(ROOT, path)) || (anchor !== undefined && !anchorsOf(path).includes(anchor))
      );
    };
    const proseOf = (page: string): string => read(page).replace(/^```[^]*?^```$/gm, '');
    const broken = PAGES.flatMap((page) =>
      [...proseOf(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)]
        .filter(([, target, anchor]) => isBroken(page, target!, anchor))
        .map(([link]) => `${page}: ${link}`),
    );
    expect(broken).toEqual([]);
  });

  it('exist wherever the code and the files for deployment name them', () => {
    const texts = [
      ...['src', 'cli', 'sim'].flatMap(filesBelow),
      ...readdirSync(join(ROOT, 'deploy'), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.includes('.'))
        .map((name) => `deploy/${name}`),
    ].map(read);
    const named = new Set(texts.flatMap((text) => text.match(/\bdocs\/[\w/-]+\.md[#\w-]*/g) ?? []));
    const exists = ([page, anchor]: string[]): boolean =>
      PAGES.includes(page!) && (anchor === undefined || anchorsOf(page!).includes(anchor));
    expect(named.size).toBeGreaterThan(10);
    expect([...named].filter((name) => !exists(name.split('#')))).toEqual([]);
  });

  it('are all in the index, to which the README links', () => {
    expect(read('README.md')).toContain('](docs/README.md)');
    const index = read('docs/README.md');
    const others = PAGES.filter((page) => !/README|CONTRIBUTING|^docs\/internals\//.test(page));
    expect(others.filter((page) => !index.includes(`](${relative('docs', page)})`))).toEqual([]);
  });

  it('show the values of the presets', () => {
    const rows = [...read('docs/guides/tuning.md').matchAll(/^\| `(\w+)` \| (.+) \|$/gm)];
    expect(rows.length).toBeGreaterThan(5);
    for (const [, option, cells] of rows)
      expect(cells!.replaceAll(',', '').split(' | ').map(Number), option).toEqual(
        Object.values(library.PRESETS).map((preset) => preset[option as 'leaseMs']),
      );
  });

  const union = (file: string, type: string): string[] => {
    const body = new RegExp(`export type ${type} =([\\s\\S]*?)(?:\\n\\n|$)`).exec(read(file))![1]!;
    return [...body.matchAll(/^\s*\|? ?'([A-Za-z_-]+)'/gm)].map(([, name]) => name!);
  };
  it.each([
    ['src/common/errors.ts', 'ErrorCode', 'reference/errors'],
    ['src/election/host.ts', 'LostReason', 'guides/monitoring'],
    ['src/election/host.ts', 'NoLeaderReason', 'reference/errors'],
  ])('explain every name of %s %s in %s', (file, type, where) => {
    const names = union(file, type);
    expect(names.length).toBeGreaterThan(2);
    const page = read(`docs/${where}.md`);
    expect(names.filter((name) => !page.includes(`\n| \`${name}\` |`))).toEqual([]);
  });

  it('name every option, event and method of the library', () => {
    const members = (file: string, type: string): string[] => {
      const body = new RegExp(`export interface ${type}[^{]*\\{\\n([\\s\\S]*?)\\n\\}`).exec(
        read(file),
      )![1]!;
      return [...body.matchAll(/^ {2}(?:readonly )?'?([A-Za-z-]+)'?\??:/gm)].map(
        ([, name]) => name!,
      );
    };
    const internal = ['constructor', 'knownLeader'];
    const names = {
      options: members('src/node/options/options.ts', 'NodeOptions'),
      events: members('src/node/events/types.ts', 'NodeEvents'),
      lease: members('src/api/leadership/lease.ts', 'Lease'),
      turns: members('src/api/leadership/step-down-policy.ts', 'StepDownOptions'),
      campaigns: members('src/api/leadership/campaigns.ts', 'CampaignOptions'),
      node: Object.getOwnPropertyNames(ClusterNode.prototype).filter(
        (name) => !internal.includes(name),
      ),
      exports: Object.keys(library).filter((name) => name !== 'createNode'),
    };
    for (const list of Object.values(names)) expect(list.length).toBeGreaterThan(2);
    const page = ['library', 'options', 'errors']
      .map((name) => read(`docs/reference/${name}.md`))
      .join('');
    expect(
      Object.values(names).flatMap((list) =>
        list.filter((name) => !new RegExp(`[\`.]${name}[\`(.]`).test(page)),
      ),
    ).toEqual([]);
  });

  it('explain each limit that a warning can name', () => {
    const limits = read('docs/reference/limits.md');
    const told = code.flatMap(({ path, text }) =>
      path.startsWith('src/')
        ? [...text.matchAll(/(?:countLimit|onLimit)\('([a-z-]+)'/g)].map(([, name]) => name!)
        : [],
    );
    const listed = [...limits.matchAll(/\| \[([a-z-]+)\]/g)].map(([, name]) => name!);
    expect([...new Set(told)].sort()).toEqual(listed.sort());
  });
});
