// One node of three boots with a wrong clock: records still get the right time, and operators see
// which clock is wrong.
import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

const MONTH_S = 30 * 86400;
// Enough partitions that the node leads some of them.
const CONFIG =
  'node.roles = log\nlog.free_mib_min = 64\nlog.topic = events partitions=64 retain_ms=86400000\nlog.topic = meta partitions=1';
let cluster;

/** The node must never read an empty file. */
function setClock(node, offset) {
  writeFileSync(join(node.dir, 'clock.new'), `${offset}\n`);
  renameSync(join(node.dir, 'clock.new'), join(node.dir, 'clock'));
}

const status = async () =>
  JSON.parse((await cluster.run(cluster.nodes[1], 'cluster', 'status', '--json')).stdout);
const skews = async () => (await status()).nodes.map((n) => n.clock_skew_ms);
const right = (ms) => ms !== null && Math.abs(ms) < 1000;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, {
    prepare: (node) => {
      if (node.name !== 'n1') return;
      setClock(node, `+${MONTH_S}`);
      node.env = fakeClock({
        FAKETIME_TIMESTAMP_FILE: join(node.dir, 'clock'),
        FAKETIME_CACHE_DURATION: '1',
      });
    },
  });
});
after(() => cluster?.stop());

test('records get the time of most nodes, whichever node leads', async () => {
  const began = Date.now();
  await until('each node knows the time of most nodes', async () =>
    (await skews()).every((ms) => ms !== null),
  );
  await until('n1 leads a partition', async () =>
    (await status()).partitions.some((p) => p.topic === 'events' && p.leader === 'n1'),
  );
  await cluster.cli('log', 'produce', 'events', '--records', '600');
  const later = new Date(Date.now() + 60_000).toISOString();
  const count = async (time) =>
    Number(
      (
        await cluster.cli('log', 'consume', 'events', '--format', 'count', '--from-time', time)
      ).split(' ')[0],
    );
  assert.equal(await count(new Date(began - 60_000).toISOString()), 600);
  assert.equal(await count(later), 0);
});

test('the wrong clock is reported until it is corrected', async () => {
  await until('the reports', async () => {
    const [n1, n2, n3] = await skews();
    assert.ok(
      Math.abs(n1 - MONTH_S * 1000) < 60_000 && right(n2) && right(n3),
      `${n1} ${n2} ${n3}`,
    );
    const metrics = await (await cluster.nodes[1].get('/metrics')).text();
    assert.match(metrics, /weir_cluster_clock_skew_ms\{node="n1"\} 2[56]\d{8}\n/);
    assert.match(
      readFileSync(cluster.nodes[2].log, 'utf8'),
      /warn clock_skew node=n1 skew_ms=2\d{9} /,
    );
    return true;
  });
  setClock(cluster.nodes[0], '+0');
  await until('the clock of n1 is right', async () => (await skews()).every(right));
});
