// Seven ways in which brokers have torn transactions, or left them hanging. Each is tried with the
// requests of both generations of clients, on three nodes with two shards.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { healthyPartitions } from '../kafka/created_topics.mjs';
import { until } from '../lib/cluster.mjs';
import { kcat } from '../lib/kafka.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import {
  Client,
  createTopic,
  ERROR,
  KIP_890,
  ONE_EPOCH,
  Producer,
  startLog,
  valuesOf,
} from './client.mjs';
import { ask, connectTo, send } from './wire.mjs';

setTiming({ LOG_DECISION: 500 });

let cluster, client;
let topics = 0;

before(async () => {
  cluster = await startLog([], { shards: 2 });
  client = new Client(cluster);
});
after(() => cluster?.stop());

/** `check` gets a new producer and a new topic. */
function statement(text, check, { partitions = 1, settings } = {}) {
  for (const versions of [ONE_EPOCH, KIP_890]) {
    test(`${text} (${versions.name})`, async () => {
      const topic = await createTopic(cluster, `t${topics++}`, partitions, settings);
      await check(await Producer.start(client, `${topic}-writer`, versions), topic);
    });
  }
}

async function without(broker, work) {
  const node = client.nodeOf(broker);
  await node.kill();
  try {
    await work();
  } finally {
    node.start();
    await healthyPartitions(cluster);
  }
}

statement('a delayed EndTxn never ends a later transaction', async (producer, topic) => {
  for (const committed of [true, false]) {
    await producer.write(topic, 0, committed ? 'a' : 'aborted');
    const delayed = { ...producer.identity, committed };
    const slow = await connectTo((await producer.coordinator()).port);
    await ask(slow, 'ApiVersions', 0);
    assert.equal(await producer.tryEnd(committed), 0);

    await producer.write(topic, 0, committed ? 'aborted' : 'b');
    send(slow, 'EndTxn', producer.versions.end, delayed);
    await slow.next().finally(() => slow.destroy()); // an error, or the end of the connection
    assert.equal((await producer.describe()).transaction_state, 'Ongoing');
    await producer.write(topic, 0, committed ? 'aborted' : 'c');
    assert.equal(await producer.tryEnd(!committed), 0);
  }
  assert.deepEqual(await client.settled(topic), ['a', 'b', 'c']);
});

statement(
  'the record at the last stable offset is not sent, also by a new leader',
  async (producer, topic) => {
    const writePlain = (value) =>
      kcat(cluster, ['-P', '-t', topic, '-X', 'enable.idempotence=true'], value);
    await writePlain('before');
    await producer.write(topic, 0, 'open');
    await writePlain('behind');
    const assertHidden = async () => {
      for (const [from, batches] of [1, 0, 0].entries()) {
        const got = await client.fetch(topic, 0, from);
        assert.deepEqual(
          [got.batches.length, got.last_stable_offset, got.high_watermark],
          [batches, 1n, 3n],
        );
      }
      assert.equal(await client.end(topic), 1);
    };
    await assertHidden();
    await without(await client.leader(topic), assertHidden);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    for (const node of cluster.nodes) node.start();
    await assertHidden();
    await producer.commit();
    assert.deepEqual(await client.settled(topic), ['before', 'behind', 'open']);
  },
);

statement(
  'a failover within a transaction never commits only its second half',
  async (producer, topic) => {
    await producer.write(topic, 0, 'a');
    await without(await producer.coordinator(), () => producer.write(topic, 1, 'b'));
    await without(await client.leader(topic), async () => {
      await producer.write(topic, 0, 'c');
      await producer.commit();
    });
    assert.deepEqual(await client.settled(topic, 2), ['a', 'b', 'c']);
  },
  { partitions: 2 },
);

statement(
  'a decided transaction finishes without its producer',
  async (producer, topic) => {
    const leaders = [];
    for (const partition of [0, 1, 2, 3, 4, 5]) {
      await producer.write(topic, partition, `${partition}`);
      leaders.push(client.nodeOf(await client.leader(topic, partition)));
    }
    await producer.offset(topic, topic, 7);
    // A marker can't be written until the election, and all nodes die before that.
    const coordinator = await producer.coordinator();
    const other = leaders.find((node) => node !== client.nodeOf(coordinator));
    await other?.kill();
    await producer.commit();
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    for (const node of cluster.nodes) node.start();
    assert.deepEqual(await client.settled(topic, 6), [...'012345']);
    assert.equal(await client.stableOffset(topic, topic), 7);
    await healthyPartitions(cluster);
  },
  { partitions: 6 },
);

statement('pending offsets of a dead producer end with its timeout', async (producer, topic) => {
  await producer.offset(topic, topic, 3);
  await producer.commit();
  assert.equal(await client.stableOffset(topic, topic), 3);
  await until('offsets that are pending before their timeout', async () => {
    const dead = await Producer.start(client, producer.id, producer.versions, 2000);
    await dead.offset(topic, topic, 9);
    return (await client.committed(topic, topic))[0] === ERROR.unstable;
  });
  await without(await producer.coordinator(), async () => {
    assert.equal(await client.stableOffset(topic, topic), 3);
  });
});

statement('N aborted records advance the end by N + 1', async (producer, topic) => {
  let end = 0;
  for (const n of [1, 5, 100]) {
    await producer.write(topic, 0, ...Array(n).fill('aborted'));
    await producer.abort();
    assert.deepEqual(await client.settled(topic), []);
    end += n + 1;
    assert.equal(await client.end(topic), end);
  }
});

statement(
  'a reader reaches the end after markers are compacted',
  async (producer, topic) => {
    for (const value of ['a1', 'a2', 'a3']) {
      await producer.write(topic, 0, value);
      await producer.commit();
    }
    // Like tombstones, markers are removed only by a later round, which needs new records.
    let end = 6;
    await until('the removal of the first four markers', async () => {
      await producer.write(topic, 0, 'aborted');
      await producer.abort();
      end += 2;
      await client.settled(topic);
      const { batches } = await client.fetch(topic);
      return !batches.some((b) => b.isControlBatch && Number(b.firstOffset) < 8);
    });
    await until(
      'the removal of aborted records',
      async () => `${await valuesOf(cluster, topic, 'read_uncommitted')}` === 'a3',
    );
    assert.deepEqual(await valuesOf(cluster, topic), ['a3']);
    assert.equal(await client.end(topic), end);
    for (let position = 0; position < end;) {
      const last = (await client.fetch(topic, 0, position)).batches.at(-1);
      assert.ok(last, `no batch from offset ${position}`);
      position = Number(last.firstOffset) + last.lastOffsetDelta + 1;
    }
  },
  { settings: ['cleanup.policy=compact', 'max.compaction.lag.ms=100', 'delete.retention.ms=100'] },
);
