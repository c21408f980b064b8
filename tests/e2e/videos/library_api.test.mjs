// A channel's library through the API: at nodes that are not its homes, and through a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes, homesOf } from '../lib/homes.mjs';
import { bytesOf, SMALL, statusOf, stored, stream } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { account, picture } from '../lib/room.mjs';
import { H264, makeFile, PICTURE, uploader } from '../uploads/upload.mjs';

const API = '/api/channels/club';
const UNKNOWN = '0123456789abcdef';
const people = {};
const ids = {};
let cluster, node, relay, club, group, series;

const idsOf = (titles) => [...titles].map((title) => ids[title]);
const missingIds = (length) => Array.from({ length }, (_, i) => String(i + 1).padStart(16, '0'));
const loginOf = (name) => (name ? { authorization: `Bearer ${people[name].token}` } : {});
const choose = (titles, audience) =>
  club.must('PUT', '/bulk/audience', { broadcasts: idsOf(titles), ...audience });
const edit = (title, details) => club.must('PUT', `/broadcasts/${ids[title]}/details`, details);
const errorsOf = ({ failed }) => failed.map(({ error }) => error);

/** Waits until every node and the relay give this result. */
async function everywhere(read, expected) {
  for (const server of [...allNodes(cluster), relay]) {
    let last;
    const agrees = async () => isDeepStrictEqual((last = await read(server)), expected);
    await until('the result', agrees).catch(() => assert.deepEqual(last, expected, server.name));
  }
}

async function get(server, path, name) {
  const query = `${path.includes('?') ? '&' : '?'}${name ? 'personal' : 'shared'}=1`;
  return (await server.fetch(API + path + query, { headers: loginOf(name) })).json();
}

function lists(query, name, titles) {
  const read = async (server) => {
    const { broadcasts, total } = await get(server, `/broadcasts?${query}`, name);
    return [broadcasts.map(({ title }) => title).join(''), total];
  };
  return everywhere(read, [titles, titles.length]);
}

before(async () => {
  const config = `${SMALL}${UNCHECKED}\nmedia.ladder = none`;
  cluster = await Cluster.start(config);
  [node] = cluster.nodes;
  relay = await Relay.start(cluster, { trusted: true });
  club = await uploader(cluster, 'club');
  people.club = club.owner;
  for (const name of ['guest', 'pupil', 'patron']) people[name] = await account(cluster, name);
  await cluster.create('/api/admin/subs', { user: 'patron', tier: 2, channel: 'club', key: 'k' });
  ({ id: group } = await cluster.create('/api/admin/groups', { name: '5a' }));
  const headers = { 'x-weir-secret': cluster.secret, 'content-type': 'text/csv' };
  const members = { method: 'POST', headers, body: 'pupil' };
  assert.ok((await node.fetch(`/api/admin/groups/${group}/members`, members)).ok);
  const long = await makeFile(cluster.dir, 'long.mp4', `${PICTURE} -t 36 ${H264}`);
  const short = await makeFile(cluster.dir, 'short.mp4', `${PICTURE} -t 1 ${H264}`);
  for (const title of 'ABCDEFG') {
    ids[title] = await club.send(title === 'A' ? long : short, { metadata: { title } });
  }
  for (const id of Object.values(ids)) await club.ended(id);
});
after(() => cluster?.stop());

test('each user finds exactly the videos that they may watch', async () => {
  await lists('order=oldest', undefined, '');
  await lists('order=oldest&state=draft', 'club', 'ABCDEFG');
  await choose('AG', { audience: 'public' });
  await choose('B', { audience: 'invited', guests: ['guest'] });
  await choose('C', { audience: 'invited', guests: ['patron'] });
  await choose('D', { audience: 'invited', groups: [group] });
  await choose('E', { audience: 'subscribers', tier: 2 });
  await choose('F', { audience: 'invited' });
  await lists('order=oldest', undefined, 'AG');
  await lists('order=oldest', 'guest', 'ABG');
  await lists('order=oldest', 'pupil', 'ADG');
  await lists('order=newest', 'patron', 'GECA');
  await lists('state=draft', 'club', 'F');
  await lists('state=protected', 'club', 'EDCB');
  await cluster.admin('DELETE', `/api/admin/groups/${group}/members/pupil`);
  await lists('order=oldest', 'pupil', 'AG');
  assert.equal((await get(node, '/broadcasts?order=newest', 'club')).last_live_ms, undefined);
});

test('details reach the search, the order and link previews', async () => {
  await edit('G', { date: '1965-07-31' });
  const changed = await edit('G', { title: 'G', description: ' Cup <final>\r\nin Köln ' });
  assert.equal(changed.description, 'Cup <final>\nin Köln');
  await edit('E', { description: 'The final whistle' });
  await lists('order=oldest', undefined, 'GA');
  await lists('q=koln+FINAL', undefined, 'G');
  await lists('q=whistle', 'patron', 'E');
  const search = (word) => get(node, `/broadcasts?q=${word}`, 'guest');
  assert.deepEqual(await search('whistle'), await search('nothing'));
  const page = String(await bytesOf(node, `/club/vod/${ids.G}`));
  assert.match(page, /og:description" content="Cup &lt;final&gt;\sin Köln"/);
  assert.match(String(await bytesOf(node, '/club/feed.atom')), /<published>1965[^]*<summary>Cup/);
  assert.doesNotMatch(String(await bytesOf(node, `/club/vod/${ids.E}`)), /whistle/);
  await edit('F', { description: '語'.repeat(5000) });
  for (const bad of [{ description: '\x07' }, { thumbnail_ms: 9000 }, { date: 'today' }]) {
    const answer = await club.ask('PUT', `/broadcasts/${ids.G}/details`, { title: 'X', ...bad });
    assert.equal(answer.status, 400);
  }
});

test('a paywall lists titles, and keeps descriptions secret', async () => {
  await club.must('PUT', '/settings', { paywall_preview: true });
  await lists('order=title', undefined, 'AEG');
  await lists('q=whistle', undefined, '');
  const [video] = (await get(node, '/broadcasts?state=protected')).broadcasts;
  assert.deepEqual([video.locked, video.tier], [true, 2]);
  const paid = await club.must('POST', '/collections', { title: 'Paid', description: 'Secret' });
  const path = `/collections/${paid.collection}`;
  await club.must('POST', `${path}/videos`, { broadcasts: [ids.E] });
  await everywhere(async (server) => (await get(server, path)).description, '');
  assert.equal((await get(node, path, 'patron')).description, 'Secret');
  await club.must('DELETE', path);
  await club.must('PUT', '/settings', { paywall_preview: false });
});

test('a collection has its own order, and skips what a viewer may not watch', async () => {
  ({ collection: series } = await club.must('POST', '/collections', { title: 'Season' }));
  const first = await club.must('POST', '/collections', { title: 'Plans', position: 1 });
  const videos = `/collections/${series}/videos`;
  const added = await club.must('POST', videos, { broadcasts: [...idsOf('GFBAC'), UNKNOWN] });
  assert.deepEqual([added.done, errorsOf(added)], [idsOf('GFBAC'), ['not_found']]);
  await club.must('POST', videos, { broadcasts: [ids.B], before: ids.F });
  await club.must('DELETE', videos, { broadcasts: [ids.C] });
  await lists(`collection=${series}`, 'club', 'GBFA');
  await lists(`collection=${series}`, undefined, 'GA');
  const pages = `/broadcasts?collection=${series}&limit=2`;
  const { next } = await get(node, pages, 'club');
  assert.equal((await get(node, `${pages}&after=${next}`, 'club')).broadcasts[0].title, 'F');

  const place = (name) => async (server) => {
    const [one] = (await get(server, `/broadcasts/${ids.G}/collections`, name)).collections;
    return [one.position, one.videos, one.previous, one.next.title];
  };
  await everywhere(place(), [1, 2, null, 'A']);
  await everywhere(place('guest'), [1, 3, null, 'B']);
  const titles = (name) => async (server) =>
    (await get(server, '/collections', name)).collections.map(({ title }) => title);
  await everywhere(titles('guest'), ['Season']);
  await everywhere(titles('club'), ['Plans', 'Season']);
  assert.equal(await statusOf(node, `${API}/collections/${first.collection}`), 404);
  assert.equal(await statusOf(node, `${API}/broadcasts/${ids.B}/collections`), 403);
  assert.equal((await club.ask('POST', videos, { broadcasts: [] }, people.guest)).status, 403);
  assert.equal((await club.ask('POST', '/collections', { title: ' ' })).status, 400);
  await club.must('PUT', `/collections/${series}`, { title: 'Season 1' });
  await club.must('DELETE', `/collections/${first.collection}`);
  await everywhere(titles('club'), ['Season 1']);
});

test('a source has one collection, whatever its title', async () => {
  const create = (title, source) => club.ask('POST', '/collections', { title, source });
  const made = await club.must('POST', '/collections', { title: 'Tours', source: 'old:list/1' });
  assert.equal(made.collection, '806b7221708734e5', 'later releases must find it again');
  await club.must('PUT', `/collections/${made.collection}`, { title: 'Trips' });
  const again = await club.must('POST', '/collections', { title: 'Tours', source: 'old:list/1' });
  assert.deepEqual(again, { ...made, title: 'Trips' });
  const other = await club.must('POST', '/collections', { title: 'Trips', source: 'old:list/2' });
  assert.notEqual(other.collection, made.collection);
  assert.equal((await create('Tours', 'with blank')).status, 400);
  for (const { collection } of [made, other])
    await club.must('DELETE', `/collections/${collection}`);
});

test('an editor replaces the chapters of an upload', async () => {
  const put = (...chapters) => club.ask('PUT', `/broadcasts/${ids.A}/chapters`, { chapters });
  const read = async (server) => {
    const { chapters } = await get(server, `/broadcasts/${ids.A}/timeline`);
    return chapters.map(({ at_ms, title }) => `${at_ms} ${title}`);
  };
  await put('0:00:20.5 Second half', '0:00 Kick-off');
  await everywhere(read, ['0 Kick-off', '20500 Second half']);
  for (const bad of ['Goal', '0:5 Goal', '0:05Goal', '9:00 Late', '0:00 Again', '0:05 \x01']) {
    assert.match((await put('0:00 Start', bad)).message, /entry 2/, bad);
  }
  const invalid = await put('0:00 A', 'no time', '', '0:00 twice', `0:05 ${'x'.repeat(561)}`);
  assert.deepEqual([invalid.field, invalid.entries], ['chapters', [2, 4, 5]]);
  await put('00:00 - Intro\r', ' ', '[0:05] -5°', '(0:10)\t– Two', '0:15\u00a0Three', '٠:٢٠ عقدة');
  await everywhere(read, ['0 Intro', '5000 -5°', '10000 Two', '15000 Three', '20000 عقدة']);
  await put('0:21');
  await everywhere(read, ['21000 ']);
});

test('a viewer counts once, and only with the right to watch', async () => {
  const [home] = await homesOf(cluster, 'club');
  const view = async (title, name, server = home) => {
    const options = { method: 'POST', headers: loginOf(name) };
    return (await server.fetch(`${API}/broadcasts/${ids[title]}/views`, options)).status;
  };
  assert.equal(await view('B', 'pupil'), 403);
  assert.equal(await view('F', 'club'), 200);
  for (let i = 0; i < 20; i++) for (const name of [undefined, 'guest']) await view('A', name);
  assert.equal(await view('B', 'guest', relay), 200);
  const counts = async (server) =>
    (await get(server, '/broadcasts?order=views&limit=3', 'club')).broadcasts.map((b) => b.views);
  await everywhere(counts, [2, 1, 0]);
  const { months } = await club.must('GET', '/statistics/months');
  assert.equal(months[0].video_views, 3);
});

test('the export has details, views and collections', async () => {
  const data = (await (await club.owner.api('GET', '/api/me/export')).json()).channel_data.club;
  assert.deepEqual(data.collections[0].broadcasts, idsOf('GBFA'));
  assert.equal(data.broadcasts.find(({ id }) => id === ids.A).video_views, 2);
  assert.match(data.broadcasts.find(({ id }) => id === ids.G).description, /Köln/);
});

test('a bulk change names its failures, and the trash keeps date and position', async () => {
  const encoder = stream(node, club.key, 60, { burst: 2 });
  const { broadcast: live } = await club.live(1);
  await club.must('PUT', `/broadcasts/${ids.G}/details`, { description: 'In the trash' });
  const missing = missingIds(197);
  const broadcasts = [live, ids.G, ...missing, ids.B];
  const trashed = await club.must('POST', '/bulk/trash', { broadcasts });
  await encoder.stop();
  assert.deepEqual(trashed.done, idsOf('GB'));
  assert.deepEqual(errorsOf(trashed), ['live', ...missing.map(() => 'not_found')]);
  await lists(`collection=${series}`, 'club', 'FA');
  const trash = (await club.must('GET', '/trash')).broadcasts;
  assert.equal(trash.find(({ title }) => title === 'G').date_ms, Date.parse('1965-07-31T12:00Z'));
  const exported = (await (await club.owner.api('GET', '/api/me/export')).json()).channel_data.club;
  assert.equal(exported.trash.find(({ title }) => title === 'G').description, 'In the trash');
  await cluster.admin('PUT', `/api/admin/channels/club/trash/${ids.B}`, {});
  const restored = await club.must('POST', '/bulk/restore', { broadcasts: idsOf('GB') });
  assert.deepEqual(errorsOf(restored), ['forbidden']);
  const late = await club.must('POST', '/bulk/delete', { broadcasts: [ids.G], only_trashed: true });
  assert.deepEqual(errorsOf(late), ['not_found']);
  await lists(`collection=${series}`, 'club', 'GFA');
  await until('its end', async () => (await get(node, '/broadcasts?order=newest')).last_live_ms);
});

test('a thumbnail is a frame or an image, protected and erased with its video', async () => {
  const folder = `/hls/club/${ids.A}`;
  const own = `/broadcasts/${ids.A}/thumbnail`;
  const thumbnail = (server) => bytesOf(server, `${folder}/thumb.jpg`);
  const early = await bytesOf(node, `${folder}/preview-12.jpg`);
  const late = await bytesOf(node, `${folder}/preview-35.jpg`);
  assert.notDeepEqual(early, late);
  await everywhere(thumbnail, early);
  await edit('A', { thumbnail_ms: 35_000 });
  await everywhere(thumbnail, late);
  assert.equal((await club.ask('PUT', own, Buffer.from('no image'))).status, 400);
  await club.must('PUT', own, picture(1));
  await club.must('DELETE', own);
  await everywhere(thumbnail, early);

  const video = await club.must('PUT', own, picture(2));
  const type = async (server) => (await server.get(video.thumbnail)).headers.get('content-type');
  await everywhere(type, 'image/webp');
  assert.ok((await bytesOf(node, `/club/vod/${ids.A}`)).includes(`${video.thumbnail}">`));
  const image = await thumbnail(node);
  const hasFile = () =>
    allNodes(cluster).some(({ dir }) => stored(`${dir}/data/store`, [{ bytes: image }]).length > 0);
  await until('its file', hasFile);
  await choose('A', { audience: 'password', password: 'open sesame' });
  await everywhere((server) => statusOf(server, video.thumbnail), 403);
  assert.equal(await statusOf(node, `${API}/artwork/${ids.A}`), 404);
  await club.must('POST', '/bulk/delete', { broadcasts: [ids.A] });
  await until('its erasure', () => !hasFile());
});

test('a protected channel shows its collections only to its audience', async () => {
  await club.must('PUT', '/audience', { audience: 'invited', guests: ['guest'] });
  await lists(`collection=${series}`, 'guest', 'G');
  for (const path of ['/collections', `/collections/${series}`, '/broadcasts?q=cup']) {
    await everywhere(async (server) => (await get(server, path)).error, 'protected');
  }
  await club.must('PUT', '/audience', { audience: 'public', applies_to: 'new' });
  await lists(`collection=${series}`, undefined, '');
});

test('large bulk changes have a limit of their own', async () => {
  const restore = async (n) =>
    (await club.ask('POST', '/bulk/restore', { broadcasts: missingIds(n) })).status;
  for (let i = 0; i < 60; i++) assert.equal(await restore(200), 200);
  assert.deepEqual([await restore(11), await restore(10)], [429, 200]);
});
