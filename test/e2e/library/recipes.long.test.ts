import { spawn } from 'node:child_process';
import { transformSync } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { SCRIPTS } from '../../support/manual.ts';
import { needPeers, project } from '../../support/peers.ts';
import { run } from '../../support/processes.ts';
import { freePorts } from '../../support/ports.ts';

const SOON = { timeout: 20_000, interval: 50 };
const recipe = (file, name) =>
  SCRIPTS.find(({ page, label }) => page === `docs/${file}` && label === name).text;
const NAME = `recipe-${process.pid}`;
/** Other tests run at the same time, so the recipes get no default port. */
const placed = (text, port = 0) =>
  text
    .replace('createNode({', `$& name: '${NAME}', bind: '127.0.0.1:${port}',`)
    .replace(':7947', ':0')
    .replace('0.0.0.0', '127.0.0.1');

async function start(files) {
  const cwd = project({ ...files, 'cluster.key': (await run('keygen')).stdout });
  const env = { ...process.env, PORT: '0', HOME: cwd };
  const child = spawn(process.execPath, ['main.mjs'], { cwd, env });
  // Its workers share its pipes, and may write to the folder until they have closed them.
  const closed = new Promise((done) => child.once('close', done));
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await closed;
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const says = async (pattern) => {
    await expect.poll(() => output, SOON).toMatch(pattern);
    return output.match(pattern);
  };
  return { child, says, output: () => output };
}

/** `/pay` takes its lock after the signal, and `/stream` never ends. */
const ROUTES = `
  node.on('closed', () => console.log('node closed'));
  await node.withLock('ready', () => {});
  app.get('/pay', (_, reply) => {
    const pay = () => node.withLock('order', () => 'paid').catch(String);
    const answer = async () => void reply.send(await pay());
    process.once('SIGTERM', () => setTimeout(answer, 200));
    console.log('paying');
  });
  app.get('/stream', () => console.log('streaming'));`;

async function stopUnderLoad(files) {
  const { child, says } = await start(files);
  const [, url] = await says(/listening at (http\S+)/);
  const paid = fetch(`${url}/pay`);
  const hangUp = new AbortController();
  const stream = Promise.allSettled([fetch(`${url}/stream`, { signal: hangUp.signal })]);
  await Promise.all([says('paying'), says('streaming')]);
  child.kill('SIGTERM');
  expect(await (await paid).text()).toBe('paid');
  await says('node closed');
  hangUp.abort();
  await stream;
  await expect.poll(() => child.exitCode ?? child.signalCode, SOON).toBeOneOf([0, 'SIGTERM']);
}

it(
  'Fastify answers a request under way, and hands over despite an open one',
  () =>
    stopUnderLoad({
      'main.mjs': placed(recipe('getting-started.md', 'server.mjs')).replace(
        'app.get(',
        `${ROUTES}$&`,
      ),
      'cluster.mjs': `export const clusterOptions = () => ({ voters: ['${NAME}'] });`,
    }),
  60_000,
);

it('so does NestJS', { tags: 'release', timeout: 60_000 }, ({ skip }) => {
  needPeers(skip);
  const source = `${placed(recipe('guides/frameworks.md', 'src/cluster.service.ts'))}
    import { Module } from '@nestjs/common';
    import { NestFactory } from '@nestjs/core';
    const sendReports = () => {};
    @Module({ providers: [ClusterService] })
    class Shop {}
    const nest = (await NestFactory.create(Shop)).enableShutdownHooks();
    const routes = new Map();
    nest.use((request, reply) => routes.get(request.url)(request, reply));
    await nest.listen(0, '127.0.0.1');
    const { node } = nest.get(ClusterService);
    const app = { get: (path, route) => routes.set(path, route) };
    ${ROUTES}
    console.log('listening at', await nest.getUrl());`;
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
  return stopUnderLoad({
    'main.mjs': transformSync(source, { loader: 'ts', tsconfigRaw }).code,
    'cluster-options.js': `exports.clusterOptions = () => ({ voters: ['${NAME}'] });`,
  });
});

it.each([true, false])(
  'a disconnected worker hands over and ends; it listens: %s',
  async (listens) => {
    const worker = placed(recipe('guides/production.md', ''), freePorts())
      .replace('seeds: machines,', '')
      .replace("'working'", '$&, process.env.RELEASE')
      .replace(/^process\.once\('disconnect'.*/m, listens ? '$&' : '');
    const { child, says, output } = await start({
      'worker.mjs': `${worker}\nprocess.send('started');`,
      'main.mjs': `
      import cluster from 'node:cluster';
      cluster.setupPrimary({ exec: 'worker.mjs', args: ['${NAME}'] });
      const old = cluster.fork({ RELEASE: 'old' }).on('exit', (code) => console.log('exit', code));
      process.on('SIGHUP', () =>
        cluster.fork({ RELEASE: 'new' }).on('message', () => old.disconnect()));`,
    });
    await says('working old');
    child.kill('SIGHUP');
    await Promise.all([says('working new'), says('exit 0')]);
    expect(output().includes('its worker was disconnected')).toBe(!listens);
  },
  60_000,
);

it("a run outlasts a breakpoint with the tutorial's options for a laptop", async () => {
  const { says, output } = await start({
    'cluster.mjs': recipe('getting-started.md', 'cluster.mjs').replace('7946', freePorts()),
    'main.mjs': `
      import { Session } from 'node:inspector';
      import { createNode } from 'bellwether';
      import { clusterOptions } from './cluster.mjs';
      process.env.DEV = '1';
      const session = new Session();
      session.connect();
      session.post('Debugger.enable');
      session.on('Debugger.paused', () => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000);
        console.log('resumed');
      });
      const node = await createNode({ ...clusterOptions(), logger: console });
      void node.schedule('report', '* * * * * *', async ({ signal }) => {
        debugger;
        session.disconnect();
        await new Promise((done) => setTimeout(done, 100));
        console.log('aborted:', signal.aborted);
      });`,
  });
  await says("dev ran 'report'");
  expect(output()).toMatch(/resumed.*aborted: false/s);
  expect(output()).not.toMatch(/aborted: true|stops leading/);
}, 60_000);
