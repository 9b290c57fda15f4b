import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { lacksBrowser, useBrowser } from '../../support/browser.ts';
import { type Host, Lan, needsHosts } from '../../support/hosts.ts';
import { endAll } from '../../support/processes.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

const lacksHaproxy = spawnSync('haproxy', ['-v']).status !== 0;
const SOON = { timeout: WAIT_MS };
const LOGIN = { username: 'ops', password: 'secret' };

/** It asks for a password, passes on only what is under `/cluster/`, and sends its own name. */
const proxyConfig = (socket: string): string => `
userlist people
  user ${LOGIN.username} insecure-password ${LOGIN.password}
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen page
  bind unix@${socket}
  http-request auth unless { http_auth(people) }
  http-request deny unless { path_beg /cluster/ }
  http-request replace-path /cluster(/.*) \\1
  http-request set-header Host ops.example.net
  server agent 127.0.0.1:7947
`;

let lan: Lan | undefined;
beforeEach(needsHosts);
afterEach(async () => {
  await endAll();
  lan?.remove();
});

describe.skipIf(lacksBrowser || lacksHaproxy)(
  'the live page on hosts (needs haproxy)',
  { timeout: 120_000 },
  () => {
    const browser = useBrowser();

    function threeHosts(): Host[] {
      const network = (lan = new Lan());
      const hosts = ['n1', 'n2', 'n3'].map((name, i) => network.host(name, i + 1));
      for (const host of hosts)
        host.agent(
          ...[...ROOMY_FLAGS, '--machine', host.name, '--voters', 'n1,n2,n3'],
          ...['--join', hosts.map(({ address }) => address).join()],
          ...['--http', '127.0.0.1:7947', '--expose-status', 'ops.example.net'],
        );
      return hosts;
    }

    /** The browser is outside the hosts' network, so it reaches a host's proxy through a socket file. */
    async function pageOf(host: Host) {
      const [socket, config] = ['sock', 'cfg'].map((end) =>
        join(browser.dir(), `${host.namespace}.${end}`),
      );
      writeFileSync(config!, proxyConfig(socket!));
      const proxy = spawn('ip', ['netns', 'exec', host.namespace, 'haproxy', '-f', config!], {
        stdio: 'ignore',
      });
      const tunnel = createServer((client) => {
        const server = connect(socket!);
        client.on('error', () => server.destroy()).pipe(server);
        server.on('error', () => client.destroy()).pipe(client);
      });
      onTestFinished(() => {
        proxy.kill('SIGKILL');
        tunnel.close();
      });
      await once(tunnel.listen(0, '127.0.0.1'), 'listening');
      const url = `http://127.0.0.1:${(tunnel.address() as AddressInfo).port}/cluster/`;
      const headers = { authorization: `Basic ${btoa(`${LOGIN.username}:${LOGIN.password}`)}` };
      await expect.poll(async () => (await fetch(`${url}ui`, { headers })).status, SOON).toBe(200);
      // The agents end before the page.
      const page = await browser.open(url, {
        httpCredentials: LOGIN,
        expectedErrors: /net::ERR_|status of 50[23]/,
      });
      page.setDefaultTimeout(WAIT_MS);
      await page.getByText('OK. 3 of 3 voters answer').waitFor();
      return page;
    }

    it('works under a path of a reverse proxy, and says when the node behind it is gone', async () => {
      const page = await pageOf(threeHosts()[0]!);
      expect(new URL(page.url()).pathname).toBe('/cluster/ui');
      await page
        .getByRole('region', { name: 'What happened' })
        .getByText(/n1 · started/)
        .waitFor();
      await page.locator('.headline', { hasText: /^n\d leads$/ }).waitFor();
      await endAll();
      await page.getByText('The node n1 does not answer.').waitFor();
    });

    it('tells each side of a partition the truth, and the history has it afterwards', async () => {
      const hosts = threeHosts();
      const pages = await Promise.all(hosts.map(pageOf));
      const headline = (page) => page.locator('.headline', { hasText: /^n\d leads$/ });
      const [leader] = (await headline(pages[0]).innerText()).split(' ');
      const place = hosts.findIndex(({ name }) => name === leader);
      const [minority, majority] = [pages[place]!, pages[(place + 1) % 3]!];
      hosts[place]!.plug(false);
      await minority.getByText('Down. No quorum: 1 of 3 voters answer').waitFor();
      await majority.getByText('Degraded. 2 of 3 voters answer').waitFor();
      await headline(majority).filter({ hasNotText: leader }).waitFor();
      expect(await headline(minority).count()).toBe(0);
      hosts[place]!.plug(true);
      for (const page of [minority, majority]) {
        await page.getByText('OK. 3 of 3 voters answer').waitFor();
        const happened = page.getByRole('region', { name: 'What happened' });
        await happened
          .getByText(`leads after ${leader}, which could not reach a quorum; no leader for`)
          .waitFor();
        expect(await happened.innerText()).not.toMatch(/crash|restarted/);
      }
    });
  },
);
