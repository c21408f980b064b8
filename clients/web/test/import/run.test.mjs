// An import with the real sender, against a simulated site and clock.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { simulatedTime } from '../time.mjs';
import { DURATION_MS, SimulatedSite } from './simulated_site.mjs';
import { fileOf, playlistOf, sourcesOf, videoOf, videosUpTo } from './videos.mjs';

const { Run, entriesOf, factsOf, reportOf } = await load([
  'import/run/run.ts',
  'import/result/report.ts',
]);

globalThis.document = { documentElement: { lang: 'en' } };

const PIECE = 8 << 20;
const STEP_MS = 50;
const EXTRAS = {
  thumbnail: fileOf('a.jpg', 'image'),
  captions: [{ language: 'en', file: fileOf('a.vtt', 'cues') }],
};

function setUp(t) {
  const pass = simulatedTime(t);
  const site = new SimulatedSite();
  const finish = async (task) => {
    let isOver = false;
    const ended = task.finally(() => (isOver = true));
    for (let steps = 0; !isOver; steps++) {
      assert.ok(steps < 100_000, 'the task does not end');
      await pass(STEP_MS);
    }
    await ended;
  };
  const newRun = (videos, playlists = [], changed = () => undefined) =>
    new Run(site.host(), videos, playlists, changed);
  const imported = async (videos, playlists) => {
    const run = newRun(videos, playlists);
    await finish(run.send());
    return run;
  };
  const published = async (videos, playlists) => {
    const run = await imported(videos, playlists);
    await finish(run.publish(true));
    return run;
  };
  return { site, finish, newRun, imported, published };
}

const statesOf = (run) => run.items.map((item) => item.state);
const reportIn = (run) => reportOf(entriesOf(run.items, []), (id) => `new/${id}`);
const changesAt = (site) => site.requests.filter((request) => !request.startsWith('GET'));

test('a video arrives as a draft, with its details, thumbnail and captions', async (t) => {
  const { site, imported } = setUp(t);
  const details = {
    description: 'Two\nlines',
    dateMs: Date.parse('2011-03-04T05:06:07.890Z'),
    chapters: [{ at_ms: 62_000, title: 'Encore' }],
  };
  await imported([videoOf(0, { ...details, ...EXTRAS }), videoOf(1)]);
  const { title, description, date, chapters, extras, bytes, draft } = site.videoOf('v:0');
  assert.deepEqual(
    [title, description, date, chapters, bytes, draft],
    ['Video 0', 'Two\nlines', '2011-03-04T05:06:07Z', ['1:02 Encore'], 'bytes of 0', true],
  );
  assert.deepEqual(extras, { thumbnail: 'image', en: 'cues' });
  assert.ok(['description', 'date', 'chapters'].every((name) => !(name in site.videoOf('v:1'))));
});

test('hundreds of videos wait for places and for rate limits, and all arrive', async (t) => {
  const { site, finish, newRun } = setUp(t);
  let limitedUntil = 0;
  let changes = 0;
  let early = 0;
  site.intercept = (request) => {
    if (!request.startsWith('PUT')) return undefined;
    if (Date.now() < limitedUntil) early++;
    if (++changes % 200 !== 0) return undefined;
    limitedUntil = Date.now() + 30_000;
    return [429, { error: 'rate_limited', retry_ms: 30_000 }];
  };
  const waits = new Set();
  const estimates = [];
  const run = newRun(videosUpTo(450, EXTRAS), [], () => {
    waits.add(run.wait);
    if (run.pace?.msLeft !== undefined) estimates.push(run.pace.msLeft);
  });
  await finish(run.send());
  await finish(run.publish(true));
  const isComplete = ({ extras, audience }) => extras.thumbnail && extras.en && audience;
  assert.equal([...site.videos.values()].filter(isComplete).length, 450);
  assert.equal(site.requests.filter((request) => request === 'POST /imports').length, 450);
  assert.equal(early, 0);
  assert.ok(waits.has('limited'));
  assert.ok(estimates[0] > 0);
  assert.ok(estimates.at(-1) < estimates[0]);
});

test('a second run completes one that ends at any request; a third changes nothing', async (t) => {
  const { finish } = setUp(t);
  const videos = [videoOf(0, EXTRAS), videoOf(1, { privacy: 'private' }), videoOf(2, EXTRAS)];
  const playlists = [playlistOf('All', [2, 1, 0])];
  const complete = async (run) => {
    await run.send();
    await run.publish(true);
  };
  for (let last = 1, wasCut = true; wasCut; last++) {
    const site = new SimulatedSite();
    const newRun = () => new Run(site.host(), videos, playlists, () => undefined);
    const first = newRun();
    site.intercept = () => {
      wasCut = site.requests.length > last;
      if (wasCut) first.stop();
      return wasCut ? [503, { error: 'unavailable' }] : undefined;
    };
    await finish(complete(first));
    site.intercept = () => undefined;
    await finish(complete(newRun()));
    const seen = [...site.videos.values()].map((v) => [v.source, v.audience, v.extras.en]);
    const wanted = [
      ['v:0', 'public', 'cues'],
      ['v:1', undefined, undefined],
      ['v:2', 'public', 'cues'],
    ];
    assert.deepEqual(seen, wanted, `after ${last} requests`);
    assert.deepEqual(site.contents, [['All', sourcesOf([2, 1, 0])]]);
    assert.equal(site.receivedBytes, 3 * videos[0].file.size);
    site.requests = [];
    await finish(complete(newRun()));
    assert.deepEqual(changesAt(site), []);
  }
});

test('a lost response to any request makes no duplicate', async (t) => {
  const { site, published } = setUp(t);
  const lost = new Set();
  site.losesResponse = (request) => !lost.has(request) && Boolean(lost.add(request));
  const run = await published(videosUpTo(2, EXTRAS), [playlistOf('All', [1, 0])]);
  assert.ok(lost.has('POST /collections') && lost.has('POST /imports'));
  assert.deepEqual([site.videos.size, run.problem, run.omissions], [2, undefined, []]);
  assert.deepEqual(site.contents, [['All', sourcesOf([1, 0])]]);
});

test('a large file continues at its offset, unless its size has changed', async (t) => {
  const { site, finish, newRun, imported } = setUp(t);
  const large = (n, size) => videoOf(n, { file: fileOf('large.mp4', 'x'.repeat(size)) });
  for (const n of [0, 1]) {
    const run = newRun([large(n, PIECE + 5)]);
    site.intercept = (request) => void (request.startsWith('PATCH') && run.stop());
    await finish(run.send());
    assert.equal(reportIn(run)[1][4], 'unfinished');
  }
  site.intercept = () => undefined;
  site.receivedBytes = 0;
  assert.deepEqual(statesOf(await imported([large(0, PIECE + 5), large(1, 7)])), ['done', 'done']);
  assert.equal(site.receivedBytes, 5 + 7);
});

test('damaged files are named, keep no place, and are sent again only on request', async (t) => {
  const { site, finish, imported } = setUp(t);
  const unreadable = videosUpTo(25, { file: fileOf('crc.mp4', 'x', { fault: 'damaged' }) });
  const videos = [...unreadable, videoOf(30, { file: fileOf('bad.mp4', 'noise') }), videoOf(31)];
  const report = reportIn(await imported(videos));
  assert.deepEqual(report[0], ['old_url', 'new_url', 'title', 'source', 'result', 'notes']);
  assert.match(report[1][5], /^crc.mp4: The file is incomplete or damaged/);
  assert.match(report[26][5], /^bad.mp4: /);
  const { id } = site.videoOf('v:31');
  const last = ['https://old.example/31', `new/${id}`, 'Video 31', 'v:31', 'draft', ''];
  assert.deepEqual(report[27], last);
  site.receivedBytes = 0;
  const second = await imported(videos);
  assert.equal(site.receivedBytes, 0);
  assert.equal(second.itemsIn('failed').length, 26);
  await finish(second.send(true));
  assert.equal(site.receivedBytes, 'noise'.length);
});

test('a refused detail or thumbnail is reported, and the video arrives', async (t) => {
  const { site, imported } = setUp(t);
  site.intercept = (request, body) => {
    if (body?.date) return [400, { error: 'malformed', field: 'date', message: 'too late' }];
    return request.endsWith('thumbnail') ? [413, { error: 'log_full', message: 'x' }] : undefined;
  };
  const videos = [videoOf(0, { dateMs: 4e12, ...EXTRAS })];
  const [, [, , , , result, notes]] = reportIn(await imported(videos));
  assert.equal(result, 'draft');
  assert.match(notes, /^Left out: Date\. .* Left out: Thumbnail\. /);
  site.intercept = () => undefined;
  await imported(videos);
  assert.equal(site.videoOf('v:0').extras.thumbnail, 'image');
});

test('a repeat replaces no thumbnail or captions of the owner, also in the same tab', async (t) => {
  const { site, finish, imported } = setUp(t);
  site.intercept = (request) =>
    request.startsWith('PUT') ? [413, { error: 'log_full' }] : undefined;
  const run = await imported([videoOf(0, EXTRAS)]);
  site.intercept = () => undefined;
  const video = site.videoOf('v:0');
  video.extras = { thumbnail: 'own', en: 'own' };
  await finish(run.send(true));
  assert.deepEqual(video.extras, { thumbnail: 'own', en: 'own' });
  assert.deepEqual(video.pending, ['collections', 'audience']);
});

test('a track that can never arrive does not bring deleted ones back', async (t) => {
  const { site, imported } = setUp(t);
  site.intercept = (request) => (request.endsWith('/de') ? [400, { error: 'format' }] : undefined);
  const captions = [...EXTRAS.captions, { language: 'de', file: fileOf('de.vtt', 'bad') }];
  const videos = [videoOf(0, { captions, problems: [{ code: 'no_captions', file: 'a.ass' }] })];
  await imported(videos);
  site.videoOf('v:0').extras = {};
  const second = await imported(videos);
  assert.deepEqual(site.videoOf('v:0').extras, {});
  assert.match(reportIn(second)[1][5], /^a.ass: /);
});

test('an erased video is reported so, and is not sent again by a retry', async (t) => {
  const { site, finish, imported } = setUp(t);
  const run = await imported(videosUpTo(2));
  site.videos.delete(site.videoOf('v:0').id);
  await finish(run.abandon());
  await finish(run.send(true));
  assert.deepEqual([reportIn(run)[1][4], site.videos.size], ['erased', 1]);
});

test('a playlist that the owner has unticked stays so', async (t) => {
  const { site, finish, imported, published } = setUp(t);
  const playlists = [playlistOf('Unwanted', [0])];
  const run = await imported(videosUpTo(1), playlists);
  run.ticks.set(playlists[0].source, false);
  await finish(run.publish(true));
  await published(videosUpTo(2), playlists);
  assert.deepEqual(site.contents, []);
});

test('a refusal that concerns all videos ends the import at once', async (t) => {
  const { site, imported } = setUp(t);
  site.intercept = (request) =>
    request === 'POST /imports' ? [401, { error: 'unauthorized' }] : undefined;
  const run = await imported(videosUpTo(5));
  assert.equal(run.problem.code, 'unauthorized');
  assert.deepEqual(changesAt(site), ['POST /imports']);
  site.intercept = () => [503, { error: 'unavailable', cause: 'not_finalized' }];
  assert.equal((await imported(videosUpTo(5))).problem.failure.cause, 'not_finalized');
});

test('an upload that somebody cancels fails alone', async (t) => {
  const { site, imported } = setUp(t);
  site.intercept = () => {
    const video = site.videoOf('v:0');
    if (video?.state === 'converting') site.videos.delete(video.id);
  };
  assert.deepEqual(statesOf(await imported(videosUpTo(2))), ['failed', 'done']);
});

test('private and unknown videos stay drafts, and the owner’s own choice stays', async (t) => {
  const { site, finish, imported } = setUp(t);
  const privacies = ['public', 'unlisted', 'users', 'private', 'unknown', 'public'];
  const run = await imported(privacies.map((privacy, n) => videoOf(n, { privacy })));
  Object.assign(site.videoOf('v:5'), { draft: false, audience: 'invited' });
  await finish(run.publish(false));
  assert.equal(site.videoOf('v:0').draft, true);
  await finish(run.publish(true));
  assert.deepEqual(
    [...site.videos.values()].map((video) => video.audience),
    ['public', 'unlisted', 'users', undefined, undefined, 'invited'],
  );
});

const audiencesAt = (site) => [...site.videos.values()].map((video) => video.audience);

test('an unproven file with another duration is published only on request', async (t) => {
  const { site, finish, published } = setUp(t);
  const unproven = (n, more) => videoOf(n, { problems: [{ code: 'unverified' }], ...more });
  const videos = [
    videoOf(0, { durationMs: 5000 }),
    unproven(1, { durationMs: DURATION_MS + 1000 }),
    unproven(2),
    unproven(3, { durationMs: 5000 }),
    unproven(4, { durationMs: DURATION_MS, statedMs: 5000 }),
  ];
  await published(videos);
  const repeat = await published(videos);
  assert.deepEqual(audiencesAt(site), ['public', 'public', 'public', undefined, undefined]);
  assert.match(reportIn(repeat)[1].join(), /v:3,draft,.* has another length/);
  repeat.included.add('file');
  await finish(repeat.publish(true));
  assert.ok(audiencesAt(site).every(Boolean));
});

test('an unproven file stays a draft while its duration is unknown', async (t) => {
  const { site, published } = setUp(t);
  site.intercept = (request) =>
    request === 'GET /broadcasts/ID' ? [404, { error: 'not_found' }] : undefined;
  await published([videoOf(0, { durationMs: DURATION_MS, problems: [{ code: 'unverified' }] })]);
  assert.deepEqual(audiencesAt(site), [undefined]);
});

test('an older video leads the result, and is published only on request', async (t) => {
  const { site, finish } = setUp(t);
  const run = new Run(site.host(), videosUpTo(2), [], () => undefined, [{}, { isOlder: true }]);
  await finish(run.send());
  assert.match(reportIn(run)[1].join(), /v:1,draft,.* it was deleted here/);
  await finish(run.publish(true));
  assert.deepEqual(audiencesAt(site), ['public', undefined]);
  run.included.add('older');
  await finish(run.publish(true));
  assert.deepEqual(audiencesAt(site), ['public', 'public']);
});

test('a continued upload without the pending step is promised no audience', async (t) => {
  const { site, finish, newRun, imported } = setUp(t);
  const videos = [videoOf(0, { file: fileOf('large.mp4', 'x'.repeat(PIECE + 5)) })];
  const first = newRun(videos);
  site.intercept = (request) => void (request.startsWith('PATCH') && first.stop());
  await finish(first.send());
  site.intercept = () => undefined;
  site.videoOf('v:0').pending = [];
  const second = await imported(videos);
  assert.deepEqual([statesOf(second), second.dueDrafts()], [['done'], []]);
});

test('the result names dates, audiences and the filled collections', async (t) => {
  const { finish, imported } = setUp(t);
  const videos = [videoOf(0, { privacy: 'unlisted', dateMs: Date.UTC(2019, 5, 5) })];
  const run = await imported(videos, [playlistOf('All', [0])]);
  const facts = (isDue) => factsOf(entriesOf(run.items, [])[0], isDue);
  assert.match(facts(true), /2019 · After publishing: \w/);
  await finish(run.publish(true));
  assert.match(facts(false), /2019 · Visibility: \w/);
  assert.match(reportIn(run)[1][5], /^Visibility: \w/);
  assert.deepEqual([...run.filled], ['list:All']);
});

test('a later export adds its new videos in place, and undoes nothing', async (t) => {
  const { site, published } = setUp(t);
  await published(videosUpTo(3), [playlistOf('Season', [2, 1, 0]), playlistOf('Gone', [0])]);
  const [season, gone] = site.collections.values();
  season.ids.splice(1, 1);
  site.collections.delete(gone.collection);
  site.videoOf('v:0').state = 'trashed';
  season.ids.pop();
  const playlists = [playlistOf('Season', [3, 2, 4, 1, 0, 5]), playlistOf('Gone', [1])];
  const run = await published(videosUpTo(6, EXTRAS), playlists);
  assert.deepEqual(site.contents, [['Season', sourcesOf([3, 2, 4, 5])]]);
  assert.deepEqual(site.videoOf('v:1').extras, {});
  assert.equal(run.items[0].state, 'trashed');
});

test('a long playlist keeps its order, and playlists with one title stay apart', async (t) => {
  const { site, published } = setUp(t);
  const backwards = [...Array(230).keys()].reverse();
  const namesake = (numbers) => ({ ...playlistOf('Best', numbers), source: 'list:other' });
  await published(videosUpTo(230), [playlistOf('Best', backwards), namesake([0])]);
  const later = [playlistOf('Best', [...backwards, 231]), namesake([230, 0])];
  await published(videosUpTo(232), later);
  assert.deepEqual(site.contents, [
    ['Best', sourcesOf([...backwards, 231])],
    ['Best', sourcesOf([230, 0])],
  ]);
});

test('a playlist that was not public needs a tick', async (t) => {
  const { site, finish, published } = setUp(t);
  const hidden = ['private', 'unlisted', 'unknown'].map((name) => playlistOf(name, [1, 0], name));
  const run = await published(videosUpTo(2), [playlistOf('Open', [0]), ...hidden]);
  assert.deepEqual(site.contents, [['Open', ['v:0']]]);
  run.ticks.set(hidden[2].source, true);
  await finish(run.publish(true));
  assert.deepEqual(site.contents[1], ['unknown', ['v:1', 'v:0']]);
  assert.ok(run.offers().every((offer) => !offer.isChosen));
});

test('a refused collection is named, and a repeat creates it', async (t) => {
  const { site, finish, published } = setUp(t);
  site.intercept = (_, body) => (body?.title === 'B' ? [409, { error: 'limit' }] : undefined);
  const run = await published(videosUpTo(2), [playlistOf('B', [0, 1]), playlistOf('A', [0])]);
  assert.deepEqual(
    run.omissions.map(({ title }) => title),
    ['B'],
  );
  site.intercept = () => undefined;
  await finish(run.publish(true));
  assert.deepEqual(site.contents, [
    ['A', ['v:0']],
    ['B', ['v:0', 'v:1']],
  ]);
});

test('no video of an abandoned import arrives later', async (t) => {
  const { site, finish, newRun } = setUp(t);
  const run = newRun(videosUpTo(4));
  site.intercept = (_, body) => void (body?.source === 'v:2' && run.stop());
  await finish(run.send());
  site.videoOf('v:0').state = 'done';
  await finish(run.abandon());
  assert.deepEqual(
    [...site.videos.values()].map(({ state }) => state),
    ['trashed'],
  );
});
