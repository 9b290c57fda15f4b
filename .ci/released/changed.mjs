// Reads the list of released tests that may fail, and checks a run against it.
export const LIST = 'test/compat/changed.txt';

/**
 * @param {string} text The list.
 * @param {string} changelog Each entry for a corrected result must quote its newest section.
 * @returns {string[]} The entries' names. Each is a file, or `FILE > TEST`.
 */
export function readList(text, changelog) {
  const entries = text
    .replace(/^#.*/gm, '')
    .trim()
    .split(/\n+(?=\S)/)
    .filter(Boolean);
  const [, news = ''] = changelog.split(/^## /m);
  return entries.map((entry) => {
    const [, name, kind, why] = /^(.+)\n +(internal|added|corrected): (\S.*)$/.exec(entry) ?? [];
    if (name === undefined)
      throw new Error(`${LIST}: give internal, added or corrected, and a reason, for ${entry}`);
    if (kind === 'corrected' && !news.includes(why))
      throw new Error(`${LIST}: the newest section of the changelog does not say "${why}"`);
    return name;
  });
}

/**
 * @param {string[]} names The entries of the list.
 * @param {string[]} failures In the same form.
 * @param {string[]} postponed Files that this run has left out, whole or in part.
 * @returns {string[]} The problems found.
 */
export function judge(names, failures, postponed) {
  const covers = (whole, part) => part === whole || part.startsWith(`${whole} > `);
  const broken = failures.filter((failure) => !names.some((name) => covers(name, failure)));
  const stale = names
    .filter((name) => !failures.some((failure) => covers(name, failure)))
    .filter((name) => !postponed.some((file) => covers(file, name)));
  return [
    ...broken.map((name) => `fails as it was released: ${name}`),
    ...stale.map((name) => `does not fail, so remove it from ${LIST}: ${name}`),
  ];
}
