import type { Mutant, TestedMutant } from '../../sim/harness/mutant.ts';

const FETCHER = 'src/election/values/part-fetcher.ts';
const SENDER = 'src/election/values/part-sender.ts';
const CANDIDACIES = 'src/election/candidate/candidacies.ts';
const RECORDS = 'src/election/voter/records.ts';
const JOURNAL = 'src/platform/storage/journal.ts';
const API_TESTS = 'test/api/jobs/long-values.test.ts';
const WATCH_TESTS = 'test/api/jobs/watch-saved.test.ts';
const FORMAT_TESTS = 'test/platform/storage/long-values.test.ts';

export const VALUE_BUGS: readonly Mutant[] = [
  {
    id: 'parts-unchecked',
    bug: 'joined parts are not compared with their digest (value.P1)',
    script: 'long-value-damaged',
    file: FETCHER,
    find: 'referenceTo(bytes).digest === digest',
    replace: 'true',
  },
  {
    id: 'parts-sent-once',
    bug: 'a last part that was lost is never sent again (value.P2)',
    script: 'long-values-lossy',
    file: SENDER,
    find: 'nowUs >= expiryUs(peer)',
    replace: 'false',
  },
  {
    id: 'parts-fill-queue',
    bug: 'the window for parts grows although they queue (value.P3)',
    script: 'long-values-thin-leader',
    file: SENDER,
    find: 'isQueued || flights.some(isLost)',
    replace: 'flights.some(isLost)',
  },
  {
    id: 'parts-from-all',
    bug: 'a node fetches from all its sources at once (value.P3)',
    script: 'long-values-thin-voter',
    file: FETCHER,
    find: '&& turns.take(source.credit > 0)',
    replace: '',
  },
  {
    id: 'parts-to-all',
    bug: 'a node serves all its readers at once (value.P3)',
    script: 'long-value-many-readers',
    file: SENDER,
    find: 'const turns = new Turns();',
    replace: 'const turns = { take: () => true };',
  },
  {
    id: 'unfetched-goes-first',
    bug: 'a candidate that gets no parts wins again and again (value.P4)',
    script: 'long-value-never-comes',
    file: CANDIDACIES,
    find: 'this.#unfetched.set(name, source);',
    replace: ';',
  },
  {
    id: 'unfetched-for-ever',
    bug: 'a candidate that once got no parts bids last for ever (value.P4)',
    script: 'long-value-comes-again',
    file: CANDIDACIES,
    find: 'if (this.#unfetched.get(name) !== source) return;',
    replace: 'return;',
  },
  {
    id: 'overtaken-value-dropped',
    bug: 'a voter drops a value that has come, if a later one is announced (value.P5)',
    script: 'long-values-overtaken',
    file: 'src/election/voter/voter.ts',
    find: "const hasCome = typeof value !== 'string';",
    replace: "const hasCome = typeof value !== 'string' && isSame(latest.record, record);",
  },
  {
    id: 'leads-with-reference',
    bug: 'a winner leads before it has the value that it has found (value.P6)',
    script: 'long-value-found',
    file: CANDIDACIES,
    find: 'if (this.#lacksValue(candidacy)) return;',
    replace: '',
  },
  {
    id: 'copy-without-values',
    bug: 'an answer counts for a pass before its long values have come (value.P7)',
    script: 'long-values-copied-slowly',
    file: 'src/election/voter/record-sync.ts',
    find: 'return this.#fetch(pass, answer, missing);',
    replace: 'this.#fetch(pass, answer, missing);',
  },
  {
    id: 'bytes-unlimited',
    bug: 'a voter takes values beyond its limit on bytes (record.D17)',
    script: 'longer-value-refused',
    file: RECORDS,
    find: 'this.#bytes + moreBytes > this.#bytesMax',
    replace: 'false',
  },
  {
    id: 'refusal-undoes-save',
    bug: 'the refusal of a longer value brings back what the leader had found (record.D17)',
    script: 'longer-value-refused',
    file: 'src/election/candidate/candidacy.ts',
    find: '{ ...this.#safe, term: this.#term, version: this.#retracted }',
    replace: '{ ...this.#found, term: this.#term, version: this.#retracted }',
  },
  {
    id: 'promise-to-old-node',
    bug: 'a name with a long value is promised to a node that cannot read it (value.M1)',
    script: 'long-value-old-candidate',
    file: 'src/election/voter/name-state.ts',
    find: 'bidder.isOld && bidder.hasLongValue(this.name)',
    replace: 'false',
  },
  {
    id: 'copy-confirms',
    bug: 'a watcher takes a record at any majority for confirmed (value.W1)',
    script: 'watch-copied-record',
    file: RECORDS,
    find: 'this.#options.onStored(entry.name, record) === record.term',
    replace: 'this.#options.onStored(entry.name, record) >= 0',
  },
  {
    id: 'watch-forgets-leader',
    bug: 'a watcher that has seen a later term takes an old version from voters that lag (value.W1)',
    script: 'watch-never-goes-back',
    file: 'src/election/values/confirmed-read.ts',
    find: ' || covers(this.#shown)',
    replace: '',
  },
  {
    id: 'watch-sees-refused',
    bug: 'a watcher yields a value that its leader may still retract (value.W4)',
    script: 'watch-retractable',
    file: 'src/election/voter/records.ts',
    find: 'if (needsRoom) this.#retractable.add(record);',
    replace: '',
  },
  {
    id: 'room-stays-needed',
    bug: 'half-full voters never hear that a value stays, and confirm it to no watcher (value.W4)',
    script: 'watch-retractable',
    file: 'src/election/candidate/candidacy.ts',
    find: 'this.#hasAskedForRoom ||= needsRoom;',
    replace: '',
  },
  {
    id: 'watch-ignores-holder',
    bug: 'a watcher yields a record that the present leader has missed (value.W2)',
    script: 'watch-missed-record',
    file: 'src/election/values/confirmed-read.ts',
    find: '&& !has(answer, Standing.contested)',
    replace: '',
  },
  {
    id: 'holder-not-asked',
    bug: 'a watcher waits for as long as the leader does not read its value (value.W3)',
    script: 'watch-asks-holder',
    file: CANDIDACIES,
    find: 'state.isRecordWanted &&',
    replace: 'false &&',
  },
];

export const TESTED_VALUE_BUGS: readonly TestedMutant[] = [
  {
    id: 'long-save-beside-old',
    bug: 'a long value is saved while a voter runs 0.13 (value.M2)',
    file: 'src/node/elections/records.ts',
    find: 'if (isLong(value)) this.#refuseBesideOld(name, term);',
    replace: '',
    test: [API_TESTS, 'is refused while a voter runs 0.13, but not once that voter is dead'],
  },
  {
    id: 'long-value-in-format-3',
    bug: 'a long value is appended to a journal that 0.13 takes for its own (value.M3)',
    file: JOURNAL,
    find: 'if (this.#own?.format === FORMAT && hasLongValue(change.records)) return false;',
    replace: '',
    test: [FORMAT_TESTS, 'has format 4 from its first long value until a stop without any'],
  },
  {
    id: 'free-name-unsettled',
    bug: 'a watcher waits for the next holder of a free name (value.W3)',
    file: 'src/api/jobs/value-watch.ts',
    find: "news === 'free' && watched.isStuck",
    replace: 'false',
    test: [WATCH_TESTS, 'yields the value after a power cut, also if one voter stays off'],
  },
];
