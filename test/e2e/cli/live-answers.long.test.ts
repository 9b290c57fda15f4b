import type { Page } from 'playwright-core';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { serveAdmin } from '../../../src/admin/index.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { type ClusterNode, type Lease, createNode } from '../../../src/index.ts';
import { accessibilityFaults, lacksBrowser, overflows, useBrowser } from '../../support/browser.ts';
import { Started, addressOf, endAll } from '../../support/processes.ts';
import { ROOMY, roomyAgent } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

afterEach(endAll);

const PHONE = { width: 360, height: 740 };
const SOON = { timeout: WAIT_MS };
/** A node may end before its page. */
const expectedErrors = /net::ERR_/;

const card = (page: Page, name: string | RegExp) => page.getByRole('region', { name });
const greens = (page: Page) => page.locator('.banner.tone-good, .findings .tone-good');
const ok = (page: Page) => page.getByText('OK. 3 of 3 voters answer');

/** From now on, each report says what the present one says, as if the true one took long. */
async function repeatReport(page: Page): Promise<void> {
  const report = await (await fetch(new URL('status', page.url()))).json();
  await page.route('**/status', (route) => route.fulfill({ json: { ...report, at: Date.now() } }));
}

describe.skipIf(lacksBrowser)('the answers of the live page', { timeout: 90_000 }, () => {
  const browser = useBrowser();

  async function open(url: string, options = {}): Promise<Page> {
    const page = await browser.open(url, { expectedErrors, ...options });
    page.setDefaultTimeout(WAIT_MS);
    return page;
  }

  async function threeAgents() {
    const n1 = roomyAgent('n1', '--machine', 'n1', '--voters', 'n1,n2,n3', '--http', '127.0.0.1:0');
    const join = ['--voters', 'n1,n2,n3', '--join', await addressOf(n1)];
    const [n2, n3] = ['n2', 'n3'].map((name) => roomyAgent(name, '--machine', name, ...join));
    const page = await open(`http://${String((await n1.line('http'))['address'])}/`);
    await ok(page).waitFor();
    await page.getByText('Yes, one machine at a time').waitFor();
    return { page, n1, n2, n3 };
  }

  /** Voters in this process. The first serves the page. */
  async function services(...voters: string[]): Promise<{ nodes: ClusterNode[]; url: string }> {
    const nodes: ClusterNode[] = [];
    for (const name of voters) {
      const node = await createNode({
        ...ROOMY,
        cluster: `answers-${process.pid}`,
        name,
        machine: name,
        voters,
        bind: '127.0.0.1:0',
        seeds: nodes.slice(0, 1).map(({ self }) => self.address),
        logger: silentLogger,
      });
      onTestFinished(() => node.close());
      nodes.push(node);
    }
    const socket = `${browser.dir()}/${voters[0]}.sock`;
    const { http } = await serveAdmin(nodes[0]!, { http: '127.0.0.1:0', socket });
    return { nodes, url: `http://${http}/ui` };
  }

  it('are not green once the node knows better, and the last one outlives the node', async () => {
    const { page, n1, n2, n3 } = await threeAgents();
    expect(new URL(page.url()).pathname).toBe('/ui');
    await repeatReport(page);
    n3.kill('SIGKILL');
    await page.getByText('Checking. Only 2 of 3 voters answer.').waitFor();
    expect(await greens(page).count()).toBe(0);
    expect(await card(page, /\?$/).getByText(/^Yes/).count()).toBe(0);
    expect(await accessibilityFaults(page)).toEqual([]);
    n2.kill('SIGKILL');
    await page.getByRole('alert').getByText('Down. No quorum: 1 of 3 voters answer').waitFor();
    await page.unroute('**/status');
    await page.getByText('Not known, because too few voters answer').waitFor();
    n1.kill('SIGKILL');
    const lost = page.getByRole('alert').filter({ hasText: 'The node n1 does not answer.' });
    expect(await lost.innerText()).toContain(
      'The last verdict, which is old, was “Down” (no quorum',
    );
  });

  it('wait for a new report after a lost connection', async () => {
    const { page, n2, n3 } = await threeAgents();
    await page.route('**/status', (route) => route.abort());
    await page.route('**/timeline?*', (route) => route.abort());
    await page.getByText('The last verdict, which is old, was “OK”.').waitFor();
    for (const one of [n2, n3]) one.kill('SIGKILL');
    await page.unroute('**/timeline?*');
    await page.getByText('Waiting for a new report.').waitFor();
    expect(await greens(page).count()).toBe(0);
    expect(await page.getByText(/OK\.|Down\.|May I reboot/).count()).toBe(0);
    await page.unroute('**/status');
    await page.getByText('Down. No quorum').waitFor();
    expect(await page.getByText('Waiting for a new report.').count()).toBe(0);
  });

  it('stay red for a failing job when a voter goes, and keep each advice', async () => {
    const { nodes, url } = await services('a', 'b', 'c');
    const job = nodes[0]!.schedule('backup', '* * * * * *', () => {
      throw new Error('the disk is full');
    });
    const page = await open(url);
    await page.getByRole('alert').getByText('Jobs are failing.').waitFor();
    const advice = card(page, 'Warnings').getByRole('listitem').filter({ hasText: 'What to do' });
    await advice.filter({ hasText: 'the disk is full' }).first().waitFor();
    await nodes[2]!.close();
    await page.getByRole('alert').getByText('Jobs are failing. Degraded.').waitFor();
    await advice
      .filter({ hasText: /voter c\b/ })
      .first()
      .waitFor();
    expect(await advice.filter({ hasText: 'the disk is full' }).count()).toBeGreaterThan(0);
    await nodes[0]!.close();
    await job;
  });

  it('name items that are no valid names, and tell long hosts apart on a phone', async () => {
    const hosts = ['prod-worker-01.eu.example.org', 'prod-worker-02.eu.example.org'];
    const { nodes, url } = await services(...hosts);
    const tenants = ['Acme Corp', 'müller-gmbh', '<b>x</b> y'];
    for (const node of nodes) void node.distribute('tenants', tenants, () => {});
    const page = await open(url, { viewport: PHONE });
    await page.getByText('Each item').click();
    for (const tenant of tenants) {
      await page.locator('.items').getByText(`${tenant} on prod-worker`).waitFor();
      await page.locator('option', { hasText: `tenants/${tenant}` }).waitFor({ state: 'attached' });
    }
    expect(await page.locator('#app').textContent()).not.toContain('tenants#');
    const lanes = await page.evaluate<string[]>(
      "[...document.querySelectorAll('.lane .lane-name')].map((text) => text.lastChild.data)",
    );
    expect(lanes).toEqual([expect.stringContaining('-01'), expect.stringContaining('-02')]);
    expect(await overflows(page)).toBe(false);
  });

  it('show a handover at once, and open on the latest change and stay there', async () => {
    const { nodes, url } = await services('x', 'y');
    const leases = new Map<string, Lease>();
    const names = ['alpha', 'beta', 'gamma'];
    for (const node of nodes)
      for (const name of names) void node.lead(name, (lease) => void leases.set(name, lease));
    await expect.poll(() => leases.size, SOON).toBe(names.length);
    const handOver = async (name: string): Promise<void> => {
      const lease = leases.get(name)!;
      // The other node may not have bid yet.
      await vi.waitFor(() => lease.handover(), SOON);
      await expect.poll(() => leases.get(name)!.term, SOON).toBeGreaterThan(lease.term);
    };
    await handOver('beta');
    await handOver('gamma');
    const page = await open(url);
    // With the time of the reports at a standstill, no refresh by the minute can bring the news.
    await page.route('**/status', async (route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), at: 60_000 } }),
    );
    await page.reload();
    const changes = card(page, /^Changes of leader for gamma/);
    const handovers = card(page, 'What happened').getByText(/hand/);
    await handovers.filter({ hasText: 'gamma' }).first().waitFor();
    await changes.getByText('handed over').waitFor();
    await handOver('alpha');
    await handovers.filter({ hasText: 'alpha' }).first().waitFor();
    await changes
      .locator('option', { hasText: 'alpha (one change)' })
      .waitFor({ state: 'attached' });
    expect(await changes.count()).toBe(1);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  });

  it('of the demo come from a node that has joined, and a double click only kills', async () => {
    const args = ['demo', '--open', '--json', '--nodes', '3', '--preset', 'lan'];
    vi.stubEnv('BROWSER', 'no-such-browser');
    const demo = new Started(args);
    vi.unstubAllEnvs();
    const page = await open(String((await demo.line('page'))['url']));
    await ok(page).waitFor();
    const asked = page.getByRole('heading', { name: /^Status, as/ });
    const name = /n\d/.exec(await asked.innerText())![0];
    const button = (verb: string) => page.getByRole('button', { name: `${verb} ${name}` });
    await button('Kill').click();
    await button('Restart').dispatchEvent('click', { detail: 2 });
    await page.getByText('Degraded. 2 of 3 voters answer').waitFor();
    expect(demo.lines.flatMap((line) => line['action'] ?? [])).toEqual(['kill']);

    const reports: string[] = [];
    await page.route('**/status', async (route) => {
      const json = await (await route.fetch()).json();
      reports.push(`${json.node} ${json.verdict}`);
      await route.fulfill({ json });
    });
    await button('Restart').click();
    await ok(page).waitFor();
    expect(reports).not.toContain(`${name} down`);
    expect(await asked.innerText()).not.toContain(name);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  });
});
