import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { type TestContext, it, vi } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { parse } from 'yaml';
import { type Host, Lan, needsHosts } from '../../support/hosts.ts';
import { BLOCKS, read } from '../../support/manual.ts';
import { MAIN, run } from '../../support/processes.ts';
import { ROOT } from '../../support/source.ts';

withoutConsents();

const OPERATIONS = 'docs/guides/maintenance.md';
const PAGES = ['docs/getting-started.md', 'docs/guides/containers.md', OPERATIONS];
const PATIENCE = { timeout: 40_000, interval: 200 };

/** The blocks between a heading and the next one. */
function blocksOf(heading: string, language: string) {
  const found = BLOCKS.filter(
    (block) =>
      PAGES.includes(block.page) &&
      block.language === language &&
      read(block.page)
        .split('\n')
        .slice(0, block.line)
        .findLast((line) => line.startsWith('##'))
        .endsWith(heading),
  );
  if (found.length === 0) throw new Error(`"${heading}" has no block of ${language}`);
  return found;
}

const startOf = (heading: string): string =>
  blocksOf(heading, 'sh')
    .flatMap(({ text }) => text.split('\n'))
    .find((line) => line.endsWith('node server.mjs'));

/** A command of a recipe for agents, as it is typed for the shop. */
function commandOf(heading: string, command: string): string {
  const [line] = new RegExp(`^bellwether ${command} [^&\n]*`, 'm').exec(
    blocksOf(heading, 'sh')
      .map(({ text }) => text)
      .join(''),
  );
  return `npx ${line.replace('n3', 'app-3')}`;
}

/** A line without what differs between runs: ids, times, and which machine has which part. */
const shapeOf = (line: string): string =>
  line
    .replace(/\b[0-9a-f]{12}\.\w+|\bapp-\d/g, 'NODE')
    .replace(/#[0-9a-f]{8}/g, '#ID')
    .replace(/\d{4}-[\d-]+T[\d:.]+Z/g, 'TIME')
    .replace(/\b\d{13,}/g, 'TERM')
    .replace(/\b10\.\d+\.0\.\d/g, 'IP')
    .replace(/ \d+\.\d+\.\d+ (.*?) +\d$/, ' VERSION $1 LEADS')
    .replace(/(?<=NODE failed: ).*/, 'EVIDENCE')
    .replace(/ +/g, ' ');

function mustHave(printed: string[], shown: string): void {
  const shapes = printed.map(shapeOf);
  const missing = shown.split('\n').filter((line) => line && !shapes.includes(shapeOf(line)));
  if (missing.length > 0)
    throw new Error(`the page shows\n${missing.join('\n')}\nbut got\n${printed.join('\n')}`);
}

interface Service {
  readonly host: Host;
  readonly hostname: string;
  readonly child: ChildProcess;
  readonly printed: string[];
}

/** The hosts of one test. Each has the files of the page, its own hostname and its own /run. */
async function setUp(context: TestContext, count: number) {
  needsHosts(context);
  const lan = new Lan();
  const root = mkdtempSync(join(tmpdir(), 'bw-scratch-tutorial-'));
  const services: Service[] = [];
  const running = () =>
    services.filter(({ child }) => child.exitCode === null && child.signalCode === null);
  const stop = async ({ child }: Service, signal: NodeJS.Signals) => {
    child.kill(signal);
    return (await once(child, 'close'))[0];
  };
  context.onTestFinished(async () => {
    await Promise.all(running().map((service) => stop(service, 'SIGKILL')));
    lan.remove();
    rmSync(root, { recursive: true });
  });

  const key = (await run('keygen')).stdout;
  const hosts = Array.from({ length: count }, (_, i) => lan.host(`app-${i + 1}`, i + 1));
  for (const { name } of hosts) {
    const folder = join(root, name);
    for (const inner of ['node_modules', 'run'])
      mkdirSync(join(folder, inner), { recursive: true });
    symlinkSync(ROOT, join(folder, 'node_modules/bellwether'));
    symlinkSync(join(ROOT, 'node_modules/fastify'), join(folder, 'node_modules/fastify'));
    writeFileSync(join(folder, 'cluster.key'), key, { mode: 0o600 });
    for (const { label, text } of blocksOf('Write the service', 'js'))
      writeFileSync(join(folder, label), text);
  }

  const shell = (host: Host, hostname: string, command: string) =>
    [
      'ip',
      ['netns', 'exec', host.namespace, 'unshare', '--uts', '--mount', 'sh', '-ec'].concat(
        `mount --bind run /run; hostname ${hostname}; ${command}`,
      ),
      { cwd: join(root, host.name), env: { ...process.env, HOME: join(root, host.name) } },
    ] as const;

  return {
    hosts,
    key: key.trim(),
    stop,
    setOptions: (host: Host, text: string) =>
      writeFileSync(join(root, host.name, 'cluster.mjs'), text),
    emptyDisk: (host: Host) =>
      rmSync(join(root, host.name, '.local/state/shop'), { recursive: true }),
    /** Runs a command of the page once. @throws If it fails. */
    enter: (line: string, { host, hostname }: Service) =>
      promisify(execFile)(
        ...shell(host, hostname, line.replace('npx bellwether', `node '${MAIN}'`)),
      ),
    start(host: Host, command: string, hostname = host.name): Service {
      const child = spawn(...shell(host, hostname, `exec env ${command}`));
      const printed: string[] = [];
      for (const input of [child.stdout, child.stderr])
        createInterface({ input }).on('line', (line) => printed.push(line));
      services.push({ host, hostname, child, printed });
      return services.at(-1);
    },
    poller: (): Service =>
      running().find(({ printed }) =>
        printed
          .findLast((line) => /^polling|stops leading 'poller'/.test(line))
          ?.startsWith('poll'),
      ),
    /** Waits until the services have logged what a section shows. */
    async logs(heading: string): Promise<void> {
      const [{ text }] = blocksOf(heading, 'text');
      const all = () => services.flatMap(({ printed }) => printed);
      await vi.waitFor(() => mustHave(all(), text), PATIENCE);
    },
    /** Types each command of a section until it prints what the section shows. */
    async types(heading: string, { host, hostname }: Service): Promise<void> {
      for (const { text } of blocksOf(heading, 'console'))
        for (const [, line, shown] of text.matchAll(/^\$ (.*)\n([^$]*)/gm)) {
          const command = line
            .replace(/^(.*npx )?bellwether/, `node '${MAIN}'`)
            .replace(
              /^curl -s (.*)/,
              `node -e "fetch('http://$1').then(async (r) => console.log(await r.text()))"`,
            );
          await vi.waitFor(async () => {
            const output = await new Promise<string>((resolve) =>
              execFile(...shell(host, hostname, command), (_, out, error) => resolve(out + error)),
            );
            mustHave(output.split('\n'), shown);
          }, PATIENCE);
        }
    },
  };
}

it.concurrent('the tutorial runs on a laptop', { timeout: 120_000 }, async (context) => {
  const { hosts, start, stop, logs, types } = await setUp(context, 1);
  const first = start(hosts[0], startOf('Run it on your laptop'));
  await logs('Run it on your laptop');
  await types('Run it on your laptop', first);

  const second = start(hosts[0], startOf('Watch a failover'));
  await vi.waitFor(
    () => mustHave(second.printed, "dev leads 'poller' (term 1000000000000)"),
    PATIENCE,
  );
  context.expect(second.printed).not.toContain('polling');
  context.expect(await stop(first, 'SIGINT')).toBe(0);
  await logs('Watch a failover');
  await vi.waitFor(() => mustHave(second.printed, 'polling'), PATIENCE);
});

it.concurrent('the tutorial runs on three machines', { timeout: 180_000 }, async (context) => {
  const { hosts, start, stop, emptyDisk, setOptions, enter, poller, logs, types } = await setUp(
    context,
    3,
  );
  for (const host of hosts) host.writeHostsFile(hosts.map((one) => `${one.address} ${one.name}`));
  const services = hosts.map((host) => start(host, startOf('Run it on three machines')));
  await logs('Run it on three machines');
  await types('Run it on three machines', services[0]);

  const cut = poller();
  const other = services.find((service) => service !== cut);
  cut.host.plug(false);
  await logs('Pull a cable');
  await types('Pull a cable', other);
  cut.host.plug(true);
  await types('Run it on three machines', other);

  const cordoned = poller();
  await types('Cordon a machine', cordoned);
  await vi.waitFor(() => context.expect(poller()).toBeOneOf(services), PATIENCE);
  context.expect(poller()).not.toBe(cordoned);

  await enter(commandOf('Reboot a machine', 'cordon'), cordoned);
  await enter(commandOf('Reboot a machine', 'uncordon'), cordoned);

  await stop(services[2], 'SIGKILL');
  emptyDisk(hosts[2]);
  await enter(commandOf('Replace a disk', 'voters remove'), services[0]);
  const [, voters, variable] = /write `(voters: .+?)`, and set `(.+?)`/.exec(read(OPERATIONS));
  const [, options] = blocksOf('Write the service', 'js');
  setOptions(hosts[2], options.text.replace('voters: machines', voters));
  const fresh = start(hosts[2], `${variable} ${startOf('Run it on three machines')}`);
  await vi.waitFor(() => mustHave(fresh.printed, 'app-3 is a member of the cluster'), PATIENCE);
  await vi.waitFor(() => enter('npx bellwether health', fresh), PATIENCE);
  await enter(commandOf('Replace a disk', 'voters add'), fresh);
  await types('Run it on three machines', fresh);
  context
    .expect([...services, fresh].flatMap(({ printed }) => printed).join('\n'))
    .not.toMatch(/state directory|too few voters remember/);
});

it.concurrent('the tutorial runs on three replicas', { timeout: 120_000 }, async (context) => {
  const { hosts, key, start, stop, setOptions, poller, logs, types, enter } = await setUp(
    context,
    3,
  );
  const SECTION = 'Your service in Compose';
  for (const host of hosts) setOptions(host, blocksOf(SECTION, 'js')[0].text);
  const compose = parse(blocksOf(SECTION, 'yaml')[0].text);
  const [name] = Object.keys(compose.services);
  const { environment, healthcheck } = compose.services[name];
  const command = [
    ...Object.entries<string>(environment).map(
      ([variable, value]) => `${variable}=${value.replace('${BELLWETHER_KEY:?}', key)}`,
    ),
    ...JSON.parse(/^CMD (.*)/m.exec(blocksOf(SECTION, 'dockerfile')[0].text)[1]),
  ].join(' ');
  for (const host of hosts) host.writeHostsFile(hosts.map(({ address }) => `${address} ${name}`));
  const services = hosts.map((host, i) => start(host, command, `3f2a9c1d7b0${i}`));
  await logs(SECTION);
  await types(SECTION, services[0]);
  // Without this check, `up --wait` lets a deploy stop the voters before they have successors.
  const check = healthcheck.test.replace('node_modules/.bin/', 'npx ');
  const { stdout } = await vi.waitFor(() => enter(check, services[0]), PATIENCE);
  context.expect(stdout).toBe('ready\n');

  context.expect(await stop(poller(), 'SIGTERM')).toBe(0);
  await logs('Stop a container');
});
