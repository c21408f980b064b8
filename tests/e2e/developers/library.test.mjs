// The client library against real nodes. clients/js/test has its rules in simulated time.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { load } from '../../../clients/js/test/load.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';

const { Site } = await load('index.ts');
const { takesKey } = await load('api/keys.ts');
const COLLECTIONS = '/api/channels/ann/collections';

let cluster, ann;
before(async () => {
  cluster = await Cluster.start('', undefined, 3, {
    direct: "the library can't resolve the public names",
  });
  ann = await account(cluster, 'ann');
  await cluster.user('bob');
  await cluster.create('/api/admin/channels', { name: 'ann', owner: 'ann' });
  await knownEverywhere(cluster, 'ann');
});
after(() => cluster?.stop());

function siteOf(t, token) {
  const site = new Site({ url: cluster.nodes[0].http, token, WebSocket });
  t.after(() => site.close());
  return site;
}

test('it relies on a key for exactly those changes that need a log-in', async (t) => {
  const { paths } = await siteOf(t).ask('GET', '/api/openapi.json');
  for (const [path, operations] of Object.entries(paths)) {
    if (!path.startsWith('/api/')) continue;
    for (const { 'x-right': right } of ['post', 'put', 'delete'].flatMap(
      (m) => operations[m] ?? [],
    ))
      assert.equal(takesKey(path), right !== 'anyone', path);
  }
});

test('a wrong token and an unknown room or channel fail with their codes', async (t) => {
  const wrong = siteOf(t, `${ann.token.slice(0, -4)}0000`);
  await assert.rejects(wrong.room('ann').ready, { code: 'bad_token' });
  await assert.rejects(wrong.ask('GET', '/api/me'), { status: 401, code: 'unauthorized' });
  const site = siteOf(t, ann.token);
  const [known, unknown] = [site.room('ann'), site.room('nobody')];
  await assert.rejects(unknown.ready, { code: 'room_not_found' });
  await assert.rejects(known.send(''), { code: 'bad_text' });
  await assert.rejects(site.ask('GET', '/api/channels/nobody'), { status: 404, code: 'not_found' });
});

test('requests, lists and a room continue at another node', async (t) => {
  const site = siteOf(t, ann.token);
  const seen = [];
  const room = site.room('ann').on('event', (event) => seen.push(event.text ?? event.type));
  await site.ask('POST', COLLECTIONS, { title: 'a' });
  const { offset } = await room.send('one');

  cluster.nodes[0].process.kill('SIGKILL');
  await cluster.nodes[0].exited;
  await room.send('two');
  await room.ban('bob', { seconds: 60 });
  await room.delete(offset);
  await room.ask('poll', { title: 'Tea?', options: ['yes', 'no'], seconds: 60 });
  await until('the events', () => seen.includes('poll'));
  assert.deepEqual(seen, ['one', 'two', 'ban', 'deleted', 'poll']);

  for (const title of 'bc') await site.ask('POST', COLLECTIONS, { title });
  const titles = [];
  for await (const { title } of site.list(`${COLLECTIONS}?limit=1&personal=1`, 'collections'))
    titles.push(title);
  assert.deepEqual(titles.sort(), [...'abc']);
});
