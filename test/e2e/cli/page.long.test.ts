import { execFile } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { accessibilityFaults, lacksBrowser, overflows, useBrowser } from '../../support/browser.ts';
import { ROOT } from '../../support/source.ts';

const PAGE = join(ROOT, 'dist/web/index.html');
const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };
const HOSTILE = `</script><script>alert(1)</script><!-- $& $' $\` <img src=x onerror=alert(2)>`;

function sim(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  return new Promise<{ code: number; out: string }>((resolve) => {
    const command = [join(ROOT, 'dist/cli/main.js'), 'sim', ...args];
    execFile(process.execPath, command, { env: { ...process.env, ...env } }, (error, out, err) =>
      resolve({ code: Number(error?.code ?? 0), out: out + err }),
    );
  });
}

const button = (page: Page, name: string | RegExp) =>
  page.getByRole('button', { name, exact: true });
const card = (page: Page, name: string | RegExp) => page.getByRole('region', { name });
const cursor = (page: Page) => page.getByRole('slider', { name: 'Time cursor' });
const cursorMs = async (page: Page) => Number(await cursor(page).getAttribute('aria-valuenow'));
const shows = (part: { innerText(): Promise<string> }) =>
  expect.poll(() => part.innerText(), { timeout: 10_000 });
const ticks = (page: Page) => page.locator('.tick-label').allTextContents();

it('the page has at most 1 MB, and the licences of its libraries', () => {
  expect(statSync(PAGE).size).toBeLessThanOrEqual(1_000_000);
  const notices = readFileSync(PAGE, 'utf8').split('</script>').at(-1);
  for (const name of ['preact', 'd3-time', 'lucide-preact', '@fontsource-variable/inter'])
    expect(notices).toMatch(new RegExp(`^${name} \\d`, 'm'));
});

describe.skipIf(lacksBrowser)('in a browser', { timeout: 120_000 }, () => {
  const browser = useBrowser();
  const fileOf = (name: string, content?: object | string): string => {
    const file = join(browser.dir(), name);
    if (content !== undefined)
      writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
    return file;
  };
  async function report(args: readonly string[], code = 0): Promise<string> {
    const file = fileOf(`${args.join('').replace(/\W/g, '').slice(-40)}.html`);
    expect(await sim(['run', ...args, '--html', file])).toMatchObject({ code });
    expect(statSync(file).size).toBeLessThanOrEqual(1_000_000);
    return file;
  }

  describe('a report', () => {
    it('shows a failover, why nobody led in it, and who saw whom', async () => {
      const page = await browser.open(await report(['picture-partition']));
      await shows(card(page, 'Failovers')).toMatch(
        /20\.000 s\s+n\d.→.n\d\s+n\d is cut off.*s\s+\d+ ms/,
      );
      expect(await cursor(page).textContent()).toMatch(/\d s · margin \d+ ms/);
      await shows(card(page, /^At /)).toMatch(/Nobody leads[^]*it lost its quorum/);

      await cursor(page).press('n');
      await shows(card(page, /^At /)).toMatch(/n\d leads/);
      await cursor(page).press('n');
      await expect.poll(() => cursorMs(page)).toBe(30_000);
      const [cutOff] = /n\d/.exec(await card(page, 'Failovers').innerText())!;
      expect(await page.getByRole('img', { name: `sees ${cutOff}: failed` }).count()).toBe(4);
      expect(await accessibilityFaults(page)).toEqual([]);
      await cursor(page).press('End');
      await expect.poll(() => page.getByRole('img', { name: /: alive/ }).count()).toBe(25);
    });

    it('draws the network at the cursor, and cuts off only a node without a quorum', async () => {
      const ring = await browser.open(await report(['ring']));
      await shows(card(ring, 'Network')).toContain('n1–n3, n1–n4, n2–n4, n2–n5 and n3–n5');
      expect(await ring.locator('.map .wire.cut').count()).toBe(5);
      expect(await ring.locator('.lane .kind-cut, .node.apart').count()).toBe(0);
      await cursor(ring).press('End');
      await shows(card(ring, 'Network')).toContain('All links work');

      const oneWay = await browser.open(await report(['one-way-link']));
      await shows(card(oneWay, 'Network')).toMatch(/Cut off from a quorum: n\d/);
      expect(await oneWay.locator('.map .wire.one-way').count()).toBe(2);
      expect(await oneWay.locator('.lane .kind-cut').count()).toBe(1);
    });

    it('follows the mouse, zooms and pans, and changes its theme', async () => {
      const page = await browser.open(await report(['crash-leader']), { colorScheme: 'dark' });
      const before = await cursorMs(page);
      await cursor(page).click({ position: { x: 200, y: 150 } });
      await expect.poll(() => cursorMs(page)).toBeLessThan(before);
      const whole = await ticks(page);
      await page.keyboard.down('Control');
      await page.mouse.wheel(0, -120);
      await page.keyboard.up('Control');
      await expect.poll(() => ticks(page)).not.toEqual(whole);
      const zoomed = await ticks(page);
      await cursor(page).press('Shift+ArrowRight');
      await expect.poll(() => ticks(page)).not.toEqual(zoomed);
      await button(page, 'Show all').click();
      await expect.poll(() => ticks(page)).toEqual(whole);

      const background = () => page.evaluate('getComputedStyle(document.body).backgroundColor');
      const dark = await background();
      await button(page, 'Use the light theme').click();
      expect(await background()).not.toBe(dark);
    });

    it('of the jobs workload fits a phone, and follows a tap and a pinch', async () => {
      const args = ['--seed', '2', '--workload', 'jobs', '--time', '20s'];
      const page = await browser.open(await report(args), PHONE);
      const before = await cursorMs(page);
      await cursor(page).tap({ position: { x: 300, y: 60 } });
      await expect.poll(() => cursorMs(page)).toBeGreaterThan(before);
      const whole = await ticks(page);
      const y = (await cursor(page).boundingBox())!.y + 60;
      const touch = await page.context().newCDPSession(page);
      for (const apart of [20, 50, 90]) {
        const touchPoints = [-1, 1].map((side, id) => ({ x: 200 + side * apart, y, id }));
        const type = apart === 20 ? 'touchStart' : 'touchMove';
        await touch.send('Input.dispatchTouchEvent', { type, touchPoints });
      }
      await expect.poll(() => ticks(page)).not.toContain(whole.at(0));
      expect(await overflows(page)).toBe(false);
    });

    it('of a seed that failed in a sweep opens at the violation', async () => {
      // No lease is safe with such a clock. The planted bug makes a worker write the report.
      const steps = [
        { at: '4s', do: 'handover', node: 'leader', to: 'n1' },
        { at: '5s', do: 'drift', node: 'n1', rate: '-50%' },
        { at: '8s', do: 'partition', sides: ['n1'] },
      ];
      const bug = ['--seeds', '1', '--mutant', 'no-drift'];
      const swarm = await sim(['sweep', fileOf('slow-clock.json', { steps }), ...bug]);
      const [, args] =
        /safety\.S1: .*\n.*\n +on a timeline: bellwether sim run (.*) --html seed-\d+\.html/.exec(
          swarm.out,
        )!;
      const page = await browser.open(await report(args!.split(' '), 1));
      await shows(page.getByRole('alert')).toMatch(/FAIL[^]*safety\.S/);
      await shows(card(page, /^At /)).toMatch(/Split brain[^]*safety\.S/);
      expect(await page.locator('.lane .overlap').count()).toBe(2);
    });

    it('shows names and groups, and brings the chart into view for a failover', async () => {
      const page = await browser.open(await report(['two-racks', '--seed', '3']), PHONE);
      await expect.poll(() => page.locator('.lane').last().textContent()).toContain('b2 · rack-b');
      await shows(card(page, 'Failovers')).toContain('b2');
      expect(await page.locator('.map .caption').allTextContents()).toContain('rack-b');
      const time = card(page, 'Failovers').getByRole('button').first();
      await time.scrollIntoViewIfNeeded();
      const top = async () => (await cursor(page).boundingBox())!.y;
      expect(await top()).toBeLessThan(0);
      await time.tap();
      await expect.poll(top).toBeGreaterThanOrEqual(0);
      expect(await accessibilityFaults(page)).toEqual([]);
      expect(await overflows(page)).toBe(false);
    });

    it('says that a run is outside the guarantees', async () => {
      const steps = [{ at: '4s', do: 'drift', node: 'n1', rate: '6%' }];
      const page = await browser.open(
        await report([fileOf('fast.json', { steps, duration: '5s' })]),
      );
      await shows(page.locator('.banner.tone-warn')).toContain(
        'PASS, but outside the guarantees (the clock of n1 runs 6% fast',
      );
    });

    it('keeps the texts of a scenario as text', async () => {
      const scenario = { question: HOSTILE, answer: HOSTILE.replace('`', ''), duration: '5s' };
      const page = await browser.open(
        await report([fileOf('$&.json', { ...scenario, steps: [] })]),
      );
      expect(await page.getByRole('heading', { level: 1 }).textContent()).toBe(HOSTILE);
      expect(await page.getByRole('status').textContent()).toContain(scenario.answer);
      expect(await page.locator('img').count()).toBe(0);
      await shows(card(page, 'Run it again')).toContain(`sim run '${fileOf('$&.json')}'`);
    });

    it('stays usable with 100 nodes', { tags: 'release' }, async () => {
      const scenario = {
        nodes: Array.from({ length: 100 }, () => ({})),
        steps: [{ at: '5s', do: 'partition', sides: [['leader', 'n50'], 'rest'], for: '4s' }],
        duration: '10s',
        expect: [{ measure: 'tenures', atLeast: 2 }],
      };
      const page = await browser.open(await report([fileOf('nodes.json', scenario)]));
      await expect.poll(() => page.locator('.lane').count()).toBe(100);
      expect(await page.locator('.lane').first().locator('.tenure').count()).toBe(1);
      expect((await cursor(page).boundingBox())!.height).toBeLessThan(900);
      await cursor(page).press('End');
      await shows(card(page, 'Who sees whom')).toMatch(/n1, n2 and 98 more: 100 alive; leader: n/);
    });

    it('stays usable with 1,000 terms', { tags: 'release' }, async () => {
      const scenario = {
        nodes: 3,
        steps: [{ at: '3s', every: '30ms', do: 'handover', node: 'leader' }],
        duration: '36s',
        expect: [{ measure: 'tenures', atLeast: 1_000 }],
      };
      const page = await browser.open(await report([fileOf('terms.json', scenario)]));
      await shows(card(page, 'Failovers')).toMatch(/1–8 of 1,\d{3}/);
      await page.getByLabel('Order of failovers').selectOption('Longest first');
      await card(page, 'Failovers').getByRole('cell').first().getByRole('button').click();
      await expect.poll(() => page.locator('.lane .tenure').count()).toBeLessThan(10);
      await shows(card(page, /^At /)).toMatch(/Nobody leads[^]*it handed over/);
    });
  });

  describe('a report of simulate()', () => {
    /** In a process of its own, as a user's script runs it. */
    async function simulated(options: string): Promise<string> {
      const html = fileOf('simulated.html');
      const entry = JSON.stringify(pathToFileURL(join(ROOT, 'dist/sim/index.js')));
      const script = `import { simulate } from ${entry};
        const hostile = ${JSON.stringify(HOSTILE)};
        await simulate({ html: ${JSON.stringify(html)}, ${options} });`;
      await promisify(execFile)(process.execPath, [fileOf('simulate.mjs', script)]);
      return html;
    }

    it('opens at the late write of an unsafe job, and keeps its errors as text', async () => {
      const page = await browser.open(
        await simulated(`scenario: 'pause-leader', job: async ({ signal, sleep, use }) => {
          while (!signal.aborted) await sleep(100), use.store.write(1);
          throw new Error(hostile);
        }`),
      );
      await shows(page.getByRole('alert')).toContain('FAIL');
      await shows(card(page, /^At /)).toMatch(/store accepts a write of n\d .*after one in term/);
      await shows(card(page, 'Events around the cursor')).toContain(`throws Error: ${HOSTILE}`);
      expect(await accessibilityFaults(page)).toEqual([]);
    });

    it('shows with an item only what its own job did', async () => {
      const page = await browser.open(
        await simulated(`items: ['a', 'b', 'c'],
          scenario: { nodes: 3, duration: '20s', steps: [{ at: '10s', do: 'pause', node: 'leader', for: '4s' }] },
          distribute: async (_, { signal, sleep, use }) => {
            while (!signal.aborted) await sleep(100), use.store.write(1);
          }`),
      );
      const marks = page.locator('.lane .kind-job, .flag.problem');
      await expect.poll(() => marks.count()).toBeGreaterThan(0);
      await page.getByLabel('Election', { exact: true }).selectOption('items/b');
      await expect.poll(() => marks.count()).toBe(0);
    });

    it('stays usable with 1,000 elections', { tags: 'release' }, async () => {
      const page = await browser.open(
        await simulated(`resources: {},
          scenario: { nodes: 3, duration: '8s', steps: [{ at: '5s', do: 'crash', node: 'leader' }] },
          items: Array.from({ length: 1000 }, (_, i) => i === 777 ? '</script><b>$&' : 'item-' + i),
          distribute: (_, { signal, sleep }) => sleep(60_000, { signal })`),
      );
      const choices = page.getByLabel('Election', { exact: true }).locator('option');
      await expect.poll(() => choices.count()).toBe(1_000);
      await page.getByLabel('Find an election').fill('script');
      await expect
        .poll(() => choices.allTextContents())
        .toEqual([expect.stringContaining('</script><b>$&')]);
      await cursor(page).press('End');
      await shows(card(page, /^At /)).toMatch(/n\d leads/);
    });
  });

  describe('the playground', () => {
    /** Clicks, and waits until the simulator has caught up. */
    async function click(page: Page, name: string | RegExp): Promise<void> {
      await button(page, name).click();
      await page.locator('[aria-busy=false]').waitFor();
    }
    const undoable = (page: Page) => page.getByLabel('Faults to undo').getByRole('listitem');

    it('runs in a browser that lacks the methods of ES2026', async () => {
      const before = `delete Error.isError;
        for (const { prototype } of [Map, WeakMap]) {
          delete prototype.getOrInsert;
          delete prototype.getOrInsertComputed;
        }`;
      const page = await browser.open(PAGE, { before });
      await shows(page.getByRole('timer')).toMatch(/^3\.[1-9]|^[4-9]/);
      await click(page, 'Pause time');
      await click(page, 'Kill');
      await click(page, 'Fast-forward 10 seconds');
      await shows(card(page, 'Failovers')).toContain('→');
      const uses = `[new Map([[1, 2]]).getOrInsert(1, 3), new Map().getOrInsertComputed(4, (key) => key + 1),
        new WeakMap().getOrInsert({}, 6), Error.isError(new RangeError()), Error.isError({})]`;
      expect(await page.evaluate(uses)).toEqual([2, 5, 6, true, false]);
    });

    it('exports what was clicked, and the command line gets the same trace', async () => {
      const page = await browser.open(PAGE);
      await shows(page.getByRole('timer')).toMatch(/^3\.[1-9]|^[4-9]/);
      await click(page, 'Pause time');
      for (const [fault, undo] of [
        ['Kill', /^Start: /],
        ['Pause the process', /^Resume: /],
        ['Split off', /^Heal: /],
        ['Cut the link n1–n2', /^Heal: link n1–n2/],
      ] as const) {
        await click(page, fault);
        await click(page, 'Fast-forward 10 seconds');
        await click(page, undo);
        expect(await undoable(page).count()).toBe(0);
        await click(page, 'Step to the next event');
      }
      await button(page, /^n4/).press('Enter');
      await click(page, 'Skew the clock');
      await click(page, '5% slow');
      await shows(undoable(page)).toContain('the clock of n4 runs 5% slow');
      const failovers = await card(page, 'Failovers').innerText();
      expect(failovers.match(/→/g)).toHaveLength(3);

      await button(page, /^n3/).press('Enter');
      await click(page, /^Degrade/);
      await page.getByLabel('Loss in %').fill('2.5');
      expect(await accessibilityFaults(page)).toEqual([]);
      await click(page, 'All links of n3');
      await shows(undoable(page).last()).toContain('n3 has 300 ms of delay and 2.5% loss each way');

      await click(page, 'Export');
      const traceHash = await page.getByTestId('trace-hash').innerText();
      expect(await accessibilityFaults(page)).toEqual([]);
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        click(page, /^Download/),
      ]);
      const file = fileOf(download.suggestedFilename());
      await download.saveAs(file);
      const html = fileOf('replayed.html');
      const { out } = await sim(['run', file, '--json', '--html', html]);
      expect(JSON.parse(out.split('\n')[0]!)).toMatchObject({
        verdict: 'pass',
        steps: 7,
        traceHash,
      });
      expect(await card(await browser.open(html), 'Failovers').innerText()).toBe(failovers);
    });

    it('shows the two leaders of the naive loop under the same fault, on a phone', async () => {
      const page = await browser.open(PAGE, PHONE);
      await click(page, 'Pause time');
      await page.getByLabel('Load a scenario').selectOption('picture-partition');
      await shows(page.getByRole('heading', { level: 1 })).toContain('The leader is cut off');
      await click(page, 'Pause time');
      await click(page, 'Fast-forward 10 seconds');
      expect(await page.locator('.overlap').count()).toBe(0);
      await page.getByRole('switch').check();
      await expect.poll(() => page.locator('.lane .overlap').count()).toBe(2);
      await shows(page.locator('main')).toMatch(
        /Bellwether: no split brain\s+Naive loop: two leaders/,
      );
      expect(await accessibilityFaults(page)).toEqual([]);
      expect(await overflows(page)).toBe(false);
    });

    async function paused(scenario?: object): Promise<Page> {
      const page = await browser.open(PAGE);
      if (scenario !== undefined) {
        await page.locator('input[type=file]').setInputFiles(fileOf('loaded.json', scenario));
        await page
          .getByRole('heading', { name: 'Does the cluster survive these faults?' })
          .waitFor();
      }
      await click(page, 'Pause time');
      await page.locator('.node.leader').waitFor();
      return page;
    }

    it('exports two leaders as a failure after a replay, with a command that runs as pasted', async () => {
      const page = await paused({ name: "Two sites & a witness: Tom's /", duration: '1s' });
      for (const name of ['Skew the clock', /^Half speed/, 'Split off', 'Fast-forward 10 seconds'])
        await click(page, name);
      const [, length] = /Bellwether: two leaders for (.*)/.exec(
        await page.locator('main').innerText(),
      )!;
      await click(page, 'Replay the faults');
      await click(page, 'Export');
      await shows(page.getByRole('dialog')).toContain('Failed, but outside the guarantees');
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        click(page, /^Download/),
      ]);
      await download.saveAs(fileOf(download.suggestedFilename()));
      const script = `bellwether() { "$NODE" "$MAIN" "$@"; }\n${await page.locator('dialog .command').innerText()}`;
      const env = { NODE: process.execPath, MAIN: join(ROOT, 'dist/cli/main.js') };
      await expect(
        promisify(execFile)('/bin/sh', ['-c', script], { cwd: browser.dir(), env }),
      ).rejects.toMatchObject({ code: 1, stdout: expect.stringContaining('two leaders for') });
      await button(page, 'Show its report').click();
      await shows(page.locator('.stats')).toMatch(new RegExp(`Two leaders\\s+${length}`, 'i'));
    });

    it('gives the naive loop no green badge for a fault that it was spared', async () => {
      const page = await paused();
      await click(page, /^Degrade/);
      await click(page, /^All links of/);
      await shows(page.locator('.badge.tone-plain')).toBe(
        'Naive loop: not compared under delay or loss',
      );
    });

    it('gives Bellwether no green badge with a clock beyond the limit', async () => {
      const page = await paused();
      for (const name of ['Skew the clock', /^Half speed/]) await click(page, name);
      await shows(page.locator('.badge.tone-plain')).toBe('Bellwether: outside the guarantees');
    });

    it('loads nothing by an arrow key, and asks before it discards a run', async () => {
      const page = await paused();
      const list = page.getByLabel('Load a scenario');
      await list.press('ArrowDown');
      await page.keyboard.press('Escape');
      await click(page, 'Kill');
      expect(await page.locator('.node').count()).toBe(5);
      await list.selectOption('two-racks');
      await page.getByRole('dialog').waitFor();
      expect(await accessibilityFaults(page)).toEqual([]);
      await click(page, 'Keep it');
      await shows(undoable(page)).toContain('is down');
      await list.selectOption('two-racks');
      await click(page, 'Discard it and load');
      await shows(page.getByRole('heading', { level: 1 })).toContain('two racks');
    });

    it('splits a group off once for a double click, and says what a click on a link heals', async () => {
      const nodes = ['a', 'a', 'a', 'b', 'b'].map((group) => ({ group }));
      const page = await paused({ nodes, duration: '1s' });
      expect(await accessibilityFaults(page)).toEqual([]);
      await click(page, 'b');
      await button(page, 'Split off').dblclick();
      await page.locator('[aria-busy=false]').waitFor();
      await expect
        .poll(() => undoable(page).allInnerTexts())
        .toEqual([expect.stringContaining('b is cut off from a')]);
      await click(page, 'b');
      expect(await button(page, 'Split off').isDisabled()).toBe(true);
      await button(page, 'Heal all 6 links that were cut with n1–n4').press('Enter');
      await expect.poll(() => undoable(page).count()).toBe(0);
      await button(page, 'Cut the link n1–n4').press('Enter');
      await button(page, 'Heal the link n1–n4').waitFor();
    });

    it('loads a file, and says what is wrong with one that is no scenario', async () => {
      const page = await browser.open(PAGE);
      const load = (name: string, content: object | string) =>
        page.locator('input[type=file]').setInputFiles(fileOf(name, content));
      await load('notes.txt', 'milk, eggs');
      await shows(page.getByRole('alert')).toMatch(
        /notes\.txt cannot be loaded[^]*a scenario is JSON/,
      );
      await load('wrong.json', { nodes: 3, steps: [{ do: 'crash', node: 'n9' }] });
      await shows(page.getByRole('alert')).toContain('steps.0: names a node that is not there');
      await load('good.json', { question: HOSTILE, nodes: 3, steps: [] });
      await shows(page.getByRole('heading', { level: 1 })).toBe(HOSTILE);
      expect(await page.getByRole('alert').count()).toBe(0);
      expect(await page.locator('.node').count()).toBe(3);
    });

    it('is written by `sim play`, also when no browser can be started', async () => {
      const env = { BROWSER: fileOf('no-such-browser'), TMPDIR: browser.dir() };
      const { code, out } = await sim(['play', 'even-split'], env);
      expect([code, out]).toEqual([0, expect.stringContaining('No browser could be started')]);
      const page = await browser.open(/file:\S+/.exec(out)![0]);
      await shows(page.locator('main')).toContain('even-split');
    });

    it('gives the golden traces the same hashes as Node.js does', { tags: 'release' }, async () => {
      const golden = JSON.parse(
        readFileSync(join(ROOT, 'test/golden/traces.json'), 'utf8'),
      ) as object;
      const page = await browser.open(PAGE);
      page.setDefaultTimeout(60_000);
      const hashes: Record<string, string> = {};
      for (const seed of Object.keys(golden)) {
        await page.getByLabel('Seed').fill(seed);
        await page.keyboard.press('Enter');
        hashes[seed] = await page.getByTestId('trace-hash').innerText();
        await button(page, 'Playground').press('Enter');
      }
      expect(hashes).toEqual(golden);
    });
  });
});
