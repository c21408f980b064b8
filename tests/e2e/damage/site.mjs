// The prepared sites, made once for all cells. The main one has most kinds of files, and each other
// one adds a few. The folder of a site then has:
//
//   old/NODE/        the data folders before the last changes and deletions
//   crashed/NODE/    after them, and after kill -9
//   stopped/NODE/    after a further start, and a clean stop
//   site.json        what a cell needs to start the nodes, and the right answers
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serialize } from 'node:v8';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, sleep, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { allNodes, homesSettled } from '../lib/homes.mjs';
import { OPEN_PORT } from '../lib/kafka.mjs';
import { bytesOf, segments, stream, studio } from '../lib/recording.mjs';
import { account, picture } from '../lib/room.mjs';
import { sha256 } from '../lib/traffic.mjs';
import { Client, GROUP, ONE_EPOCH, Producer, untilTransactions } from '../transactions/client.mjs';
import { GRANT, inquiryOf } from './facts.mjs';
import { copy, pathsIn } from './faults.mjs';
import { batchOf, hasKey, produceRequest, produceTo } from './kafka.mjs';

/** Peers notice a copy that is 10 s too old, and the node itself one that is 5 s too old. */
const OLD_COPY_AGE_MS = 11_000;
const PROGRESS_MS = 6000;
const TRIMMED = ['accounts', 'chat', 'lifecycle'];
const FIRST_ORDERS = /^log\/orders@.*\/0+1\.log$/;
const PORTS_OF_INSTANCE = 10;
const FILLER = '.'.repeat(9000);

const reason = 'each cell starts its nodes, and must be cheap';
const OPTIONS = { plain: reason, direct: reason, kafka: true, https: true };

/** At first the site trims its logs and packs its video. Later records and files stay. */
function configOf(nodeCount, isEarly = false) {
  const retention = (topic) => (isEarly && TRIMMED.includes(topic) ? ' retain_ms=2s' : '');
  return [
    ...[...TRIMMED, 'ledger', 'meta', 'groups'].map(
      (topic) => `log.topic = ${topic} partitions=1${retention(topic)}`,
    ),
    ...OPEN_PORT,
    'kafka.events = no',
    'site.url = http://old.localhost',
    'log.segment_mib = 1',
    'log.free_mib_min = 1',
    'limits.request_ms_per_address = 0',
    'chat.rate_ms = 0',
    'media.ladder = none',
    `media.replicas = ${nodeCount}`,
    'media.grace_ms = 3000',
    isEarly ? 'media.pack_after_ms = 0' : 'media.pack_mib_s = 0',
  ].join('\n');
}

const dataOf = (node) => join(node.dir, 'data');

class Story {
  scene = { tokens: {}, video: [], deletedVideo: [] };

  constructor(cluster, folder, config) {
    Object.assign(this, {
      cluster,
      folder,
      config,
      node: cluster.nodes[0],
      client: new Client(cluster),
    });
  }

  kafka(api, version, body, pick, findBroker = () => this.client.anyBroker()) {
    return this.client.call(findBroker, api, version, body, pick).then((result) => {
      assert.equal(result.error_code, 0, api);
      return result;
    });
  }

  createTopic(name, settings = {}, partitions = 1) {
    const topic = {
      name,
      num_partitions: partitions,
      replication_factor: -1,
      configs: Object.entries(settings).map(([key, value]) => ({ name: key, value: `${value}` })),
    };
    return this.kafka('CreateTopics', 5, { topics: [topic] }, ({ topics }) => topics[0]);
  }

  produce(topic, pairs, partition) {
    const produce = () => produceTo(this.node, topic, pairs, partition).then(() => true);
    return until(`records in ${topic}`, produce);
  }

  /** Every third transaction is aborted. */
  async order(from, to) {
    const producer = await Producer.start(this.client, 'shop', ONE_EPOCH);
    for (let i = from; i < to; i++) {
      await producer.write('orders', 0, ...Array(16).fill(`order ${i}${FILLER}`));
      await (i % 3 === 1 ? producer.abort() : producer.commit());
    }
  }

  async consumeOrders(offset) {
    const partitions = [{ partition_index: 0, offset, committed_offset: offset }];
    const topics = [{ name: 'orders', partitions }];
    const pick = (response) => response.topics[0].partitions[0];
    const leader = () => this.client.leader('orders');
    await this.kafka('DeleteRecords', 2, { topics, timeout_ms: 30_000 }, pick, leader);
    const coordinator = () => this.client.coordinator(GROUP, 'till');
    await this.kafka('OffsetCommit', 8, { group_id: 'till', topics }, pick, coordinator);
  }

  async orderIdempotently() {
    const { producer_id: producerId } = await this.kafka('InitProducerId', 4, {});
    const batch = await batchOf([['o', 'once']], {
      producerId,
      producerEpoch: 0,
      firstSequence: 0,
    });
    const body = produceRequest('orders', batch);
    const pick = (response) => response.responses[0].partition_responses[0];
    const result = await this.kafka('Produce', 9, body, pick, () => this.client.leader('orders'));
    this.scene.lastBatch = serialize(body).toString('base64');
    this.scene.lastBatchOffset = Number(result.base_offset);
  }

  async user(name) {
    const person = await account(this.cluster, name);
    this.scene.tokens[name] = person.token;
    return person;
  }

  async chat(token, act) {
    const chat = await until('the room', () => Chat.open(this.node.ws, { token, room: 'ada' }));
    return act(chat).finally(() => chat.close());
  }

  async watch(positionMs) {
    const body = { channel: 'ada', position_ms: positionMs, duration_ms: 600_000 };
    const path = `/api/me/positions/${this.kept.broadcast}`;
    await until('a position', async () => (await this.ben.api('PUT', path, body)).ok);
  }

  /** Each language has its own rows in the index, so an older copy of that lacks the later one. */
  async caption(text, language) {
    const path = `/broadcasts/${this.kept.broadcast}/captions/${language}`;
    const file = Buffer.from(`WEBVTT\n\n00:01.000 --> 00:02.000\n${text}\n`);
    await until('the captions', async () => (await this.ada.ask('PUT', path, file)).status === 200);
  }

  /** The paths of a recording's playlist and files. */
  async filesOf({ broadcast, playlist, of }) {
    const list = String(await bytesOf(this.node, of('source')));
    const init = new URL(/MAP:URI="(.+?)"/.exec(list)[1], `http://x${of('source')}`).pathname;
    const media = (await segments(this.node, playlist)).map(({ path }) => path);
    return [of('source'), init, ...media, `/hls/ada/${broadcast}/thumb.jpg`];
  }

  async early() {
    await untilTransactions(this.cluster);
    this.ada = await studio(this.cluster, 'ada');
    this.ben = await this.user('ben');
    const gone = await this.user('gone');
    await this.cluster.admin('POST', '/api/admin/subs', { ...GRANT, key: 'early' });
    await this.chat(this.ben.token, (chat) => chat.must('send', { text: 'early words' }));
    this.regretted = await this.chat(gone.token, (chat) => chat.must('send', { text: 'regret' }));
    this.kept = await this.ada.record(4);
    this.unwanted = await this.ada.record(4);
    await this.watch(60_000);
    await this.caption('early speech', 'de');

    await this.createTopic('drafts');
    await this.createTopic('orders', { 'segment.bytes': 1 << 20 });
    await this.createTopic('customers', {
      'cleanup.policy': 'compact',
      'delete.retention.ms': 1000,
      'segment.ms': 1000,
      'max.compaction.lag.ms': 1000,
    });
    await this.produce('drafts', [['a', 'draft']]);
    await this.produce('customers', [
      ['ben', `Low Street${FILLER}`],
      ['gone', `High Street${FILLER}`],
    ]);
    await this.order(0, 10);
    await this.consumeOrders(130);
    await this.untilAllNodes('packs', (paths) => !paths.some((path) => /\.(m4s|jpg)$/.test(path)));
    await this.untilAllNodes('trimmed logs', (paths) =>
      TRIMMED.every((topic) => paths.includes(`log/${topic}-0/begin`)),
    );
    await this.untilAllNodes(
      'a deleted segment',
      (paths) => !paths.some((path) => FIRST_ORDERS.test(path)),
    );
  }

  async late() {
    const { cluster, scene } = this;
    await this.user('cem');
    await cluster.admin('POST', '/api/admin/subs', { ...GRANT, key: 'late' });
    await this.chat(this.ada.owner.token, async (chat) => {
      await chat.must('delete', { offset: this.regretted.offset });
      await chat.must('send', { text: 'late words' });
    });
    await cluster.admin('DELETE', '/api/admin/users/gone', {});
    await this.watch(120_000);
    await this.caption('late speech', 'en');
    const avatar = () => this.ada.ask('PUT', '/artwork/avatar', picture(1));
    await until('the picture', async () => (await avatar()).status === 200);
    scene.picture = '/api/channels/ada/artwork/avatar';
    scene.deletedVideo = await this.filesOf(this.unwanted);
    await this.ada.must('DELETE', `/broadcasts/${this.unwanted.broadcast}`);
    const loose = await this.ada.record(4);
    scene.video = [...(await this.filesOf(this.kept)), ...(await this.filesOf(loose))];

    await cluster.cli('topic', 'delete', 'drafts', '--yes');
    await this.order(10, 24);
    await this.orderIdempotently();
    await this.consumeOrders(140);
    await this.produce('customers', [
      ['gone', null],
      ['cem', `Side Street${FILLER}`],
    ]);
    const isForgotten = async () => {
      await this.produce('customers', [['clock', 'tick']]);
      return !(await hasKey(this.node, 'customers', 'gone'));
    };
    await until('the removal of the tombstone', isForgotten, 120_000, 500);
    await cluster.cli('domain', 'move', 'http://new.localhost', '--no-check');
  }

  /** Of the stopped first node. Its start then makes `damaged/` and `imported.state`. */
  causeRepairs() {
    rmSync(join(dataOf(this.node), 'log/ledger-0/meta'));
    if (this.cluster.nodes.length > 1) {
      const folder = pathsIn(dataOf(this.node)).find((path) => path.startsWith('log/orders@'));
      rmSync(join(dataOf(this.node), folder), { recursive: true });
    }
  }

  untilAllNodes(what, holds) {
    return until(what, () => this.cluster.nodes.every((node) => holds(pathsIn(dataOf(node)))));
  }

  /** Stops the nodes, and copies their folders. */
  async keep(name, signal) {
    await Promise.all(allNodes(this.cluster).map((node) => node.kill(signal)));
    mkdirSync(join(this.folder, name));
    for (const node of this.cluster.nodes) copy(dataOf(node), join(this.folder, name, node.name));
  }

  async start() {
    for (const node of this.cluster.nodes) this.cluster.rewrite(node, this.config);
    for (const node of allNodes(this.cluster)) node.start();
    await this.cluster.settled();
    if (this.cluster.fronts.length > 0) await homesSettled(this.cluster);
    await this.cluster.cli('cluster', 'balance', '--wait');
  }

  async answers() {
    const answers = {};
    for (const [name, get] of Object.entries(inquiryOf(this.scene).facts)) {
      [answers[name]] = await until(name, async () => [await get(this.node)]);
    }
    return answers;
  }

  /** Keeps the folders after a crash and after a clean stop. Neither may change an answer. */
  async end(answers) {
    await sleep(PROGRESS_MS);
    await this.keep('crashed', 'SIGKILL');
    await this.start();
    assert.deepEqual(await this.answers(), answers);
    await this.keep('stopped', 'SIGTERM');
    this.save(answers);
  }

  save(answers) {
    const { cluster, config, scene } = this;
    const portsOf = (nodes) => nodes.map((node) => node.ports);
    const site = { secret: cluster.secret, ports: portsOf(cluster.nodes), config, scene, answers };
    writeFileSync(join(this.folder, 'site.json'), JSON.stringify(site));
  }
}

/** The answers are taken from the healthy site. This shows that they are those of the story. */
function assertTellsStory(answers, scene) {
  const expected = {
    account: 'ben',
    'new account': 'cem',
    'deleted account': 401,
    'watch positions': [120_000],
    'ledger key': true,
    chat: ['early words', '', 'late words'],
    'broadcasts found': ['early speech', 'late speech'],
    'deleted video 2': false,
    'orders repeated': scene.lastBatchOffset,
    'group offset': 140,
    'deleted topic': false,
  };
  for (const [name, answer] of Object.entries(expected)) {
    assert.deepEqual(answers[name], answer, name);
  }
  assert.equal(answers['ledger entries'].length, 2);
  assert.equal(answers.broadcasts.length, 2);
  assert.match(answers.orders[0], /^140 order 8/);
  assert.ok(!answers.orders.some((line) => line.includes('order 10')));
  assert.deepEqual(
    answers.customers.map(([key]) => key),
    ['ben', 'cem'],
  );
}

export const readSite = (folder) => JSON.parse(readFileSync(join(folder, 'site.json'), 'utf8'));

/** A further process on the first node's machine. Its data folder is in that node's. */
async function addInstance(cluster, portBase) {
  const [first] = cluster.nodes;
  const number = cluster.fronts.length + 1;
  const http = portBase + PORTS_OF_INSTANCE * number + 2;
  const instance = await cluster.makeNode(`${first.name}-${number}`, 0, { ...first.ports, http });
  instance.config = first.config;
  instance.flags = ['--instance', `${number}`, '--port-base', `${portBase}`];
  mkdirSync(instance.dir);
  cluster.fronts.push(instance);
}

/** A cluster with copies of a site's folders. It is not started. */
export async function copyOfSite(folder, site, stop) {
  const cluster = Object.assign(new Cluster(), { secret: site.secret, kafka: true });
  cluster.https = !site.scene.isRecordsOnly;
  Object.assign(cluster, { nodes: [], dir: mkdtempSync(join(folder, 'cell-')) });
  for (const [i, ports] of site.ports.entries()) await cluster.addNode(`n${i + 1}`, 0, ports);
  for (const node of cluster.nodes) {
    cluster.rewrite(node, site.config);
    copy(join(folder, stop, node.name), dataOf(node));
  }
  for (let i = 0; i < (site.scene.instances ?? 0); i++) {
    await addInstance(cluster, site.scene.portBase);
  }
  cluster.timing.VIDEO_AT_START = 1000;
  cluster.secretOptions = cluster.clientOptions();
  return cluster;
}

async function makeMain(folder, nodeCount) {
  const cluster = await Cluster.start(configOf(nodeCount, true), folder, nodeCount, OPTIONS);
  cluster.secretOptions = cluster.clientOptions();
  const story = new Story(cluster, folder, configOf(nodeCount));
  try {
    await story.early();
    await story.keep('old', 'SIGTERM');
    story.causeRepairs();
    await story.start();
    await Promise.all([story.late(), sleep(OLD_COPY_AGE_MS)]);
    const answers = await story.answers();
    assertTellsStory(answers, story.scene);
    await story.end(answers);
  } finally {
    await cluster.stop();
  }
}

/** A records-only cluster with two shards and a backup. */
async function makeRecords(folder, nodeCount) {
  const own = ['node.roles = log', 'log.own_topics = no', 'log.shards = 2', 'log.free_mib_min = 1'];
  const config = [...own, ...OPEN_PORT].join('\n');
  const options = { ...OPTIONS, https: false, shards: 2 };
  const cluster = await Cluster.start(config, folder, nodeCount, options);
  const story = new Story(cluster, folder, config);
  story.scene = { isRecordsOnly: true, backups: [] };
  async function produceAndBackUp(value) {
    for (const partition of [0, 1]) await story.produce('events', [['key', value]], partition);
    story.scene.backups.push(join(cluster.dir, value));
    await cluster.cli('backup', 'run', join(cluster.dir, value), '--once');
  }
  try {
    await cluster.cli('backup', 'keygen', join(cluster.dir, 'key'));
    await story.createTopic('events', {}, 2);
    await produceAndBackUp('early');
    await story.keep('old', 'SIGTERM');
    await story.start();
    await Promise.all([produceAndBackUp('late'), sleep(OLD_COPY_AGE_MS)]);
    const values = ['early', 'late'];
    await story.end({ 'first shard': values, 'second shard': values, 'unknown backups': [] });
  } finally {
    await cluster.stop();
  }
}

/** The main site's story goes on. */
const continuing = (tell) => async (folder, nodeCount, main) => {
  const site = readSite(main);
  const cluster = await copyOfSite(main, site, 'stopped');
  const story = Object.assign(new Story(cluster, folder, site.config), { scene: site.scene });
  await tell(story, site.answers).finally(() => cluster.stop());
};

/** A second instance changes the homes, and an account is deleted, after the old copy. */
async function tellDivided(story, answers) {
  const { cluster, scene } = story;
  [scene.portBase] = await freePorts(3 * PORTS_OF_INSTANCE);
  await addInstance(cluster, scene.portBase);
  await story.start();
  scene.tokens.gone = (await account(cluster, 'leaver')).token;
  await story.keep('old', 'SIGTERM');
  await addInstance(cluster, scene.portBase);
  await story.start();
  await cluster.admin('DELETE', '/api/admin/users/leaver', {});
  scene.instances = cluster.fronts.length;
  await story.end(answers);
}

/** Moves the node's video to a disk that can hang. */
function mountStore(node) {
  const [store, aside] = [join(dataOf(node), 'store'), join(node.dir, 'store')];
  renameSync(store, aside);
  const disk = Disk.make(join(node.dir, 'disk'), store, 64);
  rmSync(join(store, 'lost+found'), { recursive: true });
  cpSync(aside, store, { recursive: true });
  return disk;
}

async function liveSegments(node) {
  const list = String(await bytesOf(node, '/hls/eve/source.m3u8'));
  return list.match(/^\w+\/source\/seg-.*/gm).map((uri) => `/hls/eve/${uri}`);
}

/** Stops all nodes while their disks hang. Returns the segments that only memory had by then. */
async function interruptBroadcast(story, channel, disks, name) {
  const { node } = story;
  const encoder = stream(node, channel.key, 60, { burst: 5 });
  try {
    const { broadcast } = await channel.live(4);
    for (const disk of disks) disk.freeze();
    const earlier = await liveSegments(node);
    const paths = await until('unrecorded segments', async () => {
      const later = (await liveSegments(node)).filter((path) => !earlier.includes(path));
      return later.length >= 2 && later;
    });
    const hashes = await Promise.all(paths.map(async (path) => sha256(await bytesOf(node, path))));
    const kept = story.keep(name, 'SIGTERM');
    const isSaved = (one) => existsSync(join(dataOf(one), 'backlog/video'));
    await until('the saved backlog', () => story.cluster.nodes.every(isSaved));
    for (const one of story.cluster.nodes) one.process.kill('SIGKILL'); // or they would record it
    for (const disk of disks) disk.thaw();
    await kept;
    return { broadcast, paths, hashes };
  } finally {
    for (const disk of disks) disk.thaw();
    await encoder.kill();
  }
}

/** Only a clean stop writes `backlog/`, so this site has no crashed folders. */
async function tellLive(story, answers) {
  const { cluster, node, scene } = story;
  const disks = [];
  try {
    for (const one of cluster.nodes) disks.push(mountStore(one));
    await story.start();
    const eve = await studio(cluster, 'eve');
    await interruptBroadcast(story, eve, disks, 'old');
    await story.start();
    await until('the end', async () => !(await node.json('/api/channels/eve/broadcasts')).live);
    await story.untilAllNodes('no backlog', (paths) => !paths.includes('backlog/video'));
    const { broadcast, paths, hashes } = await interruptBroadcast(story, eve, disks, 'stopped');
    Object.assign(scene, { interrupted: [broadcast], liveVideo: paths });
    hashes.forEach((hash, i) => (answers[`live video ${i}`] = hash));
    answers['interrupted broadcast 0'] = true;
    await story.start();
    assert.deepEqual(await story.answers(), answers);
    story.save(answers);
  } finally {
    await Promise.all(cluster.nodes.map((one) => one.kill()));
    for (const disk of disks) disk.close();
  }
}

/** The main site, with files that last only a moment. `add` makes them from the node's own. */
const withFiles = (add, stops) => (folder, nodeCount, main) => {
  for (const stop of stops) {
    copy(join(main, stop), join(folder, stop));
    add(join(folder, stop, 'n1'), stop);
  }
  copy(join(main, 'site.json'), join(folder, 'site.json'));
};

function addFounding(data, name) {
  mkdirSync(join(data, name));
  for (const part of ['log', 'votes', 'cluster']) copy(join(data, part), join(data, name, part));
}

/** As after a kill during a restore, a temporary fold and the deletion of a replica. */
function addLeftovers(data, stop) {
  writeFileSync(join(data, 'restored'), `a backup of the ${stop} site\n`);
  addFounding(data, 'founding');
  copy(join(data, 'views'), join(data, 'views-events'));
  copy(join(data, 'log/ledger-0'), join(data, 'log/discarded.0.0123456789abcdef'));
}

/** Each makes a site in a folder, from the folder of the main site. Those that continue its story
 * use its ports, so they are made one after the other. */
export const MAKERS = {
  main: makeMain,
  records: makeRecords,
  divided: continuing(tellDivided),
  live: continuing(tellLive),
  leftovers: withFiles(addLeftovers, ['old', 'crashed', 'stopped']),
  founded: withFiles((data) => addFounding(data, 'founded'), ['old', 'stopped']),
};

/** How the site's nodes have stopped. */
export const stopsOf = (folder) =>
  ['stopped', 'crashed'].filter((stop) => existsSync(join(folder, stop)));
