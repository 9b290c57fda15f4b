import { request } from 'node:http';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { historiesOf } from '../../../sim/timeline/failovers.ts';
import { serveAdmin } from '../../../src/admin/index.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { createNode } from '../../../src/index.ts';
import { accessibilityFaults, lacksBrowser, overflows, useBrowser } from '../../support/browser.ts';
import { Started, addressOf, agent, endAll } from '../../support/processes.ts';

afterEach(endAll);

const PHONE = { width: 360, height: 740 };
const SOON = { timeout: 15_000, interval: 100 };

/** `fetch` cannot set `Host` or `Origin`. */
function ask(url: string, method = 'GET', headers = {}, body = '') {
  return new Promise<{ status: number; headers: Record<string, unknown> }>((resolve, reject) => {
    request(url, { method, headers }, (answer) => {
      answer.resume();
      resolve({ status: answer.statusCode!, headers: answer.headers });
    })
      .on('error', reject)
      .end(body);
  });
}

const historyAt = async (url: string) =>
  historiesOf((await (await fetch(`${url}/timeline`)).json()).timeline)[0]!;

describe.skipIf(lacksBrowser)('the live page', { timeout: 90_000 }, () => {
  const browser = useBrowser();

  it('of an agent shows the status and the past, keeps text as text, and reconnects', async () => {
    const markup = '</script><img src=x onerror=alert(1)>';
    const common = ['--voters', 'n1,n2,n3'];
    const n1 = agent('n1', ...common);
    const join = [...common, '--join', await addressOf(n1)];
    let n3 = agent('n3', ...join, '--role', 'witness', '--http', '127.0.0.1:0');
    const http = String((await n3.line('http'))['address']);
    const url = `http://${http}/ui`;
    await n3.line('leader', { leader: 'n1' });
    // A priority does not decide the first election, so the second candidate comes after it.
    const n2 = agent('n2', ...join, '--tag', `note=${markup}`);
    await n2.line('leader', { leader: 'n1' });
    n1.kill('SIGKILL');
    await n3.line('member', { member: 'n1', state: 'failed' });
    await n3.line('leader', { leader: 'n2' });

    const page = await browser.open(`${url}/`, { expectedErrors: /net::ERR_/ });
    await page.getByText('Degraded.').waitFor();
    const members = page.getByRole('table', { name: 'Members' });
    await members.getByRole('row', { name: /n1 failed/ }).waitFor();
    await members.getByText(`note=${markup}`).waitFor();
    await page
      .getByRole('table', { name: 'Elections' })
      .getByRole('row', { name: /leader n2/ })
      .waitFor();
    // The page was opened after this failover.
    await page
      .getByRole('region', { name: /^Changes of leader for leader/ })
      .getByText(/n1.*n2 failover n1 stopped answering/)
      .first()
      .waitFor();
    await page.getByText('Missing from the history: n1.').waitFor();
    expect(await page.getByRole('button', { name: /Kill|Pause|Cut/ }).count()).toBe(0);
    expect(await accessibilityFaults(page)).toEqual([]);
    await page.setViewportSize(PHONE);
    await vi.waitFor(async () => expect(await overflows(page)).toBe(false), SOON);

    const { headers } = await ask(url);
    expect(headers['content-security-policy']).toMatch(
      /^default-src 'none'.*frame-ancestors 'none'$/,
    );
    expect((await ask(`${url}/timeline`, 'GET', { host: 'other.example' })).status).toBe(403);
    expect((await ask(url, 'POST')).status).toBe(405);
    expect((await ask(`${url}/action`, 'POST')).status).toBe(404);

    // A stopped agent accepts connections, and answers none.
    n3.kill('SIGSTOP');
    await page.getByRole('alert').getByText('The node n3 does not answer.').waitFor();
    expect(await page.getByText('Degraded.').count()).toBe(0);
    expect(await accessibilityFaults(page)).toEqual([]);
    n3.kill('SIGKILL');
    await n3.ended();
    n3 = agent('n3', ...common, '--join', await addressOf(n2), '--http', http);
    await page.getByTestId('connection').getByText('Live').waitFor();
    expect(await page.getByText('The node n3 does not answer').count()).toBe(0);
    // This process has not seen the failover.
    await page.reload();
    await page.getByRole('button', { name: 'Show changes of leader' }).click();
    await page
      .getByText(/n1.*n2 failover n1 stopped answering/)
      .first()
      .waitFor();
  });

  it('says that its report is old while it gets no new one', async () => {
    const n1 = agent('n1', '--voters', 'n1', '--http', '127.0.0.1:0');
    const url = `http://${String((await n1.line('http'))['address'])}/ui`;
    const page = await browser.open(url, { expectedErrors: /net::ERR_/ });
    const [verdict, old] = [page.getByText('OK.'), page.getByText('The status is out of date.')];
    await verdict.waitFor();
    expect(await old.count()).toBe(0);
    await page.route('**/status', (route) => route.abort());
    await old.waitFor({ timeout: 0 });
    expect(await verdict.count()).toBe(0);
    expect(await accessibilityFaults(page)).toEqual([]);
    await page.unroute('**/status');
    await verdict.waitFor();
    expect(await old.count()).toBe(0);
    await page.close(); // or it would still poll when the agent ends
  });

  it('of a fleet judges its members, and misses no leader', async () => {
    const n1 = agent('n1', '--role', 'member', '--http', '127.0.0.1:0');
    const join = ['--role', 'member', '--join', await addressOf(n1)];
    const [n2] = ['n2', 'n3'].map((name) => agent(name, ...join));
    const page = await browser.open(`http://${String((await n1.line('http'))['address'])}/ui`);
    await page.getByText('OK. 3 of 3 members run.').waitFor();
    n2.kill('SIGKILL');
    await page.getByText('Degraded. 2 of 3 members run; failed: n2.').waitFor();
    await page.getByText('Seen as failed: n2').waitFor();
    expect(await page.locator('body').innerText()).not.toMatch(/vote|quorum|lead/i);
    expect(await accessibilityFaults(page)).toEqual([]);
    await page.close(); // or it would still poll when the agents end
  });

  it('has a mark for each run, and asks for them only after a run', async () => {
    const markup = '<img src=x onerror=alert(1)>';
    await using node = await createNode({
      cluster: `marks-${process.pid}`,
      name: 'n1',
      voters: ['n1'],
      bind: '127.0.0.1:0',
      logger: silentLogger,
    });
    let runs = 0;
    void node.schedule('backup', '0 0 29 2 *', () => {
      if ((runs += 1) === 1) throw new Error(markup);
    });
    const run = async () => {
      const ended = new Promise((done) => node.on('run', done));
      await vi.waitFor(() => node.runSchedule('backup'), SOON);
      await ended;
    };
    const { http } = await serveAdmin(node, {
      http: '127.0.0.1:0',
      socket: `${browser.dir()}/n1.sock`,
    });
    await run();
    const url = `http://${http}/ui`;
    const page = await browser.open(url, { viewport: PHONE, hasTouch: true });
    const marks = page.getByRole('radiogroup', { name: 'Last runs of backup' }).getByRole('radio');
    const told = page.locator('.runs p').first();
    await marks.waitFor();
    let questions = 0;
    page.on('request', (sent) => (questions += Number(sent.url().includes('history?name='))));
    // These take longer than the rest between two questions.
    for (let i = 0; i < 4; i += 1) await page.waitForResponse(/status$/);
    expect(questions).toBe(0);
    await run();
    await told.getByText(/on n1: run done after \d/).waitFor();
    expect([await marks.count(), questions]).toEqual([2, 1]);
    await marks.first().tap();
    await told.getByText(markup).waitFor();
    await page.keyboard.press('ArrowRight');
    await told.getByText('run done').waitFor();
    expect(await overflows(page)).toBe(false);
    expect(await accessibilityFaults(page)).toEqual([]);

    // Twelve newer runs lie behind many changes of leader, and a slow member misses one question.
    const { entries } = await node.history({ name: 'backup' });
    const done = entries.findLast(({ kind }) => kind === 'run');
    const later = [
      ...Array.from({ length: 12 }, (_, i) => ({ ...done, attempt: i + 2, text: `later ${i}` })),
      ...Array.from({ length: 40 }, () => entries.find(({ kind }) => kind === 'leader')),
    ];
    const slow = ['n1'];
    await page.route(/history\?name=/, (route) => {
      const limit = Number(new URL(route.request().url()).searchParams.get('limit'));
      const missing = limit > later.length ? slow.splice(0) : slow;
      return route.fulfill({ json: { entries: later.slice(-limit), missing } });
    });
    await run();
    const doubt = page.getByText('Runs on n1 may be missing.');
    await doubt.waitFor();
    expect(await marks.count()).toBe(12);
    expect(await page.locator(':focus:checked').getAttribute('title')).toContain('run done');
    await page.keyboard.press('Tab');
    await told.getByText('later 11').waitFor();
    await doubt.waitFor({ state: 'detached' });

    const happened = page.getByRole('region', { name: 'What happened' });
    await happened.getByText('n1 · started').first().waitFor();
    await happened.getByRole('button', { name: 'Trouble only' }).click();
    await happened.getByText('n1 · started').first().waitFor({ state: 'detached' });
    await happened.getByText(markup).first().waitFor();

    await page.route(/history\?/, () => {});
    await page.reload();
    await page.getByText('Reading its runs…').waitFor();
    await page.getByText('Reading the history…').waitFor();
    await page.close(); // or its next request fails when the node closes
  });

  it("of an observer has the others' elections, and says what it does not know", async () => {
    const names = ['writer', 'meters/2', 'meters/10'].flatMap((name) => ['--election', name]);
    const n1 = agent('n1', '--voters', 'n1', ...names);
    await n1.line('elected', { election: 'writer' });
    const join = ['--voters', 'n1', '--join', await addressOf(n1), '--http', '127.0.0.1:0'];
    const observer = agent('console', '--role', 'observer', ...join);
    // It follows them before anybody has opened the page.
    await observer.line('leader', { election: 'writer', leader: 'n1' });
    const url = `http://${String((await observer.line('http'))['address'])}/ui`;
    const page = await browser.open(url, { timezoneId: 'Asia/Tokyo', viewport: PHONE });
    const moment = page.getByRole('region', { name: /^At .* GMT\+9$/ });
    await moment.getByText('n1 leads').waitFor();
    const distributions = page.getByRole('table', { name: 'Distributions' });
    await distributions.getByRole('row', { name: /meters.*2.*n1 2/ }).waitFor();
    await page.getByText('the quorum needs its vote').waitFor();
    expect(await overflows(page)).toBe(false);
    n1.kill('SIGKILL');
    await moment.getByText('The leader is not known').waitFor();
    await page.getByText('Not known, because too few voters answer').waitFor();
    expect(await accessibilityFaults(page)).toEqual([]);
    await page.close(); // or its next request fails when the observer is ended
  });

  it('of the demo kills, pauses, cuts and heals, but not for another site', async () => {
    vi.stubEnv('BROWSER', 'no-such-browser');
    const demo = new Started(['demo', '--open', '--json', '--nodes', '3', '--preset', 'lan']);
    vi.unstubAllEnvs();
    const url = String((await demo.line('page'))['url']);
    const page = await browser.open(url, { expectedErrors: /net::ERR_/ });
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const leaderAfter = async (former: string | null): Promise<string> => {
      const name = page.locator('.process.is-leader b');
      await vi.waitFor(async () => expect(await name.textContent()).not.toBe(former), SOON);
      return (await name.textContent())!;
    };
    const follows = (name: string) =>
      page
        .getByTestId(`process-${name}`)
        .getByText(/follows/)
        .waitFor();

    const first = await leaderAfter(null);
    const action = JSON.stringify({ action: 'kill', target: first });
    const { origin } = new URL(url);
    const json = { 'content-type': 'application/json' };
    const post = async (headers: object, body = action) =>
      (await ask(`${url}/action`, 'POST', headers, body)).status;
    expect(await post(json)).toBe(403);
    expect(await post({ ...json, origin: 'http://other.example' })).toBe(403);
    expect(await post({ ...json, origin: 'http://127.0.0.1:1' })).toBe(403);
    expect(await post({ ...json, origin: 'http://other.example', host: 'other.example' })).toBe(
      403,
    );
    expect(await post({ origin, 'content-type': 'text/plain' })).toBe(415);
    expect(await post({ ...json, origin }, '{"action":"kill","target":"n9"}')).toBe(400);
    expect(await post({ ...json, origin }, 'null')).toBe(400);
    expect((await ask(`${url}/action`, 'OPTIONS')).headers).not.toHaveProperty(
      'access-control-allow-origin',
    );
    expect(new URL(url).hostname).toBe('127.0.0.1');
    expect(demo.lines.filter(({ event }) => event === 'action')).toEqual([]);

    await page.getByText('3 of 3 voters answer; 1 more machine may fail').first().waitFor();

    await press('Kill the leader');
    const second = await leaderAfter(first);
    await page.getByText(`${first} is killed`).waitFor();
    await press(`Restart ${first}`);
    await follows(first);
    await press(`Pause ${second}`);
    const third = await leaderAfter(second);
    // The paused leader has not reported its loss yet.
    expect((await historyAt(url)).overlaps).toEqual([]);
    await press(`Resume ${second}`);
    await follows(second);
    await press(`Cut ${third}`);
    await leaderAfter(third);
    await press(`Heal ${third}`);
    await follows(third);
    await page.getByText('OK.').waitFor();
    expect(await accessibilityFaults(page)).toEqual([]);

    const { failovers, overlaps } = await historyAt(url);
    expect(overlaps).toEqual([]);
    expect(failovers.flatMap(({ cause }) => cause?.kind ?? [])).toEqual(
      expect.arrayContaining(['down', 'paused', 'cut']),
    );
    await page.setViewportSize(PHONE);
    await vi.waitFor(async () => expect(await overflows(page)).toBe(false), SOON);
    demo.kill('SIGTERM');
    expect(await demo.line('summary')).toMatchObject({ promisesHeld: true });
    await page.getByText('The demo has ended').waitFor();
  });
});
