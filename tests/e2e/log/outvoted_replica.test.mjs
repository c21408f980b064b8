// Replicas that pass every checksum, but differ from the others.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import {
  assertShown,
  damageOf,
  forge,
  FORGED,
  GENUINE,
  logOf,
  untilDamage,
} from '../lib/faults/forge.mjs';
import { SMALL } from '../lib/recording.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ LOG_COMPARISON: 200, LOG_DECISION: 200 });

const CONFIG = `${SMALL}log.segment_mib = 1
log.scrub_mib_s = 64
log.topic = notes partitions=1
log.topic = busy partitions=1 retain_ms=1s
log.topic = keyed partitions=1 compact=yes`;
let cluster;

const produce = (topic, ...args) => cluster.cli('log', 'produce', topic, ...args);
const countOutvoted = (node) => logOf(node).match(/replica_outvoted/g)?.length ?? 0;

before(async () => {
  cluster = await Cluster.startPlain(CONFIG);
  await produce('notes', '--records=3000', '--size=300');
  await produce('notes', '--records=1', `--key=${GENUINE}`);
  await produce('notes', '--records=10');
  await cluster.cli('log', 'verify', 'notes');
});
after(() => cluster?.stop());

async function awaitRounds(n, nodes = cluster.nodes) {
  const rounds = (node) => node.metric('weir_log_comparisons_total');
  const before = await Promise.all(nodes.map(rounds));
  for (const [i, node] of nodes.entries())
    await until('more rounds', async () => (await rounds(node)) >= before[i] + n);
}

async function assertRepaired(node, differs) {
  const verdict = `replica_outvoted topic=notes partition=0 differs=${differs}`;
  await until('the verdict', () => logOf(node).includes(verdict));
  await until('equal replicas', () => cluster.cli('log', 'verify', 'notes'));
  await cluster.cli('cluster', 'balance', '--wait');
  const { stdout } = await cluster.run(node, 'log', 'consume', 'notes', '--format=json');
  assert.equal(stdout.trim().split('\n').length, 3011);
  assert.ok(stdout.includes(GENUINE) && !stdout.includes(FORGED));
}

/** A stopping leader chooses among the running followers, so the rest of `others` stops first. */
async function forceHandover(present, others) {
  for (const node of others) if (node !== present) await node.kill('SIGTERM');
  await present.kill('SIGTERM');
  others.forEach((node) => node.start());
}

function crc32c(bytes) {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}

/** A file `begin` (log/begin.h) of a log that has all its entries. */
function beginAt(startOffset) {
  const copy = Buffer.alloc(4608);
  copy.write('WEIRBEGN');
  copy.writeUInt32LE(1, 12);
  copy.writeUInt32LE(1, 16);
  copy.writeUInt32LE(startOffset, 40);
  copy.writeUInt32LE(crc32c(copy.subarray(12, 88)), 8);
  return Buffer.concat([copy, copy]);
}

test('retention, compaction and a restart under load cause no verdict', async () => {
  const load = ['--seconds=6', '--rate=2000', '--size=1000'];
  const writers = [produce('busy', ...load), produce('keyed', '--key=same', ...load)];
  await awaitRounds(2);
  const late = cluster.nodes[2];
  await late.kill();
  late.start();
  await Promise.all(writers);
  await cluster.settled();
  await awaitRounds(2);
  const replicas = JSON.parse(await cluster.cli('log', 'describe', '--json'));
  assert.ok(replicas.some((r) => r.topic === 'busy' && r.start_offset > 0));
  assert.ok(replicas.some((r) => r.topic === 'keyed' && r.compacted_offset > 0));
  assert.doesNotMatch(cluster.nodes.map(logOf).join(), /replica_outvoted|replicas_disputed/);
});

test('two replicas that differ are reported, and the third one decides', async () => {
  const [n1, n2, n3] = cluster.nodes;
  await n3.kill('SIGTERM');
  await n2.kill('SIGTERM');
  forge(n2, 'notes-0');
  n2.start();
  assert.equal((await untilDamage(cluster, 'disputed-log')).failure, true);
  assert.equal(countOutvoted(n1) + countOutvoted(n2), 0);

  n3.start();
  await assertRepaired(n2, 'entries');
  assert.equal(await assertShown(cluster, 'log'), n2);
  await until('no dispute', async () => (await damageOf(cluster)).length === 1);
  assert.deepEqual(cluster.nodes.map(countOutvoted), [0, 1, 0]);
  const [, kept] = logOf(n2).match(/replica_outvoted .* kept="([^"]+)"/);
  const folder = resolve(n2.dir, kept);
  assert.ok(readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(FORGED)));
});

test('a leader with another start offset is outvoted too', async () => {
  const leader = await cluster.leaderOf('notes');
  const others = cluster.nodes.filter((node) => node !== leader);
  const earlier = others.map(countOutvoted);
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  writeFileSync(join(leader.dir, 'data/log/notes-0/begin'), beginAt(5));
  // The others start no rounds, so the verdict waits until it leads again.
  for (const node of others) cluster.rewrite(node, CONFIG.replace('_s = 64', '_s = 0'));
  cluster.nodes.forEach((node) => node.start());
  await cluster.settled();
  for (let i = 0; i < 30 && !logOf(leader).includes('differs=start'); i++) {
    const present = await cluster.leaderOf('notes');
    if (present === leader) await awaitRounds(2, [leader]);
    else await forceHandover(present, others);
    await cluster.settled();
  }
  await assertRepaired(leader, 'start');
  assert.deepEqual(others.map(countOutvoted), earlier);
});

test('an outvoted meta also replaces what the node has folded from it', async () => {
  const [, n2] = cluster.nodes;
  const file = join(n2.dir, 'data/cluster');
  const hasUser = (name) => readFileSync(file).includes(name);
  for (const node of cluster.nodes) {
    await node.kill('SIGTERM');
    cluster.rewrite(node, CONFIG);
    node.start();
    await cluster.settled();
  }
  await cluster.cli('access', 'add', GENUINE);
  await until('the user is saved', () => hasUser(GENUINE));
  await n2.kill('SIGTERM');
  forge(n2, 'meta-0');
  writeFileSync(file, readFileSync(file, 'latin1').replace(GENUINE, FORGED), 'latin1');
  n2.start();
  await until('the verdict', () => logOf(n2).includes('replica_outvoted topic=meta'));
  await until('the right user', () => hasUser(GENUINE) && !hasUser(FORGED));
  assert.doesNotMatch(logOf(n2), /cluster_file_ignored/);
});
