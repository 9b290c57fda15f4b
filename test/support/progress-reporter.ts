import { DefaultReporter } from 'vitest/node';

const FILES_IN_A_ROW = 50;

/** `--tags-filter` marks the tests of the other tier as skipped, although nothing is missing. */
const isOfOtherTier = ({ tags = [] }) =>
  process.argv.includes(`--tags-filter=${tags.includes('slow') ? '!slow' : 'slow'}`);

const ofThisTier = (tasks) =>
  tasks.flatMap((task) => {
    if (task.type === 'test') return isOfOtherTier(task) ? [] : [task];
    const inner = ofThisTier(task.tasks);
    return inner.length > 0 || task.result?.state === 'fail' ? [{ ...task, tasks: inner }] : [];
  });

/** Prints a sign for each file, and then the failures and the counts. Only failed tests show their logs. */
export class ProgressReporter extends DefaultReporter {
  #files = 0;
  #done = 0;

  constructor() {
    super({ summary: false, silent: 'passed-only' });
  }

  override onTestRunStart(specifications) {
    super.onTestRunStart(specifications);
    this.#files = specifications.length;
  }

  override printTestModule(module) {
    const done = (this.#done += 1);
    const isRowFull = done % FILES_IN_A_ROW === 0 || done === this.#files;
    const end = isRowFull ? ` ${Math.floor((100 * done) / this.#files)} %\n` : '';
    this.ctx.logger.outputStream.write(`${module.state() === 'failed' ? 'x' : '.'}${end}`);
  }

  override reportTestSummary(files, ...more) {
    super.reportTestSummary(ofThisTier(files), ...more);
    if (process.argv.includes('--tags-filter=!slow'))
      this.log('These were the quick tests. `npm run test:slow` runs the slow ones.');
  }
}
