// Data folders and a backup of format 3: every node still gives the answers of the release.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { homesSettled } from '../lib/homes.mjs';
import { awaitSearch, ReleasedData } from '../lib/released_data.mjs';
import { Receiver } from '../site/receiver.mjs';
import { testContentsOfV3 } from './contents_v3.mjs';
import { useSiteFeatures } from './site_features.mjs';

const data = new ReleasedData(3);
let cluster, receiver;

before(async () => {
  receiver = await Receiver.open();
  cluster = await data.start('.', 4, (node) =>
    appendFileSync(node.config, `webhooks.hosts = ${receiver.host}\n`),
  );
  await homesSettled(cluster);
  await awaitSearch(cluster);
});

after(async () => {
  await cluster?.stop();
  receiver?.close();
  data.remove();
});

testContentsOfV3(data, () => cluster, 'folders');

test('newer features work, also at a node that holds only some partitions', async () => {
  await useSiteFeatures(cluster.nodes.at(-1), 'late_open', receiver);
  assert.match(await cluster.cli('replay', '--verify'), / 0 different/);
});

test('the backup is intact, and is restored as one node', async () => {
  await cluster.stop();
  cluster = undefined;
  data.runOnBackup('backup', 'backup', 'verify');
  cluster = await data.restore('backup');
  await cluster.cli('restore', '--finish');
  await awaitSearch(cluster);
});

testContentsOfV3(data, () => cluster, 'backup');
