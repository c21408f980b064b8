// What a token can reach with each scope for a task, over HTTP and in the chat.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Scene } from '../limits/scene.mjs';
import { Site } from '../limits/site.mjs';
import { readRoutes } from '../limits/table.mjs';

/** Think before you add a route: `read` changes nothing, and shows no secret and no earnings. */
const REACH = {
  read: `GET activity, GET chatters, GET followers, GET health, GET playback, GET roles,
    GET statistics/broadcasts, GET statistics/months, GET storage, GET subscribers, GET viewers`,
  moderate: `GET activity, GET bans, PUT bans/ID, DELETE bans/ID, GET chatters, GET roles,
    POST /api/reports, GET stage, GET stage/appearances, PATCH stage/speakers/ID,
    DELETE stage/speakers/ID`,
  title: 'POST /api/channels/NAME',
  videos: `DELETE broadcasts/ID, GET broadcasts/ID/captions, GET broadcasts/ID/captions/LANGUAGE,
    PUT broadcasts/ID/captions/LANGUAGE, DELETE broadcasts/ID/captions/LANGUAGE,
    POST broadcasts/ID/captions/LANGUAGE/cues, GET broadcasts/ID/transcription,
    POST broadcasts/ID/transcription, GET transcriptions, POST transcriptions,
    PUT broadcasts/ID/chapters, DELETE broadcasts/ID/chapters, PUT broadcasts/ID/details,
    GET broadcasts/ID/export, POST broadcasts/ID/export, GET broadcasts/ID/ladder,
    PUT broadcasts/ID/thumbnail, DELETE broadcasts/ID/thumbnail, PUT broadcasts/ID/title,
    POST bulk/delete, POST bulk/restore, POST bulk/trash, POST clips, DELETE clips/ID,
    DELETE /api/me/clips/NAME/ID, POST collections, PUT collections/ID, DELETE collections/ID,
    POST collections/ID/videos, DELETE collections/ID/videos, POST cut, GET storage, GET trash,
    PUT trash/ID, DELETE trash/ID, POST trash/ID/restore, GET uploads, POST uploads, GET uploads/ID,
    PATCH uploads/ID, DELETE uploads/ID, GET uploads/ID/original, POST uploads/ID/original,
    DELETE uploads/ID/original, GET imports, POST imports, DELETE imports/pending,
    GET stage/appearances`,
};

const site = new Site();
const scene = new Scene(site);
before(async () => {
  await site.start('test');
  await scene.get('channel');
});
after(() => site.stop());

async function tokenWith(...scopes) {
  return (await scene.admin('POST', `/users/${scene.name}/tokens`, { scopes })).token;
}

const bearer = (token) => ({ authorization: `Bearer ${token}` });

for (const [scope, listed] of Object.entries(REACH)) {
  test(`the scope ${scope} reaches only its routes`, async () => {
    const headers = bearer(await tokenWith(scope));
    const parts = { NAME: 'nobody', ID: '0123456789abcdef', LANGUAGE: 'de' };
    const reached = [];
    for (const { name, right, method, path } of readRoutes({})) {
      if (right === 'anyone' || right === 'relay' || !path.startsWith('/api/')) continue;
      const { text } = await site.ways[0].send({ method, path, parts, headers });
      if (!text.includes('lacks the scope')) reached.push(name.replace('/api/channels/NAME/', ''));
    }
    assert.deepEqual(reached.sort(), ['GET /api/me/token', ...listed.split(/,\s+/)].sort());
  });
}

test('every token learns its user and its scopes, and nothing private', async () => {
  const members = ['created_ms', 'display_name', 'expires_ms', 'id', 'name', 'scopes', 'user'];
  for (const scopes of [['chat'], ['read', 'moderate'], ['invented']]) {
    const headers = bearer(await tokenWith(...scopes));
    const { text } = await site.ways[2].send({ method: 'GET', path: '/api/me/token', headers });
    const own = JSON.parse(text);
    assert.deepEqual([own.user, own.scopes], [scene.name, scopes]);
    assert.deepEqual(Object.keys(own).sort(), members);
  }
});

test('a user can give a token every scope at once', async () => {
  const owner = new Scene(site);
  await owner.get('login');
  const { choices } = JSON.parse(
    (
      await site.ways[0].send({
        method: 'POST',
        path: '/api/me/tokens',
        body: { scopes: ['invented'] },
        headers: await owner.credentials(),
      })
    ).text,
  );
  const { token } = await owner.asUser('POST', '/api/me/tokens', { scopes: choices });
  const { scopes } = await site.must('GET', '/api/me/token', undefined, bearer(token));
  assert.deepEqual(scopes.sort(), choices.filter((scope) => scope !== 'title').sort());
});

test('statistics have no income for the scope read', async () => {
  const path = `/api/channels/${scene.name}/statistics/months`;
  const month = async (...scopes) =>
    (await site.must('GET', path, undefined, bearer(await tokenWith(...scopes)))).months[0];
  assert.equal((await month('read')).income, undefined);
  assert.deepEqual((await month('read', 'channel')).income, {});
});

test('in the chat, read only reads, and moderate only moderates', async () => {
  const user = await scene.get('other');
  for (const server of [site.node.innerHttps, site.relay.inner]) {
    const url = `${server.replace('http', 'ws')}/chat`;
    const tls = { rejectUnauthorized: false };
    const open = async (...scopes) =>
      Chat.open(url, { token: await tokenWith(...scopes), room: scene.name, tls });
    const clients = [await open('read'), await open('moderate', 'channel'), await open('chat')];
    const outcomes = async (type, members) => {
      const answers = [];
      for (const client of clients) answers.push((await client.ask(type, members)).code ?? 'ok');
      return answers.join(' ');
    };
    assert.equal(await outcomes('send', { text: server }), 'forbidden forbidden ok');
    await clients[0].sees('message', { text: server });
    assert.equal(await outcomes('held'), 'forbidden ok ok');
    assert.equal(await outcomes('purge', { user }), 'forbidden not_found not_found');
    assert.equal(await outcomes('ban', { user, seconds: 1 }), 'forbidden ok ok');
    assert.equal(await outcomes('slow', { seconds: 0 }), 'forbidden ok ok');
    assert.equal(await outcomes('color', { color: '#1e90ff' }), 'forbidden forbidden ok');
    assert.equal(await outcomes('role', { user, role: 'vip' }), 'forbidden forbidden forbidden');
    for (const client of clients) client.socket.close();
    await assert.rejects(open('videos'), { code: 'forbidden' });
  }
});

test("Twitch's check of a token says whether it may write", async () => {
  const scopesOf = async (scope) => {
    const headers = { authorization: `OAuth ${await tokenWith(scope)}` };
    return (await site.must('GET', '/oauth2/validate', undefined, headers)).scopes;
  };
  assert.deepEqual(await scopesOf('read'), ['chat:read']);
  assert.deepEqual(await scopesOf('chat'), ['chat:read', 'chat:edit']);
});
