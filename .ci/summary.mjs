// Ends a run of CI: the times of its steps, the slowest test files, what failed, and the counts.
// Usage: node summary.mjs RECORD-FOLDER SECONDS EXIT-STATUS
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const [folder, seconds, status] = process.argv.slice(2);
const linesOf = (file) => readFileSync(join(folder, file), 'utf8').split('\n').slice(0, -1);
const steps = linesOf('steps').map((line) => line.split('\t'));
const files = linesOf('tests').map((line) => JSON.parse(line));

function printTime(time, what) {
  const [minutes, rest] = [Math.floor(time / 60), Math.floor(time % 60)];
  console.log(`${String(minutes).padStart(4)}:${String(rest).padStart(2, '0')}  ${what}`);
}

console.log('== times of the steps');
for (const [name, time] of steps) printTime(Number(time), name);
printTime(Number(seconds), 'the whole run');
console.log('== slowest test files');
for (const { file, ms } of files.toSorted((a, b) => b.ms - a.ms).slice(0, 10))
  printTime(ms / 1_000, file);

const total = (count) => files.reduce((sum, file) => sum + file[count], 0);
const failures = files.flatMap((file) => file.failures);
// A run that failed outside the tests must not end with "0 failed" either.
if (failures.length === 0 && status !== '0')
  failures.push(steps.find(([, , code]) => code !== '0')?.[0] ?? 'the run did not finish');
if (failures.length === 0 && total('passed') === 0) failures.push('no test ran');
if (total('left') > 0) console.log(`tests that only .ci/run --release runs: ${total('left')}`);
for (const failure of failures) console.log(`FAILED: ${failure}`);
console.log(`${total('passed')} passed, ${failures.length} failed, ${total('skipped')} skipped`);
process.exitCode = failures.length === 0 ? 0 : 1;
