// An incomplete conversion before an upgrade is finalized.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, weir } from '../lib/cluster.mjs';
import { format4Program, releasedProgram, upgradeReaches } from '../lib/released.mjs';
import { H264, makeFile, PICTURE, TWO_TRACKS, uploader } from './upload.mjs';

async function restart(cluster, program) {
  const [node] = cluster.nodes;
  await node.kill('SIGTERM');
  node.program = program;
  node.start();
  await cluster.settled();
}

test('the owner is told what is missing, and a rollback still works', async (t) => {
  const released = format4Program();
  const prepare = (one) => (one.program = released);
  const cluster = await Cluster.start('media.ladder = none', undefined, 1, { prepare });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const mara = await uploader(cluster, 'mara');
  const convert = async (words) =>
    mara.ended(await mara.send(await makeFile(cluster.dir, 'a.mkv', words)));
  await restart(cluster, weir);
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

  await restart(cluster, released);
  await mara.published(bilingual.upload);
  const replay = execFileSync(released, ['replay', '--verify', '--config', node.config]);
  assert.match(replay.toString(), / 0 different/);

  await restart(cluster, weir);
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

test('a description and a cover that 0.5 cannot store are named', async (t) => {
  const prepare = (one) => (one.program = releasedProgram());
  const cluster = await Cluster.start('media.ladder = none', undefined, 1, { prepare });
  t.after(() => cluster.stop());
  const mara = await uploader(cluster, 'mara');
  await restart(cluster, weir);
  await upgradeReaches(cluster, 'pending');
  await makeFile(cluster.dir, 'cover.jpg', `${PICTURE} -frames:v 1`);
  const details = '-metadata description=Ribs -attach cover.jpg -metadata:s:t mimetype=image/jpeg';
  await makeFile(cluster.dir, 'a.mkv', `${PICTURE} -t 1 ${details} ${H264}`);
  const words = ['recording', 'upload', 'mara', join(cluster.dir, 'a.mkv')];
  const { stdout, stderr } = await cluster.run(cluster.nodes[0], ...words);
  assert.match(stderr, /^warning: .* lacks the file's description, the file's cover$/m);

  await restart(cluster, releasedProgram());
  const { state, warning } = await mara.ended(stdout.split(' ')[1]);
  assert.deepEqual([state, warning], ['done', undefined]);
});
