// Finished recordings are packed, and are then played, repaired, cut and deleted like files.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import {
  bytesOf,
  erased,
  filesIn,
  FPS,
  kept,
  samples,
  SMALL,
  statusOf,
  studio,
  wipe,
} from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';

const SECONDS = 24;
const TABLE_BYTES = 4096;
const UNPACKED = `${SMALL}media.rung_height = 72\nmedia.replicas = 3\n`;
const PACKED = `${UNPACKED}media.pack_after_ms = 0\n`;

let cluster, mara, one, all, download;
before(async () => {
  cluster = await Cluster.start(UNPACKED);
  mara = await studio(cluster, 'mara');
  one = await mara.record(SECONDS);
  all = await samples(cluster.nodes[0], one);
  download = await mara.exported(one.broadcast);
});
after(() => cluster.stop());

const filesOf = (node) => filesIn(join(node.dir, 'data/store'));
const files = () => cluster.nodes.flatMap(filesOf);
const packed = () =>
  until('only packs', () => files().every((file) => /\.pack$|\/init-[^/]+$/.test(file)));
const served = (node, path) => until(path, () => bytesOf(node, path));

/** That also empties their caches. */
async function killAndStart(whileDown = () => {}) {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  whileDown();
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
}

test('packs give the same bytes as files, also after a kill', async (t) => {
  const paths = [...all.map(({ path }) => path), download];
  const originals = [];
  for (const path of paths) originals.push(await served(cluster.nodes[0], path));
  const unpacked = files().length;
  await killAndStart(() => cluster.nodes.forEach((node) => cluster.rewrite(node, PACKED)));
  await until('a pack', () => files().some((file) => file.endsWith('.pack')), 60_000, 2);
  await killAndStart();
  await packed();
  t.diagnostic(`${unpacked} files became ${files().length}`);
  for (const node of cluster.nodes) {
    for (const [i, path] of paths.entries()) {
      assert.ok(originals[i].equals(await served(node, path)), `${node.name} ${path}`);
    }
  }
  const range = await cluster.nodes[1].fetch(download, { headers: { Range: 'bytes=9000-99999' } });
  assert.ok(Buffer.from(await range.arrayBuffer()).equals(originals.at(-1).subarray(9000, 100000)));
});

test('packs without tables and an empty disk are repaired, and packed again', async () => {
  const [n1, n2] = cluster.nodes;
  const damaged = filesOf(n1).filter((file) => file.endsWith('.m4s.pack'));
  const held = (file) => all.filter(({ bytes }) => readFileSync(file).includes(bytes));
  const before = damaged.map(held);
  await killAndStart(() => {
    for (const file of damaged) writeFileSync(file, Buffer.alloc(3 * TABLE_BYTES));
  });
  await until('the repair', () => {
    assert.deepEqual(damaged.map(held), before);
    return true;
  });
  await wipe(cluster, n2);
  await packed();
  await kept(cluster, all);
});

test('a restore uses the packs of a surviving disk, or a backup made from packs', async () => {
  const [n1] = cluster.nodes;
  const backup = await Backup.make(cluster, cluster.dir);
  async function restore(prepare) {
    const restored = await backup.restore({ nodes: 1, prepare });
    try {
      assert.equal(restored.summary.missing_media_files, 0);
      await kept(restored, all);
    } finally {
      await restored.stop();
    }
  }
  await backup.must('backup', 'run', backup.target, '--once', '--config', n1.config);
  await restore((node) => {
    cpSync(join(n1.dir, 'data/store'), join(node.dir, 'data/store'), { recursive: true });
  });
  backup.target += '-with-media';
  await backup.pass();
  await restore();
});

test('a cut and a deletion remove their bytes from the packs', async () => {
  const [n1, , n3] = cluster.nodes;
  const isCut = (s) => s.from > 7.9 && s.to < 16.1;
  await n3.kill();
  await mara.must('POST', '/cut', { broadcast: one.broadcast, from_ms: 9000, to_ms: 15_000 });
  n3.start();
  await erased(cluster, all.filter(isCut), [download]);
  assert.equal(await statusOf(n1, all.find(isCut).path), 410);
  await killAndStart();
  await kept(
    cluster,
    all.filter((s) => !isCut(s)),
  );
  const { video } = await probe(n1.http + (await mara.exported(one.broadcast)));
  assert.equal(video.times.length, (SECONDS - 8) * FPS);
  await mara.must('DELETE', `/broadcasts/${one.broadcast}`);
  await until('no file', () => files().length === 0);
});
