// The answers to single requests, in the versions of three generations of clients.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { withAdmin } from '../kafka/created_topics.mjs';
import { until } from '../lib/cluster.mjs';
import {
  Client,
  createTopic,
  ERROR,
  GROUP,
  KIP_890,
  OLDEST,
  ONE_EPOCH,
  Producer,
  startLog,
  TRANSACTION,
  untilTransactions,
} from './client.mjs';
import { connectTo, receive, send } from './wire.mjs';

let cluster, client;
let topics = 0;

before(async () => {
  cluster = await startLog([], { shards: 2 });
  client = new Client(cluster);
  await untilTransactions(cluster);
});
after(() => cluster?.stop());

/** `check` gets a new producer, and a new topic with two partitions. */
function each(text, check, kinds = [OLDEST, ONE_EPOCH, KIP_890]) {
  for (const versions of kinds) {
    test(`${text} (${versions.name})`, async () => {
      const topic = await createTopic(cluster, `t${topics++}`, 2);
      await check(await Producer.start(client, `${topic} schreibt/ä`, versions), topic);
    });
  }
}

const tryWrite = async (producer, ...what) => producer.tryProduce(await producer.request(...what));
const fencedFor = ({ versions }) => (versions === OLDEST ? ERROR.epoch : ERROR.fenced);

each('records and offsets count only after a commit', async (producer, topic) => {
  await producer.write(topic, 0, 'a');
  await producer.write(topic, 1, 'b');
  await producer.offset(topic, topic, 5);
  assert.deepEqual(await client.committed(topic, topic), [ERROR.unstable, -1]);
  assert.deepEqual(await client.committed(topic, topic, false), [0, -1]);
  await producer.commit();
  await producer.write(topic, 0, 'aborted');
  await producer.offset(topic, topic, 6);
  assert.deepEqual(await client.committed(topic), [ERROR.unstable, -1]);
  assert.deepEqual(await client.committed(topic, topic, false), [0, 5]);
  await producer.abort();
  assert.equal(await client.stableOffset(topic, topic), 5);
  assert.deepEqual(await client.settled(topic, 2), ['a', 'b']);
  const aborted = { producer_id: producer.identity.producer_id, first_offset: 2n };
  assert.deepEqual((await client.fetch(topic)).aborted_transactions, [aborted]);
});

each('a successor aborts and fences', async (old, topic) => {
  await old.write(topic, 0, 'aborted');
  await old.offset(topic, topic, 1);
  const next = await Producer.start(client, old.id, old.versions);
  await next.write(topic, 0, 'a');
  assert.equal(await tryWrite(old, topic, 0, ['late']), ERROR.epoch);
  assert.equal(await tryWrite(old, topic, 1, ['late']), ERROR.epoch);
  assert.equal(await old.tryOffset(topic, topic, 2), ERROR.epoch);
  assert.equal(await old.tryEnd(false), fencedFor(old));
  if (old.versions !== OLDEST) assert.equal(await old.tryInit(), ERROR.fenced);
  if (old.versions !== KIP_890) {
    assert.deepEqual(await old.tryAdd({ name: topic, partitions: [1] }), [fencedFor(old)]);
    assert.equal(await old.tryAddGroup(topic), fencedFor(old));
  }
  await next.commit();
  assert.deepEqual(await client.settled(topic, 2), ['a']);
  assert.equal(await client.stableOffset(topic, topic), -1);
});

each('a repeated batch or EndTxn has the same result', async (producer, topic) => {
  await producer.write(topic, 0, 'a');
  const batch = await producer.request(topic, 0, ['b']);
  for (let i = 0; i < 2; i++) assert.equal(await producer.tryProduce(batch), 0);
  const first = producer.identity;
  await producer.commit();
  const second = producer.identity;
  assert.equal(second.producer_epoch - first.producer_epoch, producer.versions === KIP_890 ? 1 : 0);
  producer.identity = first;
  assert.equal(await producer.tryEnd(false), ERROR.state);
  await producer.commit();
  assert.deepEqual(producer.identity, second);
  assert.deepEqual(await client.settled(topic), ['a', 'b']);
  assert.equal(await producer.tryProduce(batch), producer.versions === KIP_890 ? ERROR.epoch : 0);
  assert.deepEqual([await client.end(topic), await client.end(topic, 0, 0)], [3, 3]);
});

each('a late batch opens nothing', async (producer, topic) => {
  await producer.write(topic, 0, 'aborted');
  const late = [await producer.request(topic, 0, ['x']), await producer.request(topic, 1, ['y'])];
  const { identity, versions } = producer;
  await producer.abort();
  await client.settled(topic);
  const error = { 3: ERROR.state, 11: ERROR.abortable, 12: ERROR.epoch }[versions.produce];
  for (const batch of late) assert.equal(await producer.tryProduce(batch), error);
  assert.equal(await producer.tryOffset(topic, topic, 1, identity), error);
  assert.deepEqual([await client.end(topic, 0, 0), await client.end(topic, 1, 0)], [2, 0]);
});

each('after a timeout, the producer can start again', async (producer, topic) => {
  await until('a batch before its timeout', async () => {
    assert.equal(await producer.tryInit(500), 0);
    await producer.write(topic, 0, 'aborted');
    return true;
  });
  assert.deepEqual(await client.settled(topic), []);
  assert.equal(await tryWrite(producer, topic, 0, ['late']), ERROR.epoch);
  assert.equal(await producer.tryEnd(true), fencedFor(producer));
  assert.equal(await producer.tryInit(), 0);
  await producer.write(topic, 0, 'a');
  await producer.commit();
  assert.deepEqual(await client.settled(topic), ['a']);
});

each(
  'pipelined first batches keep their order',
  async (producer, topic) => {
    for (let round = 0; round < 20; round++) {
      const socket = await connectTo((await client.leader(topic)).port);
      const batches = [];
      for (const value of 'abcde') batches.push(await producer.request(topic, 0, [value]));
      for (const batch of batches) send(socket, 'Produce', 12, batch);
      for (const batch of batches) {
        const [result] = (await receive(socket, 'Produce', 12)).responses[0].partition_responses;
        assert.notEqual(result.error_code, ERROR.sequence);
        if (result.error_code !== 0) assert.equal(await producer.tryProduce(batch), 0);
      }
      socket.destroy();
      await producer.commit();
    }
    await client.settled(topic);
    const { batches } = await client.fetch(topic);
    const values = batches.map((b) => (b.isControlBatch ? '.' : b.records[0].value));
    assert.equal(values.join(''), 'abcde.'.repeat(20));
  },
  [KIP_890],
);

each(
  'bad requests change nothing',
  async (producer, topic) => {
    for (const ms of [0, 900_001]) assert.equal(await producer.tryInit(ms), ERROR.timeout);
    for (const id of ['', 'x'.repeat(256)]) {
      assert.equal((await client.coordinator(TRANSACTION, id)).error_code, ERROR.invalidRequest);
    }
    const errors = await producer.tryAdd(
      { name: topic, partitions: [0, 2, -1] },
      { name: 'absent', partitions: [0] },
    );
    assert.deepEqual(errors, [ERROR.notAttempted, ...Array(3).fill(ERROR.unknownTopic)]);
    assert.equal(await producer.tryEnd(true), ERROR.state);
    await producer.write(topic, 0, 'a');
    assert.equal((await producer.call('EndTxn', 3, { producer_id: 1 })).error_code, ERROR.mapping);
    assert.equal(
      await tryWrite(producer, topic, 0, ['plain'], { transactional: false }),
      ERROR.abortable,
    );
    const nameless = { ...(await producer.request(topic, 1, ['x'])), transactional_id: null };
    assert.equal(await producer.tryProduce(nameless), ERROR.invalidRecord);
    await producer.commit();
    assert.deepEqual(await client.settled(topic, 2), ['a']);
  },
  [ONE_EPOCH],
);

each(
  'offsets need the generation of the member that they name',
  async (producer, topic) => {
    const inGroup = (group, api, version, body) =>
      client.call(() => client.coordinator(GROUP, group), api, version, {
        group_id: group,
        rebalance_timeout_ms: 600_000,
        ...body,
      });
    const classic = await inGroup('classic', 'JoinGroup', 3, {
      session_timeout_ms: 600_000,
      protocol_type: 'test',
      protocols: [{ name: 'any' }],
    });
    const managed = await inGroup('managed', 'ConsumerGroupHeartbeat', 1, {
      member_id: 'm',
      subscribed_topic_names: [topic],
      topic_partitions: [],
    });
    const members = [
      ['classic', classic.member_id, classic.generation_id],
      ['managed', 'm', managed.member_epoch],
    ];
    for (const [group, id, generation] of members) {
      const as = (member_id, generation_id) =>
        producer.tryOffset(group, topic, 4, { member_id, generation_id });
      assert.equal(await as(id, generation + 1), ERROR.illegalGeneration);
      assert.equal(await as('other', generation), ERROR.unknownMember);
      assert.equal(await as(id, generation), 0);
      assert.equal(await as('', -1), 0);
      await producer.commit();
      assert.equal(await client.stableOffset(group, topic), 4);
    }
  },
  [KIP_890],
);

each(
  'a topic that is created again gets no marker',
  async (producer, topic) => {
    await createTopic(cluster, 'again');
    await producer.write('again', 0, 'deleted');
    await producer.write(topic, 0, 'a');
    await cluster.cli('topic', 'delete', 'again', '--yes');
    await createTopic(cluster, 'again');
    await producer.commit();
    await until(
      'its end',
      async () => (await producer.describe()).transaction_state === 'CompleteCommit',
    );
    assert.deepEqual(await client.settled(topic), ['a']);
    assert.equal(await client.end('again', 0, 0), 0);
  },
  [KIP_890],
);

each(
  'a transaction can not continue in a topic that was created again',
  async (producer, topic) => {
    await producer.write(topic, 0, 'deleted');
    await cluster.cli('topic', 'delete', topic, '--yes');
    await createTopic(cluster, topic);
    assert.equal(await tryWrite(producer, topic, 0, ['second half']), ERROR.sequence);
    await producer.abort();
    await producer.write(topic, 0, 'a');
    await producer.commit();
    assert.deepEqual(await client.settled(topic), ['a']);
  },
  [KIP_890],
);

test("tools see a transaction, also in topics with the names of Weir's own", async () => {
  const producer = await Producer.start(client, 'shown', ONE_EPOCH);
  const { producer_id } = producer.identity;
  const names = ['groups', 'meta'];
  for (const name of names) {
    await createTopic(cluster, `${name}+`, 2);
    await producer.write(name, 1, 'a', 'b');
  }
  await producer.offset('shown', 'groups', 2);
  const described = await producer.describe();
  assert.deepEqual(
    described.topics,
    names.map((topic) => ({ topic, partitions: [1] })),
  );
  assert.deepEqual(
    [described.producer_id, described.transaction_timeout_ms],
    [producer_id, 600_000],
  );
  assert.equal((await new Producer(client, 'unknown').describe()).error_code, ERROR.idNotFound);

  const list = (filters) => producer.call('ListTransactions', 1, filters);
  const open = await list({
    state_filters: ['Ongoing', 'Odd'],
    producer_id_filters: [producer_id, 2, 1],
  });
  assert.deepEqual(open.unknown_state_filters, ['Odd']);
  assert.deepEqual(open.transaction_states, [
    { transactional_id: 'shown', producer_id, transaction_state: 'Ongoing' },
  ]);
  for (const filter of [
    { state_filters: ['Dead'] },
    { producer_id_filters: [1] },
    { duration_filter: 1e7 },
  ]) {
    assert.deepEqual((await list(filter)).transaction_states, []);
  }

  const producers = async () => {
    const body = { topics: [{ name: 'groups', partition_indexes: [1] }] };
    const answer = await client.call(
      () => client.leader('groups', 1),
      'DescribeProducers',
      0,
      body,
    );
    assert.equal(answer.topics[0].name, 'groups');
    return answer.topics[0].partitions[0].active_producers.map((p) => [
      p.producer_id,
      p.last_sequence,
      p.current_txn_start_offset,
    ]);
  };
  assert.deepEqual(await producers(), [[producer_id, 1, 0n]]);
  await producer.commit();
  for (const name of names) assert.deepEqual(await client.settled(name, 2), ['a', 'b']);
  assert.deepEqual(await producers(), [[producer_id, 1, -1n]]);
  assert.equal(await client.stableOffset('shown', 'groups'), 2);
});

each(
  'ListTransactions matches a pattern with the whole id',
  async (producer, topic) => {
    const list = async (pattern) => {
      const answer = await producer.call('ListTransactions', 2, {
        producer_id_filters: [producer.identity.producer_id],
        transactional_id_pattern: pattern,
      });
      return [answer.error_code, ...answer.transaction_states.map((t) => t.transactional_id)];
    };
    for (const pattern of [null, '', `${topic} .*`, 'x|t\\d+ \\w+/.', '.*ä']) {
      assert.deepEqual(await list(pattern), [0, producer.id], pattern);
    }
    assert.deepEqual(await list(topic), [0]);
    assert.deepEqual(await list('('), [ERROR.invalidPattern]);
  },
  [KIP_890],
);

each(
  'DeleteRecords waits for the markers',
  async (producer, name) => {
    for (let offset = 1; offset < 20; offset += 2) {
      await producer.write(name, 0, 'a');
      const body = { topics: [{ name, partitions: [{ offset }] }], timeout_ms: 30_000 };
      const pick = (response) => response.topics[0].partitions[0];
      const deleting = client.call(() => client.leader(name), 'DeleteRecords', 2, body, pick);
      await producer.commit();
      assert.equal((await deleting).low_watermark, BigInt(offset));
    }
    await producer.write(name, 0, 'kept');
    await producer.commit();
    assert.deepEqual(await client.settled(name), ['kept']);
  },
  [KIP_890],
);

test('a broker states its longest timeout', async () => {
  const resources = [{ type: 4, name: '16', configNames: ['transaction.max.timeout.ms'] }];
  const described = await withAdmin(cluster, (admin) => admin.describeConfigs({ resources }));
  assert.equal(described.resources[0].configEntries[0].configValue, '900000');
});

each(
  'each request needs its rights',
  async (producer, topic) => {
    const deny = (...words) => cluster.cli('access', 'deny', 'ANONYMOUS', ...words);
    const partition = { name: topic, partitions: [1] };
    await producer.write(topic, 0, 'a');
    await deny('all', '--topic', topic, '--group', 'closed');
    assert.deepEqual(await producer.tryAdd(partition), [ERROR.topicRight]);
    assert.equal(await producer.tryOffset('open', topic, 1), ERROR.topicRight);
    assert.equal(await producer.tryAddGroup('closed'), ERROR.groupRight);
    assert.deepEqual((await producer.describe()).topics, []);
    const shown = await producer.call('DescribeProducers', 0, {
      topics: [{ name: topic, partition_indexes: [0] }],
    });
    assert.equal(shown.topics[0].partitions[0].error_code, ERROR.topicRight);
    await cluster.cli('access', 'revoke', 'ANONYMOUS', '--topic', topic);

    await deny('write', '--transactional-id', producer.id);
    const errors = [
      await producer.tryInit(),
      ...(await producer.tryAdd(partition)),
      await producer.tryAddGroup('open'),
      await producer.tryOffset('open', topic, 1),
      await tryWrite(producer, topic, 0, ['b']),
      await producer.tryEnd(true),
    ];
    assert.deepEqual(errors, Array(6).fill(ERROR.idRight));
    assert.equal((await producer.describe()).transaction_state, 'Ongoing');

    const coordinator = await producer.coordinator();
    await deny('describe', '--transactional-id', producer.id);
    assert.equal((await producer.coordinator()).error_code, ERROR.idRight);
    producer.coordinator = () => coordinator;
    assert.equal((await producer.describe()).error_code, ERROR.idRight);
    const listed = await producer.call('ListTransactions', 0, {
      producer_id_filters: [producer.identity.producer_id],
    });
    assert.deepEqual(listed.transaction_states, []);
  },
  [ONE_EPOCH],
);
