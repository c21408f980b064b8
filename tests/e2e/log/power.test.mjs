// Power failure of all three nodes at once, under load: acknowledged records survive. Each node has
// its own disk, which keeps the flushed data and a random part, by sector, of the rest
// (lib/power.mjs). File names are lost unless their folder was synced (tests/power/names.c). `./dev
// power --rounds N` runs longer; `./dev power --faults` shows that this test detects programs that
// do not sync.
//   WEIR_POWER_ROUNDS: number of rounds (2)
//   WEIR_FAULTS: faults of build/weir-faults (base/fault.h); then the test passes if data is lost
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { Cluster, sleep, until, weir } from '../lib/cluster.mjs';
import { OPEN_PORT } from '../lib/kafka.mjs';
import { CODECS, codecsOf, createCompacted, keysOf, writeKeyed } from '../kafka/keyed.mjs';
import { givePowerDisk, powerFails } from '../lib/power.mjs';
import { Producer, audit } from '../lib/producer.mjs';

const ROUNDS = Number(process.env.WEIR_POWER_ROUNDS ?? 2);
const FAULTS = process.env.WEIR_FAULTS;
const MIB = 320;
const PATIENCE_MS = FAULTS ? 20_000 : 60_000; // with a fault, the condition may never hold
const KEEPS = [0, 0.5, 0.95]; // fraction of unflushed sectors that survive, in turn
const TOPIC = 'journal';
const STATE = 'state'; // compacted, with compressed batches
const CONFIG = [
  'node.roles = log',
  'log.own_topics = no',
  'log.free_mib_min = 4',
  `log.topic = ${TOPIC} partitions=6`,
  'log.topic = groups partitions=1',
  'log.topic = meta partitions=1',
  ...OPEN_PORT,
  'kafka.events = no',
].join('\n');

/** Audits the records once the cluster is up; fails if that takes too long. */
async function audited(cluster, acked) {
  for (const n of cluster.nodes) n.start();
  return until(
    'the records',
    async () => {
      for (const n of cluster.nodes) await n.healthy();
      await cluster.cli('cluster', 'status');
      return audit(cluster.nodes[0].config, TOPIC, acked);
    },
    PATIENCE_MS,
    300,
  );
}

async function rounds(t, cluster, folder, so) {
  let acked = [];
  const keys = [];
  await createCompacted(cluster, STATE, 'max.compaction.lag.ms=1');
  for (let round = 1; round <= ROUNDS; round++) {
    const producer = new Producer(
      cluster.nodes[0].config,
      TOPIC,
      join(folder, `acks.${round}`),
      '--rate',
      '20000',
      '--window',
      '8192',
      '--timeout',
      '1500',
    );
    await until('acknowledgements', () => producer.acked() > 0).catch((e) => {
      producer.kill();
      throw e;
    });
    keys.push(
      ...(await writeKeyed(cluster, STATE, round).catch((e) => {
        producer.kill();
        throw e;
      })),
    );
    await sleep(300 + 150 * (round % 7));
    const lost = await powerFails(cluster, KEEPS[round % KEEPS.length]).catch((e) => {
      producer.kill();
      throw e;
    });
    const { lines } = await producer.stop();
    acked = acked.concat(lines);
    so.far = acked.length; // a failure from here on is due to the power loss
    t.diagnostic(
      `round ${round}: ${lines.length} acknowledged, ${acked.length} in all; ${lost.sectors} sectors and ${lost.names} names were not synced`,
    );
    const found = await audited(cluster, acked);
    t.diagnostic(
      `round ${round}: ${found.stored} stored, ${found.lost.length} lost, ${found.doubled.length} doubled`,
    );
    assert.deepEqual([found.lost, found.doubled], [[], []]);
  }
  await until(
    'compaction',
    async () => (await keysOf(cluster, STATE)).join() === [...keys, 'hot'].join(),
    PATIENCE_MS,
    500,
  );
  assert.deepEqual(new Set(await codecsOf(cluster, STATE)), new Set(CODECS));
  await until('all replicas are equal', () => cluster.cli('log', 'verify'), PATIENCE_MS, 500);
}

test(
  'acknowledged records survive a power failure of all nodes',
  { timeout: 180_000 + ROUNDS * 120_000 },
  async (t) => {
    const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-power-'));
    const disks = [];
    let cluster, found;
    const so = { far: 0 };
    try {
      cluster = await Cluster.start(CONFIG, folder, 3, {
        kafka: true,
        prepare(node) {
          disks.push(givePowerDisk(node, folder, MIB));
          if (FAULTS) node.program = join(dirname(weir), 'weir-faults');
          cluster = node.cluster;
        },
      });
      await rounds(t, cluster, folder, so);
    } catch (e) {
      found = e;
      if (!FAULTS || so.far === 0) throw e;
    } finally {
      await cluster?.stop(() => disks.forEach((d) => d.close()));
      rmSync(folder, { recursive: true, force: true });
    }
    if (FAULTS) {
      assert.ok(found, `nothing was lost with ${FAULTS}`);
      t.diagnostic(`${FAULTS}: ${found.message.slice(0, 200)}`);
    }
  },
);
