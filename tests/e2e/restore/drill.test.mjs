// The drill. A site that has used every feature (tests/golden/released/README.md) is backed up, and
// its three nodes are destroyed. Restored on other addresses, it must give every answer again.
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts, until } from '../lib/cluster.mjs';
import { awaitSearch, ReleasedData, testEverything } from '../lib/released_data.mjs';
import { Backup } from '../lib/restore.mjs';

const data = new ReleasedData(2);
const { clock, folder } = data;
let original;
let restored;

const restoreState = () => restored.admin('GET', '/api/admin/restore');

before(async () => {
  original = await data.startBehindProxy();
  const backup = await Backup.make(original, folder, clock);
  await backup.pass();
  await original.stop();
  for (const name of ['n1', 'n2', 'n3']) rmSync(join(folder, name), { recursive: true });
  assert.ok(!existsSync(original.dir));

  const ircPorts = await freePorts(3);
  restored = await backup.restore({
    pastClock: clock,
    prepare(node) {
      node.env = clock;
      node.ports.irc = ircPorts.pop();
      return `listen.irc = 127.0.0.1:${node.ports.irc}\n`;
    },
  });
  await awaitSearch(restored);
});

after(async () => {
  await original?.stop();
  await restored?.stop();
  data.remove();
});

test('the other nodes fetch the log and the media', async () => {
  assert.equal(restored.summary.missing_media_files, 0);
  assert.ok(restored.summary.media_files > 0);
  await restored.cli('cluster', 'balance', '--wait');
  for (const node of restored.nodes) {
    const copies = () => restored.admin('GET', '/internal/copies', undefined, node);
    await until(`the media of ${node.name}`, async () => (await copies()).whole);
  }
});

test('every node is on hold until the restore is finished', async () => {
  for (const node of restored.nodes) assert.equal(await node.metric('weir_restore_held'), 1);
  assert.match(await restored.cli('restore', '--finish'), /The restore is finished/);
  assert.equal((await restoreState()).stage, 'finished');
  for (const node of restored.nodes) {
    await until('the end of the hold', async () => (await node.metric('weir_restore_held')) === 0);
  }
});

testEverything(data, () => restored, 'backup');
