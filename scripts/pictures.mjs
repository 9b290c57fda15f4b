// npm run pictures renews the manual's pictures: the charts, and the screenshot of the built playground.
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';
import { writePage } from '../bench/page/write.ts';

const FIND = 'command -v chromium || command -v chromium-browser || command -v google-chrome';
const executablePath =
  process.env.CHROMIUM ?? spawnSync('sh', ['-c', FIND], { encoding: 'utf8' }).stdout.trim();
if (executablePath === '') throw new Error('install chromium, or set CHROMIUM');
if (spawnSync('pngquant', ['--version']).status !== 0) throw new Error('install pngquant');

const FORWARD = 'Fast-forward 10 seconds';
// The replay takes back the time that has passed before the pause, so each run gives one picture.
const CLICKS = ['Pause time', 'Replay the faults', FORWARD, 'Split off', FORWARD];

writePage();
const browser = await chromium.launch({
  executablePath,
  args: ['--disable-gpu', '--disable-quic'],
});
try {
  const page = await browser.newPage({ viewport: { width: 1200, height: 856 } });
  await page.goto(pathToFileURL('dist/web/index.html').href);
  for (const name of CLICKS) {
    await page.getByRole('button', { name, exact: true }).click();
    await page.locator('[aria-busy=false]').waitFor();
  }
  await page.mouse.move(0, 0);
  const input = await page.screenshot({ animations: 'disabled' });
  // The picture is part of the package, and a palette saves two thirds of its size.
  writeFileSync('docs/images/page.png', execFileSync('pngquant', ['--nofs', '-'], { input }));
} finally {
  await browser.close();
}
