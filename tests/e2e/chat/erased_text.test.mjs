// Deleted messages leave every file of every running node: logs, snapshots, views, events and the
// output.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { counted } from '../lib/metrics.mjs';
import { openRoom } from '../lib/room.mjs';

const CONFIG = [
  'log.topic = chat partitions=2 retain_ms=3000',
  ...['accounts', 'lifecycle', 'ledger'].map((topic) => `log.topic = ${topic} partitions=1`),
  'chat.rate_ms = 0',
  'kafka.events = yes',
].join('\n');
const ZSTD_FRAME = Buffer.from('28b52ffd', 'hex');

let cluster;
before(async () => {
  cluster = await Cluster.start(CONFIG);
});
after(() => cluster?.stop());

/** RocksDB's LZ4 finds no repetition in it, and so stores it as it is. */
const randomText = () => randomBytes(30).toString('base64').replace(/\W/g, 'x');
const holds = (bytes, text) => text.match(/.{10}/g).some((piece) => bytes.includes(piece));

function* filesIn(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) yield* filesIn(join(folder, entry.name));
    else if (entry.isFile()) yield join(folder, entry.name);
  }
}

/** The snapshots of this test are one chunk each. zstd stops at the bytes that follow a frame. */
function snapshotsIn(bytes) {
  const all = [];
  for (let at = -1; (at = bytes.indexOf(ZSTD_FRAME, at + 1)) >= 0;) {
    if (!bytes.subarray(Math.max(at - 64, 0), at).includes('chat-')) continue; // the record's key
    const { stdout, error } = spawnSync('zstd', ['-dc'], { input: bytes.subarray(at, at + 65536) });
    if (error && error.code !== 'EPIPE') throw error;
    all.push(stdout);
  }
  return Buffer.concat(all);
}

/** A compaction moves a view's data to new files. Then this throws, and the search is repeated. */
function read(path) {
  try {
    return readFileSync(path);
  } catch (error) {
    if (error.code === 'ENOENT' && !path.includes('/views/')) return Buffer.alloc(0);
    throw error;
  }
}

/** Lines "NAME in FILE". */
function search(node, texts) {
  const files = [...filesIn(node.dir)].map((path) => [path, read(path)]);
  return files.flatMap(([path, bytes]) => {
    const contents = path.includes('weir.snapshots') ? [bytes, snapshotsIn(bytes)] : [bytes];
    const found = Object.keys(texts).filter((name) => contents.some((c) => holds(c, texts[name])));
    return found.map((name) => `${name} in ${path}`);
  });
}

test('text that was deleted in any way leaves all files; other text stays', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'talk');
  const texts = {};
  const say = async (chat, name) => {
    texts[name] = randomText();
    return (await chat.must('send', { text: texts[name] })).offset;
  };
  const hold = async (chat, name) => {
    texts[name] = randomText();
    assert.equal((await chat.ask('send', { text: `${texts[name]} turnip` })).code, 'held');
    const isIt = (item) => item.text.startsWith(texts[name]);
    return (await until('held', async () => (await owner.must('held')).items.find(isIt))).offset;
  };
  const [ann, bob, eve, joe] = [
    await guest('ann'),
    await guest('bob'),
    await guest('eve'),
    await guest('joe'),
  ];
  const closing = await openRoom(t, cluster, 'closing');
  await owner.must('filter', { pattern: 'turnip', action: 'hold' });
  const { offset: marker } = await owner.must('send', { text: 'The filter is on' });
  await Promise.all([ann, eve].map((chat) => chat.sees('message', { offset: marker })));

  const withdrawn = await say(ann, 'withdrawn');
  await owner.must('pin', { target: withdrawn });
  const moderated = await say(ann, 'moderated');
  const own = await say(owner, 'of a moderator');
  const rejected = await hold(ann, 'rejected');
  const { offset: allowed } = await owner.must('review', {
    target: await hold(ann, 'allowed'),
    allow: true,
  });
  await say(bob, 'purged by its author');
  await say(joe, 'purged by a moderator');
  await say(eve, 'of a deleted account');
  await hold(eve, 'held, of a deleted account');
  await say(closing.owner, 'in a deleted channel');
  await say(ann, 'kept');

  // A front node has the views, but not the log.
  const [first] = cluster.nodes;
  const keepers = [first, ...cluster.fronts.slice(0, 1)];
  const isStored = (nodes, names) => {
    const found = nodes.flatMap((node) => search(node, texts)).join('\n');
    const places = (name) => [`^${name} in .*/views/`, `^${name} in .*/weir.snapshots`];
    return names.flatMap(places).every((place) => new RegExp(place, 'm').test(found));
  };
  await until(
    'the texts in all kinds of files',
    () => isStored(keepers, Object.keys(texts)),
    60_000,
    500,
  );
  await counted(cluster, 'weir_events_written_total{topic="weir.chat"}');

  await ann.must('delete', { offset: withdrawn });
  await ann.must('delete', { offset: allowed });
  await owner.must('delete', { offset: moderated });
  await owner.must('delete', { offset: own });
  await owner.must('review', { target: rejected, allow: false });
  await bob.must('purge', { user: 'bob' });
  await owner.must('purge', { user: 'joe' });
  await cluster.admin('DELETE', '/api/admin/users/eve', {});
  await cluster.admin('DELETE', '/api/admin/channels/closing', { now: true });

  const { kept, ...deleted } = texts;
  for (const node of allNodes(cluster)) {
    const isClean = () => {
      assert.deepEqual(search(node, deleted), []);
      return true;
    };
    await until(`no deleted text on ${node.name}`, isClean, 120_000, 1000);
  }
  await until('the other text', () => isStored(keepers, ['kept']));
  assert.equal((await owner.ask('restore', { offset: moderated })).code, 'not_found');
  const { items } = await owner.must('history');
  const shown = items.filter((item) => item.type === 'message' && item.text !== '');
  assert.deepEqual(
    shown.map((item) => item.text),
    ['The filter is on', kept],
  );
  assert.deepEqual((await owner.must('try_filter', { pattern: 'turnip' })).items, []);
  await cluster.cli('replay', '--verify', '--topic', 'chat');
});
