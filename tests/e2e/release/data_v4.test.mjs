// Data folders and a backup of format 4: every node still gives the answers of the release, and
// finishes the work that the release has begun.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Webhook } from 'standardwebhooks';
import { Chat } from '../lib/chat.mjs';
import { until } from '../lib/cluster.mjs';
import { homesSettled } from '../lib/homes.mjs';
import { Person } from '../lib/people.mjs';
import { assertFacts, awaitSearch, ReleasedData } from '../lib/released_data.mjs';
import { Receiver } from '../site/receiver.mjs';
import { GROUP, KIP_890, ONE_EPOCH } from '../transactions/client.mjs';
import { CONVERSION_MS, PIECE } from '../uploads/upload.mjs';
import { testContentsOfV3 } from './contents_v3.mjs';
import { Shop } from './shop_v4.mjs';

// What is `before` is only in snapshots and views. What is `after` is also in the log.
const AGES = ['before', 'after'];
const data = new ReleasedData(4);
const { secrets } = data;
let cluster, receiver, shop;

/** Listens where the stored webhooks and cameras point. */
async function openReceiver() {
  receiver = await Receiver.open(undefined, Number(data.option('webhooks.hosts').split(':')[1]));
  receiver.server.prependListener('request', ({ url }) => {
    if (receiver.hooks.has(url)) return;
    const hook = receiver.newHook(url);
    if (!url.endsWith('.m3u8')) return;
    hook.answer = () => 401;
    hook.headers = { 'www-authenticate': 'Basic realm="test"' };
  });
}

const requestsAt = (path) => receiver.hooks.get(path)?.requests ?? [];

async function replaceCluster(start) {
  await cluster?.stop();
  cluster = undefined;
  cluster = await start();
}

before(async () => {
  await openReceiver();
  cluster = await data.start('.', 3);
  shop = new Shop(cluster, data);
});

after(async () => {
  await cluster?.stop();
  receiver?.close();
  data.remove();
});

// --- Kafka's clients. They come first, because their sessions and transactions time out. ---

test('folders: a member of KIP-848 keeps its epoch', async () => {
  const [group, member, epoch] = secrets.member;
  const body = { group_id: group, member_id: member, member_epoch: epoch };
  const coordinator = () => shop.coordinator(GROUP, group);
  assert.equal((await shop.call(coordinator, 'ConsumerGroupHeartbeat', 1, body)).error_code, 0);
});

test('folders: open transactions stay hidden until their producers end them', async () => {
  await shop.awaitCommitted(['first']);
  assert.deepEqual(await shop.committed('shop.copier', 'shop.codecs', false), [0, 10]);
  await shop.storedProducer('shop.open', ONE_EPOCH).commit();
  await shop.storedProducer('shop.open-890', KIP_890).abort();
  await shop.awaitCommitted(['first', 'open-0', 'open-1', 'behind']);
  assert.equal(await shop.stableOffset('shop.copier', 'shop.codecs'), 30);
});

// --- The site ---

test('folders: the homes and the search become ready', async () => {
  await homesSettled(cluster);
  await awaitSearch(cluster);
});

testContentsOfV3(data, () => cluster, 'folders');

async function askAs(user, method, path, body, headers) {
  const answer = await cluster.nodes[0].fetch(path, {
    method,
    headers: { authorization: `Bearer ${secrets.tokens[user]}`, ...headers },
    body: Buffer.isBuffer(body) ? body : JSON.stringify(body),
  });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`);
  return text && JSON.parse(text);
}

async function checkChannelPassword(age) {
  const enter = (password) =>
    new Person(cluster).ask('POST', `/api/channels/${age}_locked/ticket`, { password });
  assert.ok((await enter(`${age} river password`)).ticket);
  assert.equal((await enter('a replaced password')).status, 403);
}

async function checkNonce(age) {
  const [message, offset] = secrets[age]['busy message'];
  const token = secrets.tokens[`${age}_guest`];
  const chat = await Chat.open(cluster.nodes[2].ws, { room: `${age}_stage`, token });
  const answer = await chat.ask('send', message).finally(() => chat.close());
  assert.equal(answer.offset, offset);
}

/** Checks the signatures too. `Webhook.verify` would refuse the time of the nodes' clocks. */
function deliveredIds(age, name) {
  const signer = new Webhook(secrets[age].secrets[name]);
  const ids = new Set();
  for (const { headers, body } of requestsAt(`/${age}/${name}`)) {
    const [id, time] = [headers['webhook-id'], new Date(headers['webhook-timestamp'] * 1000)];
    assert.equal(headers['webhook-signature'], signer.sign(id, time, body));
    ids.add(id);
  }
  return [...ids];
}

async function checkWebhooks(age) {
  const { waiting, delivered, webhooks } = secrets[age];
  await until('the deliveries', () => deliveredIds(age, 'down').length >= waiting.length, 120_000);
  assert.deepEqual(deliveredIds(age, 'down'), waiting);
  const repeated = () => deliveredIds(age, 'up').filter((id) => delivered.includes(id));
  assert.deepEqual(repeated(), []);
  const path = `/api/channels/${age}_stage/webhooks/${webhooks.up}/repeat`;
  await askAs(`${age}_host`, 'POST', path, { delivery: delivered[0] });
  await until('the repeated delivery', () => repeated().includes(delivered[0]));
}

async function checkUnfollow(age) {
  const path = `/api/channels/${age}_stage`;
  await askAs(`${age}_guest`, 'DELETE', `${path}/follow`);
  await until('one follower', async () => (await cluster.nodes[2].json(path)).followers === 1);
}

async function checkCameras(age) {
  const paths = [`/${age}/locked.m3u8`, `/${age}/camera.m3u8`];
  assert.deepEqual(paths.flatMap(requestsAt), []);
  await askAs(`${age}_host`, 'PUT', `/api/channels/${age}_locked/pull`, { paused: false });
  await askAs(`${age}_host`, 'DELETE', `/api/channels/${age}_camera/hold`);
  const login = `Basic ${btoa(`camera:${age}-lens`)}`;
  for (const path of paths) {
    await until(path, () => requestsAt(path).some((one) => one.headers.authorization === login));
  }
}

async function checkUpload(age) {
  const [path, offset] = secrets[age]['unfinished upload'];
  const rest = Buffer.from(secrets.file, 'base64').subarray(offset);
  await askAs(`${age}_host`, 'PATCH', path, rest, { ...PIECE, 'upload-offset': offset });
  const state = async () => (await askAs(`${age}_host`, 'GET', path)).state;
  await until('the conversion', async () => /done|refused/.test(await state()), CONVERSION_MS);
  assert.equal(await state(), 'done');
}

for (const [name, check] of [
  ['only the newest password of a channel works', checkChannelPassword],
  ['a repeated message of a busy room is stored once', checkNonce],
  ['webhooks get their pending deliveries, and finished ones only on request', checkWebhooks],
  ['a stored follow can be ended', checkUnfollow],
  ['paused cameras resume with their passwords', checkCameras],
  ['unfinished uploads can be completed', checkUpload],
]) {
  test(`folders: ${name}`, () => Promise.all(AGES.map(check)));
}

test('folders: the views equal the log', async () => {
  assert.match(await cluster.cli('replay', '--verify'), / 0 different/);
});

// --- The other clusters of the archive ---

test('a backup that was made at the homes is restored with its video', async (t) => {
  data.runOnBackup('shares', 'backup', 'verify');
  await replaceCluster(() => data.restore('shares'));
  await cluster.cli('restore', '--finish');
  await assertFacts(t, cluster, JSON.parse(data.read('shares.json')));
});

test("a cluster for records only keeps the topics that have a site's names", async (t) => {
  await replaceCluster(() => data.start('records', 1));
  await assertFacts(t, cluster, JSON.parse(data.read('records/facts.json')));
});
