import { expect, it } from 'vitest';
import { planExec } from '../../cli/exec/exec-flags.ts';

const problemsOf = (flags, command = ['true']) =>
  planExec(flags, command).then(
    () => [],
    ({ problems }) => problems,
  );

it('the flags of exec become the options of its schedule', async () => {
  const flags = { schedule: '@daily', retries: '2', timeoutMs: '1500', onError: 'retry' };
  expect((await planExec(flags, ['true'])).schedule).toEqual({
    cron: '@daily',
    options: {
      guarantee: 'at-least-once',
      maxLateMs: Infinity,
      timeoutMs: 1_500,
      retries: 2,
      onError: 'retry',
    },
  });
});

it("all wrong flags of exec are listed in one error, with the library's rules", async () => {
  const flags = { schedule: '@daily', timeZone: 'Mars', maxLateMs: 'soon', retries: '-1' };
  expect(await problemsOf({ ...flags, check: ' ', checkGraceMs: '5' }, [])).toEqual([
    '--max-late-ms must be a number; it is "soon"',
    '--retries must be a whole number from 0 to 1000000; it is -1',
    '--check must be a command; it is " "',
    '--check-grace-ms needs --check-running',
    'name the program to run, after --',
    expect.stringContaining('--time-zone must be an IANA name'),
  ]);
});

it('a flag of a schedule that is empty or off needs no --schedule', async () => {
  expect(await problemsOf({ retries: '', atMostOnce: false })).toEqual([]);
  expect(await problemsOf({ retries: '0' })).toEqual(['--retries needs --schedule']);
});

it('--resign-anyway needs something that can fail', async () => {
  expect(await problemsOf({ resignAnyway: true, checkRunning: 'true' })).toEqual([]);
  expect(await problemsOf({ resignAnyway: true })).toEqual([
    '--resign-anyway needs --check, --check-running or --address',
  ]);
});

it('a flag that ends in -ms also takes a duration', async () => {
  const flags = { schedule: '@daily', timeoutMs: '1.5h', maxLateMs: '90s' };
  expect((await planExec(flags, ['true'])).schedule?.options).toMatchObject({
    timeoutMs: 5_400_000,
    maxLateMs: 90_000,
  });
  expect(await problemsOf({ schedule: '@daily', retries: '5s' })).toHaveLength(1);
});
