// Announced uploads count per account and for the site, across channels with different homes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes, homesOf, homesSettled } from '../lib/homes.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { MIB, TUS } from '../uploads/upload.mjs';

const CONFIG = 'log.free_mib_min = 1\nlimits.request_ms_per_address = 0\nmedia.retain_gib = 1';
let cluster;

before(async () => {
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  cluster = await Cluster.start(CONFIG, undefined, 1, {
    fronts: 4,
    configOf,
    direct: 'it has its own homes',
  });
  await homesSettled(cluster);
});
after(() => cluster?.stop());

/** Repeats a request that got 503. */
function announce({ name, owner }, mib, node = cluster.nodes[0]) {
  const headers = { ...TUS, authorization: `Bearer ${owner.token}`, 'upload-length': mib * MIB };
  return until('a decision', async () => {
    const url = `${node.inner}/api/channels/${name}/uploads`;
    const answer = await fetch(url, { method: 'POST', headers });
    const body = await answer.json();
    return answer.status < 500 && body;
  });
}

async function channelsOf(user, count) {
  const owner = await account(cluster, user);
  const channels = Array.from({ length: count }, (_, i) => ({ name: `${user}${i}`, owner }));
  for (const { name } of channels) {
    await cluster.create('/api/admin/channels', { name, owner: user });
    await knownEverywhere(cluster, name);
  }
  return channels;
}

/** The number of each result. */
async function announceAtOnce(channels, count, mib) {
  const nodes = allNodes(cluster);
  const one = (_, i) => announce(channels[i % channels.length], mib, nodes[i % nodes.length]);
  const results = {};
  for (const { error = 'accepted' } of await Promise.all(Array.from({ length: count }, one))) {
    results[error] = (results[error] ?? 0) + 1;
  }
  return results;
}

async function setBudget(mib) {
  const path = '/api/admin/site/settings';
  await cluster.admin('PUT', path, { account_mib: mib });
  for (const node of cluster.fronts) {
    const read = () => cluster.admin('GET', path, undefined, node);
    await until('the setting', async () => (await read()).settings.account_mib === mib);
  }
}

test('80 uploads at once share one budget, which follows a channel to its new owner', async () => {
  const channels = await channelsOf('ann', 8);
  const homes = new Set();
  for (const { name } of channels) (await homesOf(cluster, name)).forEach((n) => homes.add(n));
  assert.equal(homes.size, 4);
  await setBudget('105');
  await announce(channels[0], 10);
  assert.deepEqual(await announceAtOnce(channels.slice(1), 80, 10), {
    accepted: 9,
    account_full: 71,
  });
  const [{ owner }] = channels;
  const use = async () => (await owner.api('GET', '/api/me/storage')).json();
  const { upload_bytes: announced, budget_bytes: budget } = await use();
  assert.deepEqual([announced, budget], [100 * MIB, 105 * MIB]);
  assert.equal((await owner.api('GET', '/api/admin/users/ann/storage')).status, 403);

  await account(cluster, 'heir');
  await cluster.cli('channel', 'owner', 'ann0', 'heir');
  await until('the transfer', async () => (await use()).bytes === 90 * MIB);
  const ofHeir = () => cluster.admin('GET', '/api/admin/users/heir/storage');
  await until('the new owner', async () => (await ofHeir()).bytes === 10 * MIB);
});

test("accounts can't exceed the site's limit together, and one can't take all of it", async () => {
  await setBudget('0');
  const channels = [];
  for (const user of ['bea', 'cat', 'dan', 'eve']) channels.push(...(await channelsOf(user, 1)));
  for (const node of cluster.fronts) {
    await until("the site's limit", async () => {
      const { error, upload } = await announce(channels[0], 900, node);
      if (upload) await channels[0].owner.api('DELETE', `/api/channels/bea0/uploads/${upload}`);
      return error === 'site_full';
    });
  }
  assert.deepEqual(await announceAtOnce(channels, 12, 600), { accepted: 1, site_full: 11 });
  const [late] = await channelsOf('fay', 1);
  assert.equal((await announce(late, 200)).state, 'receiving');
});
