// A home of the directory continues with its stored index, whatever happened while it was down.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes, drain, homes, homesOf, homesSettled, restartAll } from '../lib/homes.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

const READ = 'weir_homes_directory_videos_read_total';
const UNCHANGED = 12;
const ARCHIVE = Array.from({ length: UNCHANGED }, (_, i) => `Rowing ${10 + i}`);
let cluster, reader, film, club;
const ids = {};

async function add(channel, title) {
  ids[title] = await channel.send(film, { metadata: { title } });
  await channel.published(ids[title]);
}

const retitle = (title, to) => club.must('PUT', `/broadcasts/${ids[title]}/title`, { title: to });

/** The first complete response of the reader's own index. Before, it hands searches to other homes.
 * On a busy machine it may also lack partitions for a while; those responses join `incomplete`. */
async function search(q, incomplete = []) {
  const ask = async () => {
    const forwarded = await reader.metric('weir_homes_forwarded_total');
    const found = await reader.json(`/api/search?q=${q}&limit=50`);
    if (forwarded !== (await reader.metric('weir_homes_forwarded_total'))) return false;
    if (found.incomplete) incomplete.push(found);
    return !found.incomplete && found;
  };
  return until('its own search', ask);
}

const titlesOf = ({ broadcasts }) => broadcasts.map(({ title }) => title).sort();
const titles = async (q) => titlesOf(await search(q));

/** An incomplete response may lack the video, but has no outdated one. */
async function findsAtOnce(q, title) {
  const incomplete = [];
  assert.deepEqual(titlesOf(await search(q, incomplete)), [title]);
  for (const earlier of incomplete.flatMap(titlesOf)) assert.equal(earlier, title);
}

async function finds(q, expected) {
  await until(`the videos for ${q}`, async () => {
    assert.deepEqual(await titles(q), expected);
    return true;
  });
}

/** Each of the channel's homes has folded all that was acknowledged. */
async function foldedEverywhere() {
  const offsets = async (node) => {
    const { views } = await cluster.admin('GET', '/internal/views', undefined, node);
    return views.filter(({ topic }) => ['accounts', 'lifecycle'].includes(topic));
  };
  const running = allNodes(cluster).filter(({ ended }) => !ended);
  await until('the folds', async () => {
    const all = (await Promise.all(running.map(offsets))).flat();
    const isSame = (a, b) => a.topic === b.topic && a.partition === b.partition;
    return all.every((a) => all.every((b) => !isSame(a, b) || !a.offset || a.offset >= b.offset));
  });
}

async function startReader() {
  await foldedEverywhere();
  reader.start();
  await until('the reader', () => reader.get('/readyz'));
}

async function hasResumed() {
  await finds('rowing', ARCHIVE);
  assert.ok((await reader.metric(READ)) < UNCHANGED, reader.logTail(40));
}

/** A channel that the reader must fetch from other nodes. */
async function foreignName(prefix) {
  for (let i = 0; ; i++) {
    if (!(await homesOf(cluster, `${prefix}${i}`)).includes(reader)) return `${prefix}${i}`;
  }
}

before(async () => {
  const options = { fronts: 2, direct: 'it chooses the nodes' };
  cluster = await Cluster.start('media.ladder = none', undefined, 3, options);
  const { directory } = await homes(cluster);
  reader = allNodes(cluster).findLast(({ name }) => directory.serving.includes(name));
  film = await makeFile(cluster.dir, 'a.mp4', `-f lavfi -i testsrc2=160x90:5 -t 1 ${H264}`);
  const archive = await uploader(cluster, await foreignName('archive'));
  club = await uploader(cluster, await foreignName('club'));
  for (const title of ARCHIVE) await add(archive, title);
  for (const title of ['Kiln', 'Kiln porcelain', 'Kiln stoneware']) await add(club, title);
  await finds('rowing', ARCHIVE);
  await finds('kiln', ['Kiln', 'Kiln porcelain', 'Kiln stoneware']);
  // A crash within the first minute would lose the histories with the rest of the views.
  for (const node of allNodes(cluster)) {
    await cluster.admin('POST', '/internal/views/flush', undefined, node);
  }
});
after(() => cluster?.stop());

test('after kill -9, the first response has what other homes have changed meanwhile', async () => {
  await reader.kill();
  await club.must('DELETE', `/broadcasts/${ids['Kiln porcelain']}`);
  await club.must('PUT', `/audience/${ids['Kiln stoneware']}`, { audience: 'users' });
  await retitle('Kiln', 'Kiln glaze');
  await startReader();
  await findsAtOnce('kiln', 'Kiln glaze');
  for (const q of ['porcelian', 'stonewaer']) assert.equal((await search(q)).meant, null);
  await hasResumed();
});

test('the histories of changes outlast a restart of all nodes', async () => {
  await reader.kill('SIGTERM');
  await retitle('Kiln', 'Kiln slip');
  await restartAll(cluster, {});
  await finds('kiln', ['Kiln slip']);
  await hasResumed();
});

test('homes that have lost their views send all videos again', async () => {
  await reader.kill('SIGTERM');
  await retitle('Kiln', 'Kiln ash');
  const others = allNodes(cluster).filter((node) => node !== reader);
  for (const node of others) await node.kill('SIGTERM');
  for (const node of others) {
    rmSync(`${node.dir}/data/views`, { recursive: true });
    node.start();
  }
  for (const node of others) await until(`${node.name} ready`, () => node.get('/readyz'));
  await startReader();
  await findsAtOnce('kiln', 'Kiln ash');
  await finds('rowing', ARCHIVE);
  assert.ok((await reader.metric(READ)) > UNCHANGED);
});

test('a move of homes hides no change', async () => {
  const { directory } = await homes(cluster);
  const leaver = allNodes(cluster).find(({ name }) => !directory.serving.includes(name));
  await reader.kill('SIGTERM');
  await retitle('Kiln', 'Kiln salt');
  const drained = drain(cluster, leaver);
  await startReader();
  await findsAtOnce('kiln', 'Kiln salt');
  await drained;
  await homesSettled(cluster);
  await retitle('Kiln', 'Kiln soda');
  await finds('kiln', ['Kiln soda']);
  await finds('rowing', ARCHIVE);
});
