// Makes a browser slow at random, so that a test that does not wait for the page fails.
import { sleep } from './cluster.mjs';

/** Runs in the page. Chat messages keep their order. */
function delayInPage(mostMs) {
  const { fetch, setTimeout, requestAnimationFrame } = globalThis;
  const pause = (ms) => new Promise((done) => setTimeout(done, Math.random() * ms));
  globalThis.fetch = async (url, options) => {
    if (!String(url).includes('/api/')) return fetch(url, options);
    await pause(mostMs / 2);
    const answer = await fetch(url, options);
    await pause(mostMs / 2);
    return answer;
  };
  globalThis.requestAnimationFrame = (draw) =>
    requestAnimationFrame((time) => void pause(mostMs / 4).then(() => draw(time)));
  const { set } = Object.getOwnPropertyDescriptor(WebSocket.prototype, 'onmessage');
  Object.defineProperty(WebSocket.prototype, 'onmessage', {
    set(receive) {
      let earlier;
      const receiveLater = (message) => {
        earlier = Promise.all([earlier, pause(mostMs)]).then(() => receive(message));
      };
      set.call(this, this.url.endsWith('/chat') ? receiveLater : receive);
    },
  });
}

/** Delays scripts, API requests, chat messages and animation frames by up to `mostMs`. */
export async function addDelays(context, mostMs) {
  await context.addInitScript(delayInPage, mostMs);
  await context.route('**/assets/*.js', async (route) => {
    await sleep(Math.random() * mostMs);
    await route.fallback();
  });
}
