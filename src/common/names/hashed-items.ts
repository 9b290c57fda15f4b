/*
 * If an item is not a valid name, the name of its election has a hash instead. These functions show
 * people the item in place of that hash.
 */

const HASHED = /[^\s'#]+#[\w-]{22}(?![\w-])/g;

/** The elections with a hash that a text names. */
export const hashedItemsIn = (text: string): string[] => text.match(HASHED) ?? [];

export const isHashedItem = (election: string): boolean => hashedItemsIn(election)[0] === election;

/** The distribution of an election with a hash. */
export const distributionOf = (election: string): string =>
  election.slice(0, election.lastIndexOf('#'));

/** `tenants/Acme Corp` for `tenants#` and its hash, if `item` is known. */
export const withItem = ({ name, item }: { name: string; item?: string | undefined }): string =>
  item === undefined ? name : `${distributionOf(name)}/${item}`;

/** Writes each item that is known in place of its hash. */
export const withItems = (text: string, itemOf: (election: string) => string | undefined): string =>
  text.replace(HASHED, (name) => withItem({ name, item: itemOf(name) }));
