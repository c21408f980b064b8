// The players that run in Chromium, on a page of another origin than the video's.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { launch } from '../../lib/browser.mjs';
import { top } from '../../lib/cluster.mjs';

const LIBRARIES = {
  native: undefined,
  'hls.js': 'clients/web/node_modules/hls.js/dist/hls.min.js',
  Shaka: 'tests/e2e/node_modules/shaka-player/dist/shaka-player.compiled.js',
  'video.js': 'tests/e2e/node_modules/video.js/dist/video.min.js',
};
const MODULES = ['/page.mjs', '/ear.mjs', '/marks.mjs'];

export const IN_BROWSER = Object.keys(LIBRARIES);

function serve({ url }, response) {
  const isModule = MODULES.includes(url);
  response.setHeader('Content-Type', isModule ? 'text/javascript' : 'text/html; charset=utf-8');
  if (isModule) response.end(readFileSync(new URL(`.${url}`, import.meta.url)));
  else response.end('<video crossorigin autoplay width="320" height="180"></video>');
}

/** Returns a function that starts a player, and resolves with the function that closes it. */
export async function startBrowser(t) {
  const server = createServer(serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const browser = await launch();
  t.after(async () => {
    await browser.close();
    server.close();
  });
  return async (viewing, url, wantsLowest) => {
    const take = {
      frame: (frame, lines) => viewing.see(frame, lines),
      tone: (tone) => viewing.hear(tone),
      error: (text) => viewing.errors.push(text),
      over: () => (viewing.isOver = true),
    };
    const page = await browser.newPage({ viewport: { width: 340, height: 200 } });
    await page.exposeFunction('report', (kind, ...values) => void take[kind](...values));
    await page.goto(`http://127.0.0.1:${server.address().port}/`);
    const library = LIBRARIES[viewing.player];
    if (library) await page.addScriptTag({ path: `${top}/${library}` });
    const start = async (words) => (await import('/page.mjs')).play(...words);
    await page.evaluate(start, [viewing.player, url, wantsLowest]);
    return () => page.close();
  };
}
