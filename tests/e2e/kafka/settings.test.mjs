// Every setting of Kafka's topics: its default, its valid and invalid values, and its effect.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import Decoder from 'kafkajs/src/protocol/decoder.js';
import { until } from '../lib/cluster.mjs';
import {
  int16,
  int32,
  kafkajs,
  kcat,
  rawConnection,
  requestFrame,
  startKafka,
  string,
} from '../lib/kafka.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { consume, foldersOf, LOG_ONLY, produce } from './created_topics.mjs';
import { SETTINGS } from './settings_list.mjs';

setTiming({ LOG_DECISION: 500 });

const API = { fetch: 1, create: 19, logDirs: 35, alter: 44, listResources: 74 };
const [TOPIC, BROKER] = [2, 4];
const [SET, RESET, APPEND, SUBTRACT] = [0, 1, 2, 3];
const [INVALID_CONFIG, INVALID_REQUEST] = [40, 42];
const CODECS = ['uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'];
const GZIP = CODECS.indexOf('gzip');
const HOUR_MS = 3_600_000;
const TEXT = Array.from({ length: 5000 }, (_, i) => `order ${(i * i) % 997}`).join();

let cluster, admin, producer;
let topics = 0;

before(async () => {
  cluster = await startKafka(LOG_ONLY, { nodes: 1 });
  admin = kafkajs(cluster).admin();
  producer = kafkajs(cluster).producer({ createPartitioner: () => () => 0 });
  await Promise.all([admin.connect(), producer.connect()]);
});
after(async () => {
  await Promise.all([admin?.disconnect(), producer?.disconnect()]);
  await cluster?.stop();
});

// --- Requests ---

const bytes = (...values) => Buffer.from(values);
const array = (items) => Buffer.concat([int32(items.length), ...items.flat()]);
const outcome = (reply) => ({ code: reply.readInt16(), text: reply.readString() });

/** Returns a decoder behind the correlation id. */
async function ask(key, version, ...body) {
  const socket = await rawConnection(cluster.nodes[0]);
  socket.write(requestFrame(key, version, 1, ...body));
  const frame = await socket.next();
  socket.destroy();
  return new Decoder(frame.subarray(4));
}

async function tryCreate(settings, replicas = 1) {
  const configs = Object.entries(settings).map(([name, value]) => [
    string(name),
    string(`${value}`),
  ]);
  const entry = [string(`t${topics++}`), int32(1), int16(replicas), array([]), array(configs)];
  const reply = await ask(API.create, 1, array([entry]), int32(120_000), bytes(0));
  reply.forward(4);
  return { topic: reply.readString(), ...outcome(reply) };
}

async function create(settings, replicas) {
  const { topic, code, text } = await tryCreate(settings, replicas);
  assert.equal(code, 0, text);
  return topic;
}

async function alter(owner, name, value, { operation = SET, type = TOPIC } = {}) {
  const configs = array([[string(name), bytes(operation), string(`${value}`)]]);
  const reply = await ask(API.alter, 0, array([[bytes(type), string(owner), configs]]), bytes(0));
  reply.forward(8);
  return outcome(reply);
}

async function shown(owner, name, type = TOPIC) {
  const resources = [{ type, name: owner, configNames: [name] }];
  return (await admin.describeConfigs({ resources })).resources[0].configEntries[0].configValue;
}

async function firstBatch(topic) {
  const partition = [int32(0), Buffer.alloc(8), int32(1)];
  const limits = [-1, 0, 0, 1].map(int32);
  const reply = await ask(
    API.fetch,
    4,
    ...limits,
    bytes(0),
    array([[string(topic), array([partition])]]),
  );
  reply.forward(8 + string(topic).length + 30);
  const batch = reply.readBytes();
  return {
    size: batch.length,
    codec: CODECS[batch[22] & 7],
    time: Number(batch.readBigInt64BE(35)),
  };
}

const send = (topic, message, compression) =>
  producer.send({ topic, messages: [message], compression });
const read = (topic, format = '%s') =>
  kcat(cluster, [
    '-C',
    '-e',
    '-t',
    topic,
    '-f',
    format,
    '-X',
    'check.crcs=true',
    '-X',
    'fetch.wait.max.ms=10',
  ]);
const startOf = async (topic) => Number((await admin.fetchTopicOffsets(topic))[0].low);

function countSegments(topic) {
  const [node] = cluster.nodes;
  const files = readdirSync(join(node.dir, 'data', 'log', foldersOf(node, `${topic}@`)[0]));
  return files.filter((name) => name.endsWith('.log')).length;
}

// --- Effects ---

async function filled(settings, messages) {
  const topic = await create(settings);
  for (const message of messages) await send(topic, message);
  return topic;
}

const large = (count) => Array(count).fill({ key: 'k', value: Buffer.alloc(600_000) });
const UPDATES = ['old', 'new'].map((value) => ({ key: 'k', value }));
const EAGER = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': 100 };
const isCompacted = (topic) => until('compaction', async () => (await read(topic)) === 'new');

const levelsDiffer = (codec, low, high) => async (name) => {
  const sizeAt = async (level) => {
    const topic = await filled({ 'compression.type': codec, [name]: level }, [{ value: TEXT }]);
    assert.equal(await read(topic), TEXT);
    return (await firstBatch(topic)).size;
  };
  assert.ok((await sizeAt(high)) < (await sizeAt(low)));
};

const limitsTime = (direction) => async (name) => {
  const at = (hours) => ({ value: 'v', timestamp: Date.now() + direction * hours * HOUR_MS });
  const topic = await filled({ [name]: 3 * HOUR_MS }, [at(2)]);
  await assert.rejects(send(topic, at(4)), { type: 'INVALID_TIMESTAMP' });
};

async function rolls(settings) {
  const topic = await create(settings);
  await until(
    'a second file',
    async () => (await send(topic, { value: 'v' })) && countSegments(topic) > 1,
  );
}

/** For the settings that change nothing that a client of one healthy broker can see. */
async function keepsRecords(name) {
  for (const value of SETTINGS[name].valid) {
    assert.equal(await read(await filled({ [name]: value }, UPDATES)), 'oldnew');
  }
}

const EFFECTS = {
  async 'cleanup.policy'(name) {
    const withPolicy = (policy) => filled({ ...EAGER, 'retention.ms': 1, [name]: policy }, UPDATES);
    const [kept, compacted] = [await withPolicy(''), await withPolicy('compact')];
    const deleted = await withPolicy('delete,compact');
    await until('the deletion', async () => (await startOf(deleted)) === 2);
    await isCompacted(compacted);
    assert.equal(await read(kept), 'oldnew');
  },
  'compression.gzip.level': levelsDiffer('gzip', 1, 9),
  'compression.lz4.level': levelsDiffer('lz4', 1, 17),
  'compression.zstd.level': levelsDiffer('zstd', -1000, 22),
  async 'compression.type'(name) {
    const writers = [
      [TEXT, (topic, value) => send(topic, { value })],
      ['short', (topic, value) => send(topic, { value })],
      [TEXT, (topic, value) => send(topic, { value }, GZIP)],
      [TEXT, (topic, value) => produce(cluster, topic, 0, [value])],
    ];
    for (const codec of CODECS) {
      for (const [value, write] of writers) {
        const topic = await create({ [name]: codec });
        await write(topic, value);
        assert.equal((await firstBatch(topic)).codec, codec);
        assert.equal(await read(topic), value);
        assert.deepEqual(await consume(cluster, topic, 0), [value]);
      }
    }
  },
  async 'delete.retention.ms'(name) {
    const tombstone = [{ key: 'gone', value: null }];
    const [kept, brief] = [
      await filled(EAGER, tombstone),
      await filled({ ...EAGER, [name]: 0 }, tombstone),
    ];
    await until('no tombstone', async () => {
      for (const topic of [kept, brief]) await send(topic, UPDATES[0]);
      return !(await read(brief, '%k')).includes('gone');
    });
    assert.match(await read(kept, '%k'), /gone/);
  },
  'max.compaction.lag.ms': async () => isCompacted(await filled(EAGER, UPDATES)),
  async 'max.message.bytes'(name) {
    const value = randomBytes((8 << 20) - 100).toString('hex');
    const topic = await filled({ [name]: 16 << 20 }, [{ value }]);
    assert.ok((await read(topic)) === value);
    await assert.rejects(send(topic, { value: value + TEXT }), { type: 'MESSAGE_TOO_LARGE' });
    const plain = await create({ [name]: TEXT.length, 'compression.type': 'uncompressed' });
    await assert.rejects(send(plain, { value: TEXT }, GZIP), { type: 'MESSAGE_TOO_LARGE' });
  },
  'message.timestamp.after.max.ms': limitsTime(1),
  'message.timestamp.before.max.ms': limitsTime(-1),
  async 'message.timestamp.type'(name) {
    const timeWith = async (type) => {
      const settings = { [name]: type, 'compression.type': 'lz4' };
      return (await firstBatch(await filled(settings, [{ value: 'v', timestamp: 5 }]))).time;
    };
    assert.equal(await timeWith('CreateTime'), 5);
    assert.ok((await timeWith('LogAppendTime')) > Date.now() - HOUR_MS);
  },
  async 'min.cleanable.dirty.ratio'(name) {
    const distinct = large(6).map((message, i) => ({ ...message, key: `${i}` }));
    const settings = { ...EAGER, 'segment.bytes': 1 << 20, [name]: 0.01 };
    const topic = await filled(settings, [...distinct, ...UPDATES]);
    await until('the first round', async () => (await read(topic, '%k')) === '012345k');
    await alter(topic, 'max.compaction.lag.ms', '', { operation: RESET });
    for (const message of distinct.slice(0, 2)) await send(topic, message);
    await until('a round for a small share', async () => (await read(topic, '%k'))[0] !== '0');
  },
  async 'min.compaction.lag.ms'(name) {
    const settings = { 'cleanup.policy': 'compact', 'segment.ms': 100 };
    const kept = await filled({ ...settings, [name]: HOUR_MS }, UPDATES);
    await isCompacted(await filled(settings, UPDATES));
    assert.equal(await read(kept), 'oldnew');
    assert.match((await tryCreate({ ...EAGER, [name]: 101 })).text, /can't be above max/);
    assert.equal((await alter(kept, 'max.compaction.lag.ms', 100)).code, INVALID_CONFIG);
  },
  async 'retention.bytes'(name) {
    const topic = await filled({ [name]: 1_000_000, 'segment.bytes': 1 << 20 }, large(5));
    await until('two records left', async () => (await startOf(topic)) === 3);
  },
  async 'retention.ms'(name) {
    const topic = await filled({ [name]: 1 }, UPDATES);
    await until('the deletion', async () => (await startOf(topic)) === 2);
  },
  async 'segment.bytes'(name) {
    const topic = await filled({}, large(3));
    assert.equal(countSegments(topic), 1);
    await alter(topic, name, 1 << 20);
    for (const message of large(3)) await send(topic, message);
    assert.equal(countSegments(topic), 4);
    const tiny = await filled({ [name]: 14 }, [...UPDATES, ...large(2)]);
    assert.equal(await shown(tiny, name), `${1 << 20}`);
    assert.equal(countSegments(tiny), 2);
  },
  'segment.jitter.ms': (name) => rolls({ 'segment.ms': 1000, [name]: HOUR_MS }),
  async 'segment.ms'(name) {
    await rolls({ [name]: 1 });
    const topic = await create({ 'cleanup.policy': 'compact', [name]: 100 });
    await send(topic, { ...large(1)[0], key: 'L' });
    for (const round of ['the first round', 'a round for a small share']) {
      for (const message of UPDATES) await send(topic, message);
      await until(round, async () => (await read(topic, '%k')) === 'Lk');
    }
  },
};

// --- All settings ---

test('the list is complete', () => {
  assert.equal(Object.keys({ ...SETTINGS, ...EFFECTS }).length, 33);
});

for (const [name, { initial, valid, invalid, refused = {}, capped = {} }] of Object.entries(
  SETTINGS,
)) {
  test(`${name}: values`, async () => {
    const topic = await create({});
    for (const value of [...Object.keys(capped), ...valid]) {
      const inEffect = capped[value] ?? value;
      assert.equal(await shown(await create({ [name]: value }), name), inEffect);
      assert.equal((await alter(topic, name, ` ${value} `)).code, 0);
      assert.equal(await shown(topic, name), inEffect);
    }
    for (const value of [...invalid, ...Object.keys(refused)]) {
      for (const { code, text } of [
        await tryCreate({ [name]: value }),
        await alter(topic, name, value),
      ]) {
        assert.equal(code, INVALID_CONFIG, value);
        assert.ok(text.includes(name), text);
        assert.match(text, refused[value] ?? /Invalid value/);
      }
    }
    assert.equal(await shown(topic, name), valid.at(-1));
    await alter(topic, name, '', { operation: RESET });
    const compare = initial instanceof RegExp ? assert.match : assert.equal;
    compare(await shown(topic, name), initial);
  });
  test(`${name}: effect`, () => (EFFECTS[name] ?? keepsRecords)(name));
}

test('converted batches keep their order when many are in flight', async () => {
  const topic = await create({ 'compression.type': 'zstd' });
  const lines = Array.from({ length: 30_000 }, (_, i) => `${i}`.padEnd(i % 2000 < 1000 ? 9 : 400));
  const text = `${lines.join('\n')}\n`;
  await produce(cluster, topic, 0, lines);
  await kcat(cluster, ['-P', '-t', topic, '-X', 'batch.num.messages=100'], text);
  assert.ok((await read(topic, '%s\n')) === text + text);
});

test('a list keeps its order when items are added and removed', async () => {
  const name = 'leader.replication.throttled.replicas';
  const topic = await create({ [name]: '2:16, 0:16' });
  await alter(topic, name, '0:16,1:16', { operation: APPEND });
  await alter(topic, name, '0:16', { operation: SUBTRACT });
  assert.equal((await alter(topic, name, '*', { operation: APPEND })).code, INVALID_CONFIG);
  assert.equal(await shown(topic, name), '2:16,1:16');
});

test('settings of older Kafka clusters are accepted', async () => {
  const topic = await create({
    'message.format.version': '2.8-IV1',
    'message.timestamp.after.max.ms': 5,
    'message.timestamp.difference.max.ms': 9,
  });
  assert.equal(await shown(topic, 'message.timestamp.before.max.ms'), '9');
  assert.equal(await shown(topic, 'message.timestamp.after.max.ms'), '5');
  assert.equal((await alter(topic, 'vendor.setting', '', { operation: RESET })).code, 0);
  assert.equal((await alter(topic, 'vendor.setting', 1)).code, INVALID_CONFIG);
});

// --- The broker ---

test('a reset returns to the default for all brokers', async () => {
  const topic = await create({ 'retention.ms': 1000 });
  assert.equal((await alter('', 'log.retention.hours', 8760, { type: BROKER })).code, 0);
  assert.equal(await shown(topic, 'retention.ms'), '1000');
  await alter(topic, 'retention.ms', '', { operation: RESET });
  const year = `${8760 * HOUR_MS}`;
  assert.equal(await shown(topic, 'retention.ms'), year);
  assert.equal(await shown('16', 'log.retention.ms', BROKER), year);
  assert.equal((await alter('', 'num.io.threads', 1, { type: BROKER })).code, INVALID_REQUEST);
  await alter('', 'log.retention.ms', '', { type: BROKER, operation: RESET });
  assert.equal(await shown(topic, 'retention.ms'), SETTINGS['retention.ms'].initial);
});

test('a topic can be created with the replication factor that the broker shows', async () => {
  await create({}, Number(await shown('16', 'default.replication.factor', BROKER)));
});

test('the refusal of a setting of the broker says what to do instead', async () => {
  const hints = {
    'log.retention.ms': /--entity-default/,
    'log.retention.hours': /--entity-default/,
    'message.max.bytes': /log\.batch_kib_max in each node's/,
    'num.io.threads': /no setting 'num\.io\.threads'/,
  };
  for (const [name, hint] of Object.entries(hints)) {
    const { code, text } = await alter('16', name, 1, { type: BROKER });
    assert.equal(code, INVALID_REQUEST);
    assert.match(text, hint);
    assert.equal((await alter('', name, '', { type: BROKER, operation: RESET })).code, 0);
  }
});

test('ListConfigResources lists the brokers and the visible topics', async () => {
  const list = async (type) => {
    const reply = await ask(API.listResources, 1, bytes(0, 2, type, 0));
    reply.forward(5);
    const readName = () => [reply.readUVarIntString(), reply.forward(2)][0];
    return reply.readInt16() || reply.readUVarIntArray(readName).sort();
  };
  assert.deepEqual(await list(BROKER), ['16']);
  assert.deepEqual(await list(TOPIC), (await admin.listTopics()).sort());
  assert.equal(await list(3), 35);
});

test('DescribeLogDirs has the size of the disk', async () => {
  const { buffer } = await ask(API.logDirs, 4, bytes(0, 1, 0));
  const [total, usable] = [18, 10].map((back) => buffer.readBigInt64BE(buffer.length - back));
  assert.ok(usable > 0 && usable < total);
});

test('all settings survive a restart', async () => {
  const settings = Object.entries(SETTINGS).map(([name, { valid }]) => [name, valid.at(-1)]);
  const topic = await create(Object.fromEntries(settings));
  await cluster.nodes[0].kill('SIGKILL');
  cluster.nodes[0].start();
  const text = await until('the topic', () => cluster.cli('topic', 'describe', topic, '--json'));
  assert.deepEqual(JSON.parse(text).settings, Object.fromEntries(settings));
});
