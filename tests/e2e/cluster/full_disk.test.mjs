// A node with a full disk. Three nodes, each with its own ext4 image, run under load, and the disk
// of the node with the most leaders is filled. The others take over and writes continue. The full
// node leads nothing, even when leaders are balanced; with free space it leads its share again.
// When two or all disks are full, leaders stay in place, and writes fail with a clear error.
// Nothing is lost or stored twice.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { Producer, audit } from '../lib/producer.mjs';

const PARTITIONS = 6;
const CONFIG = [
  'node.roles = log',
  'log.own_topics = no',
  'log.free_mib_min = 32',
  `log.topic = busy partitions=${PARTITIONS}`,
  'log.topic = idle partitions=3',
  'log.topic = groups partitions=1',
  'log.topic = meta partitions=1',
].join('\n');

let folder, cluster;
const disks = [];

before(async () => {
  folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-full-'));
  cluster = await Cluster.start(CONFIG, folder, 3, {
    prepare(node) {
      disks.push(Disk.make(join(folder, `${node.name}.disk`), join(node.dir, 'data'), 320));
    },
  });
});
after(async () => {
  await cluster?.stop(() => process.env.WEIR_E2E_KEEP || disks.forEach((d) => d.close()));
  if (!process.env.WEIR_E2E_KEEP) rmSync(folder, { recursive: true, force: true });
});

const leads = (node) => node.metric('weir_broker_leaders');
const saysFull = async (node) => (await node.metric('weir_broker_disk_full')) === 1;
const transfers = () =>
  cluster.nodes.reduce(
    (n, node) => n + readFileSync(node.log, 'utf8').split(' raft_transfer ').length - 1,
    0,
  );

function fill(disk) {
  const { bavail, bsize } = statfsSync(disk.at);
  if (bavail > 256)
    execFileSync('fallocate', ['-l', String((bavail - 128) * bsize), join(disk.at, 'filler')]);
}
const empty = (disk) => rmSync(join(disk.at, 'filler'), { force: true });

function producers() {
  const at = join(folder, 'acks');
  mkdirSync(at);
  return Array.from(
    { length: PARTITIONS },
    (_, p) =>
      new Producer(
        cluster.nodes[0].config,
        'busy',
        join(at, String(p)),
        '--partition',
        String(p),
        '--rate',
        '100',
        '--window',
        '512',
        '--timeout',
        '30000',
      ),
  );
}
const allWrite = (load) => {
  const before = load.map((p) => p.acked());
  return until(
    'every partition acknowledges',
    () => load.every((p, i) => p.acked() > before[i]),
    60_000,
  );
};

test(
  'a node with a full disk hands over its leaderships, and regains its share when there is space',
  { timeout: 300_000 },
  async () => {
    await cluster.cli('cluster', 'balance', '--wait');
    const load = producers();
    await allWrite(load);
    const counts = await Promise.all(cluster.nodes.map(leads));
    const victim = cluster.nodes[counts.indexOf(Math.max(...counts))];
    const disk = disks[cluster.nodes.indexOf(victim)];
    const figures = { led: counts.join(' '), victim: victim.name };
    const startedMs = Date.now();
    fill(disk);
    await until('it leads nothing', async () => (await leads(victim)) === 0);
    figures.led_nothing_after_ms = Date.now() - startedMs;
    await allWrite(load);
    await cluster.cli('cluster', 'balance', '--wait');
    const led = [];
    for (let i = 0; i < 20; i++) {
      led.push(await leads(victim));
      await sleep(100);
    }
    assert.equal(Math.max(...led), 0, 'it leads although its disk is full');
    assert.ok(await saysFull(victim));
    empty(disk);
    await until('it has free space', async () => !(await saysFull(victim)));
    await until('it leads again', async () => (await leads(victim)) > 0);
    await cluster.cli('cluster', 'balance', '--wait');
    figures.leads_after = (await Promise.all(cluster.nodes.map(leads))).join(' ');
    await allWrite(load);
    const results = await Promise.all(load.map((p) => p.stop()));
    figures.longest_gap_ms = results.map((r) => r.longest_ack_gap_ms).join(' ');
    console.log('full', figures);
    for (const r of results) assert.deepEqual([r.failed, r.unknown], [0, 0], r.err);
    const acked = results.flatMap((r) => r.lines);
    const { lost, doubled } = await audit(cluster.nodes[0].config, 'busy', acked);
    assert.deepEqual([lost, doubled], [[], []]);
    await until('all replicas are equal', () => cluster.cli('log', 'verify'), 60_000, 500);
  },
);

test(
  'when two or all disks are full no leader moves and writes fail with a clear error',
  { timeout: 300_000 },
  async () => {
    const produce = () =>
      cluster.cli('log', 'produce', 'idle', '--records', '30', '--timeout', '4000');
    await until('it takes records', produce);
    const startedMs = Date.now();
    const figures = {};
    for (const full of [2, 3]) {
      for (const disk of disks.slice(0, full)) fill(disk);
      await until('they are full', async () =>
        (await Promise.all(cluster.nodes.slice(0, full).map(saysFull))).every(Boolean),
      );
      // The controller moves one leader a second, and pauses after it has moved itself.
      await until(
        'the last node with space has all leaders',
        async () => (await leads(cluster.nodes[0])) + (await leads(cluster.nodes[1])) === 0,
      );
      await until('all nodes know it', async () => {
        const before = transfers();
        await sleep(1500);
        return transfers() === before;
      });
      const before = transfers();
      const refused = await produce().then(
        () => undefined,
        (e) => e,
      );
      assert.match(refused?.stderr ?? `${full} full disks took records`, /disk full/);
      assert.equal(transfers(), before);
      figures[`refused_with_${full}_after_ms`] = Date.now() - startedMs;
    }
    for (const n of cluster.nodes) assert.equal(n.ended, undefined, `${n.name} has died`);
    for (const disk of disks) empty(disk);
    await until('it takes records again', produce);
    figures.takes_records_after_ms = Date.now() - startedMs;
    console.log('all full', figures);
    await until('all replicas are equal', () => cluster.cli('log', 'verify'), 60_000, 500);
  },
);
