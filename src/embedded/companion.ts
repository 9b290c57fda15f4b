import { type ReleaseDatagrams, releaseWhenGone } from '../startup/services/release-when-gone.ts';

// The companion process. It keeps the last line from its standard input, and acts when that input
// ends. Its argument is the id of the process that started it.
const pid = Number(process.argv[1]);

// In a process namespace of its own it does not see its parent, so it could not see its end either.
if (process.ppid !== pid) process.exit(1);
process.title = `bellwether: releases the leases of process ${pid} if it is killed`;

// A supervisor may send these signals to all processes of a service.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
// Node.js would open its debugger to every local user.
process.on('SIGUSR1', () => {});

let last = '';
let begun = '';
process.stdin.setEncoding('latin1');
process.stdin.on('data', (text: string) => {
  const lines = (begun + text).split('\n');
  begun = lines.pop() ?? '';
  last = lines.pop() ?? last;
});
process.stdin.on('end', () => {
  if (last === '') process.exit();
  releaseWhenGone(JSON.parse(last) as ReleaseDatagrams);
});
