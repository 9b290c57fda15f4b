import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAst } from 'rolldown/parseAst';
import { expect, it } from 'vitest';
import { capture } from '../../sim/model-checking/snapshot.ts';
import { ROOT, filesBelow } from '../support/source.ts';

const CONSTANT = 'a setting or a callback, which is the same in all states of a process';
const CACHE = 'a cache, which restore() resets';

/** Why the model checker can do without a field. A name without a class holds for every class. */
const LEFT_OUT = {
  [CONSTANT]: `
    #options #config #self #host Candidacies.#notify Candidacies.#atOnce Counter.#own
    Candidacies.#onNameChange Digests.#configuration IdlePolling.#renewUs MessageSender.#state
    Records.#valuesMax StepLimit.#step Voter.#namesMax Founding.#settings Founding.#isSolitary
    ListQuestion.#openUs`,
  [CACHE]: `
    Candidacies.#idleByAge Candidacy.#seenEndings Digests.#known Election.#nextDeadlineUs
    Generations.#acceptedBy Generations.#listed Leases.#nextUs Link.#hasStates Link.#isIdle
    NameState.#vacancy RecordSync.#mayBeBusy Session.#flushUs Sessions.#list Voter.#expiresUs
    Voter.#quietUs`,
  'another snapshot has it': `
    Candidacies.#sessions Candidacy.name NameState.name Offers.#random PossibleLoss.#durable
    Records.possibleLoss ListQuestion.#random`,
  'the snapshot has #votes, which first drops the votes of ended sessions': `
    Candidacies.#around Candidacy.#around Candidacy.#rawVotes`,
  'only counters, warnings and events depend on it': `
    Candidacies.#beliefs Election.#otherConfiguration Election.#received Election.onSurveyed
    Election.onPeeked
    LocalVoter.#wasServing Quorum.#wasHeld Records.#fullWarnUs
    Sessions.#ended Sessions.#rates Sessions.#restoredWarnUs Sessions.outOfReach
    VoterLists.#mismatchUs`,
  'the model saves only short values': `
    Candidacies.#fetching Candidacies.#longValues Candidacies.#unfetched
    MessageSender.longValues Records.#longValues`,
  'it only tells when to write the leases to shared memory': 'Leases.news',
  'it times an event; #graceUs, which decides, is taken from a value just set': 'Quorum.#sinceUs',
  'each step writes it before it reads it': 'Election.#now Quorum.#ends Founding.#obstacle',
  'the model stands in for it': 'Founding.#driver Founding.#ended Founding.#seeds',
  'only answers to watchers depend on it, and the model has none': 'Records.#retractable',
  'only schedules read the wall clocks of voters': 'Session.#clock',
  'it has an effect only with over a hundred names, and the model has two': `
    Candidacies.#review Link.#backlogWindow Link.#halvedAtSeq Voter.#sweeps`,
  'it only leaves out repeats, which the model can lose; each step begins without a lag':
    'Link.minRetryDelayUs Session.lag Session.#slowPath',
  'it only lowers the bids of jobs and delays their commits, and the model bids for a lock': `
    Candidacies.crashLoops Candidacies.preferredLeaders NameState.#crashes NameState.#heldSinceUs
    NameState.#silence Session.#startsAtUs Session.#tripUs Sessions.outages`,
  'it only lowers bids, and the model has no round trips':
    'Candidacies.#isTooSlow Session.#isTooSlow Session.#lateSinceUs',
  'the members of the model never change': 'MessageSender.#members',
  'it only delays the write of stamps, which the model makes at once': 'DurableState.#stampsUs',
};

const REASONS = new Map(
  Object.entries(LEFT_OUT).flatMap(([why, names]) => names.match(/\S+/g).map((one) => [one, why])),
);

const nodesIn = (node) =>
  typeof node === 'object' && node !== null ? [node, ...Object.values(node).flatMap(nodesIn)] : [];
const ofType = (type, root) => nodesIn(root).filter((node) => node.type === type);
const nameOf = (key) => (key?.type === 'PrivateIdentifier' ? `#${key.name}` : key?.name);
const ownField = (node) => (node.object?.type === 'ThisExpression' ? nameOf(node.property) : null);

/** The fields of each class with `snapshot()`. Private ones show only in the source. */
function fieldsIn(text) {
  const classes = nodesIn(parseAst(text, { lang: 'ts' })).filter(
    ({ body }) => body?.type === 'ClassBody',
  );
  return classes.flatMap(({ id, superClass, body: { body } }) => {
    const method = (name) => body.find(({ key }) => nameOf(key) === name);
    if (method('snapshot') === undefined) return [];
    expect(superClass, `the inherited fields of ${id.name} would go unchecked`).toBeNull();
    const saved = ofType('Property', method('snapshot')).map(({ value }) => ownField(value));
    const set = ofType('AssignmentExpression', method('restore')).map(({ left }) => ownField(left));
    return body
      .filter(({ type }) => type === 'PropertyDefinition')
      .map(({ key, readonly }) => ({
        name: nameOf(key),
        path: `${id.name}.${nameOf(key)}`,
        isReadonly: readonly,
        isSaved: saved.includes(nameOf(key)),
        isRestored: set.includes(nameOf(key)),
      }));
  });
}

function problemsOf({ name, path, isReadonly, isSaved, isRestored }) {
  if (isSaved) return isReadonly || isRestored ? [] : [`${path} is not restored`];
  const why = REASONS.get(path) ?? REASONS.get(name);
  if (why === undefined) return [`${path} is neither in snapshot() nor in LEFT_OUT`];
  const isUntrue = (why === CONSTANT && !isReadonly) || (why === CACHE && !isRestored);
  return isUntrue ? [`${path} is not ${why}`] : [];
}

const fields = ['src/common', 'src/election', 'src/node/replicas', 'sim/model-checking']
  .flatMap(filesBelow)
  .map((path) => readFileSync(join(ROOT, path), 'utf8'))
  .filter((text) => text.includes('snapshot'))
  .flatMap(fieldsIn);

it('each field of a core is saved and restored, or left out for a reason', () => {
  expect(fields.flatMap(problemsOf)).toEqual([]);
});

it('each reason is about a field that exists and is left out', () => {
  const leftOut = fields.flatMap(({ name, path, isSaved }) => (isSaved ? [] : [name, path]));
  expect([...REASONS.keys()].filter((one) => !leftOut.includes(one))).toEqual([]);
});

it('a forgotten field is reported', () => {
  const planted = fieldsIn(`class Core {
    #kept = 0; #half = 0; readonly #seen = new Set(); open = false; #config = {};
    snapshot() { return { kept: this.#kept, half: this.#half, size: this.#seen.size }; }
    restore({ kept }) { this.#kept = kept; }
  }`);
  expect(planted.flatMap(problemsOf)).toEqual([
    'Core.#half is not restored',
    'Core.#seen is neither in snapshot() nor in LEFT_OUT',
    'Core.open is neither in snapshot() nor in LEFT_OUT',
    `Core.#config is not ${CONSTANT}`,
  ]);
});

it('a class without snapshot() cannot be part of a state', () => {
  class Hidden {
    count = 0;
  }
  expect(() => capture({ parts: [new Hidden()] })).toThrow('Hidden has no snapshot()');
});
