// Pictures are files at their owner's homes, and come back from the log. The cluster begins with
// 0.3.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { allNodes, drain, homesOf, homesSettled, kill, nonHomeOf } from '../lib/homes.mjs';
import { filesIn } from '../lib/recording.mjs';
import { format3Program } from '../lib/released.mjs';
import { Backup } from '../lib/restore.mjs';
import { picture } from '../lib/room.mjs';

const FACE = '/api/users/ann/picture';
const BANNER = '/api/channels/ann/artwork/banner';
const EMOTE = '/api/channels/ann/emotes/wave';
const PATHS = [FACE, BANNER, EMOTE];
const shown = new Map();
let cluster, token;
let width = 100;

const running = () => allNodes(cluster).filter((node) => !node.ended);
const storeOf = (node) => join(node.dir, 'data/store');
const bytesAt = async (node, path) => Buffer.from(await (await node.get(path)).arrayBuffer());

function change(node, method, path, body) {
  const options = { method, body, headers: { authorization: `Bearer ${token}` } };
  const target = path === FACE ? '/api/me/picture' : path;
  return until(`${method} ${target}`, async () => {
    const answer = await node.fetch(target, options);
    assert.equal(answer.status, 200, await answer.text());
    return true;
  });
}

async function replace(node, path) {
  width += 20;
  await change(node, 'PUT', path, picture(1, `${width}x100`));
  const bytes = await until(path, () => bytesAt(node, path));
  assert.notDeepEqual(bytes, shown.get(path));
  shown.set(path, bytes);
}

async function expectShown(nodes = running(), expected = shown) {
  for (const node of nodes) {
    for (const path of PATHS) {
      await until(`${path} at ${node.name}`, async () => {
        if (!expected.has(path)) return (await node.fetch(path)).status === 404;
        return (await bytesAt(node, path)).equals(expected.get(path));
      });
    }
  }
}

/** The homes have exactly the present pictures, and other nodes have none. */
async function expectFiles() {
  const homes = await homesOf(cluster, 'ann');
  for (const node of running()) {
    const expected = homes.includes(node) ? [...shown.values()].sort(Buffer.compare) : [];
    await until(`the files of ${node.name}`, () => {
      const found = filesIn(storeOf(node)).map((file) => readFileSync(file));
      return Buffer.concat(found.sort(Buffer.compare)).equals(Buffer.concat(expected));
    });
  }
}

async function start(...nodes) {
  for (const node of nodes) Object.assign(node, { program: weir }).start();
  for (const node of nodes) await until(`${node.name} ready`, () => node.get('/readyz'));
  await homesSettled(cluster);
}

async function upgrade(node) {
  await node.kill('SIGTERM');
  await start(node);
}

before(async () => {
  cluster = await Cluster.start('', undefined, 3, {
    fronts: 4,
    configOf: (name) => (name.startsWith('n') ? 'node.home = no' : ''),
    prepare: (node) => Object.assign(node, { program: format3Program() }),
    direct: 'it chooses the nodes',
  });
  await cluster.channel('ann');
  ({ token } = await cluster.create('/api/admin/users/ann/tokens', { scopes: ['session'] }));
  for (const path of [FACE, EMOTE]) await replace(cluster.nodes[0], path); // 0.3 has no artwork
});
after(() => cluster?.stop());

test('both versions show and change pictures during an upgrade', async () => {
  await upgrade(cluster.nodes[0]);
  await expectShown();
  await upgrade((await homesOf(cluster, 'ann'))[0]);
  for (const node of cluster.nodes.slice(0, 2)) {
    await replace(node, FACE);
    await expectShown();
  }
  assert.match(await cluster.cli('replay', '--verify'), / 7 nodes compared, 0 different/);
  for (const node of running()) if (node.program !== weir) await upgrade(node);
  await expectShown();
  await expectFiles();
});

test('new pictures replace the files, and other nodes read them from the homes', async () => {
  const away = await nonHomeOf(cluster, 'ann');
  for (const path of PATHS) await replace(away, path);
  await expectFiles();
  await expectShown();
  assert.equal(await away.metric('weir_pictures_log_reads_total'), 0);
});

test('pictures outlast the media folders of all homes, and the leader of their log', async () => {
  const homes = await homesOf(cluster, 'ann');
  const leader = await cluster.leaderOf('private');
  await replace(leader, FACE);
  for (const home of homes) await home.kill();
  for (const home of homes) {
    await kill(cluster, home);
    rmSync(storeOf(home), { recursive: true });
  }
  await leader.kill();
  const face = await until('a picture without homes', () => bytesAt(running()[0], FACE));
  assert.deepEqual(face, shown.get(FACE));
  await start(...homes);
  await expectShown();
  await expectFiles();
  await start(leader);
});

test('the files follow a moving home', async () => {
  await drain(cluster, (await homesOf(cluster, 'ann'))[0]);
  await homesSettled(cluster);
  await expectShown();
  await expectFiles();
});

test('a backup without media restores them, also at an earlier time', async () => {
  const backup = await Backup.make(cluster, cluster.dir);
  const pass = () => cluster.cli('backup', 'run', backup.target, '--once');
  await pass();
  const earlier = [['--time', new Date().toISOString()], new Map(shown)];
  for (const path of PATHS) await replace(cluster.nodes[0], path);
  await pass();
  for (const [args, expected] of [earlier, [[], shown]]) {
    const restored = await backup.restore({ nodes: 1, args });
    await expectShown(restored.nodes, expected).finally(() => restored.stop());
  }
});

test('deletions clear caches and files, also at a home that was down', async () => {
  await expectShown();
  await change(cluster.nodes[0], 'DELETE', EMOTE);
  shown.delete(EMOTE);
  await expectShown();
  await expectFiles();
  await replace(cluster.nodes[0], EMOTE);
  await expectFiles();

  const [home] = await homesOf(cluster, 'ann');
  await kill(cluster, home);
  await cluster.admin('DELETE', '/api/admin/users/ann', { channels: true });
  shown.clear();
  await start(home);
  await expectShown();
  await expectFiles();
  assert.match(await cluster.cli('replay', '--verify'), / 0 different/);
});
