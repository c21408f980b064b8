// The checks of the data of format 5, for its folders and for its restored backup.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { after, before, test } from 'node:test';
import { Webhook } from 'standardwebhooks';
import { until } from '../lib/cluster.mjs';
import { upgradeReaches } from '../lib/released.mjs';
import { assertFacts, kcatAs, ReleasedData } from '../lib/released_data.mjs';
import { publish } from '../lib/stream.mjs';
import { sha256 } from '../lib/traffic.mjs';
import { Receiver } from '../site/receiver.mjs';
import { GROUP } from '../transactions/client.mjs';
import { LoggedInClient } from '../transactions/login.mjs';
import { CONVERSION_MS } from '../uploads/upload.mjs';

// What is `packed` is only in snapshots and views. What is `fresh` is also in the log.
const AGES = ['packed', 'fresh'];
const GROUP_RESOURCE = 32;
let data, secrets, cluster, receiver, origin;

/** Returns { status, bytes, json }. Without a user, it asks as a visitor. */
async function ask(user, method, path, body) {
  const headers = user ? { authorization: `Bearer ${secrets.tokens[user]}` } : {};
  if (body) headers['content-type'] = 'application/json';
  const response = await cluster.nodes
    .at(-1)
    .fetch(path, { method, headers, body: JSON.stringify(body) });
  const bytes = Buffer.from(await response.arrayBuffer());
  const isJson = response.headers.get('content-type')?.includes('json');
  return { status: response.status, bytes, json: isJson ? JSON.parse(bytes) : undefined };
}

/** Repeats a request while it gets 503, as clients do. */
function answerTo(...request) {
  return until(request.slice(1, 3).join(' '), async () => {
    const answer = await ask(...request);
    return answer.status !== 503 && answer;
  });
}

async function must(...request) {
  const { status, bytes, json } = await answerTo(...request);
  assert.ok(status < 300, `${request.slice(1, 3).join(' ')}: ${status} ${bytes}`);
  return json;
}

function awaitStatus(statuses, user, path) {
  return until(`${statuses} for ${path}`, async () =>
    statuses.includes((await ask(user, 'GET', path)).status),
  );
}

/** Waits until a media playlist has ended, and all its files outside of gaps are served. */
function awaitPlayable(path) {
  return until(`all of ${path}`, async () => {
    const playlist = String((await ask(undefined, 'GET', path)).bytes);
    assert.match(playlist, /#EXT-X-ENDLIST/);
    for (const name of playlist.replace(/#EXT-X-GAP\n(#.*\n)*.*\n/g, '').match(/^[^#\n]+$/gm)) {
      const { pathname, search } = new URL(name, `http://localhost${path}`);
      assert.equal((await ask(undefined, 'GET', pathname + search)).status, 200, name);
    }
    return true;
  });
}

async function checkOpenJournal() {
  const { broadcast, key, 'published part': published } = secrets['open journal'];
  const details = () => must(undefined, 'GET', `/api/channels/crashed/broadcasts/${broadcast}`);
  await until('its end', async () => (await details()).live === false, 120_000);
  await awaitPlayable(`/hls/crashed/vod/${broadcast}/source.m3u8`);
  if (origin === 'folders') {
    // No disk had this part, so it may be gone.
    const { status, bytes } = await answerTo(undefined, 'GET', published[0]);
    if (![404, 410].includes(status)) assert.equal(sha256(bytes), published[1]);
  }
  const url = `${cluster.nodes[0].rtmp}/${key}`;
  const { code, output } = await publish(url, 1, 'testsrc2=size=96x54').done;
  assert.equal(code, 0, output);
}

// --- Each of these runs for both ages ---

const lessonOf = (age, prefix = '') =>
  `/hls/${prefix}${age}_class/${secrets[age].lesson}/source/seg-0.m4s`;

async function checkLinks(age) {
  const join = (user, link) => [
    `${age}_${user}`,
    'POST',
    '/api/me/memberships',
    { invitation: secrets[age][link] },
  ];
  for (const request of [join('dropout', 'link'), join('visitor', 'revoked link')]) {
    const { status } = await answerTo(...request);
    assert.ok([403, 404, 409, 410].includes(status), `${request[0]}: ${status}`);
  }
  await awaitStatus([403], `${age}_dropout`, lessonOf(age));
  await must(...join('visitor', 'link'));
  await awaitStatus([200], `${age}_visitor`, lessonOf(age));
  assert.ok((await must(undefined, 'GET', `/api/invitations/${secrets[age].link}`)).used_up);
}

async function checkSignUp(age) {
  const { 'link of the site': invitation, 'group of the site': group } = secrets[age];
  const name = `${age}_newcomer`;
  await must(undefined, 'POST', '/api/signup', {
    name,
    password: 'a new long password',
    invitation,
  });
  const members = async () => (await cluster.admin('GET', `/api/admin/groups/${group}`)).members;
  await until('the new member', async () => (await members()).includes(name));
}

async function checkSignedUrl(age) {
  const [host, pupil] = [`${age}_host`, `${age}_pupil`];
  const signed = lessonOf(age, `~${secrets[age]['signed ticket']}/`);
  await must(host, 'DELETE', `/api/me/groups/${secrets[age].group}/members/${pupil}`);
  await awaitStatus([403], pupil, lessonOf(age));
  await must(undefined, 'GET', signed);
  await must(host, 'PUT', `/api/channels/${age}_class/audience`, {
    audience: 'invited',
    guests: [],
    groups: [],
  });
  await awaitStatus([403], undefined, signed);
}

async function checkRerun(age) {
  const { origin: id, 'video of the copy': copies } = secrets[age];
  const [host, channel] = [`${age}_host`, `/api/channels/${age}_rerun`];
  for (const path of copies) await must(undefined, 'GET', path);
  await must(host, 'PUT', `${channel}/audience/${id}`, { audience: 'users' });
  for (const path of copies) await awaitStatus([403], undefined, path);
  await must(host, 'DELETE', `${channel}/broadcasts/${id}`);
  for (const path of copies) await awaitStatus([404, 410], host, path);
}

const askLibrary = (age, method, path, body) =>
  must(`${age}_host`, method, `/api/channels/${age}_library${path}`, body);

async function checkRendition(age) {
  const { unwatched } = secrets[age];
  const vod = `/hls/${age}_library/vod/${unwatched}`;
  // The folders have the request for the fresh one, which was being encoded.
  if (age === 'packed' || origin === 'backup') await must(undefined, 'GET', `${vod}.m3u8`);
  const ladder = () => askLibrary(age, 'GET', `/broadcasts/${unwatched}/ladder`);
  await until('the rendition', async () => (await ladder()).added.length > 0, CONVERSION_MS);
  await awaitPlayable(`${vod}/160p.m3u8`);
}

async function checkOriginal(age) {
  const { incomplete, 'other track': track } = secrets[age];
  const { upload } = await askLibrary(age, 'POST', `/uploads/${incomplete}/original`, {
    audio_track: track,
  });
  const state = async () => (await askLibrary(age, 'GET', `/uploads/${upload}`)).state;
  await until('the conversion', async () => /done|refused/.test(await state()), CONVERSION_MS);
  assert.equal(await state(), 'done');
}

async function checkCollection(age) {
  const { trashed, collection, order } = secrets[age];
  await askLibrary(age, 'POST', `/trash/${trashed}/restore`, {});
  await until('the order', async () => {
    const { broadcasts } = await askLibrary(age, 'GET', `/broadcasts?collection=${collection}`);
    assert.deepEqual(
      broadcasts.map(({ broadcast }) => broadcast),
      order,
    );
    return true;
  });
}

async function checkWebhook(age) {
  const path = `/webhooks/${secrets[age].webhook}`;
  const { requests } = receiver.hooks.get(`/${age}/gone`);
  const refusal = await answerTo(
    `${age}_host`,
    'POST',
    `/api/channels/${age}_library${path}/test`,
    {},
  );
  assert.equal(refusal.status, 409);
  await askLibrary(age, 'POST', `${path}/enable`, {});
  await askLibrary(age, 'POST', `${path}/test`, {});
  const { headers, body } = await until('the delivery', () => requests[0]);
  // `Webhook.verify` would refuse the time of the nodes' clocks.
  const signer = new Webhook(secrets[age]['secret of the webhook']);
  const time = new Date(headers['webhook-timestamp'] * 1000);
  assert.equal(headers['webhook-signature'], signer.sign(headers['webhook-id'], time, body));
}

const CHECKS_OF_AGES = {
  'the links of groups keep their uses, revocations and removals': checkLinks,
  "the link of the site's group signs a member up": checkSignUp,
  'a signed URL outlasts a removal, but not its audience': checkSignedUrl,
  'a rerun and its clip follow their origin': checkRerun,
  'a recording gets its missing rendition': checkRendition,
  'a kept original converts again': checkOriginal,
  'a video returns from the trash to its place in a collection': checkCollection,
  'a disabled webhook sends once it is enabled': checkWebhook,
};

// --- The site's names, and Kafka's clients ---

async function checkFormerNames() {
  const { port } = new URL(data.option('site.url'));
  const locationAt = async (name) => {
    const headers = { host: `${name}.localhost:${port}` };
    const [response] = await once(
      get({ host: '127.0.0.1', port, path: '/packed_library', headers }),
      'response',
    );
    return response.resume().headers.location;
  };
  assert.equal(await locationAt('old'), `http://new.localhost:${port}/packed_library`);
  assert.equal(await locationAt('older'), undefined);
}

async function checkConsumerGroups() {
  const shop = new LoggedInClient(cluster, 'shop', secrets['users of the log'].shop);
  const resources = [{ resource_type: GROUP_RESOURCE, resource_name: 'shop.tuned' }];
  const { configs } = await shop.call(
    () => shop.anyBroker(),
    'DescribeConfigs',
    1,
    { resources },
    ({ results }) => results[0],
  );
  assert.equal(configs.find(({ name }) => name === 'consumer.session.timeout.ms').value, '50000');

  const body = {
    group_id: 'shop.notes',
    topics: [{ name: 'shop.orders', partition_indexes: [0] }],
  };
  const { topics } = await shop.call(
    () => shop.coordinator(GROUP, 'shop.notes'),
    'OffsetFetch',
    7,
    body,
  );
  assert.equal(topics[0].partitions[0].metadata, 'note '.repeat(1200));
}

async function checkFirstUse() {
  const shop = ['shop', secrets['users of the log'].shop, 'SCRAM-SHA-256'];
  const existsAfterUse = async (topic) => {
    await kcatAs(cluster.nodes[0], shop, [
      '-L',
      '-t',
      topic,
      '-X',
      'allow.auto.create.topics=true',
    ]);
    return (await cluster.cli('topic', 'list')).includes(topic);
  };
  assert.ok(!(await existsAfterUse('shop.refused')));
  await until('the topic', () => existsAfterUse('shop.used'));
  assert.ok(!(await existsAfterUse('shop.refused')));
}

async function start() {
  data = new ReleasedData(5);
  ({ secrets } = data);
  receiver = await Receiver.open(undefined, Number(data.option('webhooks.hosts').split(':')[1]));
  receiver.server.prependListener(
    'request',
    ({ url }) => receiver.hooks.has(url) || receiver.newHook(url),
  );
  for (const age of AGES) receiver.newHook(`/${age}/gone`);
  if (origin === 'folders') {
    cluster = await data.start('.', 3);
    return;
  }
  data.runOnBackup('backup', 'backup', 'verify');
  cluster = await data.restore('backup');
  await cluster.cli('restore', '--finish');
}

async function stop() {
  await cluster?.stop();
  receiver?.close();
  data?.remove();
}

/** Adds the checks as tests. `from` is 'folders' or 'backup'. A test file calls it once. */
export function testContentsOfV5(from) {
  origin = from;
  before(start);
  after(stop);
  test('the broadcast that was live ends, plays, and can begin again', checkOpenJournal);
  test('every fact holds on every node', async (t) => {
    // Each node builds its search index after its start.
    const searches = data.facts.filter(({ http }) => /search|[?&]q=|\/videos/.test(http?.[1]));
    await until('the search', () => assertFacts(t, cluster, searches).then(() => true));
    await assertFacts(t, cluster, data.facts);
  });
  for (const [name, check] of Object.entries(CHECKS_OF_AGES)) {
    test(name, () => Promise.all(AGES.map(check)));
  }
  test("the site's former name redirects, and the forgotten one does not", checkFormerNames);
  test('consumer groups keep their settings and long metadata', checkConsumerGroups);
  test('first use creates a topic, unless its creation was refused', checkFirstUse);
  test('the upgrade from 0.5 can be finalized, and the views equal the log', async () => {
    assert.equal((await upgradeReaches(cluster, 'pending')).rollback_to, '0.5');
    await cluster.cli('cluster', 'finalize');
    await upgradeReaches(cluster, 'finalized');
    assert.match(await cluster.cli('replay', '--verify'), / 0 different/);
  });
}
