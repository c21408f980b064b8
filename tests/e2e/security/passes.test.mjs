// Nothing that a pass creates outlasts it, and a new password ends all access.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { Relay } from '../lib/relay.mjs';

const NEW_PASSWORD = 'eleven noisy swallows';
const DAY_S = 86_400;
// A second opinion beside the node's own list.
const LASTING = `tokens pass password reset email factor oidc push key role roles audience addresses
  webhooks restream pull invitations relays payout payment subs restore login-code
  links sources`.split(/\s+/);
const SECRET = /\b(wt|wp|live|whsec)_[\w-]{30}|[?&](code|ticket)=|#[\w-]{60}/;

let cluster, node, relay, clockFile;
let aheadS = 0;

function advanceClock(seconds) {
  aheadS += seconds;
  writeFileSync(`${clockFile}.new`, `+${aheadS}\n`);
  renameSync(`${clockFile}.new`, clockFile);
}

before(async () => {
  const prepare = (one) => {
    clockFile = join(one.dir, 'clock');
    advanceClock(0);
    one.env = fakeClock({ FAKETIME_TIMESTAMP_FILE: clockFile, FAKETIME_CACHE_DURATION: '1' });
  };
  const config = `${OPEN_SITE}\nlimits.request_ms_per_address = 0`;
  cluster = await Cluster.start(config, undefined, 1, { prepare });
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
});
after(() => cluster?.stop());

const visit = (path, body) => new Member(cluster).ask('POST', path, body);
const askWith = (secret, method, path, body) =>
  new Member(cluster).ask(method, path, body, { authorization: `Bearer ${secret}` });
const works = async (secret) => (await askWith(secret, 'GET', '/api/me')).status === 200;
const passOf = async (member) => (await member.must('POST', '/api/me/pass')).pass;
const tokenOf = async (member) =>
  (await member.must('POST', '/api/me/tokens', { scopes: ['account'] })).token;
const changePassword = (member, more) =>
  member.must('POST', '/api/me/password', { old: PASSWORD, password: NEW_PASSWORD, ...more });

async function routes() {
  const { paths } = await node.json('/api/openapi.json');
  return Object.entries(paths).flatMap(([path, item]) =>
    Object.entries(item).map(([method, row]) => ({
      method: method.toUpperCase(),
      path: path.replace(/\{(\w+)\}/g, (_, word) => word.toUpperCase()),
      right: row['x-right'],
      takesPass: row['x-pass'],
    })),
  );
}

async function enter(t, at, token, room) {
  const chat = await until('the room', () => Chat.open(at.ws, { token, room }));
  t.after(() => chat.close());
  return chat;
}

test('no route gives a pass lasting access, not even that of an operator', async () => {
  const boss = await Member.streamer(cluster, 'boss');
  await boss.must('POST', '/api/channels/boss/key');
  await boss.must('PUT', '/api/channels/boss/audience', { audience: 'users' });
  await boss.must('POST', '/api/channels/boss/stage/links', { user: 'boss' });
  await cluster.admin('PUT', '/api/admin/users/boss/role', { role: 'operator' });
  const pass = await passOf(boss);
  // Any visitor gets a URL with a device's code, which opens nothing.
  const all = (await routes()).filter(({ path }) => /^\/api\/(?!logout|login\/code$)/.test(path));
  for (const { method, path, right, takesPass } of all) {
    const what = `${method} ${path}`;
    const isRead = method === 'GET';
    const filled = path
      .replace('NAME', isRead || !takesPass ? 'boss' : 'nobody')
      .replace('ID', '1');
    const answer = await askWith(pass, method, filled, isRead ? undefined : {});
    assert.doesNotMatch(answer.data.toString(), SECRET, what);
    assert.equal(answer.headers['set-cookie'], undefined, what);
    if (right === 'anyone') continue;
    assert.equal(answer.error === 'cookie_required', !takesPass, what);
    const isLasting = path.split('/').some((word) => LASTING.includes(word));
    const givesAccess = right === 'operator' || (method !== 'DELETE' && isLasting);
    assert.ok(isRead || !givesAccess || !takesPass, what);
  }
  assert.ok(await works(pass));
  assert.match((await boss.must('GET', '/api/channels/boss/calendar')).url, SECRET);
});

test('a pass gives no role in the chat', async (t) => {
  const owner = await Member.streamer(cluster, 'olga');
  await cluster.user('friend');
  const role = { user: 'friend', role: 'editor' };
  for (const at of [node, relay]) {
    const chat = await enter(t, at, await passOf(owner), 'olga');
    await chat.must('send', { text: `at ${at.name}` });
    assert.equal((await chat.ask('role', role)).code, 'cookie_required');
  }
  await (await owner.chat(t, 'olga')).must('role', role);
});

test('a new password replaces the log-in, and ends its pass, ticket and chat', async (t) => {
  const ann = await Member.streamer(cluster, 'ann');
  await ann.must('PUT', '/api/channels/ann/audience', { audience: 'users' });
  const [pass, token] = [await passOf(ann), await tokenOf(ann)];
  const { ticket } = await askWith(pass, 'POST', '/api/channels/ann/ticket', {});
  const access = async () => (await node.fetch(`/api/channels/ann/access?ticket=${ticket}`)).status;
  const chat = await enter(t, node, pass, 'ann');
  assert.equal(await access(), 200);
  await changePassword(ann);
  assert.deepEqual(await Promise.all([pass, ann.token, token].map(works)), [false, false, true]);
  assert.equal(await access(), 403);
  await chat.sees('error', { code: 'bad_token' });
  assert.equal((await ann.must('GET', '/api/me')).user, 'ann');
});

test('each way to a new password can end all tokens, and so does weir user revoke', async () => {
  const command = ({ name }, ...flags) =>
    execFileSync(weir, ['user', 'password', name, ...flags, '--config', node.config], {
      input: NEW_PASSWORD,
    });
  const reset = async ({ name }, more) => {
    const code = new URL(await cluster.cli('user', 'reset', name)).searchParams.get('code');
    await visit('/api/reset/confirm', { code, password: NEW_PASSWORD, ...more });
  };
  const ways = [
    { keeps: false, run: (user) => changePassword(user, { end_tokens: true }) },
    { keeps: true, run: command },
    { keeps: false, run: (user) => command(user, '--end-tokens') },
    { keeps: false, run: reset },
    { keeps: true, run: (user) => reset(user, { end_tokens: false }) },
    { keeps: false, run: (user) => cluster.cli('user', 'revoke', user.name, 'all') },
  ];
  for (const [i, { keeps, run }] of ways.entries()) {
    const user = await Member.join(cluster, `way${i}`);
    const secrets = [user.token, await passOf(user), await tokenOf(user)];
    await run(user);
    assert.deepEqual(await Promise.all(secrets.map(works)), [false, false, keeps], user.name);
  }
});

test('weir user password cuts no long password', async () => {
  const password = `a${'я'.repeat(255)}`;
  await cluster.user('ivan');
  execFileSync(weir, ['user', 'password', 'ivan', '--config', node.config], { input: password });
  assert.equal((await visit('/api/login', { name: 'ivan', password })).status, 200);
});

/** Four clients repeat `request` while the user's password changes. */
async function assertNoneOutlasts(user, request) {
  let isChanging = true;
  const repeat = async () => {
    while (isChanging) await request();
  };
  const clients = Array.from({ length: 4 }, repeat);
  await changePassword(user, { end_tokens: true }).finally(() => (isChanging = false));
  await Promise.all(clients);
  const { tokens } = await user.must('GET', '/api/me/tokens');
  assert.deepEqual(
    tokens.filter((token) => !token.current),
    [],
  );
}

test('a token that is being made does not outlast the new password', async () => {
  const user = await Member.join(cluster, 'tom');
  await assertNoneOutlasts(user, () => askWith(user.token, 'POST', '/api/me/tokens', {}));
});

test('a log-in that is being checked does not outlast the new password', async () => {
  const user = await Member.join(cluster, 'lea');
  await assertNoneOutlasts(user, () => visit('/api/login', { name: 'lea', password: PASSWORD }));
});

test("a stream's password keeps no ticket of an ended log-in alive", async (t) => {
  const pia = await Member.streamer(cluster, 'pia');
  const [guest, other] = [await Member.join(cluster, 'gil'), await Member.join(cluster, 'otis')];
  const path = '/api/channels/pia';
  await pia.must('PUT', `${path}/audience`, { audience: 'password', password: PASSWORD });
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  t.after(() => cluster.admin('PUT', '/api/admin/audience', { private: false }));
  const renew = (user, { ticket }) => user.ask('POST', `${path}/ticket?ticket=${ticket}`, {});
  const access = async ({ ticket }) => (await node.fetch(`${path}/access?ticket=${ticket}`)).status;

  const ofPassword = await guest.must('POST', `${path}/ticket`, { password: PASSWORD });
  const tickets = [ofPassword, await renew(guest, ofPassword)];
  assert.deepEqual(await Promise.all(tickets.map(access)), [200, 200]);
  for (const ticket of tickets) assert.equal((await renew(other, ticket)).status, 403);
  await cluster.cli('user', 'revoke', 'gil', 'all');
  assert.deepEqual(await Promise.all(tickets.map(access)), [403, 403]);
});

test('tickets and open chats end with their pass', async (t) => {
  const tia = await Member.streamer(cluster, 'tia');
  const pass = await passOf(tia);
  const latestMs = Date.now() + DAY_S * 1000;
  const chats = [await enter(t, node, pass), await enter(t, relay, pass)];
  await tia.must('PUT', '/api/channels/tia/audience', { audience: 'password', password: PASSWORD });
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  for (const body of [{}, { password: PASSWORD }]) {
    const ticket = await askWith(pass, 'POST', '/api/channels/tia/ticket', body);
    assert.ok(ticket.expires_ms <= latestMs, ticket.data.toString());
  }
  advanceClock(DAY_S);
  await until('the end of the pass', async () => !(await works(pass)));
  for (const chat of chats)
    await assert.rejects(chat.ask('color', { color: '' }), /closed with 1012/);
  await tia.must('GET', '/api/me');
});

test('a silent chat ends with its pass, too', async (t) => {
  const sam = await Member.join(cluster, 'sam');
  const nodeNowMs = async () =>
    (await sam.must('POST', '/api/channels/tia/ticket', { password: PASSWORD })).expires_ms -
    7 * DAY_S * 1000;
  const chat = await until('a log-in in the last seconds of a pass', async () => {
    const [pass, beganMs] = [await passOf(sam), await nodeNowMs()];
    advanceClock(DAY_S - 5);
    await until('the new time', async () => (await nodeNowMs()) > beganMs + DAY_S * 500);
    return Chat.open(node.ws, { token: pass });
  });
  t.after(() => chat.close());
  await until('the end of the connection', () => chat.code === 1012);
});
