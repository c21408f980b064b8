// An imported archive in lists and feeds, and what search engines get: at all nodes and a relay.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { bytesOf, SMALL, statusOf } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { Receiver } from '../site/receiver.mjs';
import { H264, makeFile, PICTURE, uploader } from '../uploads/upload.mjs';
import { importVideo, videoObjectIn } from './archive.mjs';

const DESCRIPTION = 'Oak & "ash"\n</script> in Köln';
const HIDDEN = {
  unlisted: { audience: 'unlisted' },
  users: { audience: 'users' },
  draft: null,
};
const ids = {};
let cluster, node, relay, receiver, hook, club, film, browser;

const textOf = async (server, path) => String(await bytesOf(server, path));
const all = (text, element) =>
  [...text.matchAll(new RegExp(`<${element}>(.*?)</${element}>`, 'gs'))].map((match) => match[1]);
const pathOf = (url) => url.replace(/^\w+:\/\/[^/]+/, '');
const pageOf = (title) => `/club/vod/${ids[title]}`;

async function everywhere(read, expected) {
  for (const server of [...allNodes(cluster), relay]) {
    let last;
    const agrees = async () => isDeepStrictEqual((last = await read(server)), expected);
    await until('the result', agrees).catch(() => assert.deepEqual(last, expected, server.name));
  }
}

/** Follows the cursors, with one video on each page. */
async function titlesAt(server, path) {
  const titles = [];
  for (let cursor = ''; typeof cursor === 'string';) {
    const page = JSON.parse(await textOf(server, `${path}&limit=1&after=${cursor}`));
    titles.push(...page.broadcasts.map(({ title }) => title));
    cursor = page.next?.broadcasts ?? page.next;
  }
  return titles;
}

async function sitemapAt(server) {
  const files = all(await textOf(server, '/sitemap.xml'), 'loc');
  return Promise.all(files.map((url) => textOf(server, pathOf(url))));
}
const mappedPaths = async (server) =>
  all((await sitemapAt(server)).join(''), 'loc')
    .map(pathOf)
    .sort();

before(async () => {
  receiver = await Receiver.open();
  const config = `${SMALL}${UNCHECKED}\nmedia.ladder = none\nwebhooks.hosts = ${receiver.host}`;
  cluster = await Cluster.start(config);
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
  browser = await launch();
  club = await uploader(cluster, 'club');
  const post = (path, body) => cluster.admin('POST', path, body);
  hook = await receiver.register(post, '/api/admin/webhooks');
  film = await makeFile(cluster.dir, 'short.mp4', `${PICTURE} -t 1 ${H264}`);
  const large = `-f lavfi -i color=size=1280x720:rate=10 -t 12 ${H264}`;
  ids['Race today'] = await club.send(film, { metadata: { title: 'Race today' } });
  await club.published(ids['Race today']);
  ids['Race 2019'] = await importVideo(club, await makeFile(cluster.dir, 'large.mp4', large), {
    title: 'Race 2019',
    date: '2019-04-12T10:00:00Z',
    description: DESCRIPTION,
    chapters: ['0:00 Start', '0:08 Finish'],
  });
  ids['Race 1965'] = await importVideo(club, film, { title: 'Race 1965', date: '1965-07-31' });
  for (const [title, audience] of Object.entries(HIDDEN)) {
    ids[title] = await importVideo(club, film, { title, date: '2020-01-01' }, audience);
  }
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  receiver?.close();
});

test('lists and the search use the own dates if they are asked to', async () => {
  const byDate = ['Race today', 'Race 2019', 'Race 1965'];
  for (const path of ['/api/videos?shared=1', '/api/search?shared=1&q=race']) {
    await everywhere((server) => titlesAt(server, `${path}&order=date`), byDate);
    await everywhere((server) => titlesAt(server, path), [...byDate].reverse());
  }
  const own = await club.owner.api('GET', '/api/me/videos?order=date');
  const titles = (await own.json()).broadcasts.map(({ title }) => title);
  assert.deepEqual(
    titles.filter((title) => title !== 'unlisted'),
    ['Race today', 'users', 'Race 2019', 'Race 1965'],
  );
});

test('so does the search of captions, before it cuts its page', async () => {
  const byDate = ['Race today', 'Race 2019', 'Race 1965'];
  const body = 'WEBVTT\n\n00:00.100 --> 00:00.900\nPaddles ready\n';
  for (const title of byDate) {
    const path = `/api/channels/club/broadcasts/${ids[title]}/captions/en`;
    assert.ok((await node.fetch(path, { method: 'PUT', headers: club.login, body })).ok);
  }
  const spoken = (query) => async (server) => {
    const found = JSON.parse(await textOf(server, `/api/search?passages=1&q=paddles${query}`));
    return found.spoken.map(({ title }) => title);
  };
  await everywhere(spoken(''), [...byDate].reverse());
  await everywhere(spoken('&order=date'), byDate);
  await everywhere(spoken('&order=date&limit=1'), ['Race today']);
});

test('the home screen and the search screen show the archive last', async (t) => {
  for (const path of ['/', '/-/search?q=race']) {
    const page = await openAs(t, browser, node, undefined, path);
    const links = page.getByRole('main').getByRole('link', { name: /^Race \w+$/ });
    await links.nth(2).waitFor();
    assert.deepEqual(await links.allInnerTexts(), ['Race today', 'Race 2019', 'Race 1965'], path);
  }
});

test("the channel's link previews show no imported video", async () => {
  const page = await textOf(node, '/club');
  const embedded = JSON.parse(await textOf(node, `/api/oembed?url=${node.http}/club`));
  assert.match(page, new RegExp(`og:image" content="[^"]*${ids['Race today']}`));
  assert.match(embedded.thumbnail_url, new RegExp(ids['Race today']));
});

test('a feed has an imported video at its date, and others if it is asked to', async (t) => {
  const entries = (query) => async (server) =>
    all(await textOf(server, `/club/feed.atom${query}`), 'entry').map(
      (entry) => `${all(entry, 'title')}${/<updated>(19|201)/.test(entry) ? ', old' : ''}`,
    );
  const path = `/broadcasts/${ids['Race today']}/details`;
  await club.must('PUT', path, { date: '2011-05-05' });
  t.after(() => club.must('PUT', path, { date: '' }));
  await everywhere(entries(''), ['Race today', 'Race 2019, old', 'Race 1965, old']);
  await everywhere(entries('?order=date'), ['Race 2019, old', 'Race today, old', 'Race 1965, old']);
});

test('imports and their publication cause no webhook', async () => {
  const fan = await account(cluster, 'fan');
  assert.ok((await fan.api('PUT', '/api/channels/club/follow', {})).ok);
  const types = (await hook.waitForMessages(1)).map(({ type }) => type);
  assert.deepEqual(types, ['follow.created']);
});

test('the page of a public recording has a VideoObject and a large image', async () => {
  const page = await textOf(node, pageOf('Race 2019'));
  const video = videoObjectIn(page);
  const chapters = ({ hasPart }) => hasPart.map((c) => [c.name, c.startOffset, c.endOffset]);
  assert.deepEqual(
    [video.name, video.description, video.uploadDate, video.duration],
    ['Race 2019', DESCRIPTION, '2019-04-12T10:00:00Z', 'PT12S'],
  );
  assert.deepEqual(chapters(video), [
    ['Start', 0, 8],
    ['Finish', 8, 12],
  ]);
  assert.equal(await statusOf(node, pathOf(video.contentUrl)), 200);
  assert.ok(page.includes(`og:image" content="${video.thumbnailUrl}"`));
  const words = '-v error -f mjpeg -show_entries stream=width,height -of csv=p=0 -'.split(' ');
  const size = async (server) => {
    const input = await bytesOf(server, pathOf(video.thumbnailUrl));
    return String(execFileSync('ffprobe', words, { input })).trim();
  };
  await everywhere(size, '1280,720');

  await club.must('POST', '/cut', { broadcast: ids['Race 2019'], from_ms: 2000, to_ms: 6000 });
  const read = async (server) => chapters(videoObjectIn(await textOf(server, pageOf('Race 2019'))));
  await everywhere(read, [
    ['Start', 0, 4],
    ['Finish', 4, 8],
  ]);
  const { hasPart } = videoObjectIn(await textOf(node, pageOf('Race 2019')));
  assert.match(hasPart[1].url, /\?t=8$/);
});

test('other recordings tell search engines nothing', async () => {
  for (const title of Object.keys(HIDDEN)) {
    assert.equal(videoObjectIn(await textOf(node, pageOf(title))), undefined, title);
  }
  assert.match(await textOf(node, pageOf('unlisted')), /name="robots" content="noindex"/);
  assert.doesNotMatch(await textOf(node, pageOf('Race 1965')), /noindex/);
  for (const title of ['users', 'draft']) {
    assert.equal(await statusOf(node, `/hls/club/${ids[title]}/poster.jpg`), 403, title);
  }
});

test('robots.txt names a sitemap of exactly the public channels and recordings', async () => {
  const aside = await uploader(cluster, 'aside');
  await importVideo(aside, film, { title: 'Aside' });
  await aside.must('PUT', '/audience', { audience: 'unlisted' });
  const videos = ['Race today', 'Race 2019', 'Race 1965'].map(pageOf);
  await everywhere(mappedPaths, ['/', '/club', ...videos].sort());
  assert.match(await textOf(relay, '/robots.txt'), /^Sitemap: http.*\/sitemap\.xml$/m);
  const files = await sitemapAt(node);
  const parse = 'import sys, xml.etree.ElementTree as e; e.parse(sys.stdin.buffer)';
  for (const input of files) execFileSync('python3', ['-c', parse], { input });
  const entry = all(files.join(''), 'url').find((url) => url.includes(ids['Race 2019']));
  assert.match(entry, /<video:description>Oak &amp; &quot;ash&quot; &lt;\/script&gt; in Köln</);
  assert.deepEqual(all(entry, 'video:publication_date'), ['2019-04-12T10:00:00Z']);
  assert.equal(await statusOf(node, pathOf(all(entry, 'video:thumbnail_loc')[0])), 200);
  const quarters = [4, 5, 6, 7].map((file) => textOf(node, `/sitemap.xml?videos=${file}`));
  const inQuarters = all((await Promise.all(quarters)).join(''), 'loc').map(pathOf);
  assert.deepEqual(inQuarters.sort(), videos.sort());
});

test('a private site has no sitemap, and asks crawlers to stay away', async () => {
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  for (const server of allNodes(cluster)) {
    const isClosed = async () => /^Disallow: \/$/m.test(await textOf(server, '/robots.txt'));
    await until('the rule', isClosed);
    for (const path of ['/sitemap.xml', '/sitemap.xml?videos=1']) {
      assert.equal(await statusOf(server, path), 403);
    }
  }
});
