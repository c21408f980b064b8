// Unrecorded streams fill the log of a full disk. Generated records stand in for hours of them.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Person, signUpReady } from '../lib/people.mjs';
import { SMALL, stream, studio } from '../lib/recording.mjs';
import { join as signUp } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';

const CONFIG = [
  SMALL.replace('free_mib_min = 1', 'free_mib_min = 40'),
  'accounts.signup = open',
  'log.segment_mib = 4',
  'log.snapshot_ms = 2000',
  'media.ladder = none',
  'media.grace_ms = 3000',
].join('\n');
const MIB = 2 ** 20;
const RECORD_BYTES = 16_384;

let cluster, node, disk, channel, encoder, recorded, unrecorded;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1, {
    https: true,
    direct: 'only the disk matters',
    prepare(n) {
      disk = join(n.dir, 'disk');
      n.data = join(disk, 'data');
      n.cluster.rewrite(n, CONFIG);
      mkdirSync(disk);
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=400M', 'weir-test', disk]);
    },
  });
  [node] = cluster.nodes;
  await signUpReady(cluster);
  await signUp(cluster, 'ines');
  channel = await studio(cluster, 'mara');
  await stream(node, channel.key, 4).done;
  recorded = await until('a recording', async () => (await broadcasts()).find((b) => !b.live));
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop(() => execFileSync('umount', ['-l', disk]));
});

const broadcasts = async () => (await node.json('/api/channels/mara/broadcasts')).broadcasts;
const liveBroadcast = async () => (await broadcasts()).find(({ live }) => live);
const hasLogged = (text) => readFileSync(node.log, 'utf8').includes(text);
const freeBytes = () => statfsSync(disk).bavail * statfsSync(disk).bsize;
const resize = (bytes) => execFileSync('mount', ['-o', `remount,size=${bytes}`, disk]);
const startOf = async (topic) =>
  JSON.parse(await cluster.cli('log', 'describe', topic, '--json'))[0].start_offset;

function append(topic, bytes) {
  const records = `--records=${Math.ceil(bytes / RECORD_BYTES)}`;
  return cluster.cli('log', 'produce', topic, records, `--size=${RECORD_BYTES}`, '--window=8');
}

async function grows(metric, by) {
  const from = await node.metric(metric);
  await until(metric, async () => (await node.metric(metric)) >= from + by);
}

test('on a nearly full disk, old records of lifecycle make room', async () => {
  await append('chat', 14 * MIB);
  await append('lifecycle', 14 * MIB);
  await grows('weir_snapshots_confirmed_total', 12);
  assert.equal(await startOf('lifecycle'), 0);
  resize(400 * MIB - freeBytes() + 70 * MIB);
  await until('free space', () => freeBytes() > 72 * MIB);
  assert.ok((await startOf('lifecycle')) > 0);
  assert.equal(await startOf('chat'), 0);
});

test('a retention that the operator has set stays', async () => {
  await node.kill('SIGTERM');
  cluster.rewrite(node, CONFIG.replace('lifecycle partitions=1', '$& retain_ms=7d'));
  node.start();
  await until('the start', () => node.get('/readyz'));
  const start = await startOf('lifecycle');
  await append('lifecycle', 4 * MIB);
  await grows('weir_snapshots_confirmed_total', 12);
  assert.equal(await startOf('lifecycle'), start);
});

test('without a free byte, streams stop while log-in and deletion still work', async () => {
  await until('the reserve to be used', () => {
    const isUsed = hasLogged('disk_reserve_used');
    spawnSync('sh', ['-c', 'cat /dev/zero >>filler'], { cwd: disk });
    return isUsed;
  });
  encoder = publish(`${node.rtmp}/${channel.key}`);
  unrecorded = await until('the start', liveBroadcast);
  await grows('weir_recorder_gap_parts_total', 5);
  assert.ok(!hasLogged('disk_full_for_streams'));

  await append('lifecycle', (await node.metric('weir_broker_reserved_bytes')) - 0.4 * MIB);
  await until('the end', async () => !(await liveBroadcast()));
  assert.match((await publish(`${node.rtmp}/${channel.key}`, 5).done).output, /disk is full/);
  await new Person(cluster).must('POST', '/api/login', { name: 'ines', password: 'correct horse' });
  await cluster.cli('broadcast', 'delete', 'mara', recorded.broadcast);
  assert.deepEqual(await broadcasts(), []);
});

test('with space, streams are recorded again', async () => {
  rmSync(join(disk, 'filler'));
  resize(400 * MIB);
  await until('space', async () => (await node.metric('weir_disk_free_bytes')) > 200 * MIB);
  await encoder.stop();
  encoder = publish(`${node.rtmp}/${channel.key}`);
  await grows('weir_transcode_parts_total', 5);
  await encoder.stop();
  await until('the end', async () => !(await liveBroadcast()));
});

test('a broadcast without recorded video is erased later', async () => {
  const erasure = `recording_deleted channel=mara broadcast=${unrecorded.broadcast}`;
  assert.ok(!hasLogged(erasure));
  await node.kill('SIGTERM');
  node.env = fakeClock({ FAKETIME: '+2h' });
  node.start();
  await until('the erasure', () => hasLogged(erasure));
  assert.equal((await broadcasts()).length, 1);
});
