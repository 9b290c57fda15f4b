import type { TestedMutant } from '../../sim/harness/mutant.ts';

const QUERIES = 'src/platform/network/dns-queries.ts';
const NAMES = 'src/platform/network/name-service.ts';
const TESTS = 'test/e2e/hosts/glibc.long.test.ts';

export const TESTED_DNS_BUGS: readonly TestedMutant[] = [
  {
    id: 'dns-half-is-whole',
    bug: 'an answer counts as complete although one of its queries has failed',
    file: QUERIES,
    find: 'records: found.records, failure }',
    replace: 'records: found.records, failure: null }',
    test: [TESTS, 'half an answer is not complete'],
  },
  {
    id: 'dns-search-gives-up',
    bug: 'a search domain that fails ends the look-up',
    file: QUERIES,
    find: 'if (found.records.length > 0) return',
    replace: 'if (found.records.length > 0 || failure !== null) return',
    test: [TESTS, 'the search goes on after a domain that fails'],
  },
  {
    id: 'dns-system-waits',
    bug: 'getaddrinfo is called although a name server is dead, and holds up the exit',
    file: NAMES,
    find: 'isPrompt && mayKnowBetter',
    replace: 'mayKnowBetter',
    test: [TESTS, 'the system is asked only while it would not hold up the exit'],
  },
  {
    id: 'dns-target-searched',
    bug: 'the search domains apply to the target of an SRV record',
    file: NAMES,
    find: 'queryAddresses(name,',
    replace: 'queryAddresses(host,',
    test: [TESTS, 'the target of a service is a full name'],
  },
  {
    id: 'dns-targets-queue',
    bug: 'the targets of an SRV record wait for getaddrinfo, one after the other',
    file: NAMES,
    find: '!isTarget && ',
    replace: '',
    test: [TESTS, 'the targets of a service are looked up side by side'],
  },
];
