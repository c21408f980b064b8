// Another site's page steers a frame with the unmodified library player.js.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, WAIT_LIMIT_MS } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { studio } from '../lib/recording.mjs';
import { publish } from '../lib/stream.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

const LIBRARY = readFileSync(createRequire(import.meta.url).resolve('player.js'), 'utf8');
const SECONDS = 120;
let cluster, node, browser, server, website, council, film, meeting;

/** `heard` has all messages, and `events` what the library has reported. */
const pageWith = (src) => `<!doctype html><html lang="en"><title>Council</title>
  <script>heard = []; events = []; onmessage = (e) => heard.push(JSON.parse(e.data));</script>
  <main><h1>Meetings</h1>
  <iframe id="frame" title="Meeting" src="${src}" width="640" height="360" allow="autoplay">
  </iframe></main>`;

async function upload(channel, audience) {
  const id = await channel.send(film, { metadata: { title: 'Budget' } });
  await channel.ended(id);
  await channel.must('PUT', `/audience/${id}`, { audience });
  return id;
}

before(async () => {
  cluster = await Cluster.start('media.ladder = none', undefined, 1);
  [node] = cluster.nodes;
  council = await uploader(cluster, 'council');
  const words = `-f lavfi -i testsrc2=size=160x90:rate=5 -t ${SECONDS} ${H264}`;
  film = await makeFile(cluster.dir, 'film.mp4', words);
  meeting = await upload(council, 'public');
  server = createServer((request, response) => {
    response.writeHead(200, { 'content-type': 'text/html' });
    response.end(pageWith(node.http + request.url));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  website = `http://127.0.0.1:${server.address().port}`;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  server?.close();
  await cluster?.stop();
});

const wait = (what, isDone) => until(what, isDone, WAIT_LIMIT_MS);

class Website {
  /** Resolves after the frame's `load` event. The person is logged in only in pop-ups. */
  static async open(t, path, { person, script } = {}) {
    const site = new Website();
    site.page = await openAs(t, browser, node, person, '/healthz');
    if (script) await site.page.addInitScript(script);
    await site.page.goto(`${website}/embed/${path}`);
    site.frame = site.page.frames()[1];
    return site;
  }

  static withLibrary(t, path, person) {
    const script = `if (origin === '${website}') { ${LIBRARY}
      addEventListener('DOMContentLoaded', () => {
        player = new playerjs.Player('frame');
        for (const name of [...playerjs.EVENTS.all(), 'live', 'offline'])
          player.on(name, (value) => events.push({ name, value }));
      }); }`;
    return Website.open(t, path, { person, script });
  }

  call(method, value) {
    return this.page.evaluate(([m, v]) => globalThis.player[m](v), [method, value]);
  }

  get(method) {
    return this.page.evaluate((m) => new Promise((done) => globalThis.player[m](done)), method);
  }

  /** Without the library. */
  post(method, value, listener) {
    const text = JSON.stringify({ context: 'player.js', method, value, listener });
    return this.page.evaluate((data) => globalThis.frames[0].postMessage(data, '*'), text);
  }

  heard() {
    return this.page.evaluate(() => globalThis.heard);
  }

  /** Waits for an event, and forgets it and earlier ones of its name. */
  next(name, fits = () => true) {
    const take = (wanted) => {
      const at = globalThis.events.findIndex((event) => event.name === wanted);
      return at >= 0 && globalThis.events.splice(at, 1)[0];
    };
    return wait(name, async () => {
      for (let event; (event = await this.page.evaluate(take, name));) {
        if (fits(event.value)) return event;
      }
      return false;
    });
  }

  video() {
    return this.frame.evaluate(() => {
      const { paused, muted, volume, currentTime } = document.querySelector('video') ?? {};
      return { paused, muted, volume, currentTime };
    });
  }

  async playsOn(seconds = 1) {
    const start = await wait('video', async () => (await this.video()).currentTime);
    await wait('progress', async () => (await this.video()).currentTime > start + seconds);
  }

  /** Whether the frame sends anything, or obeys, while its video plays on. */
  async isSilent() {
    await this.page.evaluate(() => (globalThis.heard = []));
    await this.post('addEventListener', 'timeupdate');
    await this.post('addEventListener', 'ready');
    await this.post('getCurrentTime');
    await this.playsOn();
    return (await this.heard()).length === 0;
  }

  async assertIgnored() {
    await this.post('mute');
    await this.post('pause');
    assert.ok(await this.isSilent());
    assert.equal((await this.video()).muted, false);
  }
}

test('a page starts a waiting recording, steers it and hears its end', async (t) => {
  const site = await Website.withLibrary(t, `council/${meeting}?autoplay=0`);
  const { value: ready } = await site.next('ready');
  assert.equal(ready.src, `${node.http}/embed/council/${meeting}?autoplay=0`);
  const all = await site.page.evaluate(() => {
    const { METHODS, EVENTS } = globalThis.playerjs;
    return { methods: METHODS.all(), events: [...EVENTS.all(), 'live', 'offline'] };
  });
  assert.deepEqual(ready.methods.sort(), all.methods.sort());
  assert.deepEqual(ready.events.sort(), all.events.sort());
  assert.equal(Math.round(await site.get('getDuration')), SECONDS);
  assert.equal(await site.get('getPaused'), true);

  await site.call('setCurrentTime', 60);
  await site.call('setVolume', 30);
  await site.call('mute');
  assert.deepEqual([await site.get('getVolume'), await site.get('getMuted')], [30, true]);
  await site.call('play');
  await site.next('play');
  const { value: first } = await site.next('timeupdate');
  assert.ok(first.seconds >= 60 && Math.round(first.duration) === SECONDS, JSON.stringify(first));
  await site.next('progress', ({ seconds }) => seconds > 60);
  const { muted, volume } = await site.video();
  assert.deepEqual([muted, volume], [true, 0.3]);
  const stored = () => ['muted', 'volume'].map((name) => localStorage.getItem(`weir.${name}`));
  assert.deepEqual(await site.frame.evaluate(stored), [null, null]);

  await site.call('pause');
  await site.next('pause');
  await site.call('unmute');
  assert.deepEqual([await site.get('getPaused'), await site.get('getMuted')], [true, false]);
  await site.call('setLoop', true);
  assert.equal(await site.get('getLoop'), true);
  await site.call('setCurrentTime', SECONDS - 1);
  await site.call('play');
  await site.next('timeupdate', ({ seconds }) => seconds < 30);
  await site.call('setLoop', false);
  await site.call('setCurrentTime', SECONDS - 1);
  await site.next('ended');
  await inspect(site.page, 'steered');
});

test('early commands count, a late listener is told, and faults are named', async (t) => {
  const site = await Website.open(t, `council/${meeting}`);
  await site.post('pause');
  await site.post('setCurrentTime', 30);
  await wait('the position', async () => (await site.video()).currentTime >= 30);
  assert.equal((await site.video()).paused, true);
  const [unasked, ...more] = await site.heard();
  assert.deepEqual([unasked.event, more], ['ready', []]);

  await site.page.evaluate(() => (globalThis.heard = []));
  await site.post('addEventListener', 'ready', 'late');
  await site.post('addEventListener', 'error', 'e');
  await site.post('setVolume', 101);
  await site.post('toString');
  await site.post('removeEventListener', 'error', 'e');
  await site.post('toString');
  const unmuted = JSON.stringify({ context: 'player.js', method: 'mute' });
  await site.frame.evaluate((data) => postMessage(data, '*'), unmuted); // not from the parent
  await site.post('getMuted', undefined, 'last');
  await wait('the response', async () => (await site.heard()).at(-1)?.listener === 'last');
  const told = (await site.heard()).map((m) => [m.event, m.listener, m.value.code]);
  assert.deepEqual(told, [
    ['ready', 'late', undefined],
    ['error', 'e', -1],
    ['error', 'e', 2],
    ['getMuted', 'last', undefined],
  ]);
  const { muted, volume } = await site.video();
  assert.deepEqual([muted, volume], [false, 1]);
});

test('a page hears a channel go live and offline, and pauses the stream', async (t) => {
  const { key } = await studio(cluster, 'hall');
  const site = await Website.withLibrary(t, 'hall');
  await site.next('offline');
  await site.call('setVolume', 20);
  const encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15');
  t.after(() => encoder.stop());
  await site.next('live');
  await site.next('play');
  assert.equal((await site.video()).volume, 0.2);
  await site.call('pause');
  await site.next('pause');
  await site.call('play');
  await site.next('play');

  const early = await Website.open(t, 'hall');
  await early.post('pause');
  await early.post('addEventListener', 'live');
  await wait('the state', async () => (await early.heard()).some((m) => m.event === 'live'));
  await wait('the picture', async () => (await early.video()).paused);
  await site.playsOn();
  assert.equal((await early.video()).paused, true);
  await early.post('play');
  await early.playsOn();
  await early.post('addEventListener', 'play');
  await wait('the playback', async () => (await early.heard()).some((m) => m.event === 'play'));
  await early.page.close();

  await encoder.stop();
  await site.next('offline');
  await site.next('ended');
});

test('a frame asks nothing again for a quiet page, until that sends a message', async (t) => {
  const channel = await uploader(cluster, 'library');
  const site = await Website.open(t, `library/${await upload(channel, 'public')}`);
  const checks = [];
  await wait('ready', async () => (await site.heard()).length === 1);
  site.page.on('request', (request) => request.url().includes('/access') && checks.push(request));
  await channel.must('PUT', '/audience', { audience: 'unlisted', applies_to: 'all' });
  await site.playsOn(12);
  assert.equal(checks.length, 0);
  await site.assertIgnored();
});

test('a collection reports each video, and a clip can be steered', async (t) => {
  const second = await upload(council, 'public');
  const { collection } = await council.must('POST', '/collections', { title: 'Budget' });
  await council.must('POST', `/collections/${collection}/videos`, {
    broadcasts: [meeting, second],
  });
  const series = await Website.withLibrary(t, `council/collection-${collection}?autoplay=0`);
  await series.call('setCurrentTime', SECONDS - 1);
  await series.call('play');
  await series.next('play');
  await series.next('ended');
  await series.next('play');
  assert.match(series.frame.url(), new RegExp(second));
  await series.page.close();

  const part = { broadcast: meeting, from_ms: 20_000, to_ms: 40_000, title: 'Vote' };
  const { clip } = await council.must('POST', '/clips', part);
  const site = await Website.withLibrary(t, `council/clip-${clip}`);
  await site.call('setCurrentTime', 9999);
  await site.next('ended');
});

async function member(name) {
  await cluster.create('/api/admin/users', { name });
  const path = `/api/admin/users/${name}/tokens`;
  return { name, token: (await cluster.create(path, { scopes: ['session'] })).token };
}

for (const audience of ['users', 'unlisted']) {
  test(`a video for the audience ${audience} talks only to listed pages`, async (t) => {
    const name = `for_${audience}`;
    const channel = await uploader(cluster, name);
    const broadcast = await upload(channel, audience);
    const { ticket } = await channel.must('POST', '/addresses', { broadcast });
    const path = `${name}/${broadcast}?ticket=${ticket}`;
    const stranger = await Website.open(t, path);
    await stranger.playsOn();
    assert.deepEqual(await stranger.heard(), []);
    await stranger.assertIgnored();
    await stranger.page.close();

    await channel.must('PUT', '/settings', { embed_sites: website });
    const listed = await Website.withLibrary(t, path);
    await listed.next('timeupdate');
    await channel.must('PUT', '/settings', { embed_sites: 'example.org' });
    await wait('silence', () => listed.isSilent());
    await listed.assertIgnored();
  });
}

test('a video that becomes protected falls silent until it is public again', async (t) => {
  const id = await upload(council, 'public');
  const site = await Website.withLibrary(t, `council/${id}`, await member('resident'));
  await site.next('timeupdate');
  await council.must('PUT', `/audience/${id}`, { audience: 'users' });
  await site.frame.getByRole('link', { name: 'Log in' }).click();
  await site.assertIgnored();
  await council.must('PUT', `/audience/${id}`, { audience: 'public' });
  await wait('messages', async () => !(await site.isSilent()));
});

for (const audience of ['invited', 'unlisted']) {
  test(`a stream for the audience ${audience} talks only to listed pages`, async (t) => {
    const name = `live_${audience}`;
    const channel = await studio(cluster, name);
    await channel.must('PUT', '/audience/live', { audience });
    const { ticket } = await channel.must('POST', '/addresses', {});
    const source = 'testsrc2=size=160x90:rate=15';
    const encoder = publish(`${node.rtmp}/${channel.key}`, undefined, source);
    t.after(() => encoder.stop());
    const path = `/api/streams?channel=${name}&ticket=${ticket}`;
    await wait('the stream', async () => (await node.json(path)).streams[0]?.ready);
    const stranger = await Website.open(t, `${name}?ticket=${ticket}`);
    await stranger.playsOn();
    assert.deepEqual(await stranger.heard(), []);
    await stranger.assertIgnored();
    await stranger.page.close();

    await channel.must('PUT', '/settings', { embed_sites: website });
    const listed = await Website.withLibrary(t, `${name}?ticket=${ticket}`);
    await listed.next('live');
  });
}
