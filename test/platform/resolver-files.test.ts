import { describe, expect, it } from 'vitest';
import {
  listedIn,
  readResolvConf,
  searchedNames,
} from '../../src/platform/network/resolver-files.ts';

const searched = (host, conf, env) => searchedNames(host, readResolvConf(conf, env, 'box'));

describe('a hosts file', () => {
  const FILE = `# 10.0.0.9 n1
10.0.0.1\tN1.example.org n1 # the first
10.0.0.10 n10\r
fd00::1 n1
10.0.0.2 n2 # was n1
nonsense n1
10.0.0.3 n3`;

  it('gives a name all its addresses, and none from comments or longer names', () => {
    expect(listedIn(FILE, 'n1')).toEqual(['10.0.0.1', 'fd00::1']);
    expect(listedIn(FILE, 'n1.Example.org')).toEqual(['10.0.0.1']);
    expect(listedIn(FILE, 'n10')).toEqual(['10.0.0.10']);
    expect(listedIn(FILE, 'n3')).toEqual(['10.0.0.3']);
    expect(listedIn(FILE, 'n')).toEqual([]);
  });
});

describe('the search list', () => {
  it('comes before a name with fewer dots than ndots, and after any other', () => {
    const conf = 'domain old\nsearch a.org b.org\n';
    expect(searched('n1', conf, {})).toEqual(['n1.a.org', 'n1.b.org', 'n1']);
    expect(searched('n1.x', conf, {})).toEqual(['n1.x', 'n1.x.a.org', 'n1.x.b.org']);
    expect(searched('n1.x', `${conf}options edns0 ndots:5`, {})[0]).toBe('n1.x.a.org');
    expect(searched('n1.', conf, {})).toEqual(['n1.']);
    expect(searched('n1', 'search .', {})).toEqual(['n1']);
  });

  it('follows the environment rather than the file', () => {
    const env = { LOCALDOMAIN: 'c.org', RES_OPTIONS: 'ndots:0' };
    expect(searched('n1', 'search a.org\noptions ndots:2', env)).toEqual(['n1', 'n1.c.org']);
  });
});
