// Each kind of export arrives through the web app, on three nodes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage, pressOn } from '../lib/browser.mjs';
import { Cluster, freePorts, sleep, until } from '../lib/cluster.mjs';
import { Member } from '../lib/members.mjs';
import { Mailbox, signUpReady } from '../lib/people.mjs';
import { studio } from '../lib/recording.mjs';
import { publish } from '../lib/stream.mjs';
import { Receiver } from '../site/receiver.mjs';
import { padded } from '../uploads/upload.mjs';
import { clubAt, CONFIG } from './club.mjs';
import { media, peertube, SECRETS, takeout, ytdlp } from './exports.mjs';
import { audienceOf, distinctVideos } from './importer.mjs';

const GREY_STEP = 40;
const PHONE = { viewport: { width: 390, height: 844 } };
const folder = mkdtempSync(join(tmpdir(), 'weir-import-'));
let site, cluster, mails, receiver;

before(async () => {
  const [mailPort] = await freePorts(1);
  mails = await Mailbox.open(mailPort);
  receiver = await Receiver.open(folder);
  const config = `${CONFIG}
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
webhooks.hosts = ${receiver.host}
webhooks.ca = ${receiver.ca}`;
  cluster = await Cluster.start(config, undefined, 3, { https: true });
  await signUpReady(cluster);
  site = { cluster, browser: await launch() };
});
after(async () => {
  await site?.browser.close();
  await cluster?.stop();
  await mails?.close();
  receiver?.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Six videos have each privacy. The private playlist lists a public video. */
function sample(count = 6) {
  const videos = distinctVideos(count);
  const idsOf = (places) => places.map((place) => videos[place].id);
  const playlists = [
    { title: 'Season, first', videos: idsOf([1, 3, 2, 0]) },
    { title: 'Hidden plans', privacy: 'private', videos: idsOf([0]) },
  ];
  return { videos, playlists };
}

test('three ZIP files of Takeout take six clicks, and the report maps the URLs', async (t) => {
  const club = await clubAt(t, site, 'canoes', 'takeout');
  const contents = sample(24); // more than a channel's unfinished uploads
  const importer = await club.open('/-/go-live/canoes');
  const { page } = importer;
  await page.locator('html[data-prepared]').waitFor();
  assert.doesNotMatch(importer.sent, /import_page/);
  await importer.countClicks();
  await openPage(page, 'import');
  assert.equal(await importer.run(takeout(club.dir, { ...contents, parts: 3 })), 'Imported: 24');
  assert.match(await importer.publish(), /Playlists added as collections: 1/);
  assert.ok((await importer.clicks()) <= 6);
  await club.has(contents);

  const download = page.waitForEvent('download');
  await importer.button('Download the report').click();
  const lines = readFileSync(await (await download).path(), 'utf8').split('\r\n');
  const [video] = contents.videos;
  const url = `${cluster.nodes[0].http}/canoes/vod/${await club.arrivals.idOf(video)}`;
  const line = lines.find((one) => one.includes(`watch?v=${video.id}","${url}"`));
  assert.match(line, /"published"/);
});

/** Each video gets a grey of its own. */
function paintThumbnails(dir, videos) {
  for (const name of readdirSync(dir, { recursive: true })) {
    const place = videos.findIndex(({ id }) => name.endsWith(`[${id}].webp`));
    if (place < 0) continue;
    const colour = (GREY_STEP * place).toString(16).padStart(2, '0').repeat(3);
    writeFileSync(join(dir, name), media('webp', `-i color=0x${colour}:s=320x180 -frames:v 1`));
  }
}

async function greyOfThumbnail(club, video) {
  const { thumbnail } = await club.get(`/broadcasts/${await club.arrivals.idOf(video)}`);
  const { data: input } = await club.owner.must('GET', thumbnail);
  const args = '-v error -i - -s 1x1 -pix_fmt gray -f rawvideo -'.split(' ');
  return execFileSync('ffmpeg', args, { input })[0];
}

test('a folder from yt-dlp arrives, and one action moves it to the trash', async (t) => {
  const club = await clubAt(t, site, 'mistake', 'ytdlp');
  const contents = sample();
  const importer = await club.open();
  const dir = ytdlp(club.dir, contents);
  paintThumbnails(dir, contents.videos);
  await importer.run(dir, 'Choose a folder');
  await importer.publish();
  await club.has(contents);
  for (const [i, video] of contents.videos.entries()) {
    assert.ok(Math.abs((await greyOfThumbnail(club, video)) - GREY_STEP * i) < GREY_STEP / 2);
  }
  await importer.button('Delete the 6 new videos').click();
  await importer.button('Move to the trash').click();
  await importer.result(/In the trash: 6/);
  await until('the trash', async () => (await club.get('/trash')).broadcasts.length === 6);
  await importer.button('Back to the selection').click();
  await importer.page.getByText('It is in the trash.').nth(5).waitFor();
  assert.ok(await importer.button('Start').isDisabled());
});

/** The videos among `ids` that any node shows to a visitor, or names in a list. */
async function visibleAmong(channel, ids) {
  const api = `/api/channels/${channel}`;
  const lists = [`${api}/broadcasts`, `${api}/collections`, '/api/videos', '/api/search?q=canoes'];
  lists.push(`/${channel}/feed.atom`, '/sitemap.xml');
  const visible = new Set();
  for (const node of cluster.nodes) {
    const texts = await Promise.all(lists.map(async (path) => (await node.fetch(path)).text()));
    assert.doesNotMatch(texts.join(), /Hidden plans/);
    for (const id of ids) {
      const paths = [`${api}/broadcasts/${id}`, `/hls/${channel}/vod/${id}/source.m3u8`];
      const answers = await Promise.all(paths.map((path) => node.fetch(path)));
      if (answers.some(({ ok }) => ok) || texts.join().includes(id)) visible.add(id);
    }
  }
  return [...visible];
}

test('no private video, playlist or secret of a PeerTube export is ever shown', async (t) => {
  const club = await clubAt(t, site, 'peers', 'peertube');
  const contents = sample();
  const importer = await club.open();
  let isOver = false;
  const run = importer.run(peertube(club.dir, contents)).finally(() => (isOver = true));
  for (let wasOver = false; !wasOver;) {
    await sleep(200);
    wasOver = isOver;
    assert.deepEqual(await visibleAmong('peers', [...(await club.arrivals.ids()).values()]), []);
  }
  await run;
  await importer.publish();
  await club.has(contents);
  const idsOf = (videos) => Promise.all(videos.map((video) => club.arrivals.idOf(video)));
  const open = await idsOf(contents.videos.filter((video) => video.privacy === 'public'));
  await until('the public videos', async () => (await visibleAmong('peers', open)).length === 2);
  const closed = await idsOf(contents.videos.filter((video) => !audienceOf('peertube', video)));
  assert.equal(closed.length, 2);
  assert.deepEqual(await visibleAmong('peers', closed), []);
  for (const secret of SECRETS) assert.ok(!importer.sent.includes(secret));
});

test('a narrower audience of the channel is named before publishing is possible', async (t) => {
  const club = await clubAt(t, site, 'members', 'takeout');
  await club.owner.must('PUT', `${club.path}/audience`, { audience: 'users' });
  const importer = await club.open();
  const { page } = importer;
  const refusal = { status: 403, json: { error: 'forbidden', message: 'no' } };
  await page.route(/members\/audience/, (route) => route.fulfill(refusal));
  await importer.run(takeout(club.dir, { videos: distinctVideos(1) }));
  await page.locator('.import .list-more').waitFor();
  assert.equal(await importer.button(/^Publish/).count(), 0);
  await page.unrouteAll();
  await page.locator('.import .list-more').click();
  await page.getByText('This channel’s audience is').waitFor();
  await importer.button('Publish 1 draft').waitFor();
});

test('videos with one title are never swapped; the owner decides by keyboard', async (t) => {
  const club = await clubAt(t, site, 'twins', 'takeout');
  const filmOf = (seconds) =>
    media('mp4', `-i testsrc=s=160x90:r=5 -t ${seconds} -pix_fmt yuv420p`);
  const twins = [
    ['Meeting', 'private', 8],
    ['Meeting', 'public', 2],
    ['Rehearsal', 'private', 2],
    ['Rehearsal', 'public', 2],
  ];
  const videos = distinctVideos(4).map((video, i) => {
    const [title, privacy, seconds] = twins[i];
    return { ...video, title, privacy, seconds, bytes: padded(filmOf(seconds), 100_000 + i) };
  });
  const importer = await club.open(undefined, PHONE);
  const { page } = importer;
  await importer.choose(takeout(club.dir, { videos, language: 'de' }));
  await page.getByText('2 videos to import').waitFor();
  assert.equal(await importer.button('Choose its file').count(), 2);
  await inspect(page, 'import-review');

  const row = page
    .getByRole('row')
    .filter({ hasText: 'Rehearsal' })
    .filter({ hasText: 'Everybody' });
  await pressOn(row.getByRole('button'));
  const second = page.locator('dialog option', { hasText: 'Rehearsal(1).mp4' });
  await page.getByLabel('File', { exact: true }).selectOption(await second.getAttribute('value'));
  await inspect(page, 'import-pairing');
  await page.use('Save');
  await row.getByText('Rehearsal(1).mp4').waitFor();

  assert.equal(await importer.button('Assign the columns').count(), 0);
  await pressOn(page.getByText('Are titles or dates wrong?'));
  await page.use('Assign the columns');
  await page.getByLabel('Description', { exact: true }).selectOption('');
  await page.use('Save');
  await page.locator('dialog').waitFor({ state: 'detached' });
  await pressOn(importer.button('Start'));
  await importer.result();
  await page.getByText('You chose its file yourself.').waitFor();
  await inspect(page, 'import-result');
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await importer.publish();

  for (const video of videos) {
    const id = await club.arrivals.idOf(video);
    if (video === videos[2]) {
      assert.equal(id, undefined, 'nobody has named its file');
      continue;
    }
    assert.equal((await club.get(`/uploads/${id}`)).length, video.bytes.length);
    const isRight = ({ draft = false, description }) =>
      draft === (video.privacy === 'private') && !description;
    await until('the audience', async () => isRight(await club.get(`/broadcasts/${id}`)));
  }
});

test('an older video of a later export is published only after a tick', async (t) => {
  const club = await clubAt(t, site, 'gaps', 'takeout');
  const videos = distinctVideos(2).map((video, i) => ({
    ...video,
    privacy: ['public', 'unlisted'][i],
  }));
  videos.sort((a, b) => Date.parse(a.date) - Date.parse(b.date));
  const first = await club.open();
  await first.run(takeout(club.dir, { videos: videos.slice(1) }));
  await first.publish();
  await club.has({ videos: videos.slice(1) });
  const later = await club.open();
  const { page } = later;
  await later.choose(takeout(club.dir, { videos }));
  await page.getByText('Published · ').waitFor();
  await inspect(page, 'import-later-review');
  await later.start();
  await later.result();
  assert.equal(await later.button(/^Publish \d/).count(), 0);
  await page.getByLabel('Also publish the videos that are older').check();
  await page.getByText('After publishing:').waitFor();
  await inspect(page, 'import-later-result');
  await later.publish();
  await club.has({ videos });
});

test('an import notifies nobody, and displaces no newer video on the home screen', async (t) => {
  const fresh = await (await studio(cluster, 'fresh')).record(2);
  const club = await clubAt(t, site, 'quiet', 'takeout');
  const { owner, path } = club;
  const email = 'teo@example.org';
  const teo = await Member.join(cluster, 'teo', { email });
  await teo.must('POST', '/api/verify', { code: await mails.code(email, 'verify') });
  await teo.must('PUT', `${path}/follow`);
  await teo.must('PUT', '/api/me/notifications', { live_email: true });
  const hook = await receiver.register(
    (at, body) => owner.must('POST', at, body),
    `${path}/webhooks`,
  );
  const earlier = mails.mails.length;

  const importer = await club.open();
  await importer.run(takeout(club.dir, { videos: distinctVideos(2) }));
  await importer.publish();
  const [node] = cluster.nodes;
  await until('the imported videos in the list', async () =>
    (await node.json('/api/videos?limit=50')).broadcasts.some(({ channel }) => channel === 'quiet'),
  );
  const home = await openAs(t, site.browser, node, undefined, '/');
  const first = await home.locator('main a[href*="/vod/"]').first().getAttribute('href');
  assert.equal(first, `/fresh/vod/${fresh.broadcast}`);

  // Whatever the import had caused would arrive before the news of this stream.
  const { stream_key: key } = await owner.must('POST', `${path}/key`);
  const encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15');
  t.after(() => encoder.stop());
  const types = (await hook.waitForMessages(1)).map(({ type }) => type);
  assert.deepEqual(types, ['stream.started']);
  await until('the mail', () =>
    mails.mails.slice(earlier).some(({ text }) => /is live/.test(text)),
  );
  assert.equal(mails.mails.length, earlier + 1);
});
