import { describe, expect, it } from 'vitest';
import { Replicas } from '../../support/replicas.ts';

const worksAgain = (app: Replicas) => {
  const { length } = app.tenures;
  return app.when('a later leader', () => app.tenures.length > length, 60_000);
};

describe('replicas need no operator', () => {
  it('when most crash and restart in place after the clocks were set back', async () => {
    const app = new Replicas();
    await app.ready('a b c');
    app.moveWallClocks(-3_600_000);
    for (const name of 'ab') {
      app.kill(name);
      app.up(name);
    }
    await worksAgain(app);
    expect(app.tenures.at(-1)!.term).toBeGreaterThan(app.tenures[0]!.term);
  });

  it.each(['stopped', 'crashed'])('when all have %s long ago beside an observer', async (how) => {
    const app = new Replicas({ minReplicas: 1 });
    await app.ready('a');
    app.observe('x');
    await app.pass(2_000);
    if (how === 'stopped') await app.down('a');
    else app.kill('a');
    // The second observer inherits the list, and has never met its voter.
    app.observe('y');
    app.machine('y').local.settings.membership.retentionUs = 60_000_000; // in place of a day
    await app.pass(20_000);
    await app.down('x');
    await app.pass(620_000);
    app.up('a');
    await app.pass(1_000);
    expect(app.node('a').voters.voters).toHaveLength(1);
    expect(await worksAgain(app)).toBeLessThan(10_000);
  });

  it('when the time to stop runs out in the middle of a change', { tags: 'slow' }, async () => {
    const app = new Replicas();
    await app.ready('a b c');
    await app.pass(10_000);
    await app.ready('d e f');
    await app.down('a b c');
    const voting = app.votersAt('d').match(/[def]/g)!;
    await app.down(voting.join(' '));
    expect(app.codes).toContain('vote-not-moved');
    await app.pass(1_000);
    const { saved } = app;
    for (const name of voting) app.up(name);
    await worksAgain(app);
    expect(app.tenures.at(-1)!.found).toBe(saved);
    // The survivor is a majority of its list, so no majority of newcomers may begin without it.
    expect(app.node(voting[0]!).voters.voters).toHaveLength(1);
  });
});

it('a cluster that stays below minReplicas warns until the advice is followed', async () => {
  const app = new Replicas({ minReplicas: 2 });
  const shown = async () => (await app.until(app.node('x').status(), 5_000)).warnings;
  const warning = expect.objectContaining({
    code: 'too-few-replicas',
    message: expect.stringContaining('start 1 more'),
  });
  await app.ready('a b');
  app.observe('x');
  await app.down('b');
  await app.pass(55_000);
  expect(app.codes).not.toContain('too-few-replicas');
  await app.pass(20_000);
  expect(app.codes).toContain('too-few-replicas');
  expect(await shown()).toContainEqual(warning);
  await app.ready('c');
  expect(await shown()).not.toContainEqual(warning);
});
