// An incomplete conversion before an upgrade is finalized.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, weir } from '../lib/cluster.mjs';
import { format4Program, upgradeReaches } from '../lib/released.mjs';
import { H264, makeFile, PICTURE, TWO_TRACKS, uploader } from './upload.mjs';

test('the owner is told what is missing, and a rollback still works', async (t) => {
  const released = format4Program();
  const prepare = (one) => (one.program = released);
  const cluster = await Cluster.start('media.ladder = none', undefined, 1, { prepare });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const restartWith = async (program) => {
    await node.kill('SIGTERM');
    node.program = program;
    node.start();
    await cluster.settled();
  };
  const mara = await uploader(cluster, 'mara');
  const convert = async (words) =>
    mara.ended(await mara.send(await makeFile(cluster.dir, 'a.mkv', words)));
  await restartWith(weir);
  await upgradeReaches(cluster, 'pending');

  assert.equal((await convert(`${PICTURE} -t 2 ${H264}`)).warning, undefined);
  const bilingual = await convert(TWO_TRACKS);
  assert.deepEqual([bilingual.state, bilingual.warning], ['done', 'incomplete']);
  assert.match(bilingual.message, /lacks audio tracks; keep your file/);
  assert.deepEqual((await mara.must('GET', '/uploads')).warnings, [bilingual]);
  writeFileSync(join(cluster.dir, 'a.srt'), '1\n00:00:00,500 --> 00:00:01,500\nHello\n');
  const subtitled = await convert(`${PICTURE} -i a.srt -t 2 ${H264}`);
  assert.deepEqual(subtitled.missing, [{ what: 'subtitle_tracks' }]);
  const tags = '-metadata title=Concert -metadata creation_time=2001-02-03T04:05:06Z';
  const tagged = await convert(`${PICTURE} -t 1 ${tags} ${H264}`);
  assert.deepEqual(tagged.missing, [{ what: 'title' }, { what: 'date' }]);
  const file = join(cluster.dir, 'a.mkv');
  const titled = await cluster.run(node, 'recording', 'upload', 'mara', file, '--title', 'Mine');
  assert.match(titled.stdout, /^recording /);
  assert.match(titled.stderr, /lacks the file's date$/m);
  const waiting = await mara.ask('POST', '/imports', { length: 1, source: 'test:a' });
  assert.deepEqual([waiting.status, waiting.cause], [503, 'not_finalized']);
  await assert.rejects(cluster.cli('recording', 'upload', 'mara', file, '--source', 'test:a'), {
    code: 1,
    stderr: /once the upgrade is finalized/,
  });

  await restartWith(released);
  await mara.published(bilingual.upload);
  const replay = execFileSync(released, ['replay', '--verify', '--config', node.config]);
  assert.match(replay.toString(), / 0 different/);

  await restartWith(weir);
  await upgradeReaches(cluster, 'pending');
  const createGroup = () => cluster.cli('group', 'create', 'class');
  await assert.rejects(createGroup(), { code: 1, stderr: /once the upgrade is finalized/ });
  await cluster.cli('cluster', 'finalize');
  await createGroup();
  await upgradeReaches(cluster, 'finalized');
  assert.deepEqual(await mara.ended(bilingual.upload), bilingual);

  const { upload } = await convert(TWO_TRACKS);
  await cluster.cli('recording', 'accept', 'mara', upload);
  await assert.rejects(cluster.cli('recording', 'original', 'mara', upload, `${file}.copy`), {
    stderr: /has no original file, .* accepted/,
  });
});
