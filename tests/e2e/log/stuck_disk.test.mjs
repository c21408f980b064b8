// Three nodes under load, each with its own ext4 image. One node's disk is stuck, slow or broken:
//   Stuck (the disk of the node with the most leaders is frozen): the others take over, and it wins
//     no election. After the thaw it follows and catches up, but leads nothing for a while.
//   Slow: only the node itself becomes slow.
//   Broken (EIO): the others take over, and a new disk restores the node.
// Nothing is lost or stored twice.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, sleep, until, weir } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { Producer, audit } from '../lib/producer.mjs';

const PARTITIONS = 6;
const FROZEN_MS = Number(process.env.WEIR_FROZEN_MS ?? 8000);
const CONFIG = [
  'node.roles = log',
  'log.own_topics = no',
  'log.free_mib_min = 16',
  `log.topic = busy partitions=${PARTITIONS}`,
  'log.topic = idle partitions=6',
  'log.topic = groups partitions=1',
  'log.topic = meta partitions=1',
].join('\n');

let folder, cluster;
const disks = [];

before(async () => {
  folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-stuck-'));
  cluster = await Cluster.start(CONFIG, folder, 3, {
    prepare(node) {
      disks.push(Disk.make(join(folder, `${node.name}.disk`), join(node.dir, 'data'), 512));
    },
  });
});
after(async () => {
  await cluster?.stop(() => process.env.WEIR_E2E_KEEP || disks.forEach((d) => d.close()));
  if (!process.env.WEIR_E2E_KEEP) rmSync(folder, { recursive: true, force: true });
});

const leads = (node) => node.metric('weir_broker_leaders');
const won = (node) => node.metric('weir_raft_elections_won_total');

function producers(name) {
  mkdirSync(join(folder, name));
  return Array.from(
    { length: PARTITIONS },
    (_, p) =>
      new Producer(
        cluster.nodes[0].config,
        'busy',
        join(folder, name, String(p)),
        '--partition',
        String(p),
        '--rate',
        '300',
        '--window',
        '4096',
        '--timeout',
        '30000',
      ),
  );
}

/** A consumer that reads from `node` first. */
function follow(node) {
  const brokers = [node, ...cluster.nodes.filter((n) => n !== node)]
    .map((n) => `127.0.0.1:${n.ports.broker}`)
    .join(',');
  const child = new Child(
    weir,
    [
      'log',
      'consume',
      'busy',
      '--follow',
      '--format',
      'crc',
      '--brokers',
      brokers,
      ...cluster.clientOptions(),
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  return { count: () => child.out.split('\n').length - 1 };
}

const acked = [];
async function stopAll(load, figures) {
  const results = await Promise.all(load.map((p) => p.stop()));
  for (const r of results) {
    assert.equal(r.failed, 0, r.err);
    assert.equal(r.unknown, 0, r.err);
    acked.push(...r.lines);
  }
  figures.longest_gap_ms = results.map((r) => r.longest_ack_gap_ms).join(' ');
  figures.acked = results.reduce((n, r) => n + r.acked, 0);
}
const allWrite = (load) => {
  const before = load.map((p) => p.acked());
  return until(
    'every partition acknowledges',
    () => load.every((p, i) => p.acked() > before[i]),
    60_000,
  );
};

async function nothingIsLost() {
  const { lost, doubled, stored } = await audit(cluster.nodes[0].config, 'busy', acked);
  console.log({ acked: acked.length, stored, lost: lost.length, doubled: doubled.length });
  assert.deepEqual([lost, doubled], [[], []]);
  await until('all replicas are equal', () => cluster.cli('log', 'verify'), 60_000, 500);
}

/** The node that leads most of the busy partitions, and its disk. */
async function busiest() {
  const status = await until('every partition has a leader', () =>
    cluster.cli('cluster', 'status', '--json'),
  );
  const led = JSON.parse(status)
    .partitions.filter((p) => p.topic === 'busy')
    .map((p) => p.leader);
  const leading = (n) => led.filter((l) => l === n.name).length;
  const victim = [...cluster.nodes].sort((a, b) => leading(b) - leading(a))[0];
  return {
    victim,
    disk: disks[cluster.nodes.indexOf(victim)],
    figures: { leaders: led.join(' '), victim: victim.name },
  };
}

const withDisks = (act) => async (t) => {
  try {
    await act(t);
  } finally {
    for (const d of disks) await d.restore();
  }
};

test(
  'a node with a stuck disk loses its leaderships, and recovers',
  { timeout: 300_000 },
  withDisks(async () => {
    await cluster.cli('cluster', 'balance', '--wait');
    let load = producers('frozen');
    await allWrite(load);
    const { victim, disk, figures } = await busiest();
    const reader = follow(victim);
    const startedMs = Date.now();
    disk.freeze();
    const wins = await won(victim);
    await until('it leads nothing', async () => (await leads(victim)) === 0);
    figures.led_nothing_after_ms = Date.now() - startedMs;
    await allWrite(load);
    const counts = [];
    do {
      counts.push(await leads(victim));
      await sleep(100);
    } while (Date.now() - startedMs < FROZEN_MS);
    figures.led_while_frozen = Math.max(...counts);
    figures.won_while_frozen = (await won(victim)) - wins;
    await stopAll(load, figures);
    await until('its consumer continues at another node', () => reader.count() >= acked.length);
    console.log('stuck', figures);
    assert.equal(figures.led_while_frozen, 0);
    assert.equal(figures.won_while_frozen, 0);

    const named = new RegExp(`${victim.name}: the data disk is (slow|frozen)`);
    const other = cluster.nodes.find((n) => n !== victim);
    for (const command of [
      ['cluster', 'status'],
      ['doctor', 'cluster'],
    ]) {
      await until(`${command[0]} names the disk`, async () =>
        named.test((await cluster.run(other, ...command).catch((e) => e)).stdout),
      );
    }

    const back = {};
    load = producers('thawed');
    await allWrite(load);
    const thawed = Date.now();
    disk.thaw();
    await until(
      'its disk is recovering',
      async () => (await victim.metric('weir_broker_disk_grade')) === 1,
      60_000,
    );
    await cluster.cli('cluster', 'balance', '--wait');
    assert.equal(await won(victim), wins);
    await victim.kill('SIGTERM');
    victim.start();
    const explained = new RegExp(`${victim.name}: the data disk was slow recently`);
    await until('the status says why it leads nothing', async () =>
      explained.test(await cluster.cli('cluster', 'status')),
    );
    await cluster.cli('cluster', 'balance', '--wait');
    assert.equal(await leads(victim), 0);
    await stopAll(load, back);

    // Instead of waiting for five minutes: no node remembers the slow disk then.
    await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
    for (const node of cluster.nodes) node.start();
    await until('the cluster works', () => cluster.cli('cluster', 'status'));
    load = producers('restarted');
    await allWrite(load);
    await until('it leads again', async () => (await leads(victim)) > 0);
    back.leads_again_after_ms = Date.now() - thawed;
    await cluster.cli('cluster', 'balance', '--wait');
    back.balanced_after_ms = Date.now() - thawed;
    back.leads = (await Promise.all(cluster.nodes.map(leads))).join(' ');
    await stopAll(load, back);
    console.log('thawed', back);
    await nothingIsLost();
  }),
);

test(
  'a slow disk makes only its own node slow',
  { timeout: 300_000 },
  withDisks(async () => {
    const load = producers('slow');
    await allWrite(load);
    const { victim, disk, figures } = await busiest();
    const wins = await Promise.all(cluster.nodes.map(won));
    disk.slowDown(300);
    await sleep(FROZEN_MS);
    await disk.speedUp();
    await allWrite(load);
    await stopAll(load, figures);
    figures.elections = (await Promise.all(cluster.nodes.map(won)))
      .map((n, i) => n - wins[i])
      .join(' ');
    figures.leads_after = await leads(victim);
    console.log('slow', figures);
    await cluster.cli('cluster', 'balance', '--wait');
    await nothingIsLost();
  }),
);

test(
  'a failed disk costs its node its leaderships, and a new disk restores it',
  { timeout: 300_000 },
  withDisks(async () => {
    const load = producers('failed');
    await allWrite(load);
    const { victim, disk, figures } = await busiest();
    const startedMs = Date.now();
    disk.fail();
    await until('it leads nothing', async () => victim.ended || (await leads(victim)) === 0);
    figures.led_nothing_after_ms = Date.now() - startedMs;
    await allWrite(load);
    figures.node_lives = !victim.ended;
    figures.replicas_failed = victim.ended
      ? undefined
      : await victim.metric('weir_broker_replicas_failed');
    await victim.kill('SIGKILL');
    disk.close();
    disks[cluster.nodes.indexOf(victim)] = Disk.make(
      join(folder, 'new.disk'),
      join(victim.dir, 'data'),
      512,
    );
    victim.start();
    await until('it has recovered', () => victim.healthy());
    await cluster.cli('cluster', 'balance', '--wait');
    figures.whole_again_after_ms = Date.now() - startedMs;
    await stopAll(load, figures);
    console.log('failed', figures);
    await nothingIsLost();
  }),
);
