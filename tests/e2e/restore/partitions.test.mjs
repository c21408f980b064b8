// weir restore --partitions: the site shows the same as before, and goes on from there.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { kept, samples, stream, studio } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { account } from '../lib/room.mjs';
import { consumeEvents, readUntil } from '../kafka/event_topics.mjs';

const CHANNELS = ['mara', 'teo', 'ines', 'otto'];
const SMALL_VIDEO = { size: '160x90' };
const CONFIG = `log.topic = chat partitions=2 retain_ms=7d
log.topic = lifecycle partitions=1
log.topic = ledger partitions=2
log.free_mib_min = 1
limits.request_ms_per_address = 0
chat.rate_ms = 0
kafka.events = yes
media.ladder = none`;
const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-partitions-'));
const studios = {};
let site, backup, vera, video, shown;

async function inRoom(room, { token }, type, members) {
  const chat = await Chat.open(site.nodes[0].ws, { token, room });
  const answer = await chat.ask(type, members);
  await chat.close();
  assert.notEqual(answer.type, 'error', answer.message);
  return answer;
}

const asOwner = (room, ...request) => inRoom(room, studios[room].owner, ...request);
const history = async (room) =>
  (await asOwner(room, 'history', { before: 2 ** 40, limit: 100 })).items;
const count = async (room, type) => (await history(room)).filter((e) => e.type === type).length;
const grant = (channel) =>
  site.admin('POST', '/api/admin/subs', { user: 'vera', channel, key: `first-${channel}` });

async function fillRoom(room, next) {
  const { offset } = await inRoom(room, vera, 'send', { text: `regretted in ${room}` });
  await asOwner(room, 'delete', { offset });
  const pinned = await inRoom(room, vera, 'send', { text: `hello ${room}` });
  await asOwner(room, 'pin', { target: pinned.offset });
  await asOwner(room, 'ban', { user: 'troll', reason: room });
  await asOwner(room, 'raid', { channel: next });
  await grant(room);
  await until('the follow', async () => (await vera.api('PUT', `/api/channels/${room}/follow`)).ok);
}

async function ofChannel(name) {
  const get = (path) => site.admin('GET', `/api/channels/${name}${path}`);
  return {
    history: await history(name),
    bans: (await asOwner(name, 'bans')).items,
    log: (await asOwner(name, 'log')).items,
    state: (await asOwner(name, 'state')).items,
    broadcasts: await get('/broadcasts'),
    clips: await get('/clips'),
    followers: await get('/followers'),
    storage: await get('/storage'),
  };
}

async function followsOfVera() {
  const headers = { authorization: `Bearer ${vera.token}` };
  const ask = async () => (await site.nodes[0].fetch('/api/me/follows', { headers })).json();
  const follows = await until('the follows', async () => (await ask()).follows);
  assert.equal(follows.length, CHANNELS.length);
  return follows;
}

async function everything() {
  const all = {
    subs: await site.admin('GET', '/api/admin/subs'),
    follows: await followsOfVera(),
    balances: await site.admin('GET', '/api/admin/ledger/balances'),
    timeline: await site.admin('GET', `/api/channels/mara/broadcasts/${video.broadcast}/timeline`),
  };
  for (const name of CHANNELS) all[name] = await ofChannel(name);
  return all;
}

before(async () => {
  site = await Cluster.start(CONFIG, folder, 1, { plain: 'the restored cluster has TLS' });
  vera = await account(site, 'vera');
  await account(site, 'troll');
  for (const name of CHANNELS) studios[name] = await studio(site, name);
  for (const [i, name] of CHANNELS.entries()) await fillRoom(name, CHANNELS.at(i - 1));
  const { mara } = studios;
  const deleted = await mara.record(2, SMALL_VIDEO);
  await mara.must('DELETE', `/broadcasts/${deleted.broadcast}`);
  video = await mara.record(8, SMALL_VIDEO);
  video.samples = await samples(site.nodes[0], video);
  const clip = { title: 'Look', broadcast: video.broadcast, from_ms: 0, to_ms: 6000 };
  await mara.must('POST', '/clips', clip);
  await until('the ends in the room', async () => (await count('mara', 'stream_end')) === 2);
  for (const name of CHANNELS) {
    await until('the raid', () => count(name, 'raided'));
    await until('the notice', () => count(name, 'notice'));
    await until('the follower', () => count(name, 'follow'));
  }
  await readUntil(() => consumeEvents(site, 'weir.chat'), { type: 'stream_end' });
  backup = await Backup.make(site, folder);
  let earlier;
  do {
    earlier = await everything();
    await backup.pass();
    shown = await everything();
  } while (!isDeepStrictEqual(earlier, shown));
  await site.stop();
});

after(async () => {
  await site?.stop();
  rmSync(folder, { recursive: true, force: true });
});

test('numbers that do not fit are refused, and nothing is written', async () => {
  const config = join(folder, 'wrong.conf');
  const text = `node.data = ${join(folder, 'wrong')}\nlog.topic = chat partitions=2\n`;
  writeFileSync(config, text);
  for (const [n, pattern] of [
    ['0', /'0' is not a number from 1 to 1024/],
    ['1', /1 is not a multiple of 2; the backup has 2 partitions of chat, 1 of lifecycle/],
    ['5', /5 is not a multiple of 2/],
    ['6', /log.topic chat has partitions=2; change it to 6/],
  ]) {
    const { code, err } = await backup.run(...backup.restoreArgs(config, '--partitions', n));
    assert.match(err, pattern);
    assert.equal(code, 2);
  }
  assert.equal(readFileSync(config, 'utf8'), text);
  assert.ok(!existsSync(join(folder, 'wrong')));
});

test('with more partitions, the site shows the same', async () => {
  site = await backup.restore({ nodes: 1, args: ['--partitions', '6'] });
  assert.match(readFileSync(site.nodes[0].config, 'utf8'), /chat partitions=6 retain_ms=7d/);
  for (const topic of ['chat', 'lifecycle']) {
    assert.equal(JSON.parse(await site.cli('log', 'describe', topic, '--json')).length, 6);
  }
  assert.deepEqual(await everything(), shown);
  await kept(site, video.samples);
});

test('rooms resume, broadcasts go on, and no event or payment counts twice', async () => {
  for (const room of CHANNELS) {
    const last = shown[room].history.at(-1).offset;
    await grant(room);
    const { offset } = await inRoom(room, vera, 'send', { text: 'again' });
    assert.ok(offset > 2 ** 32);
    const chat = await Chat.open(site.nodes[0].ws, { room, after: last });
    assert.equal(chat.joined.resumed, true);
    await chat.sees('message', { text: 'again' });
    await chat.close();
  }
  await stream(site.nodes[0], studios.mara.key, 2, SMALL_VIDEO).done;
  await until('the third end', async () => (await count('mara', 'stream_end')) >= 3);
  assert.equal(await count('mara', 'stream_start'), 3);
  for (const room of CHANNELS) {
    for (const type of ['raided', 'notice', 'follow']) assert.equal(await count(room, type), 1);
  }
  assert.deepEqual(await site.admin('GET', '/api/admin/ledger/balances'), shown.balances);
  await site.cli('ledger', 'verify');
  await site.cli('replay', '--verify');
});

test('events of chat continue behind a gap, and those of the ledger are all there', async () => {
  const eventsOf = (topic, members) => readUntil(() => consumeEvents(site, topic), members);
  for (const room of CHANNELS) {
    const events = await eventsOf('weir.chat', { room, text: 'again' });
    const texts = events.filter((e) => e.room === room && e.type === 'message').map((e) => e.text);
    assert.deepEqual(texts, ['again']);
    assert.equal(events.filter((e) => e.type === 'gap').length, 6);
    const ledger = await eventsOf('weir.ledger', { channel: room });
    assert.equal(ledger.filter((e) => e.channel === room).length, 1);
  }
});

test('the new site can be backed up', async () => {
  await site.cli('restore', '--finish');
  Object.assign(backup, { cluster: site, target: join(folder, 'next') });
  await backup.pass();
  await backup.must('backup', 'verify', backup.target, '--key', backup.key);
});
