// The page's main paths in Debian's Firefox ESR.
import { WAIT_LIMIT_MS } from '../lib/browser.mjs';
import { startFirefox } from '../lib/firefox.mjs';
import { testMainPaths } from './paths.mjs';

const ARROWS = { '←': 'ArrowLeft', '↑': 'ArrowUp', '→': 'ArrowRight', '↓': 'ArrowDown' };

testMainPaths(async () => {
  const firefox = await startFirefox();
  const page = await firefox.newPage();
  page.setDefaultTimeout(WAIT_LIMIT_MS);
  await page.setViewport({ width: 1024, height: 700 });
  let frame = page;
  return {
    async open(url) {
      frame = page;
      await page.goto(url);
    },
    async enterFrame() {
      frame = await page.waitForFrame((one) => one.parentFrame() !== null);
    },
    evaluate: (fn, ...args) => frame.evaluate(fn, ...args),
    async type(text) {
      for (const c of text)
        await (c in ARROWS ? page.keyboard.press(ARROWS[c]) : page.keyboard.type(c));
    },
    close: () => firefox.close(),
  };
});
