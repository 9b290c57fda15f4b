import { spawn } from 'node:child_process';
import { WAIT_MS } from './wait.ts';

/** Programs that use a `node`. Each prints a line when it is ready for SIGTERM. */
export const PROGRAMS: readonly (readonly [title: string, body: string])[] = [
  [
    'while it waits for lead at the top level',
    `await node.lead('job', async ({ signal }) => {
        console.log('leads');
        await new Promise((done) => signal.addEventListener('abort', done));
      });`,
  ],
  [
    'while it still leads after its job has returned',
    `await node.lead('job', () => console.log('leads'));`,
  ],
  [
    'with many jobs',
    `for (let i = 0; i < 20; i += 1) node.lead(\`job-\${i}\`, () => {});
      await node.lead('job', () => console.log('leads'));`,
  ],
  [
    'before it begins to lead',
    `console.log('leads');
      await new Promise((done) => node.on('closed', done));
      await node.lead('job', () => {});`,
  ],
  ['with a lease that it never releases', `await node.campaign('job'); console.log('leads');`],
  [
    'with a lease that it never releases, although it listens to the signal',
    `const { signal } = await node.campaign('job');
      const work = setInterval(() => {}, 1_000);
      signal.addEventListener('abort', () => clearInterval(work));
      console.log('leads');`,
  ],
];

interface Ended {
  readonly code: number | null;
  readonly tookMs: number;
  readonly stderr: string;
}

/** Runs a program until it prints something, and then ends it by SIGTERM, as a supervisor does. */
export function terminated(program: string): Promise<Ended> {
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: WAIT_MS,
    killSignal: 'SIGKILL',
  });
  let stderr = '';
  let fromMs = Infinity;
  child.stderr.on('data', (text: Buffer) => (stderr += text.toString()));
  child.stdout.once('data', () => {
    fromMs = performance.now();
    child.kill('SIGTERM');
  });
  return new Promise((resolve) =>
    child.on('close', (code) => resolve({ code, tookMs: performance.now() - fromMs, stderr })),
  );
}
