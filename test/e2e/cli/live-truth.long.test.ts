import type { Page } from 'playwright-core';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { serveAdmin } from '../../../src/admin/index.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { type ClusterNode, createNode } from '../../../src/index.ts';
import { untilAborted } from '../../../src/node/waiting.ts';
import { accessibilityFaults, lacksBrowser, overflows, useBrowser } from '../../support/browser.ts';
import { Started, addressOf, endAll } from '../../support/processes.ts';
import { ROOMY, roomyAgent } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

afterEach(endAll);

const PHONE = { viewport: { width: 360, height: 740 } };
const SOON = { timeout: WAIT_MS };
const card = (page: Page, name: string | RegExp) => page.getByRole('region', { name });
const work = ({ signal }) => untilAborted(signal);

describe.skipIf(lacksBrowser)('the live page', { timeout: 120_000 }, () => {
  const browser = useBrowser();
  let clusters = 0;

  async function open(url: string, options = {}): Promise<Page> {
    const page = await browser.open(url, { expectedErrors: /net::ERR_/, ...options });
    page.setDefaultTimeout(WAIT_MS);
    return page;
  }

  /** Voters in this process. The first serves the page. */
  async function services(...voters: string[]): Promise<{ nodes: ClusterNode[]; url: string }> {
    const cluster = `truth-${process.pid}-${(clusters += 1)}`;
    const nodes: ClusterNode[] = [];
    for (const name of voters) {
      const seeds = nodes.slice(0, 1).map(({ self }) => self.address);
      const place = { cluster, name, machine: name, voters, bind: '127.0.0.1:0', seeds };
      const node = await createNode({ ...ROOMY, ...place, logger: silentLogger });
      onTestFinished(() => node.close());
      nodes.push(node);
    }
    const socket = `${browser.dir()}/${cluster}.sock`;
    const { http } = await serveAdmin(nodes[0]!, { http: '127.0.0.1:0', socket });
    return { nodes, url: `http://${http}/ui` };
  }

  it('opens a folded line, keeps the latest move apart, and has a picker for the changes', async () => {
    const { nodes, url } = await services('a', 'b');
    for (const node of nodes) for (const job of ['mail', 'sync']) void node.lead(job, work);
    const lease = () => nodes.map((node) => node.leaseOf('mail')).find((one) => one?.held);
    for (let i = 0; i < 25; i += 1) {
      await expect.poll(lease, SOON).toBeDefined();
      await expect
        .poll(
          () =>
            lease()!
              .handover()
              .then(() => true),
          SOON,
        )
        .toBe(true);
    }
    await expect.poll(lease, SOON).toBeDefined();
    const page = await open(url, PHONE);
    const lines = card(page, 'What happened').locator('.happened > li');
    const folded = lines.filter({ hasText: '24 times in' });
    await folded.locator('summary').click();
    await expect.poll(() => folded.locator('li').count(), SOON).toBe(24);
    expect(await lines.last().innerText()).toMatch(
      /mail · \w · leads after \w, which handed over; no leader for \d+ ms$/,
    );
    await card(page, 'Changes of leader')
      .or(page.getByRole('button', { name: /^Show changes/ }))
      .click();
    await card(page, 'Changes of leader for mail').getByLabel('Whose changes').selectOption('sync');
    await card(page, 'Changes of leader for sync').getByText('None is known.').waitFor();
    expect(await overflows(page)).toBe(false);
    expect(await accessibilityFaults(page)).toEqual([]);
  });

  it('of a witness lists and filters 120 items by name, beside long host names', async () => {
    const hosts = ['witness', ...[1, 2].map((i) => `scheduler-prod-fra1-0${i}.example.net`)];
    const { nodes, url } = await services(...hosts);
    const tenants = ['Acme Corp', ...Array.from({ length: 119 }, (_, i) => `Shop No. ${i}`)];
    for (const node of nodes.slice(1))
      void node.distribute('tenants', tenants, (_, lease) => work(lease));
    await expect
      .poll(async () => (await nodes[0]!.status()).totals, SOON)
      .toMatchObject({ elections: 120, leaderless: 0 });
    const page = await open(url, PHONE);
    await page.getByText('Each item').click();
    const items = page.locator('.items li');
    await expect.poll(() => items.count(), SOON).toBe(120);
    const spills =
      "[...document.querySelectorAll('.items li > span')].some((one) => one.scrollWidth > one.clientWidth)";
    expect(await page.evaluate(spills)).toBe(false);
    expect(await overflows(page)).toBe(false);
    await page.getByLabel('Filter tenants').fill('acme');
    await expect
      .poll(() => items.allTextContents(), SOON)
      .toEqual([expect.stringMatching(/^Acme Corp on scheduler-prod-fra1-0\d/)]);
    await expect
      .poll(() => page.locator('option').allTextContents(), SOON)
      .toContainEqual(expect.stringMatching(/^tenants\/Shop No/));
    expect(await page.locator('#app').textContent()).not.toContain('tenants#');
    expect(await accessibilityFaults(page)).toEqual([]);
  });

  it('has each error with its item once, and none after the repair', async () => {
    const { nodes, url } = await services('a', 'b');
    const errors = new Map([
      ['Acme Corp', 'no password'],
      ['Big Shop', 'disk full'],
    ]);
    const job = (item, lease) =>
      errors.has(item) ? Promise.reject(new Error(errors.get(item))) : work(lease);
    const items = [...errors.keys()];
    for (const node of nodes) void node.distribute('tenants', items, job);
    const page = await open(url);
    const warnings = () => card(page, 'Warnings').getByRole('listitem').allInnerTexts();
    await expect
      .poll(warnings, SOON)
      .toEqual([
        expect.stringMatching(/"Acme Corp".*: no password/),
        expect.stringMatching(/"Big Shop".*: disk full/),
      ]);
    errors.clear();
    await page.getByText('OK. 2 of 2 voters answer').waitFor();
    await expect.poll(warnings, SOON).toEqual([]);
  });

  it('asks the voters after a reload, and counts those that are starting', async () => {
    const voters = ['--voters', 'n1,n2,n3'];
    const n1 = roomyAgent(
      'n1',
      '--machine',
      'n1',
      ...voters,
      '--role',
      'witness',
      '--http',
      '127.0.0.1:0',
    );
    const join = [...voters, '--join', await addressOf(n1)];
    const start = () => ['n2', 'n3'].map((name) => roomyAgent(name, '--machine', name, ...join));
    const others = start();
    const page = await open(`http://${String((await n1.line('http'))['address'])}/`);
    await page.getByText('OK. 3 of 3 voters answer').waitFor();
    await page.locator('.headline', { hasText: /^n\d leads$/ }).waitFor();
    const { promise: mayAnswer, resolve: answer } = Promise.withResolvers<void>();
    await page.route('**/status', (route) => mayAnswer.then(() => route.continue()));
    for (const one of others) one.kill('SIGKILL');
    await page.reload();
    await page.getByTestId('connection').getByText('Asking').waitFor();
    await page.getByText('Asking the voters…').waitFor();
    expect(await page.locator('.tone-good').count()).toBe(0);
    answer();
    await page.getByText('Down. No quorum: 1 of 3 voters answer, 2 needed.').waitFor();
    start();
    await page
      .getByText('Down. No quorum: 1 of 3 voters can vote, 2 needed; 2 are starting: n2, n3.')
      .waitFor();
    await page.getByText('OK. 3 of 3 voters answer').waitFor();
  });

  it('of the demo says that it is down when all its processes are', async () => {
    vi.stubEnv('BROWSER', 'no-such-browser');
    const demo = new Started(['demo', '--open', '--json', '--nodes', '3', '--preset', 'lan']);
    vi.unstubAllEnvs();
    const page = await open(String((await demo.line('page'))['url']));
    await page.getByText('OK. 3 of 3 voters answer').waitFor();
    for (const name of ['n1', 'n2', 'n3'])
      await page.getByRole('button', { name: `Kill ${name}` }).click();
    await page.getByRole('alert').getByText('Down. No process is running').waitFor();
    for (const name of ['n1', 'n2'])
      await page.getByRole('button', { name: `Restart ${name}` }).click();
    await page.getByText('Degraded. 2 of 3 voters answer').waitFor();
    expect(await page.getByText('No process is running').count()).toBe(0);
  });
});
