// A website on another origin that shows Weir's frames, and a node with a channel for it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

export const NARROW = { viewport: { width: 320, height: 640 } };

export class Town {
  static async start() {
    const town = new Town();
    town.cluster = await Cluster.start(`${SMALL}media.ladder = none\n`, undefined, 1);
    [town.node] = town.cluster.nodes;
    town.browser = await launch();
    town.council = await uploader(town.cluster, 'clerk');
    await town.council.must('PUT', '/settings', { shown_name: 'Council Chamber' });
    return town;
  }

  async stop() {
    await this.browser?.close();
    await this.cluster.stop();
  }

  /** Publishes a video, and resolves with its id. */
  async publish(title, seconds, audience = 'public') {
    const words = `-f lavfi -i testsrc2=size=160x90:rate=5 -t ${seconds} ${H264}`;
    const film = await makeFile(this.cluster.dir, `${title.replace(/\W/g, '')}.mp4`, words);
    const id = await this.council.send(film, { metadata: { title } });
    await this.council.ended(id);
    await this.council.must('PUT', `/audience/${id}`, { audience });
    return id;
  }

  open(t, person, path, options) {
    return openAs(t, this.browser, this.node, person, path, options);
  }

  /** The code that Share offers on a page. */
  async sharedCode(t, path, title = '') {
    const page = await this.open(t, undefined, path);
    await page.use('Share');
    const field = page.getByLabel('Embed code', { exact: true });
    await until('the title', async () => (await field.inputValue()).includes(title));
    const code = await field.inputValue();
    await page.close();
    return code;
  }

  /** Resolves with the URL of a page that has the code. 127.0.0.2 is another site than Weir's. */
  async website(t, code, host = '127.0.0.2') {
    const html = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Town</title>
      <meta name="viewport" content="width=device-width"><body style="margin:0">
      <main><h1>Meetings</h1>${code}</main>`;
    const server = createServer((_, response) =>
      response.setHeader('content-type', 'text/html').end(html),
    ).listen(0, host);
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
    await once(server, 'listening');
    return `http://${host}:${server.address().port}`;
  }

  /** A visitor opens such a page. */
  async visit(t, code, options = NARROW) {
    const http = await this.website(t, code);
    const page = await openAs(t, this.browser, { http }, undefined, '/', options);
    return { page, frame: await frameOf(page) };
  }
}

export async function frameOf(page) {
  return (await page.locator('iframe').elementHandle()).contentFrame();
}

/** Resolves with the second at which the frame's video has begun to play. */
export async function playsFrom(frame) {
  const start = () => {
    const played = document.querySelector('video')?.played;
    return played?.length > 0 && [played.start(played.length - 1)];
  };
  return (await until('the video plays', () => frame.evaluate(start)))[0];
}

export function seek(frame, seconds) {
  return frame.evaluate((to) => (document.querySelector('video').currentTime = to), seconds);
}

/** Runs axe in the frame, also on the messages that stand in the player's place. */
export async function inspectFrame(frame, name) {
  const page = frame.page();
  const view = {
    evaluate: (code) => frame.evaluate(code),
    emulateMedia: (media) => page.emulateMedia(media),
    screenshot: (options) => page.locator('iframe').screenshot(options),
  };
  await inspect(view, name);
  const { violations } = await frame.evaluate(() =>
    globalThis.axe.run({ exclude: ['.player:not(.still)'] }, { resultTypes: ['violations'] }),
  );
  assert.deepEqual(
    violations.map((v) => `${v.id}: ${v.nodes[0].html}`),
    [],
  );
}

/** Each one is wholly within the frame, and nothing lies over it. */
export async function assertReadable(...locators) {
  const isReadable = (element) => {
    const { left, right, top, bottom } = element.getBoundingClientRect();
    const isInside = left >= 0 && top >= 0 && right <= innerWidth && bottom <= innerHeight + 1;
    const isOnTop = (share) =>
      element.contains(
        document.elementFromPoint(left + (right - left) * share, (top + bottom) / 2),
      );
    return isInside && [0.1, 0.5, 0.9].every(isOnTop);
  };
  for (const locator of locators) {
    await until(`${locator} is readable`, () => locator.evaluate(isReadable));
  }
}
