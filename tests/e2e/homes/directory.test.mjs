// Lists, search and news show the channels of all partitions, at any node.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { account } from '../lib/room.mjs';
import { addRelay, openControl } from '../relay/stand_in.mjs';

let cluster, away, victim, headers;
const live = []; // { name, encoder }

/** Two channels in different partitions that `away` does not serve, each with a home that stays. */
async function chooseChannels() {
  const chosen = new Map();
  for (let i = 0; chosen.size < 2; i++) {
    const name = `river${i}`;
    const { partition, serving } = await homes.homes(cluster, name);
    const others = homes.allNodes(cluster).filter((node) => node !== victim);
    const home = others.find((node) => serving.includes(node.name));
    if (!serving.includes(away.name)) chosen.set(partition, { name, home });
  }
  return [...chosen.values()];
}

before(async () => {
  const options = { fronts: 2, direct: 'front nodes have no public name' };
  cluster = await Cluster.start(
    'media.rung_height = 0\nhomes.lost_ms = 10000\nrelay.check_address = no',
    undefined,
    3,
    options,
  );
  const { serving } = (await homes.homes(cluster)).directory;
  away = homes.allNodes(cluster).find(({ name }) => !serving.includes(name));
  victim = homes
    .allNodes(cluster)
    .reverse()
    .find(({ name }) => serving.includes(name));
  const clip = await makeClip(`${cluster.dir}/clip.mp4`);
  const { token } = await account(cluster, 'fan');
  headers = { Authorization: `Bearer ${token}` };
  for (const { name, home } of await chooseChannels()) {
    const channel = await cluster.channel(name, `Rafting with ${name}`);
    await cluster.admin('POST', `/api/admin/channels/${name}`, { category: 'Boats' });
    const follow = () => home.fetch(`/api/channels/${name}/follow`, { method: 'PUT', headers });
    await until('the follow', async () => (await follow()).ok);
    live.push({ name, encoder: send(clip, `${home.rtmp}/${channel.key}`) });
  }
});
after(async () => {
  for (const { encoder } of live) encoder.kill('SIGKILL');
  await cluster?.stop();
});

function showsEverywhere(node, names) {
  const assertNames = (rows, member) =>
    assert.deepEqual(rows.map((row) => row[member]).sort(), [...names].sort());
  return until(`the lists of ${node.name}`, async () => {
    assertNames((await node.json('/api/streams?category=boats')).streams, 'channel');
    const { categories } = await node.json('/api/categories');
    assert.deepEqual(
      categories.map(({ name, channels }) => [name, channels]),
      [['Boats', names.length]],
    );
    const { channels } = await node.json('/api/search?q=rafting');
    assertNames(
      channels.filter((channel) => channel.live),
      'name',
    );
    assertNames((await (await node.fetch('/api/me/news', { headers })).json()).news, 'channel');
    const page = await (await node.get('/')).text();
    return names.every((name) => page.includes(`<a href="/${name}">`));
  });
}

const liveNames = () => live.map(({ name }) => name);

test('a node lists the live channels of partitions that it does not serve', async () => {
  await showsEverywhere(away, liveNames());
});

test('the lists of nodes include front nodes', async () => {
  const all = homes
    .allNodes(cluster)
    .map(({ name }) => name)
    .sort();
  const { nodes } = await cluster.admin('GET', '/api/admin/nodes', undefined, cluster.fronts[0]);
  assert.deepEqual(nodes.map(({ name }) => name).sort(), all);
  assert.ok(nodes.every((node) => node.home_of > 0));
  await until(
    'all addresses',
    async () => (await away.json('/api/nodes')).nodes.length === all.length,
  );
});

test('among many relays, a node that is no home gets changes, and figures on request', async () => {
  const tokens = [];
  for (let i = 0; i < 65; i++) tokens.push(await addRelay(cluster, `r${i}`));
  const { socket } = await openControl(victim, tokens[0], { viewers: 12, load: 34 });
  const listed = async () =>
    (await cluster.admin('GET', '/api/admin/relays', undefined, away)).relays[0];
  try {
    await until('its figures', async () => {
      const { state, viewers, load_percent: load } = await listed();
      return state === 'up' && viewers === 12 && load === 34;
    });
  } finally {
    socket.destroy();
  }
  await until('its end', async () => (await listed()).state === 'down');
});

test('a node without an index lists a rare language in one page', async () => {
  const [AT_ONCE, ROUNDS] = [50, 22]; // more channels than one page leaves out
  const create = (name) => cluster.admin('POST', '/api/admin/channels', { name, owner: 'fan' });
  for (let round = 0; round < ROUNDS; round++) {
    await Promise.all(Array.from({ length: AT_ONCE }, (_, i) => create(`idle${round}_${i}`)));
  }
  await cluster.admin('POST', '/api/admin/channels/idle9_9', { language: 'fi' });
  await until('the whole list', async () => {
    const { channels, next } = await away.json('/api/channels?language=fi&limit=5');
    return next === null && channels[0].name === 'idle9_9';
  });
});

test('an ended broadcast leaves the lists, and is found', async () => {
  const { name, encoder } = live.pop();
  await cluster.admin('POST', `/api/admin/channels/${name}/end`, {});
  encoder.kill('SIGKILL');
  await showsEverywhere(away, liveNames());
  const found = async () => (await away.json('/api/search?q=rafting')).broadcasts[0];
  assert.equal((await until('the past broadcast', found)).channel, name);
});

test('the lists survive a home of the directory, and its successor has them', async () => {
  await victim.kill();
  await showsEverywhere(away, liveNames());
  const serving = await until(
    'a new home of the directory',
    async () => {
      const { serving } = (await homes.homes(cluster)).directory;
      return serving.length === 3 && !serving.includes(victim.name) && serving;
    },
    120_000,
    500,
  );
  for (const node of homes.allNodes(cluster).filter(({ name }) => serving.includes(name))) {
    await until(
      `the copy of ${node.name}`,
      async () => (await node.metric('weir_homes_directory_live')) === 1,
    );
    await showsEverywhere(node, liveNames());
    await until(
      'the past broadcast',
      async () => (await node.json('/api/search?q=rafting')).broadcasts[0],
    );
  }
});
