// The examples of the guides that need real hosts, processes or sockets.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { outputsOf, scriptOf } from '../../support/manual.ts';
import { project } from '../../support/peers.ts';
import { MAIN, run } from '../../support/processes.ts';

withoutConsents();
beforeEach(needsHosts);

const PATIENCE = { timeout: 90_000, interval: 100 };
const TEST_MS = 240_000;

/** Hosts with their own hostname, /run and /tmp, which share a folder with these files. */
async function setUp(names, files) {
  const cwd = project({ ...files, 'cluster.key': (await run('keygen')).stdout });
  const lan = new Lan();
  const running = new Set();
  onTestFinished(async () => {
    for (const child of running) child.kill('SIGKILL');
    await Promise.all([...running].map((child) => once(child, 'close')));
    lan.remove();
  });
  const hosts = names.map((name, i) => lan.host(name, i + 1));
  for (const host of hosts) host.writeHostsFile(hosts.map((one) => `${one.address} ${one.name}`));

  function start({ name, namespace }, command) {
    const script = `mkdir -p ${name}/run; mount --bind ${name}/run /run; hostname ${name}
      exec env HOME="$PWD/${name}" ${process.execPath} ${command}`;
    const words = ['netns', 'exec', namespace, 'unshare', '--uts', 'sh', '-ec', script];
    const child = spawn('ip', words, { cwd });
    running.add(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => (output += text));
    const ended = once(child, 'close').then(([code]) => (running.delete(child), code));
    const says = (text) => expect.poll(() => output, PATIENCE).toContain(text);
    return { child, ended, says, output: () => output };
  }
  return { cwd, hosts, start };
}

/** An example with the paths of a real machine, moved into the folder of the test. */
const placed = (text) =>
  text
    .replace("'/etc/shop/cluster.key'", "'cluster.key'")
    .replace("'/var/lib/shop'", '`${process.env.HOME}/state`');

it(
  'three machines serve the commands and a script, and stop at SIGTERM',
  async () => {
    const [options, admin, stop] = ['/etc/shop', 'serveAdmin', 'pool.end'].map((mark) =>
      placed(scriptOf('production', mark)),
    );
    const { hosts, start } = await setUp(['app-1', 'app-2', 'app-3'], {
      'server.mjs': `import { createNode } from 'bellwether';
        const pool = { end: () => console.log('pool ends; closed:', node.isClosed) };
        ${options}${stop}${admin}`,
      'script.mjs': `import { createNode } from 'bellwether';
        const clusterOptions = () => { ${options.replace('const node = await createNode', 'return')} };
        const migrate = () => console.log('migrated');
        ${scriptOf('locks', 'await using node')}`,
    });
    const services = hosts.map((host) => start(host, 'server.mjs'));
    const status = async () => {
      const command = start(hosts[0], `${MAIN} status`);
      await command.ended;
      return command.output();
    };
    await expect.poll(status, { ...PATIENCE, interval: 1_000 }).toMatch(/^ok: 3 of 3 voters/);

    const script = start(hosts[0], 'script.mjs');
    expect([await script.ended, script.output()]).toEqual([0, expect.stringContaining('migrated')]);

    for (const { child, ended, output } of services) {
      child.kill('SIGTERM');
      expect([await ended, output()]).toEqual([0, expect.stringContaining('ends; closed: true')]);
    }
  },
  TEST_MS,
);

it(
  'a taken port and silent seeds read as Troubleshooting shows, and initCluster founds a cluster',
  async () => {
    const { cwd, hosts, start } = await setUp(['n1'], {
      'main.mjs': `import { createSocket } from 'node:dgram';
        import { createNode, initCluster } from 'bellwether';
        await new Promise((done) => createSocket('udp4').bind(7946, '127.0.0.1', done));
        const options = { keyFile: 'cluster.key', logger: console };
        await createNode({ ...options, bind: '127.0.0.1:7946' }).catch(({ message }) => console.log(message));
        ${placed(scriptOf('voters', 'initCluster'))}
        await createNode({ ...options, name: 'n2', bind: '127.0.0.1:0', seeds: ['127.0.0.1'] });`,
    });
    const { says } = start(hosts[0], 'main.mjs');
    const outputs = outputsOf('troubleshooting');
    for (const heading of ['The port is in use', 'A node finds nobody'])
      await says(outputs[heading].join('\n'));
    expect(existsSync(join(cwd, 'n1/state'))).toBe(true);
  },
  TEST_MS,
);

it(
  "after a cut, a former owner's request arrives unless its socket was reset",
  async () => {
    const example = scriptOf('distribution', 'resetAndDestroy').replace('10.0.0.7', 'valve');
    const owner = (name, text) => `
      const { signal } = new AbortController();
      const node = { distribute: (_, [host], job) => job(host, { signal }) };
      async function control(socket) {
        socket.write('${name}');
        await once(socket, 'data');
        console.log('connected');
        await once(process.stdin, 'data');
        socket.on('close', () => console.log('closed'));
        await new Promise((written) => socket.write('late', written));
      }
      ${text}`;
    const { hosts, start } = await setUp(['owner', 'valve'], {
      'reset.mjs': owner('reset', example),
      'plain.mjs': owner('plain', example.replace('resetAndDestroy', 'destroy')),
      // The reset is lost in the cut. The answer to a further write repeats it.
      'valve.mjs': `import { createServer } from 'node:net';
        createServer((socket) => {
          let text = '';
          socket.on('data', (data) => { if (text === '') socket.write('hello'); text += data; });
          socket.on('error', () => {}).on('close', () => console.log('got', text + '.'));
          process.stdin.on('data', () => text.startsWith('reset') && socket.write('still there?'));
        }).listen(502, () => console.log('listening'));`,
    });
    const valve = start(hosts[1], 'valve.mjs');
    await valve.says('listening');
    const owners = ['reset.mjs', 'plain.mjs'].map((file) => start(hosts[0], file));
    for (const { says } of owners) await says('connected');

    // Only the far end of the switch goes down, so the owner's own interface queues nothing.
    hosts[1].plug(false);
    for (const { child } of owners) child.stdin.write('go\n');
    for (const { says } of owners) await says('closed');
    hosts[1].plug(true);

    await valve.says('got plainlate.');
    valve.child.stdin.write('ask\n');
    await valve.says('got reset.');
  },
  TEST_MS,
);
