// All three disks fill up while transactions are open. Each node has its own ext4 image.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { Client, createTopic, ERROR, KIP_890, ONE_EPOCH, Producer, startLog } from './client.mjs';

test('full disks refuse records, but take decisions and markers', async (t) => {
  const disks = [];
  const prepare = ({ dir }) => disks.push(Disk.make(join(dir, 'disk'), join(dir, 'data'), 200));
  const cluster = await startLog(['log.free_mib_min = 32'], { prepare });
  t.after(() => cluster.stop(() => disks.forEach((disk) => disk.close())));
  const client = new Client(cluster);
  const topic = await createTopic(cluster, 'full', 2);
  const open = async (id, versions) => {
    const producer = await Producer.start(client, id, versions);
    for (const partition of [0, 1]) await producer.write(topic, partition, id);
    await producer.offset(id, topic, 1);
    return producer;
  };
  const committed = await open('committed', KIP_890);
  const aborted = await open('aborted', ONE_EPOCH);
  await open('fenced', ONE_EPOCH);

  for (const { at } of disks) {
    const { bavail, bsize } = statfsSync(at);
    execFileSync('fallocate', ['-l', `${(bavail - 128) * bsize}`, join(at, 'filler')]);
  }
  for (const node of cluster.nodes)
    await until('a full disk', () => node.metric('weir_broker_disk_full'));
  const batch = await aborted.request(topic, 0, ['refused']);
  await until('the refusal', async () => {
    const { responses } = await client.once((await client.leader(topic)).port, 'Produce', 9, batch);
    return responses[0].partition_responses[0].error_code === ERROR.notEnoughReplicas;
  });
  await committed.commit();
  await aborted.abort();
  const starting = Producer.start(client, 'fenced', ONE_EPOCH);
  assert.deepEqual(await client.settled(topic, 2), ['committed', 'committed']);
  assert.equal(await client.stableOffset('committed', topic), 1);
  assert.equal(await client.stableOffset('aborted', topic), -1);

  for (const { at } of disks) rmSync(join(at, 'filler'));
  const successor = await starting;
  await successor.write(topic, 0, 'later');
  await successor.commit();
  assert.deepEqual(await client.settled(topic, 2), ['committed', 'committed', 'later']);
});
