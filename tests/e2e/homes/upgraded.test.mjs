// Five nodes of the format 2 release are upgraded one by one, and then divided. Meanwhile a stream
// runs and people chat.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import * as homes from '../lib/homes.mjs';
import { recording } from '../lib/media.mjs';
import { format2Program } from '../lib/released.mjs';
import { publishAnywhere } from '../lib/stream.mjs';
import { download, segmentsOf, sha256, Talker, Viewer } from '../lib/traffic.mjs';

const CONFIG = `log.free_mib_min = 1
${['chat', 'lifecycle', 'ledger'].map((name) => `log.topic = ${name} partitions=2`).join('\n')}
log.topic = groups partitions=1
limits.request_ms_per_address = 0
chat.rate_ms = 0
media.rung_height = 0
media.grace_ms = 120000`;

const SUBSCRIBED = ['brook', 'lake', 'pond', 'sea'];

let cluster, encoder, broadcast, viewer, talkers;

const listed = (node) => until(`the stream at ${node.name}`, () => liveReady(node, 'river'));
const allAdvance = () => Promise.all([viewer, ...talkers].map((each) => each.advances(2)));

// Findings about this machine may make it fail.
const doctor = () => cluster.cli('doctor', 'cluster').catch(({ stdout }) => stdout);

async function restart(node, program, config) {
  await node.kill('SIGTERM');
  node.program = program;
  cluster.rewrite(node, config);
  node.start();
}

/** As docs/operating/upgrade.md says. */
async function restartInTurn(config) {
  for (const node of cluster.nodes) {
    await restart(node, weir, config);
    await until(`${node.name} is ready`, () => node.get('/readyz'));
    await cluster.cli('cluster', 'balance', '--wait');
    await allAdvance();
  }
}

before(async () => {
  const prepare = (node) => Object.assign(node, { program: format2Program() });
  cluster = await Cluster.start(CONFIG, undefined, 5, { prepare });
  const { key } = await cluster.channel('river');
  await cluster.user('fan');
  for (const channel of SUBSCRIBED) {
    await cluster.channel(channel);
    await cluster.admin('POST', '/api/admin/subs', { channel, user: 'fan', key: channel });
  }
  const urls = cluster.nodes.map((node) => `${node.rtmp}/${key}`);
  encoder = publishAnywhere(urls, 'testsrc2=size=256x144:rate=15');
  ({ broadcast } = await listed(cluster.nodes[0]));
  viewer = new Viewer(`${cluster.site}/hls/river/source.m3u8`).start(400);
  talkers = [];
  for (const name of ['ann', 'ben', 'cleo']) {
    const { token } = await cluster.user(name);
    const url = `${cluster.site.replace('http', 'ws')}/chat`;
    talkers.push(new Talker(url, 'river', token).start(200));
  }
  await allAdvance();
});

after(async () => {
  await Promise.allSettled([viewer, ...(talkers ?? [])].map((each) => each?.stop()));
  await encoder?.stop();
  await cluster?.stop();
});

test('an upgraded cluster is not divided, and says what would allow it', async () => {
  await restartInTurn(CONFIG);
  await cluster.settled();
  await allAdvance();
  assert.match(await cluster.cli('cluster', 'homes'), /not divided: .* set homes.divide = yes/);
  const advice = /^unused +cluster .* 5 nodes.*homes\.divide\s+=\s+yes/ms;
  await until('the advice', async () => advice.test(await doctor()));
});

test('homes.divide = yes divides it, and all nodes still serve the channel', async () => {
  await restartInTurn(`${CONFIG}\nhomes.divide = yes`);
  await homes.homesSettled(cluster);
  assert.equal((await homes.homesOf(cluster, 'river')).length, 3);
  await homes.viewsDropped(await homes.nonHomeOf(cluster, 'river'));
  for (const node of cluster.nodes) await listed(node);
  assert.doesNotMatch(await doctor(), /homes\.divide/);
  await allAdvance();
});

test('subscriptions from before the division enter the index', async () => {
  const isIndexed = async () => {
    const records = await cluster.cli('log', 'consume', 'accounts');
    return [0, 1].every((p) => records.includes(`"partition_indexed":{"partition":${p}}`));
  };
  await until('both partitions', isIndexed);
  const scopes = ['account'];
  const { token } = await cluster.admin('POST', '/api/admin/users/fan/tokens', { scopes });
  const headers = { authorization: `Bearer ${token}` };
  for (const node of cluster.nodes) {
    const { subscriptions } = await until(`the list at ${node.name}`, async () => {
      const answer = await node.fetch('/api/me/subscriptions', { headers });
      const list = await answer.json();
      assert.ok(answer.ok, list.message);
      return !list.incomplete && list;
    });
    assert.deepEqual(subscriptions.map(({ channel }) => channel).sort(), SUBSCRIBED);
  }
});

test('the one recording has all that the viewer got', async () => {
  await viewer.stop();
  await encoder.stop();
  for (const node of cluster.nodes) {
    const recorded = await recording(node, 'river');
    assert.equal(recorded.broadcast, broadcast);
    const paths = (await segmentsOf(node.http + recorded.of('source'))).map(({ path }) => path);
    for (const { path, hash } of viewer.done) {
      assert.ok(paths.includes(path), `${node.name} lacks ${path}`);
      assert.equal(sha256(await download(node.http + path)), hash, `${node.name} ${path}`);
    }
  }
});

test('everybody got each message once, in one order', async () => {
  await Promise.all(talkers.map((talker) => talker.stop()));
  const acks = talkers.flatMap(({ done }) => done).sort((a, b) => a.offset - b.offset);
  for (const talker of talkers) {
    const messages = () => talker.events().filter(({ type }) => type === 'message');
    await until('all messages', async () => {
      await talker.connection();
      return messages().length >= acks.length;
    });
    assert.deepEqual(
      messages().map(({ offset, text }) => [offset, text]),
      acks.map(({ offset, nonce }) => [offset, nonce]),
    );
    await talker.close();
  }
  assert.match(await cluster.cli('replay', '--verify'), / 0 different/);
});

test('a node of the format 2 release is refused', async () => {
  const node = await cluster.newNode('n6', CONFIG);
  node.program = format2Program();
  node.start();
  await until('its start', () => node.get('/metrics'));
  const adding = cluster.cli('cluster', 'add', 'n6', 'id=6', ...node.addresses());
  await assert.rejects(adding, /node n6: it runs a version without homes/);
  await node.kill();
  cluster.nodes.pop();
});

test('weir cluster status names a member that has returned to the format 2 release', async () => {
  const node = cluster.nodes.at(-1);
  await restart(node, format2Program(), CONFIG);
  const failure = () => cluster.cli('cluster', 'status').then(String, ({ stdout }) => stdout);
  await until('its line', async () => /^n5 +TOO OLD: /m.test(await failure()), 60_000, 500);
});
