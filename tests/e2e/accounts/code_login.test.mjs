// Logging in with a code, on three nodes. Each request goes to the next one.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { restartAll } from '../lib/homes.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { counted } from '../lib/metrics.mjs';
import { answer, approvedBy, check, Device } from './device.mjs';

let cluster;
before(async () => {
  const config = `${OPEN_SITE}\nhttp.trusted_proxies = 127.0.0.1`;
  const options = { https: true, direct: 'the test is the proxy, and names its clients' };
  cluster = await Cluster.start(config, undefined, 3, options);
});
after(() => cluster?.stop());

const from = (address) => ({ 'x-forwarded-for': address });
const outcome = ({ status, error }) => (error ? `${status} ${error}` : `${status}`);
const times = (n, make) => Promise.all(Array.from({ length: n }, (_, i) => make(i)));

async function accountRecords() {
  const replicas = JSON.parse(await cluster.cli('log', 'describe', 'accounts', '--json'));
  return replicas.filter((r) => r.leading).reduce((sum, r) => sum + r.high_watermark, 0);
}

function isOnDisk(text) {
  const entries = readdirSync(cluster.dir, { recursive: true, withFileTypes: true });
  const has = (entry) => {
    try {
      return readFileSync(join(entry.parentPath, entry.name)).includes(text);
    } catch (error) {
      if (error.code === 'ENOENT') return false;
      throw error;
    }
  };
  return entries.some((entry) => entry.isFile() && has(entry));
}

test('a device gets a session of its own, which its user sees and ends', async () => {
  const name = 'the_longest_name_of_a_use';
  const user = await Member.join(cluster, name);
  const tv = await Device.start(cluster);
  const { user_code, device_code, verification_uri, verification_uri_complete } = tv.code;
  assert.match(user_code, /^[BCDFGHJKLMNPQRSTVWXZ]{4}-[BCDFGHJKLMNPQRSTVWXZ]{4}$/);
  assert.match(device_code, /^[0-9a-f]{64}$/);
  assert.match(verification_uri, /^https:.*\/-\/link$/);
  assert.equal(verification_uri_complete, `${verification_uri}?code=${user_code}`);
  assert.deepEqual([tv.code.expires_in, tv.code.interval], [600, 5]);

  const asked = await check(user, user_code);
  assert.deepEqual([asked.device, asked.same_network], ['Chrome, LG TV', true]);
  assert.equal(asked.expires_ms - asked.created_ms, 600_000);
  assert.equal((await check(user, user_code, from('192.0.2.9'))).same_network, false);
  assert.equal((await tv.poll()).state, 'authorization_pending', 'a look approves nothing');
  assert.equal(tv.cookie, undefined);

  assert.equal((await answer(user, user_code, true)).approved, true);
  assert.equal((await answer(user, user_code, true)).approved, true, 'a repeat does no harm');
  assert.equal((await tv.poll()).user, name);
  const { tokens } = await tv.must('GET', '/api/me/tokens');
  const session = tokens.find(({ current }) => current);
  assert.deepEqual([tokens.length, session.name], [2, 'Chrome, LG TV']);
  await user.must('DELETE', `/api/me/tokens/${session.id}`);
  assert.equal(await tv.status(), 401);
  assert.equal(outcome(await tv.poll()), '400 expired_token');
  await counted(cluster, 'weir_logins_total{method="code",result="succeeded"}');
  assert.deepEqual([name, device_code, user_code].map(isOnDisk), [true, false, false]);
});

test('a code is taken as people type it', async () => {
  const user = await Member.join(cluster, 'typist');
  const code = (await Device.start(cluster)).code.user_code;
  const wide = code.replace(/./g, (c) => String.fromCharCode(c.charCodeAt(0) + 0xfee0));
  const typed = [code.toLowerCase(), code.replace('-', ''), ` ${[...code].join(' ')}. `];
  for (const text of [...typed, code.replace('-', '–'), wide, wide.toLowerCase()])
    assert.equal((await check(user, text)).user_code, code, text);
  for (const text of ['', code.slice(1), `${code}B`, `A${code.slice(1)}`, '1234-5678', 'äöü'])
    assert.equal(outcome(await check(user, text)), '400 code_format', text);
  assert.equal(outcome(await check(user, 'BBBB-BBBB')), '404 unknown_code');
});

test('the first answer counts, and gives one session', async () => {
  const [ann, bob] = await times(2, (i) => Member.join(cluster, `rival${i}`));
  const denied = await Device.start(cluster);
  assert.equal((await answer(ann, denied.code.user_code, false)).approved, false);
  assert.equal(outcome(await answer(ann, denied.code.user_code, true)), '404 unknown_code');
  assert.equal(outcome(await check(bob, denied.code.user_code)), '404 unknown_code');
  assert.equal(outcome(await denied.poll()), '403 access_denied');

  const tv = await Device.start(cluster);
  const answers = await times(2, (i) => answer([ann, bob][i], tv.code.user_code, true));
  assert.deepEqual(answers.map(outcome).sort(), ['200', '404 unknown_code']);
  const polls = await times(9, () => tv.poll());
  assert.deepEqual(polls.map(outcome).sort(), ['200', ...Array(8).fill('400 expired_token')]);
  const winner = answers[0].approved ? ann : bob;
  assert.equal((await tv.must('GET', '/api/me')).user, winner.name);
  assert.equal((await winner.must('GET', '/api/me/tokens')).tokens.length, 2);
});

test('only a session answers, and only this site gets the cookie', async () => {
  const user = await Member.join(cluster, 'guarded');
  const tv = await Device.start(cluster);
  const code = tv.code.user_code;
  const { token } = await user.must('POST', '/api/me/tokens', { scopes: ['account', 'admin'] });
  const { pass } = await user.must('POST', '/api/me/pass');
  const elsewhere = { origin: 'https://other.example' };
  const visitor = new Member(cluster);
  for (const [person, headers, expected] of [
    [visitor, {}, '401 unauthorized'],
    [visitor, { authorization: `Bearer ${token}` }, '403 forbidden'],
    [visitor, { authorization: `Bearer ${pass}` }, '403 cookie_required'],
    [visitor, { 'x-weir-secret': cluster.secret }, '403 forbidden'],
    [user, elsewhere, '403 wrong_origin'],
  ]) {
    assert.equal(outcome(await check(person, code, headers)), expected);
    assert.equal(outcome(await answer(person, code, true, headers)), expected);
  }
  assert.equal((await answer(user, code, undefined)).status, 400);
  assert.equal(outcome((await Device.start(cluster, elsewhere)).code), '403 wrong_origin');

  await answer(user, code, true);
  assert.equal(outcome(await tv.poll(elsewhere)), '403 wrong_origin');
  for (const device_code of [code, '', '0'.repeat(64)]) {
    const polled = await visitor.ask('POST', '/api/login/code/poll', { device_code });
    assert.equal(outcome(polled), '400 expired_token');
  }
  assert.deepEqual([tv.cookie, visitor.cookie], [undefined, undefined]);
  assert.equal((await tv.poll()).user, 'guarded');
});

const NEW_PASSWORD = { old: PASSWORD, password: 'ten green bottles' };
const ENDINGS = {
  logout: (user) => user.must('POST', '/api/logout', { everywhere: true }),
  password: (user) => user.must('POST', '/api/me/password', NEW_PASSWORD),
  suspension: ({ name }) => cluster.admin('PUT', `/api/admin/users/${name}/suspension`, {}),
  deletion: (user) => user.must('DELETE', '/api/me', { password: PASSWORD }),
};
for (const [name, end] of Object.entries(ENDINGS)) {
  test(`an approval does not outlast a ${name}`, async () => {
    const user = await Member.join(cluster, `before_${name}`);
    const tv = await approvedBy(user);
    await end(user);
    assert.equal(outcome(await tv.poll()), '403 access_denied');
  });
}

test('no session outlasts a log-out that runs beside its poll', async () => {
  for (let i = 0; i < 6; i++) {
    await cluster.user(`racer${i}`);
    const body = { scopes: ['session'] };
    const { token } = await cluster.create(`/api/admin/users/racer${i}/tokens`, body);
    const user = Object.assign(new Member(cluster), { cookie: `__Host-weir_session=${token}` });
    const tv = await approvedBy(user);
    await Promise.all([tv.poll(), ENDINGS.logout(user)]);
    assert.equal(await tv.status(), 401);
  }
});

test('the new session is no proof of a recent log-in', async () => {
  await cluster.user('no_password');
  const body = { scopes: ['session'] };
  const { token } = await cluster.create('/api/admin/users/no_password/tokens', body);
  const user = Object.assign(new Member(cluster), { cookie: `__Host-weir_session=${token}` });
  const tv = await approvedBy(user);
  await tv.poll();
  const change = (person) => person.ask('POST', '/api/me/password', { password: PASSWORD });
  assert.equal(outcome(await change(tv)), '401 log_in_again');
  assert.equal(outcome(await change(user)), '200');
});

test('a chain of approvals does not prolong a log-in', async () => {
  const endOf = async (person) => {
    const { tokens } = await person.must('GET', '/api/me/tokens');
    return tokens.find(({ current }) => current).expires_ms;
  };
  const user = await Member.join(cluster, 'chained');
  const first = await approvedBy(user);
  await first.poll();
  const second = await approvedBy(first);
  await second.poll();
  assert.ok((await endOf(first)) > (await endOf(user)));
  assert.equal(await endOf(second), await endOf(first));
});

test('at the limit of sessions, the oldest one that has not approved ends', async () => {
  await cluster.user('crowded');
  const logIn = async () => {
    const body = { scopes: ['session'] };
    const { token } = await cluster.create('/api/admin/users/crowded/tokens', body);
    return Object.assign(new Device(cluster), { cookie: `__Host-weir_session=${token}` });
  };
  const phone = await logIn();
  const forgotten = [await logIn(), await logIn(), await logIn()];
  await times(60, logIn);
  const tvs = [await approvedBy(phone), await approvedBy(phone), await approvedBy(phone)];
  assert.equal(outcome(await tvs[0].poll()), '200');
  assert.deepEqual((await times(2, (i) => tvs[i + 1].poll())).map(outcome), ['200', '200']);
  for (const device of [phone, ...tvs]) assert.equal(await device.status(), 200);
  for (const device of forgotten) assert.equal(await device.status(), 401);
  const { tokens } = await phone.must('GET', '/api/me/tokens');
  assert.equal(tokens.filter(({ scopes }) => scopes.includes('session')).length, 64);
});

test('a private site lets a device log in', async (t) => {
  const user = await Member.join(cluster, 'insider');
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  t.after(() => cluster.admin('PUT', '/api/admin/audience', { private: false }));
  const tv = await approvedBy(user);
  await tv.poll();
  assert.equal((await tv.ask('GET', '/api/streams')).status, 200);
});

test('polls write nothing, and quick ones are told to slow down', async () => {
  const tv = await Device.start(cluster);
  const earlier = await accountRecords();
  const polls = await times(30, () => tv.pollAt(cluster.nodes[0]));
  assert.deepEqual([...new Set(polls.map(outcome))].sort(), ['202', '429 slow_down']);
  assert.equal(await accountRecords(), earlier);
  await until('the next turn', async () => (await tv.pollAt(cluster.nodes[0])).status === 202);
});

test('a user and an address have few guesses, and then even the right code fails', async () => {
  const users = await times(6, (i) => Member.join(cluster, `guesser${i}`));
  const code = (await Device.start(cluster)).code.user_code;
  const guess = (user) => check(user, 'BBBB-BBBB', from('192.0.2.1'));
  const first = await times(30, () => guess(users[0]));
  assert.equal(first.filter(({ error }) => error === 'unknown_code').length, 20);
  assert.equal(outcome(await answer(users[0], code, true)), '429 rate_limited');
  for (const user of users.slice(1, 5)) await times(20, () => guess(user));
  assert.equal(outcome(await check(users[5], code, from('192.0.2.1'))), '429 rate_limited');
  assert.equal(outcome(await check(users[5], code, from('192.0.2.2'))), '200');
});

test('a log-in goes on after the death of the node that began it', async () => {
  const user = await Member.join(cluster, 'survivor');
  const tv = await Device.start(cluster);
  const [node] = cluster.nodes;
  await node.kill();
  await until('the answer', async () => (await answer(user, tv.code.user_code, true)).approved);
  node.start();
  await cluster.ready();
  await until('the session', async () => (await tv.pollAt(node)).user === 'survivor');
});

test('codes and approvals expire', async () => {
  const user = await Member.join(cluster, 'late');
  const [waiting, approved] = [await Device.start(cluster), await approvedBy(user)];
  await restartAll(cluster, { env: fakeClock({ FAKETIME: '+11m' }) });
  await cluster.settled();
  assert.equal(outcome(await answer(user, waiting.code.user_code, true)), '404 unknown_code');
  assert.equal(outcome(await waiting.poll()), '400 expired_token');
  assert.equal(outcome(await approved.poll()), '400 expired_token');
});

test('an address and the site get few codes, and further requests write nothing', async () => {
  const start = async (n) => (await Device.start(cluster, from(`198.51.100.${n}`))).code;
  const codes = await times(40, () => start(1));
  assert.equal(codes.filter(({ status }) => status === 201).length, 30);
  assert.equal((await start(2)).status, 201);
  let address = 3;
  await until('the limit of the site', async () => {
    const more = await times(25, () => start(address));
    address++;
    return more.some(({ message }) => /all visitors/.test(message));
  });
  const earlier = await accountRecords();
  const later = await times(20, (i) => start(200 + i));
  const admitted = later.filter(({ status }) => status === 201).length;
  assert.ok(admitted > 0 || (await accountRecords()) === earlier);
});
