// A site with every kind of file, made once for all cells. Its folder then has:
//
//   old/NODE/        the data folders before the last changes and deletions
//   crashed/NODE/    after them, and after kill -9
//   stopped/NODE/    after a further start, and a clean stop
//   site.json        what a cell needs to start the nodes, and the right answers
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serialize } from 'node:v8';
import { Chat } from '../lib/chat.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { OPEN_PORT } from '../lib/kafka.mjs';
import { bytesOf, segments, studio } from '../lib/recording.mjs';
import { account, picture } from '../lib/room.mjs';
import { Client, GROUP, ONE_EPOCH, Producer, untilTransactions } from '../transactions/client.mjs';
import { factsOf, GRANT } from './facts.mjs';
import { copy, pathsIn } from './faults.mjs';
import { batchOf, hasKey, produceRequest, produceTo } from './kafka.mjs';

/** Peers notice a copy that is 10 s too old, and the node itself one that is 5 s too old. */
const OLD_COPY_AGE_MS = 11_000;
const PROGRESS_MS = 6000;
const TRIMMED = ['accounts', 'chat', 'lifecycle'];
const FIRST_ORDERS = /^log\/orders@.*\/0+1\.log$/;
const FILLER = '.'.repeat(9000);

const reason = 'each cell starts its nodes, and must be cheap';
export const OPTIONS = { plain: reason, direct: reason, kafka: true, https: true };

/** At first the site trims its logs and packs its video. Later records and files stay. */
export function configOf(nodeCount, isEarly = false) {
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

  constructor(cluster, folder) {
    Object.assign(this, { cluster, folder, node: cluster.nodes[0], client: new Client(cluster) });
  }

  kafka(api, version, body, pick, findBroker = () => this.client.anyBroker()) {
    return this.client.call(findBroker, api, version, body, pick).then((result) => {
      assert.equal(result.error_code, 0, api);
      return result;
    });
  }

  createTopic(name, settings = {}) {
    const topic = {
      name,
      num_partitions: 1,
      replication_factor: -1,
      configs: Object.entries(settings).map(([key, value]) => ({ name: key, value: `${value}` })),
    };
    return this.kafka('CreateTopics', 5, { topics: [topic] }, ({ topics }) => topics[0]);
  }

  produce(topic, pairs) {
    return until(`records in ${topic}`, () => produceTo(this.node, topic, pairs).then(() => true));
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
    await Promise.all(this.cluster.nodes.map((node) => node.kill(signal)));
    mkdirSync(join(this.folder, name));
    for (const node of this.cluster.nodes) copy(dataOf(node), join(this.folder, name, node.name));
  }

  async start() {
    for (const node of this.cluster.nodes) {
      this.cluster.rewrite(node, configOf(this.cluster.nodes.length));
      node.start();
    }
    await this.cluster.settled();
    await this.cluster.cli('cluster', 'balance', '--wait');
  }

  async answers() {
    const answers = {};
    for (const [name, get] of Object.entries(factsOf(this.scene))) {
      [answers[name]] = await until(name, async () => [await get(this.node)]);
    }
    return answers;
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

export async function makeSite(folder, nodeCount) {
  mkdirSync(folder, { recursive: true });
  const cluster = await Cluster.start(configOf(nodeCount, true), folder, nodeCount, OPTIONS);
  cluster.secretOptions = cluster.clientOptions();
  const story = new Story(cluster, folder);
  try {
    await story.early();
    await story.keep('old', 'SIGTERM');
    story.causeRepairs();
    await story.start();
    await Promise.all([story.late(), sleep(OLD_COPY_AGE_MS)]);
    const answers = await story.answers();
    assertTellsStory(answers, story.scene);
    await sleep(PROGRESS_MS);
    await story.keep('crashed', 'SIGKILL');
    await story.start();
    assert.deepEqual(await story.answers(), answers);
    await story.keep('stopped', 'SIGTERM');
    const ports = cluster.nodes.map((node) => node.ports);
    const site = { secret: cluster.secret, ports, scene: story.scene, answers };
    writeFileSync(join(folder, 'site.json'), JSON.stringify(site));
  } finally {
    await cluster.stop();
  }
}

export const readSite = (folder) => JSON.parse(readFileSync(join(folder, 'site.json'), 'utf8'));
