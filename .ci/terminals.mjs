// Runs a program of the manual as a user would: in three terminals, in the current folder, where
// the package is installed. Its work must move after Ctrl-C and again after `kill -9`.
// Usage: node terminals.mjs PAGE FILE FIRST-WORD-OF-ITS-WORK
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const [page, file, word] = process.argv.slice(2);
const [, source] = readFileSync(page, 'utf8').split(`Save this as \`${file}\`:\n\n\`\`\`js\n`);
writeFileSync(file, source.split('```')[0]);
// The program keeps its state in the home directory.
const env = { ...process.env, HOME: process.cwd() };

const log = [];
const working = new Set();
const terminals = [1, 2, 3].map((number) => {
  const child = spawn(process.execPath, [file, hostname()], { env });
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => {
      log.push(`${number}: ${line}`);
      if (line.startsWith(word)) working.add(child);
    });
  return child;
});

async function nextWorker() {
  for (let waitedMs = 0; working.size === 0; waitedMs += 50) {
    if (waitedMs > 20_000) throw new Error('no terminal does the work');
    await sleep(50);
  }
  return [...working][0];
}

try {
  for (const signal of ['SIGINT', 'SIGKILL', 'SIGTERM']) {
    const worker = await nextWorker();
    if (working.size > 1) throw new Error('two terminals do the work');
    worker.kill(signal);
    const [code] = await once(worker, 'close');
    if (signal !== 'SIGKILL' && code !== 0) throw new Error(`exit code ${code} after ${signal}`);
    working.delete(worker);
  }
  console.log(`${file}: failed over after Ctrl-C and after kill -9`);
} catch (error) {
  console.error(log.join('\n'));
  throw error;
} finally {
  for (const child of terminals) child.kill('SIGKILL');
}
