import { afterAll, beforeAll, expect, it } from 'vitest';
import { endAll, run, socketOf } from '../../support/processes.ts';
import { roomyAgent } from '../../support/roomy.ts';

let socket: string;
beforeAll(async () => {
  socket = await socketOf(roomyAgent('n1', '--voters', 'n1', '--tag', 'shop=7', '--tag', 'old=1'));
});
afterAll(endAll);

const ask = (...words: string[]): ReturnType<typeof run> => run(...words, '--socket', socket);

it('sets and deletes tags, and lists the members that have all of the given ones', async () => {
  const note = 'note=two  "words" =%20\\';
  expect(await ask('tags', note, 'empty=\r', '--delete', 'old', '--delete', 'absent')).toEqual({
    code: 0,
    stdout: `shop=7\n${note}\nempty=\n`,
    stderr: '',
  });
  expect((await ask('members', '--tag', note, '--tag', 'shop=7')).stdout).toMatch(/^n1 /m);
  expect(await ask('members', '--json', '--tag', 'old=1', '--tag', 'shop=7')).toMatchObject({
    code: 0,
    stdout: '',
  });
});

it('changes nothing if any part is wrong', async () => {
  const before = await ask('tags');
  for (const [words, problem] of [
    [
      ['tags', 'a=1', 'b', '--delete', 'a', '--delete', 'c=1'],
      /K=V[^]*both set[^]*without a value/,
    ],
    [['tags', 'a=1', '--delete', '~keys'], /~keys is reserved/],
    [['tags', '--delete', 'shop', `a=${'x'.repeat(600)}`], /512 bytes/],
    [['members', '--tag', 'shop'], /--tag must be K=V/],
  ] as const)
    expect(await ask(...words)).toMatchObject({ code: 2, stderr: expect.stringMatching(problem) });
  expect(await ask('tags')).toEqual(before);
});
