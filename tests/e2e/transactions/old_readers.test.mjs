// Programs that know nothing of transactions read only committed records, and reach the end.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { kcat } from '../lib/kafka.mjs';
import { format2Program, format3Program } from '../lib/released.mjs';
import { Client, createTopic, KIP_890, Producer, startLog } from './client.mjs';

const PROGRAMS = { v0_2: format2Program(), v0_3: format3Program(), current: weir };
let cluster, client, brokers;

before(async () => {
  const lines = Object.keys(PROGRAMS).map((topic) => `log.topic = ${topic} partitions=2`);
  cluster = await startLog(lines, { shards: 2 });
  // The commands of 0.2 fail if they ask while a partition changes its leader.
  await cluster.cli('cluster', 'balance', '--wait');
  client = new Client(cluster);
  brokers = ['--brokers', `127.0.0.1:${cluster.nodes[0].ports.broker}`];
});
after(() => cluster?.stop());

async function outputOf(child) {
  assert.equal((await child.ended).code, 0, child.err);
  return child.out;
}

for (const [topic, program] of Object.entries(PROGRAMS)) {
  const start = (...args) =>
    new Child(program, ['log', 'consume', topic, ...args, ...brokers, ...cluster.clientOptions()]);
  const read = (...args) => outputOf(start(...args));

  test(`the command line reads only committed records (${topic})`, async () => {
    const followers = [start('--follow'), start('--follow', '--group', `${topic}-follows`)];
    const producer = await Producer.start(client, topic, KIP_890);
    const abort = async () => {
      await producer.write(topic, 0, 'aborted', 'aborted');
      await producer.write(topic, 1, 'aborted'); // it never gets a committed record
      await producer.abort();
    };
    let all = '';
    const assertNew = async (text) => {
      all += text;
      assert.equal(await read(), all);
      assert.equal(await read('--from-time', '1'), all);
      assert.equal(await read('--from', 'end'), '');
      assert.equal(await read('--group', topic), text);
      for (const follower of followers) {
        await until('the follower', () => follower.out.length >= all.length);
        assert.equal(follower.out, all);
      }
    };
    await abort();
    await producer.write(topic, 0, 'one', 'two');
    await producer.commit();
    await producer.write(topic, 0, 'open');
    await kcat(cluster, ['-P', '-t', topic, '-p', '0'], 'behind');
    await assertNew('one\ntwo\n');
    await producer.commit();
    await abort();
    await client.settled(topic, 2);
    await assertNew('open\nbehind\n');
    await assertNew('');
    followers.forEach((follower) => follower.kill());
  });

  test(`a member waits for its group's pending offset (${topic})`, async () => {
    const group = `${topic}-waits`;
    const producer = await Producer.start(client, group, KIP_890);
    await producer.offset(group, topic, 7);
    const member = start('--group', group, '--follow', '--count', '1');
    const held = await until('the other partition', async () => {
      const { partitions } = JSON.parse(await cluster.cli('log', 'groups', group, '--json'));
      return partitions.length > 0 && partitions.map((p) => p.partition);
    });
    assert.deepEqual(held, [1]);
    await producer.commit();
    assert.equal(await outputOf(member), 'behind\n');
  });
}

test('weir log transactions lists those that readers wait for', async () => {
  const list = (...args) => cluster.cli('log', 'transactions', ...args);
  await createTopic(cluster, 'orders', 3);
  await createTopic(cluster, 'bills');
  const shop = await Producer.start(client, 'shop', KIP_890);
  const bank = await Producer.start(client, 'bank\u001b[2J', KIP_890);
  await until('no transaction', async () => (await list()) === '');
  await shop.write('orders', 0, 'a');
  await shop.write('orders', 2, 'b');
  await shop.write('bills', 0, 'c');
  await bank.write('bills', 0, 'd');
  const line = /^shop +open +age [\d.]+ s, timeout 600 s {2}orders-0,2 {2}bills-0\n$/;
  assert.match(await list('orders'), line);
  assert.ok(!(await list()).includes('\u001b'));
  const entry = JSON.parse(await list('--json')).find(({ id }) => id === bank.id);
  assert.deepEqual(entry.partitions, [{ topic: 'bills', partition: 0 }]);
  assert.equal(entry.producer_id, `${bank.identity.producer_id}`);
  await assert.rejects(list('missing'), /no topic 'missing'/);

  const password = ['--password-file', join(cluster.dir, 'password')];
  writeFileSync(password[1], 'correct horse battery');
  await cluster.cli('access', 'add', 'clerk', '--new-password-file', password[1]);
  await cluster.cli('access', 'allow', 'clerk', 'describe', '--producer', 'shop');
  await cluster.cli('access', 'allow', 'clerk', 'describe', '--topic', 'bills');
  assert.match(await list('--login', 'clerk', ...password), /^shop .* 600 s {2}bills-0\n$/);

  await shop.commit();
  await bank.abort();
  await until('their ends', async () => (await list()) === '');
});

test('the lag of a group includes the records of an open transaction', async () => {
  await createTopic(cluster, 'held');
  await cluster.cli('log', 'groups', 'late', '--set', 'held=0');
  const producer = await Producer.start(client, 'holder', KIP_890);
  await producer.write('held', 0, 'open');
  const lag = async () => JSON.parse(await cluster.cli('log', 'groups', 'late', '--json')).lag;
  await until('a lag of one', async () => (await lag()) === 1);
  await producer.commit();
});
