// The scrub repairs a flipped bit in a recording that nobody watches, and the operator sees that.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { assertShown } from '../lib/faults/forge.mjs';
import { filesIn, SMALL, studio } from '../lib/recording.mjs';

test('a repair of video is shown', async (t) => {
  const cluster = await Cluster.startPlain(`${SMALL}media.rung_height = 0\nmedia.replicas = 3`);
  t.after(() => cluster.stop());
  const node = cluster.nodes[1];
  // The first round starts at a random letter, so this name needs the last one.
  await (await studio(cluster, 'zoe')).record(8);
  await until('all copies', () => node.metric('weir_copies_whole'));
  const file = filesIn(join(node.dir, 'data/store')).find((name) => name.endsWith('.m4s'));
  const good = readFileSync(file);
  const wrong = Buffer.from(good);
  wrong[good.length >> 1] ^= 1;
  writeFileSync(file, wrong);
  await until('the repair', () => readFileSync(file).equals(good), 120_000);
  assert.equal(await assertShown(cluster, 'media'), node);
});
