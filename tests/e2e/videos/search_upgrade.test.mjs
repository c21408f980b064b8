// Homes of the directory exchange videos with nodes of 0.4, which get no protected ones.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { allNodes, homes, homesSettled } from '../lib/homes.mjs';
import { releasedProgram } from '../lib/released.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

/** A home of the directory, and a channel that it must fetch. */
async function chooseReader(cluster) {
  const { directory } = await homes(cluster);
  const reader = allNodes(cluster).find(({ name }) => directory.serving.includes(name));
  for (let i = 0; ; i++) {
    const { serving } = await homes(cluster, `club${i}`);
    if (!serving.includes(reader.name)) return { reader, name: `club${i}` };
  }
}

for (const readerIsNew of [true, false]) {
  test(`only the ${readerIsNew ? 'reader is' : 'homes are'} upgraded`, async (t) => {
    const prepare = (node) => Object.assign(node, { program: releasedProgram() });
    const options = { fronts: 1, prepare, direct: 'it chooses the nodes' };
    const cluster = await Cluster.start('media.ladder = none', undefined, 3, options);
    t.after(() => cluster.stop());
    const { reader, name } = await chooseReader(cluster);
    const channel = await uploader(cluster, name);
    const film = await makeFile(cluster.dir, 'a.mp4', `-f lavfi -i testsrc2=160x90:5 -t 1 ${H264}`);
    const id = await channel.send(film, { metadata: { title: 'Porcelain' } });
    await channel.ended(id);
    for (const node of allNodes(cluster).filter((n) => (n === reader) === readerIsNew)) {
      await node.kill('SIGTERM');
      node.program = weir;
      node.start();
      await until(`${node.name} ready`, () => node.get('/readyz'));
      await homesSettled(cluster);
    }
    // A suggestion shows what the index has, before any check of the response.
    for (const audience of ['public', 'users', 'public']) {
      await channel.must('PUT', `/audience/${id}`, { audience });
      const meant = audience === 'public' ? 'Porcelain' : null;
      const search = (q) => reader.json(`/api/search?q=${q}`);
      await until(
        `the index for ${audience}`,
        async () => (await search('porcelian')).meant === meant,
      );
      assert.equal((await search('porcelain')).broadcasts.length, meant ? 1 : 0);
    }
  });
}
