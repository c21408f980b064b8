// Each standing of a user and of a channel, against each reader of video and of titles.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';

const TEAM = { audience: 'invited', guests: [] };
const CONFIG = `media.ladder = none
limits.request_ms_per_address = 0
http.metrics_from = 127.0.0.0/8`;
let cluster, node;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1);
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

/** The body; empty after a refusal. */
async function read(path, { token } = {}) {
  const headers = token ? { authorization: `Bearer ${token}` } : {};
  const response = await fetch(node.http + path, { headers });
  const text = await response.text();
  assert.ok(response.status < 500 && response.status !== 429, `${path}: ${text}`);
  return response.ok ? text : '';
}

const shows = (path, text) => async (user) => (await read(path, user)).includes(text);

async function joins(room, { token } = {}) {
  const chat = await Chat.open(node.ws);
  try {
    if (token) {
      chat.say({ type: 'auth', token });
      await chat.wait((m) => ['authed', 'error'].includes(m.type));
    }
    const from = chat.received.length;
    chat.say({ type: 'join', room });
    const { type } = await chat.wait((m, i) => i >= from && ['joined', 'error'].includes(m.type));
    return type === 'joined';
  } finally {
    await chat.close();
  }
}

/** A channel with a recording, and a viewer's clip of it. Returns their readers. */
async function scene(name) {
  const own = await studio(cluster, name);
  const maker = await account(cluster, `${name}_fan`);
  const [api, title, category] = [`/api/channels/${name}`, `${name}words`, `${name}sport`];
  await own.must('POST', '', { title: `${name}show`, category });
  const { broadcast } = await own.record(6, { burst: 6 });
  const clip = await own.must(
    'POST',
    '/clips',
    { title, broadcast, from_ms: 0, to_ms: 6000 },
    maker,
  );
  const video = {
    playlist: shows(`/hls/${name}/vod/${broadcast}.m3u8`, '#EXTM3U'),
    clipPlaylist: shows(clip.playlist, '#EXTM3U'),
    broadcast: shows(`${api}/broadcasts/${broadcast}`, broadcast),
    timeline: shows(`${api}/broadcasts/${broadcast}/timeline`, 'duration_ms'),
    speakers: shows(`${api}/broadcasts/${broadcast}/speakers`, 'speakers'),
    broadcasts: shows(`${api}/broadcasts?personal=1`, broadcast),
    clip: shows(`${api}/clips/${clip.clip}`, clip.clip),
    clips: shows(`${api}/clips?personal=1`, clip.clip),
    chat: (user) => joins(name, user),
  };
  const titles = {
    titleInList: shows(`${api}/clips`, title),
    titleOfClip: shows(`${api}/clips/${clip.clip}`, title),
    titleInPreview: shows(clip.page, title),
    titleInOembed: shows(`/api/oembed?url=${encodeURIComponent(node.http + clip.page)}`, title),
    titleInSearch: shows(`/api/search?q=${title}`, clip.clip),
  };
  const lists = {
    feed: shows(`/${name}/feed.atom`, broadcast),
    search: shows(`/api/search?q=${name}show`, broadcast),
    channels: shows('/api/channels', category),
    category: async () => (await node.json(`/api/search?q=${category}`)).categories.length > 0,
  };
  return { ...own, maker, broadcast, video, titles, lists };
}

/** Caches and the search index follow a change a little later. */
async function expectAll(what, readers, isShown, user) {
  const wanted = Object.fromEntries(Object.keys(readers).map((name) => [name, isShown]));
  const seen = {};
  const agrees = async () => {
    await Promise.all(
      Object.keys(readers).map(async (name) => {
        seen[name] = await readers[name](user);
      }),
    );
    return isDeepStrictEqual(seen, wanted);
  };
  await until(what, agrees, 30_000).catch((e) =>
    assert.fail(`${e.message} ${JSON.stringify(seen)}`),
  );
}

/** Returns the function that undoes it. */
async function impose(path, body = {}) {
  await cluster.admin('PUT', path, body);
  return () => cluster.admin('DELETE', path, {});
}

const USER_STATES = {
  banned: (user, channel) => impose(`/api/channels/${channel}/bans/${user}`),
  'timed out': (user, channel) => impose(`/api/channels/${channel}/bans/${user}`, { seconds: 600 }),
  suspended: (user) => impose(`/api/admin/users/${user}/suspension`),
};

const CHANNEL_STATES = {
  suspended: (name) => impose(`/api/admin/channels/${name}/suspension`),
  'of a suspended owner': (name) => impose(`/api/admin/users/${name}/suspension`),
  async 'in the trash'(name) {
    await cluster.admin('DELETE', `/api/admin/channels/${name}`, {});
    return () => cluster.admin('POST', `/api/admin/trash/channels/${name}/restore`, {});
  },
};

test("a role opens the team's video only while its user is in good standing", async () => {
  const club = await scene('club');
  await club.must('PUT', `/audience/${club.broadcast}`, TEAM);
  await club.must('PUT', '/audience/live', TEAM);
  await expectAll('a stranger', club.video, false, club.maker);
  const tryRole = async (role) => {
    const name = `club_${role}`;
    const user = await account(cluster, name);
    await club.must('PUT', `/roles/${name}`, { role });
    const { ticket } = await club.must('POST', '/ticket', { broadcast: club.broadcast }, user);
    const byTicket = shows(`/hls/~${ticket}/club/vod/${club.broadcast}.m3u8`, '#EXTM3U');
    const readers = { ...club.video, earlierTicket: () => byTicket() };
    await expectAll(role, readers, true, user);
    for (const [state, enter] of Object.entries(USER_STATES)) {
      const leave = await enter(name, 'club');
      await expectAll(`${role}, ${state}`, readers, false, user);
      await leave();
      await expectAll(`${role}, no longer ${state}`, readers, true, user);
    }
    await cluster.admin('DELETE', `/api/admin/users/${name}`, {});
    await expectAll(`${role}, deleted`, readers, false, user);
  };
  await Promise.all(['vip', 'moderator', 'editor'].map(tryRole));
});

test("a clip's title follows its maker's standing, and its video stays", async () => {
  const { titles, video } = await scene('forum');
  await expectAll('at first', titles, true);
  for (const [state, enter] of Object.entries(USER_STATES)) {
    const leave = await enter('forum_fan', 'forum');
    await expectAll(state, titles, state === 'timed out');
    await expectAll(state, video, true);
    await leave();
    await expectAll(`no longer ${state}`, titles, true);
  }
});

test('only an open channel serves and lists its public video', async () => {
  const { titles, video, lists, owner } = await scene('wharf');
  const readers = { ...video, ...titles, ...lists };
  await expectAll('at first', readers, true);
  for (const [state, enter] of Object.entries(CHANNEL_STATES)) {
    const leave = await enter('wharf');
    await expectAll(state, readers, false);
    await expectAll(`${state}, for its owner`, video, false, owner);
    await leave();
    await expectAll(`no longer ${state}`, readers, true);
  }
  await cluster.admin('DELETE', '/api/admin/users/wharf', { channels: true });
  await expectAll('closed', readers, false);
  assert.equal((await node.json('/api/channels/wharf')).closed, true);
});

/** Writes only the ChannelClose of an erasure, so all video is left behind. */
function closeWithoutErasing(channel) {
  const nameTag = [0x8a, 0]; // its short form is a line end
  const input = Buffer.from([
    0x72,
    channel.length + 3,
    ...nameTag,
    channel.length,
    ...Buffer.from(channel),
  ]);
  const args = ['log', 'produce', 'accounts', '--key', channel, '--config', node.config];
  execFileSync(weir, args, { input });
}

test('video that a closed channel has left reaches nobody, not even its next owner', async () => {
  const { titles, video, lists, owner, maker, broadcast, must } = await scene('ruin');
  const { chat, ...recorded } = { ...video, ...titles, ...lists };
  await must('PUT', `/audience/${broadcast}`, TEAM);
  closeWithoutErasing('ruin');
  await until('the closing', async () => (await node.json('/api/channels/ruin')).closed);
  for (const user of [undefined, owner])
    await expectAll('closed', { ...recorded, chat }, false, user);
  await cluster.admin('POST', '/api/admin/channels/ruin', { owner: maker.name });
  await expectAll('reopened', { chat }, true, maker);
  await expectAll('reopened', recorded, false, maker);
});

test('only the listed networks read the metrics', async () => {
  const statusFor = async (headers) => (await fetch(`${node.inner}/metrics`, { headers })).status;
  assert.equal(await statusFor({}), 200);
  assert.equal(await statusFor({ 'x-forwarded-for': '192.0.2.1' }), 403);
  await node.kill('SIGTERM');
  cluster.rewrite(node, `${CONFIG}\nrelay.processes = 1`);
  node.start();
  await until('the process in front', async () => (await statusFor({})) === 200);
  assert.equal(await statusFor({ 'x-forwarded-for': '192.0.2.1' }), 403);
  await node.kill('SIGTERM');
  cluster.rewrite(node, 'http.metrics_from = 10.0.0.0/8');
  node.start();
  assert.equal(await until('the restart', () => statusFor({})), 403);
});
