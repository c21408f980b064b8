// The search finds clips and display names, and nothing that is hidden. A divided cluster fills its
// index in another way, so both kinds are tested.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';

const API = '/api/channels/pottery';
const CONFIG = 'media.ladder = none';
const MANY = 40; // more than the index reads at once
const CLUSTERS = {
  'one node': () => Cluster.start(CONFIG, undefined, 1),
  'a divided cluster': () =>
    Cluster.start(CONFIG, undefined, 1, { fronts: 2, direct: 'it chooses the nodes' }),
};

function describeSearch(start) {
  let cluster, node, owner, encoder, first, last;

  async function must(method, path, body) {
    const answer = await owner.api(method, path, body);
    const text = await answer.text();
    assert.ok(answer.ok, `${path}: ${text}`);
    return JSON.parse(text);
  }
  const search = (q) => node.json(`/api/search?${new URLSearchParams({ q, limit: 50 })}`);
  const finds = (q, list, count) =>
    until(`${count} ${list} for "${q}"`, async () => {
      const found = (await search(q))[list];
      return found.length === count && found;
    });
  const suggests = (q, meant) =>
    until(`"${meant}" for "${q}"`, async () => (await search(q)).meant === meant);

  before(async () => {
    cluster = await start();
    [node] = cluster.nodes;
    owner = await account(cluster, 'sora');
    await cluster.admin('POST', '/api/admin/channels', { name: 'pottery', owner: owner.name });
    await knownEverywhere(cluster, 'pottery');
    await must('POST', API, { title: 'Porcelain' });
    const { stream_key: key } = await must('POST', `${API}/key`);
    encoder = send(await makeClip(`${cluster.dir}/clip.mp4`), `${node.rtmp}/${key}`);
    const clip = (title) => must('POST', `${API}/clips`, { title, seconds: 5 });
    first = await until('a clip', () => clip('Wobbly <bowl>'), 60_000, 1000);
    last = await clip('Wobbly vase');
    for (let i = 0; i < MANY; i++) {
      await cluster.admin('POST', `${API}/clips`, { title: `Saucer ${i}`, seconds: 5 });
    }
    await cluster.admin('POST', '/api/admin/channels/pottery/end', {});
    encoder.kill('SIGKILL');
    await finds('porcelain', 'broadcasts', 1);
    await must('POST', API, { title: 'Closed today' });
  });
  after(async () => {
    encoder?.kill('SIGKILL');
    await cluster?.stop();
  });

  test('a display name is found, until it changes', async () => {
    await until('the name', () => must('PUT', '/api/me/shown-name', { shown_name: '山田 Kiln' }));
    for (const q of ['山田', 'kiln', 'sora']) {
      assert.equal((await finds(q, 'channels', 1))[0].shown_name, '山田 Kiln');
    }
    await must('PUT', '/api/me/shown-name', { shown_name: 'Glaze' });
    await finds('kiln', 'channels', 0);
    await finds('glaze', 'channels', 1);
  });

  test('clips are found, also after a restart, and the page shows them', async (t) => {
    await finds('wobbly', 'clips', 2);
    await node.kill();
    await node.start();
    await until('the stored index', () => /search_index_resumed/.test(node.logTail(100_000)));
    await finds('saucer', 'clips', MANY);
    const [found] = await finds('pottery bowl', 'clips', 1);
    assert.deepEqual([found.page, found.shown_name], [first.page, 'Glaze']);
    const browser = await launch();
    const page = await openAs(t, browser, node, undefined, '/-/search?q=wobbly');
    t.after(() => browser.close());
    const link = page.getByRole('main').getByRole('link', { name: 'Wobbly <bowl>' });
    assert.equal(await link.getAttribute('href'), first.page);
    await inspect(page, 'found-clips');
  });

  test('a hidden recording or channel leaves no clip and no suggestion', async () => {
    const recording = `${API}/audience/${first.broadcast}`;
    for (const [path, audience] of [
      [recording, 'users'],
      [`${API}/audience`, 'unlisted'],
    ]) {
      await suggests('porcelian', 'Porcelain');
      await must('PUT', path, { audience });
      await finds('wobbly', 'clips', 0);
      await finds('porcelain', 'broadcasts', 0);
      await suggests('porcelian', null);
      await suggests('potery', path === recording ? 'pottery' : null);
      await must('PUT', path, { audience: 'public' });
      await finds('wobbly', 'clips', 2);
      await finds('saucer', 'clips', MANY);
    }
  });

  test('a clip that is deleted or cut out is not found', async () => {
    await must('DELETE', `${API}/clips/${last.clip}`);
    await finds('wobbly', 'clips', 1);
    const range = { from_ms: 0, to_ms: first.from_ms + first.duration_ms };
    await must('POST', `${API}/cut`, { broadcast: first.broadcast, ...range });
    await finds('wobbly', 'clips', 0);
  });

  test('a suspended channel gives no suggestion', async () => {
    await suggests('potery', 'pottery');
    await cluster.admin('PUT', '/api/admin/channels/pottery/suspension', {});
    await suggests('potery', null);
  });
}

describe('the search', { concurrency: true }, () => {
  for (const [name, start] of Object.entries(CLUSTERS)) {
    describe(`in ${name}`, { concurrency: false }, () => describeSearch(start));
  }
});
