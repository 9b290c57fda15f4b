import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'rolldown';
import { packageFolders } from './rolldown.plugins.ts';
import { ROOT } from './root.ts';

type Part = 'library' | 'command line' | 'page';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: unknown;
}

/** The parts that each package is in, by its folder, from all outputs of the build so far. */
const bundled = new Map<string, Set<Part>>();

function componentOf(folder: string) {
  const manifest = readFileSync(join(folder, 'package.json'), 'utf8');
  const { name, version, license } = JSON.parse(manifest) as Manifest;
  if (typeof license !== 'string') throw new Error(`${name} is bundled and names no licence`);
  const purl = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
  const [scope, unscoped] = name.split('/');
  return {
    type: 'library',
    'bom-ref': purl,
    ...(unscoped === undefined ? { name } : { group: scope, name: unscoped }),
    version,
    purl,
    licenses: [license.includes(' ') ? { expression: license } : { license: { id: license } }],
  };
}

/** It has no timestamp and no serial number, so that equal sources give equal bytes. */
function bomOf(): object {
  // npm may install one version of a package in several folders.
  const byPurl = new Map<string, { readonly folder: string; readonly parts: Part[] }>();
  for (const [folder, parts] of bundled) {
    const { purl } = componentOf(folder);
    byPurl.set(purl, { folder, parts: [...parts, ...(byPurl.get(purl)?.parts ?? [])] });
  }
  const purls = [...byPurl.keys()].sort();
  const component = componentOf(ROOT);
  return {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { lifecycles: [{ phase: 'build' }], component },
    components: purls.map((purl) => {
      const { folder, parts } = byPurl.get(purl)!;
      const values = [...new Set(parts)].sort();
      const properties = values.map((value) => ({ name: 'bellwether:part', value }));
      return { ...componentOf(folder), properties };
    }),
    dependencies: [{ ref: component.purl, dependsOn: purls }],
  };
}

/**
 * Adds the packages in an output to `dist/sbom.cdx.json`, because `npm sbom` cannot see into a
 * bundle. Each output writes the file again, so it is complete after the last.
 *
 * @param others The files that the output contains beside the modules of its chunks.
 */
export const sbom = (part: Part, others = async (): Promise<string[]> => []): Plugin => ({
  name: 'sbom',
  async generateBundle(_, files) {
    const ids = Object.values(files).flatMap((file) => ('moduleIds' in file ? file.moduleIds : []));
    for (const folder of packageFolders([...ids, ...(await others())]))
      bundled.set(folder, (bundled.get(folder) ?? new Set<Part>()).add(part));
    mkdirSync(join(ROOT, 'dist'), { recursive: true });
    writeFileSync(join(ROOT, 'dist/sbom.cdx.json'), `${JSON.stringify(bomOf(), null, '\t')}\n`);
  },
});
