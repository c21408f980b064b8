import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

let now = 0;
let sample, answer, sent;
const define = (name, value) => Object.defineProperty(globalThis, name, { value });
define('location', { origin: 'https://site.example' });
define('document', new EventTarget());
define('window', new EventTarget());
define('Element', class {});
define('HTMLMediaElement', { HAVE_FUTURE_DATA: 3 });
define('fetch', async (url, { body }) => {
  sent.push(JSON.parse(body));
  return answer();
});
const { Reporter } = await load('player/quality/reporter.ts');
Object.defineProperty(performance, 'now', { value: () => now }); // read-only in Node 18
Object.assign(globalThis.window, { setInterval: (fn) => void (sample = fn), setTimeout() {} });

const fire = (target, ...types) => types.forEach((type) => target.dispatchEvent(new Event(type)));

/** A video that has played for a second. `run` lets time pass while it moves or stands still. */
function playing() {
  const { document } = globalThis;
  const video = Object.assign(new EventTarget(), { currentTime: 0, dataset: {} });
  const reporter = new Reporter('river', true);
  const run = (ms, moves) => {
    for (const end = now + ms; now < end; sample()) {
      now += 100;
      video.readyState = moves ? 4 : 2;
      if (moves) video.currentTime += 0.1;
    }
  };
  const hide = (hidden) => {
    document.hidden = hidden;
    fire(document, 'visibilitychange');
  };
  /** Hides the page for a moment, which sends a report. */
  const report = async () => {
    hide(true);
    hide(false);
    await new Promise((done) => setTimeout(done, 0));
    await new Promise((done) => setTimeout(done, 0));
  };
  sent = [];
  answer = () => ({ status: 200, text: async () => '' });
  reporter.follow(video);
  run(1000, true);
  return { document, video, reporter, run, hide, report };
}

const sum = (name) => sent.reduce((n, report) => n + report[name], 0);

const WAITS = {
  'a pause': [0, ({ video }) => fire(video, 'pause')],
  'a seek': [0, ({ video }) => fire(video, 'seeking', 'waiting')],
  'a hidden tab': [0, ({ hide }) => hide(true)],
  'a source that the viewer chose': [
    0,
    (w) => [fire(w.document, 'click'), fire(w.video, 'emptied')],
  ],
  'a source that the player chose': [1, ({ video }) => fire(video, 'emptied')],
  'a jump over missing video': [1, ({ video }) => fire(video, 'waiting', 'seeking')],
  'the pause after an error': [
    1,
    ({ video }) => fire(Object.assign(video, { error: {} }), 'pause'),
  ],
};
for (const [what, [stalls, begin]] of Object.entries(WAITS)) {
  test(`${what} is ${stalls ? 'a' : 'no'} stall`, () => {
    const world = playing();
    begin(world);
    world.run(3000, false);
    world.document.hidden = false;
    fire(world.video, 'play');
    world.run(1000, true);
    world.reporter.close();
    assert.equal(sum('stalls'), stalls);
    assert.ok(Math.abs(sum('stalled_ms') - stalls * 3000) <= 100);
  });
}

test('a report that no node received is sent again, and 429 pauses the reports', async () => {
  const { video, reporter, run, report } = playing();
  fire(video, 'error');
  answer = () => Promise.reject(new Error('offline'));
  await report();
  sent = [];
  answer = () => ({ status: 429, headers: new Map([['Retry-After', '60']]), text: async () => '' });
  await report();
  assert.equal(sum('errors'), 1);
  run(59_000, true);
  await report();
  assert.equal(sent.length, 1);
  run(2000, true);
  reporter.close();
  assert.equal(sent.length, 2);
  assert.ok(sent[1].viewing_ms <= 2000);
});

test('qualities are parts of the viewing time, also in a report that was kept', async () => {
  const { video, reporter, run, report } = playing();
  video.dataset.quality = 'source';
  run(90_000, true);
  answer = () => Promise.reject(new Error('offline'));
  await report();
  video.dataset.quality = 'audio';
  run(40_000, true);
  reporter.close();
  const { qualities, viewing_ms: viewing } = sent.at(-1);
  assert.ok(qualities.source > 2 * qualities.audio && qualities.audio > 35_000);
  assert.ok(qualities.source + qualities.audio <= viewing);
});

test('a large audience reports as a weighted sample', (t) => {
  const weights = [];
  let lot;
  t.mock.method(Math, 'random', () => lot);
  for (lot = 0.005; lot < 1; lot += 0.01) {
    const { reporter } = playing();
    reporter.viewers = 49_500;
    reporter.close();
    weights.push(...sent.map((report) => report.weight));
  }
  assert.deepEqual(weights, [50, 50]);
});

test('a tab that was paused while hidden starts again without a stall', () => {
  const { video, reporter, run, hide } = playing();
  hide(true);
  fire(video, 'pause');
  run(60_000, false);
  hide(false);
  fire(video, 'emptied', 'play', 'waiting');
  run(2000, false);
  run(1000, true);
  reporter.close();
  assert.equal(sum('stalled_ms'), 0);
});
