// One node that shares out items. It prints `begin ITEM` and `end ITEM`.
import { once } from 'node:events';
import type * as Library from '../../../src/index.ts';

export interface Settings {
  readonly options: Library.NodeOptions;
  readonly items: readonly string[];
  readonly priority: number;
  /** The URL of the build. */
  readonly library: string;
}

const { options, items, priority, library } = JSON.parse(process.argv[2]!) as Settings;
const { createNode } = (await import(library)) as typeof Library;
const node = await createNode(options);

async function work(item: string, { signal }: Library.Lease): Promise<void> {
  console.log(`begin ${item}`);
  await once(signal, 'abort');
  console.log(`end ${item}`);
}
await node.distribute('bench', items, work, { priority });
