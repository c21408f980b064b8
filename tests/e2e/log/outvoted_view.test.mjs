// A node whose views differ from those of the other homes.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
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

const CONFIG = `${SMALL}log.topic = private partitions=1\nlog.scrub_mib_s = 0\n`;
const PARTITIONS = ['accounts-0', 'private-0'];
let cluster, n1, n2, n3;

before(async () => {
  cluster = await Cluster.startPlain(CONFIG);
  [n1, n2, n3] = cluster.nodes;
  await cluster.channel('mara', GENUINE);
  await cluster.cli('channel', 'set', 'mara', 'chat_rules', GENUINE);
});
after(() => cluster?.stop());

/** The title is in `accounts`, and the rules are in `private`. */
async function textsOf(node) {
  const { title, settings } = await node.json('/api/channels/mara');
  return [title, settings.chat_rules];
}
const serves = (node, text) =>
  until(`${node.name} serves ${text}`, async () => (await textsOf(node)).every((t) => t === text));

/** In all replicas, because a node may fold the leader's instead of its own. */
async function stopAndReplace(from, to) {
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  for (const node of cluster.nodes)
    PARTITIONS.forEach((partition) => forge(node, partition, from, to));
}

test('two homes that differ report it, and both keep their views', async () => {
  for (const node of cluster.nodes) await serves(node, GENUINE);
  await until('equal replicas', () => cluster.cli('log', 'verify'));
  await stopAndReplace(GENUINE, FORGED);
  rmSync(join(n2.dir, 'data/views'), { recursive: true });
  cluster.nodes.forEach((node) => node.start());
  await serves(n2, FORGED);
  await stopAndReplace(FORGED, GENUINE);

  cluster.nodes.forEach((node) => cluster.rewrite(node, `${CONFIG}log.snapshot_ms = 1000`));
  n1.start();
  n2.start();
  for (const node of [n1, n2])
    await until('two disputes', async () => (await node.metric('weir_views_disputed')) === 2);
  assert.equal((await untilDamage(cluster, 'disputed-views')).failure, true);
  await serves(n1, GENUINE);
  await serves(n2, FORGED);
  assert.doesNotMatch(logOf(n1) + logOf(n2), /view_outvoted/);
});

test('with the third home, the wrong node builds its views again', async () => {
  await n3.kill('SIGTERM'); // it still runs if the first test has failed
  n3.start();
  await serves(n2, GENUINE);
  assert.equal(await assertShown(cluster, 'views'), n2);
  await until('no dispute', async () => (await damageOf(cluster)).length === 1);
  await until('n2 is ready', () => n2.get('/readyz'));
  await cluster.cli('replay', '--verify');
  const outvoted = logOf(n2).match(/(?<=view_outvoted topic=)\w+/g);
  assert.deepEqual(outvoted.sort(), ['accounts', 'private']);
  assert.doesNotMatch(logOf(n1) + logOf(n3), /view_outvoted/);
});

test('a view that is wrong again is reported, and not built at every mark', async () => {
  await stopAndReplace(GENUINE, FORGED);
  rmSync(join(n2.dir, 'data/views'), { recursive: true });
  const earlier = logOf(n2).length;
  cluster.nodes.forEach((node) => node.start());
  const verdicts = () =>
    logOf(n2)
      .slice(earlier)
      .match(/view_(outvoted|disputed)(?= topic=private)/g) ?? [];
  await until('a dispute between two tries', () =>
    verdicts().join().includes('view_outvoted,view_disputed,view_outvoted'),
  );
});
