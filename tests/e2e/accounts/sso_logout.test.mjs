// Back-channel log-out. No regular confirmation is due while these tests run.
import assert from 'node:assert/strict';
import { constants, createHmac, randomUUID, sign } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Company, makeKey } from './company.mjs';
import { approvedBy } from './device.mjs';

const EVENT = 'http://schemas.openid.net/event/backchannel-logout';
let cluster, company;

before(async () => {
  company = await Company.plan();
  company.keys.push(
    makeKey('P-256', 'ec', { namedCurve: 'P-256' }),
    makeKey('P-384', 'ec', { namedCurve: 'P-384' }),
    makeKey('P-521', 'ec', { namedCurve: 'P-521' }),
    makeKey('Ed25519', 'ed25519', {}),
  );
  cluster = await Cluster.start(`${company.config}\naccounts.signup = provider`);
  await company.open(cluster);
});
after(async () => {
  await company?.close();
  await cluster?.stop();
});

const encode = (json) => Buffer.from(JSON.stringify(json)).toString('base64url');
const nowS = () => Math.floor(Date.now() / 1000);

function signature(alg, { privateKey: key }, text) {
  if (alg === 'none') return '';
  if (alg === 'HS256') return createHmac('sha256', 'secret').update(text).digest('base64url');
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: alg.slice(2) / 8 };
  const options = { key, dsaEncoding: 'ieee-p1363', ...(alg.startsWith('PS') && pss) };
  const digest = alg === 'EdDSA' ? null : `sha${alg.slice(2)}`;
  return sign(digest, Buffer.from(text), options).toString('base64url');
}

function tokenOf(claims, { alg = 'RS256', key = company.keys[0], ...header } = {}) {
  const usual = { iss: company.issuer, aud: 'weir', iat: nowS(), exp: nowS() + 120 };
  const all = { ...usual, jti: randomUUID(), events: { [EVENT]: {} }, ...claims };
  const text = `${encode({ alg, kid: key.kid, ...header })}.${encode(all)}`;
  return `${text}.${signature(alg, key, text)}`;
}

async function send(token, node = cluster.nodes[1]) {
  const body = new URLSearchParams({ other: 'field', logout_token: token });
  const answer = await node.fetch('/api/oidc/logout', { method: 'POST', body });
  assert.match(answer.headers.get('cache-control'), /no-store/);
  return { status: answer.status, ...(await answer.json()) };
}

async function sidOf(employee) {
  const id = employee.cookiesThere.get('_session').split('=')[1];
  return (await company.server.provider.Session.find(id)).sidFor('weir');
}

test('a log-out ends that session, and leaves the others and the tokens', async () => {
  const ada = await company.hire(cluster, 'ada');
  const phone = await ada.logInElsewhere();
  const program = await ada.makeToken();
  await ada.logOutAtProvider();
  assert.equal(await ada.status(), 401);
  await until('the confirmation', () => company.timesConfirmed('ada') > 0);
  await until('the other session', async () => (await phone.status()) === 200);
  assert.equal(await program(), 200);
});

test("a device that has logged in with a code ends with its approver's session", async () => {
  const eva = await company.hire(cluster, 'eva_with_tv');
  const phone = await eva.logInElsewhere();
  const tv = await approvedBy(phone);
  await tv.poll();
  await eva.logOutAtProvider();
  await until('the confirmation', () => company.timesConfirmed('eva_with_tv') > 0);
  assert.equal(await tv.status(), 200);
  await phone.logOutAtProvider();
  assert.equal(await tv.status(), 401);
});

test('the log-out of a removed person ends all access before it is answered', async () => {
  const ben = await company.hire(cluster, 'ben');
  const phone = await ben.logInElsewhere();
  const program = await ben.makeToken();
  company.people.delete('ben');
  await ben.logOutAtProvider();
  assert.deepEqual([await ben.status(), await phone.status(), await program()], [401, 401, 401]);
});

test('so does one after which the provider can’t be asked', async () => {
  company.withoutRefresh.add('cleo');
  const cleo = await company.hire(cluster, 'cleo');
  const phone = await cleo.logInElsewhere();
  const program = await cleo.makeToken();
  await cleo.logOutAtProvider();
  assert.deepEqual([await cleo.status(), await phone.status(), await program()], [401, 200, 200]);
  await phone.logOutAtProvider();
  assert.deepEqual([await phone.status(), await program()], [401, 401]);
  await cleo.logIn();
  assert.equal(await program(), 200);

  const dan = await company.hire(cluster, 'dan');
  const bot = await dan.makeToken();
  company.fault = [503, 'down'];
  const { status } = await send(tokenOf({ sub: 'dan' }), cluster.nodes[0]);
  company.fault = undefined;
  assert.deepEqual([status, await dan.status(), await bot()], [200, 401, 401]);
});

test('concurrent log-outs of all sessions lock an account without a refresh token', async () => {
  company.withoutRefresh.add('hana');
  const hana = await company.hire(cluster, 'hana');
  const browsers = [hana, await hana.logInElsewhere(), await hana.logInElsewhere()];
  const program = await hana.makeToken();
  const sids = await Promise.all(browsers.map(sidOf));
  const tokens = sids.map((sid) => tokenOf({ sub: 'hana', sid }));
  await Promise.all(tokens.map((token) => send(token, cluster.nodes[0])));
  assert.equal(await program(), 401);
});

test('an answer from before a second log-out confirms nobody', async () => {
  const ivo = await company.hire(cluster, 'ivo');
  const program = await ivo.makeToken();
  const logOut = () => send(tokenOf({ sub: 'ivo' }));
  let second;
  company.delays.set('ivo', () => {
    company.people.delete('ivo');
    second = logOut();
    return second;
  });
  const nRefusals = company.refusals.length;
  await logOut();
  await until('the second log-out', () => second);
  await until('the refusal', () => company.refusals.length > nRefusals);
  assert.equal(await program(), 401);
});

test('a token with only sid ends that session, and one with only sub ends all', async () => {
  const eva = await company.hire(cluster, 'eva');
  const others = [await eva.logInElsewhere(), await eva.logInElsewhere()];
  assert.equal((await send(tokenOf({ sid: await sidOf(eva) }))).status, 200);
  assert.equal(await eva.status(), 401);
  for (const one of others) await until('a session', async () => (await one.status()) === 200);
  assert.equal((await send(tokenOf({ sub: 'eva', aud: ['other', 'weir'] }))).status, 200);
  for (const one of others) assert.equal(await one.status(), 401);
  assert.equal((await send(tokenOf({ sub: 'nobody' }))).status, 200);
  assert.equal((await send(tokenOf({ sid: 'unknown' }))).status, 200);
});

test('a token works once, at any node', async () => {
  company.withoutRefresh.add('finn');
  const finn = await company.hire(cluster, 'finn');
  const token = tokenOf({ sub: 'finn' });
  assert.equal((await send(token)).status, 200);
  await finn.logIn();
  for (const node of cluster.nodes) assert.match((await send(token, node)).message, /used before/);
  assert.equal(await finn.status(), 200);
});

test('a bad token gets 400 with the reason, and changes nothing', async () => {
  const gil = await company.hire(cluster, 'gil');
  const good = { sub: 'gil', jti: 'the same' };
  const [header, , signed] = tokenOf(good).split('.');
  const bad = [
    ['', /expected this field/],
    ['a.b.c', /no JSON Web Token/],
    [tokenOf(good, { alg: 'none' }), /alg/],
    [tokenOf(good, { alg: 'HS256' }), /alg/],
    [tokenOf(good, { crit: ['new'] }), /crit/],
    [tokenOf(good, { key: makeKey('first') }), /signature/],
    [tokenOf(good, { key: makeKey('unknown') }), /signature/],
    [tokenOf(good, { kid: 'P-256' }), /signature/],
    [`${header}.${tokenOf({ sub: 'gil' }).split('.')[1]}.${signed}`, /signature/],
    [tokenOf({ ...good, iss: `${company.issuer}/` }), /issuer/],
    [tokenOf({ ...good, aud: 'other' }), /client/],
    [tokenOf({ ...good, iat: undefined }), /iat/],
    [tokenOf({ ...good, iat: nowS() - 3600 }), /iat/],
    [tokenOf({ ...good, iat: nowS() + 3600 }), /iat/],
    [tokenOf({ ...good, exp: nowS() - 300 }), /expired/],
    [tokenOf({ ...good, events: undefined }), /events/],
    [tokenOf({ ...good, events: { [EVENT]: true } }), /events/],
    [tokenOf({ ...good, nonce: 'of an ID token' }), /nonce/],
    [tokenOf({ ...good, jti: undefined }), /jti/],
    [tokenOf({ ...good, sub: undefined }), /neither sub nor sid/],
  ];
  for (const [token, reason] of bad) {
    const answer = await send(token);
    assert.equal(answer.status, 400, String(reason));
    assert.match(answer.message, reason);
  }
  assert.equal(await gil.status(), 200);
  assert.equal(company.timesConfirmed('gil'), 0);
  assert.equal((await send(tokenOf(good))).status, 200, 'none of them has used up the jti');
});

test('all algorithms with public keys work, and so does a new key', async () => {
  const [rsa, p256, p384, p521, edwards] = company.keys;
  const keys = { RS384: rsa, RS512: rsa, PS256: rsa, PS384: rsa, PS512: rsa };
  Object.assign(keys, { ES256: p256, ES384: p384, ES512: p521, EdDSA: edwards });
  for (const [alg, key] of Object.entries(keys)) {
    assert.equal((await send(tokenOf({ sub: 'nobody' }, { alg, key }))).status, 200, alg);
  }
  assert.equal((await send(tokenOf({ sub: 'nobody' }, { kid: undefined }))).status, 200);
  await company.close();
  company.keys = [makeKey('second')];
  await company.open(cluster);
  await until('the new key', async () => (await send(tokenOf({ sub: 'nobody' }))).status === 200);
  assert.equal((await send(tokenOf({ sub: 'nobody' }, { key: rsa }))).status, 400);
});
