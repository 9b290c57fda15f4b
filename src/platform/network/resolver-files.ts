import { isIP } from 'node:net';

/** The settings from resolv.conf(5) and the environment. */
export interface ResolverSettings {
  readonly servers: readonly string[];
  /** Without dots at their ends, so the root is empty. */
  readonly domains: readonly string[];
  readonly ndots: number;
  readonly timeoutMs: number;
  readonly attempts: number;
  readonly options: readonly string[];
}

/** glibc ignores further name servers. */
const SERVERS_MAX = 3;

const wordsOf = (text: string): string[] => text.match(/\S+/g) ?? [];
const withoutComment = (line: string): string => line.replace(/#.*/s, '');

/** Reads as glibc does: a keyword must begin its line, and so must a comment. */
export function readResolvConf(
  text: string,
  env: NodeJS.ProcessEnv,
  hostname: string,
): ResolverSettings {
  const servers: string[] = [];
  const options: string[] = [];
  let domains = hostname.includes('.') ? [hostname.slice(hostname.indexOf('.'))] : [];
  for (const line of text.split('\n')) {
    const [keyword, first, ...rest] = wordsOf(line);
    if (first === undefined || /^\s/.test(line)) continue;
    if (keyword === 'nameserver' && isIP(first) !== 0) servers.push(first);
    if (keyword === 'domain') domains = [first];
    if (keyword === 'search') domains = [first, ...rest];
    if (keyword === 'options') options.push(first, ...rest);
  }
  if (env['LOCALDOMAIN'] !== undefined) domains = wordsOf(env['LOCALDOMAIN']);
  options.push(...wordsOf(env['RES_OPTIONS'] ?? ''));
  const numberOf = (name: string, usual: number, least: number, most: number): number => {
    const given = options.findLast((option) => option.startsWith(name))?.slice(name.length);
    return given === undefined ? usual : Math.min(Math.max(parseInt(given, 10) || 0, least), most);
  };
  return {
    servers: servers.slice(0, SERVERS_MAX),
    domains: domains.map((domain) => domain.replace(/^\.|\.$/g, '')),
    ndots: numberOf('ndots:', 1, 0, 15),
    // The resolver of Node.js waits no longer than 5 s for one reply.
    timeoutMs: numberOf('timeout:', 5, 1, 5) * 1_000,
    attempts: numberOf('attempts:', 2, 1, 5),
    options,
  };
}

/** The names that the system would ask for, in its order. */
export function searchedNames(host: string, settings: ResolverSettings): readonly string[] {
  if (host.endsWith('.')) return [host];
  const { domains, ndots, options } = settings;
  const dots = host.split('.').length - 1;
  const names = domains.map((domain) => (domain === '' ? host : `${host}.${domain}`));
  if (dots >= ndots) names.unshift(host);
  else if (dots > 0 || domains.length === 0 || !options.includes('no-tld-query')) names.push(host);
  return [...new Set(names)];
}

/** The sources of host names in the text of nsswitch.conf(5), such as `files dns`; or empty. */
export const sourcesIn = (nsswitchConf: string): string =>
  wordsOf(withoutComment(/^\s*hosts:(.*)/m.exec(nsswitchConf)?.[1] ?? '')).join(' ');

/** The addresses that the text of a hosts file gives a name. */
export function listedIn(hostsFile: string, host: string): readonly string[] {
  const text = hostsFile.toLowerCase();
  const name = host.toLowerCase();
  const found = new Set<string>();
  // Only lines with the name are split, because a file that blocks advertising has very many.
  for (let at = text.indexOf(name); at !== -1;) {
    const lineEnd = text.indexOf('\n', at);
    const end = lineEnd === -1 ? text.length : lineEnd;
    const line = text.slice(text.lastIndexOf('\n', at) + 1, end);
    const [address = '', ...names] = wordsOf(withoutComment(line));
    if (names.includes(name) && isIP(address) !== 0) found.add(address);
    at = lineEnd === -1 ? -1 : text.indexOf(name, end + 1);
  }
  return [...found];
}
