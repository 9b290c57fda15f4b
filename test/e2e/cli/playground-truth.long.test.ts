import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { loadScenario } from '../../../sim/harness/files.ts';
import { lacksBrowser, overflows, useBrowser } from '../../support/browser.ts';
import { ROOT } from '../../support/source.ts';

const sim = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [join(ROOT, 'dist/cli/main.js'), 'sim', ...args]))
    .stdout;
const button = (page: Page, name: string | RegExp) =>
  page.getByRole('button', { name, exact: true });

describe.skipIf(lacksBrowser)('the playground and the reports', { timeout: 120_000 }, () => {
  const browser = useBrowser();
  let files = 0;
  const fileOf = (ending: string): string => join(browser.dir(), `${(files += 1)}.${ending}`);
  function scenario(json: object): string {
    const file = fileOf('json');
    writeFileSync(file, JSON.stringify(json));
    return file;
  }
  async function open(args: string[], options = {}): Promise<Page> {
    const file = fileOf('html');
    await sim(...args, '--html', file, ...(args[0] === 'play' ? ['--no-open'] : []));
    return browser.open(file, options);
  }
  const skip = (page: Page) => button(page, 'Fast-forward 10 seconds').click();

  it("count a witness for the side of the naive loop's store", async () => {
    // Without the scenario's own crashes, which would race with the clicks.
    const file = scenario({ ...loadScenario('two-nodes-and-a-witness').json, steps: [] });
    const split = await open(['play', file]);
    await split
      .getByText(/^n\d leads$/)
      .first()
      .waitFor();
    await button(split, /^Split/).click();
    await split.getByText(/Naive loop: two leaders for/).waitFor();
    await split.getByText('Bellwether: no split brain').waitFor();

    const cut = await open(['play', file]);
    await cut
      .getByText(/^n\d leads$/)
      .first()
      .waitFor();
    await button(cut, /^Cut.* n1.*n2/).press('Enter');
    await skip(cut);
    await cut.getByRole('region', { name: /^At [1-9]\d\./ }).waitFor();
    await cut.getByText('Naive loop: no split brain').waitFor();
  });

  it('give the last leader no end that the run does not show', async () => {
    const steps = [{ at: '5s', do: 'isolate', node: 'leader', for: '4s' }];
    const page = await open(['run', scenario({ nodes: 3, duration: '12s', steps })]);
    const titles = page.locator('title', { hasText: ' leads in term ' });
    await titles.first().waitFor({ state: 'attached' });
    const endless = (await titles.allTextContents()).filter((text) => !text.includes(' to '));
    expect(endless).toEqual(Array(2).fill(expect.stringMatching(/from [\d.]+ s$/)));
  });

  it('export a scenario of members only that passes', async () => {
    const page = await open(['play', scenario({ nodes: 4, role: 'member', duration: '5s' })]);
    await button(page, 'n2').click();
    await button(page, /^Kill/).click();
    await button(page, 'Export').click();
    await page.getByRole('dialog').getByText('Passed').waitFor();
    const exported = JSON.parse(await page.locator('dialog pre').innerText());
    expect(exported.steps).toMatchObject([{ node: 'n2' }]);
    expect(await sim('run', scenario(exported))).toContain('PASS');
  });

  it('keep a played run on Back from its report, and ask before a reload', async () => {
    const page = await open(['play'], { expectedDialog: 'beforeunload' });
    await page
      .getByText(/^n\d leads$/)
      .first()
      .waitFor();
    await button(page, /^Kill/).click();
    await button(page, 'Export').click();
    await button(page, 'Show its report').click();
    await page.getByRole('region', { name: 'Run it again' }).waitFor();
    await page.goBack();
    await button(page, 'Export').waitFor();
    const asked = page.waitForEvent('dialog');
    await page.evaluate('setTimeout(() => location.reload())');
    expect((await asked).type()).toBe('beforeunload');
    await button(page, 'Export').click();
    expect(await page.locator('dialog pre').innerText()).toMatch(/"do":"(kill|crash)"/);
  });

  it('keep the theme over a reload, which asks nothing if nothing was played', async () => {
    const page = await open(['play'], { colorScheme: 'light' });
    await button(page, 'Use the dark theme').click();
    await page.reload();
    await button(page, 'Use the light theme').waitFor();
    expect(await page.evaluate('document.documentElement.dataset.theme')).toBe('dark');
  });

  it('play the run that `sim run` gives with a seed', async () => {
    const { traceHash } = JSON.parse(await sim('run', 'two-racks', '--seed', '18', '--json'));
    const page = await open(['play', 'two-racks', '--seed', '18']);
    await button(page, 'Export').click();
    expect(await page.getByTestId('trace-hash').innerText()).toBe(traceHash);
  });

  it('play the random faults of a seed as `sim run` does', async () => {
    const failoversIn = (page: Page) => page.getByRole('region', { name: 'Failovers' }).innerText();
    const expected = await failoversIn(await open(['run', '--seed', '18']));
    const page = await open(['play', '--seed', '18']);
    await button(page, 'Export').click();
    await button(page, 'Show its report').click();
    await page.getByRole('region', { name: 'Run it again' }).waitFor();
    expect(expected).toContain('→');
    expect(await failoversIn(page)).toBe(expected);
  });

  it.each([1280, 360])('tell long names and their racks apart at %i px', async (width) => {
    const nodes = ['fra1-01', 'fra1-02', 'ams3-01', 'ams3-02', 'ams3-03'].map((part) => ({
      name: `scheduler-prod-${part}.example.net`,
      group: part.startsWith('fra') ? 'rack-a' : 'rack-b',
    }));
    const page = await open(['play', scenario({ nodes })], { viewport: { width, height: 800 } });
    await page.locator('.sightings').waitFor();
    const textsOf = (selector: string) =>
      page.evaluate<string[]>(
        `[...document.querySelectorAll('${selector}')].map((one) => one.lastChild.textContent)`,
      );
    expect(new Set(await textsOf('.map .caption')).size).toBe(5 + 2);
    const heads = await textsOf('.sightings thead th:not(.belief)');
    expect(new Set(heads).size).toBe(5);
    expect(Math.max(...heads.map(({ length }) => length))).toBeLessThanOrEqual(10);
    const lanes = (await textsOf('.lane .lane-name')).map((text) => text.split(' · '));
    expect(new Set(lanes.map(([name]) => name)).size).toBe(5);
    expect(lanes.map(([, rack]) => rack?.at(-1)).join('')).toBe('aabbb');
    expect(await overflows(page)).toBe(false);
  });
});
