import { accessSync, constants, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Browser, type BrowserContextOptions, type Page, chromium } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';

function findChromium(): string | undefined {
  const isProgram = (file: string): boolean => {
    try {
      accessSync(file, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  };
  const onPath = (process.env['PATH'] ?? '')
    .split(delimiter)
    .flatMap((dir) => ['chromium', 'chromium-browser', 'google-chrome'].map((n) => join(dir, n)));
  return process.env['CHROMIUM'] ?? onPath.find(isProgram);
}

const executablePath = findChromium();

/** For `describe.skipIf`. */
export const lacksBrowser = executablePath === undefined;

interface OpenOptions extends BrowserContextOptions {
  /** Console errors that the test causes on purpose, such as a lost connection. */
  readonly expectedErrors?: RegExp;
  /** The type of a dialog that the test causes on purpose. It is dismissed. */
  readonly expectedDialog?: string;
  /** A script that runs before those of the page. */
  readonly before?: string;
}

export interface TestBrowser {
  /** A folder that lasts as long as the browser. */
  readonly dir: () => string;
  /**
   * Opens a file or a URL. The test fails if the page logs an error or a warning, throws, opens a
   * dialog, or requests anything but itself and, over HTTP, its own origin.
   */
  readonly open: (fileOrUrl: string, options?: OpenOptions) => Promise<Page>;
}

/** One Chromium for the tests of a file or a `describe`. Set `CHROMIUM` if it is not on the PATH. */
export function useBrowser(): TestBrowser {
  let browser: Browser | undefined;
  let dir = '';
  beforeAll(async () => {
    if (executablePath === undefined) throw new Error('install chromium, or set CHROMIUM');
    dir = mkdtempSync(join(tmpdir(), 'bw-scratch-page-'));
    browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-quic'] });
  });
  afterAll(async () => {
    await browser?.close();
    if (dir !== '') rmSync(dir, { recursive: true, force: true });
  });
  return {
    dir: () => dir,
    open: async (fileOrUrl, { expectedErrors, expectedDialog, before, ...options } = {}) => {
      const url = /^(https?|file):/.test(fileOrUrl) ? new URL(fileOrUrl) : pathToFileURL(fileOrUrl);
      const viewport = { width: 1280, height: 900 };
      const context = await browser!.newContext({ viewport, ...options });
      const page = await context.newPage();
      page.setDefaultTimeout(15_000);
      if (before !== undefined) await page.addInitScript(before);
      const problems: string[] = [];
      page.on('console', (message) => {
        const isBad = message.type() === 'error' || message.type() === 'warning';
        if (isBad && expectedErrors?.test(message.text()) !== true) problems.push(message.text());
      });
      page.on('pageerror', (error) => problems.push(error.stack ?? error.message));
      page.on('dialog', (dialog) => {
        if (dialog.type() !== expectedDialog) problems.push(`a dialog: ${dialog.message()}`);
        void dialog.dismiss();
      });
      page.on('request', (request) => {
        const asked = new URL(request.url());
        const isOwn =
          url.protocol === 'file:' ? asked.pathname === url.pathname : asked.origin === url.origin;
        if (!isOwn && asked.protocol !== 'blob:') problems.push(`a request for ${asked.href}`);
      });
      onTestFinished(async () => {
        await context.close();
        expect(problems).toEqual([]);
      });
      await page.goto(url.href);
      return page;
    },
  };
}

interface AxeViolation {
  readonly id: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

/** What axe-core finds in the page as it is now, in the light and in the dark theme. */
export async function accessibilityFaults(page: Page): Promise<string[]> {
  // The page's policy forbids other scripts, but not what the browser's debugger evaluates.
  await page.evaluate(
    readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'),
  );
  const faults: string[] = [];
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    const found = await page.evaluate<AxeViolation[]>(
      "axe.run({ resultTypes: ['violations'], preload: false }).then(({ violations }) => violations)",
    );
    for (const { id, nodes } of found)
      for (const { html, failureSummary } of nodes)
        faults.push(`${colorScheme}, ${id}: ${html} ${failureSummary}`);
  }
  return faults;
}

/** Whether the page is wider than the window, so that a phone would scroll sideways. */
export const overflows = (page: Page): Promise<boolean> =>
  page.evaluate('document.documentElement.scrollWidth > document.documentElement.clientWidth');
