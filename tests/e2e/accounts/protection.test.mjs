// Nobody takes an account with a token or a stolen cookie, and its owner always has a way back.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { Mailbox } from '../lib/people.mjs';
import { totp, TOTP_STEP_MS } from '../lib/totp.mjs';

let cluster, box;
before(async () => {
  const [port] = await freePorts(1);
  box = await Mailbox.open(port);
  const mail = `mail.server = smtp://127.0.0.1:${port}\nmail.from = weir@example.org`;
  cluster = await Cluster.start(`${OPEN_SITE}\n${mail}`, undefined, 3, { https: true });
});
after(async () => {
  await cluster?.stop();
  await box?.close();
});

const visit = (path, body) => new Member(cluster).ask('POST', path, body);
const logIn = (name, more) => visit('/api/login', { name, password: PASSWORD, ...more });
const confirm = async (address) =>
  visit('/api/verify', { code: await box.code(address, 'verify') });
const mailsTo = (address) => box.mails.filter((mail) => mail.to.includes(address));
const many = (n, ask) => Promise.all(Array.from({ length: n }, (_, i) => ask(i)));
const accepted = (answers) => answers.filter((answer) => answer.status < 300).length;

async function confirmed(name) {
  const member = await Member.join(cluster, name, { email: `${name}@example.org` });
  await confirm(`${name}@example.org`);
  return member;
}

async function withFactor(name) {
  const member = await Member.join(cluster, name);
  const { secret } = await member.must('POST', '/api/me/factor', { password: PASSWORD });
  const { recovery_codes: codes } = await member.must('POST', '/api/me/factor/confirm', {
    code: totp(secret, Date.now()),
  });
  return { member, secret, codes };
}

test('a token cannot take the account, and a cookie needs the password', async () => {
  const olga = await confirmed('olga');
  const { token } = await olga.must('POST', '/api/me/tokens', {
    scopes: ['account', 'channel', 'admin'],
  });
  const changes = [
    ['POST', '/api/me/email', { email: 'thief@example.org' }],
    ['DELETE', '/api/me', {}],
    ['POST', '/api/me/factor/recovery', {}],
  ];
  const others = [
    ['POST', '/api/me/password', { old: PASSWORD }],
    ['POST', '/api/me/factor', {}],
    ['POST', '/api/me/factor/confirm', { code: '123456' }],
    ['DELETE', '/api/me/factor', {}],
    ['POST', '/api/me/oidc', {}],
    ['DELETE', '/api/me/oidc', {}],
  ];
  for (const [method, path, body] of [...changes, ...others]) {
    const answer = await olga.ask(
      method,
      path,
      { ...body, password: PASSWORD },
      { authorization: `Bearer ${token}` },
    );
    assert.equal(answer.error, 'forbidden', path);
  }
  for (const [method, path, body] of changes) {
    assert.equal((await olga.ask(method, path, body)).error, 'password_required', path);
    assert.equal(
      (await olga.ask(method, path, { ...body, password: 'a guess' })).error,
      'unauthorized',
      path,
    );
  }
  assert.equal((await olga.must('GET', '/api/me')).email, 'olga@example.org');
});

test('a new address counts once confirmed; the old one is told, and its links end', async () => {
  const vera = await confirmed('vera');
  const { token } = await vera.must('POST', '/api/me/tokens', { scopes: ['account'] });
  const changed = await vera.must('POST', '/api/me/email', {
    email: 'new@example.org',
    password: PASSWORD,
  });
  assert.deepEqual(
    [changed.email, changed.verified, changed.confirmed_email],
    ['new@example.org', false, 'vera@example.org'],
  );
  await visit('/api/reset', { name: ' Vera@Example.org ' });
  const oldCode = await box.code('vera@example.org', 'reset');
  await confirm('new@example.org');
  await until('the notice', () =>
    mailsTo('vera@example.org').some((mail) => /changed to new@/.test(mail.text)),
  );
  assert.equal(
    (await visit('/api/reset/confirm', { code: oldCode, password: 'from the old mailbox' })).error,
    'link',
  );
  assert.equal((await logIn('vera@example.org')).status, 401);
  assert.equal((await logIn('NEW@example.org')).user, 'vera');
  const { link } = await cluster.admin('POST', '/api/admin/users/vera/reset', {});
  await visit('/api/reset/confirm', {
    code: new URL(link).searchParams.get('code'),
    password: 'a new beginning',
  });
  assert.equal(
    (await vera.ask('GET', '/api/me', undefined, { authorization: `Bearer ${token}` })).status,
    401,
  );
});

test('passwords count characters, and accents in either form', async () => {
  const password = 'grüne Mühle'.normalize('NFD');
  await Member.join(cluster, 'gina', { password });
  for (const form of ['NFC', 'NFD'])
    assert.equal((await logIn('gina', { password: password.normalize(form) })).status, 200);
  await Member.join(cluster, 'ivan', { password: 'я'.repeat(256) });
  assert.equal((await logIn('ivan', { password: `${'я'.repeat(255)}ю` })).status, 401);
  assert.equal(
    (await visit('/api/signup', { name: 'long', password: 'я'.repeat(257) })).error,
    'password',
  );
});

test('each recovery code works once, and an operator can remove the factor', async () => {
  const { member, secret, codes } = await withFactor('mara');
  assert.equal(new Set(codes).size, 10);
  assert.equal((await logIn('mara')).error, 'code_required');
  assert.equal(
    (await logIn('mara', { code: totp(secret, Date.now() + TOTP_STEP_MS).replace(/^.../, '$& ') }))
      .status,
    200,
  );
  assert.equal((await logIn('mara', { code: codes[0].toLowerCase() })).status, 200);
  assert.equal((await logIn('mara', { code: codes[0] })).error, 'wrong_code');
  const fresh = await member.must('POST', '/api/me/factor/recovery', { password: PASSWORD });
  assert.equal((await logIn('mara', { code: codes[1] })).error, 'wrong_code');
  await cluster.cli('user', 'suspend', 'mara');
  assert.equal((await logIn('mara', { code: fresh.recovery_codes[9] })).error, 'suspended');
  await cluster.cli('user', 'restore', 'mara');
  const misread = fresh.recovery_codes[9].replaceAll('O', '0').replaceAll('I', '1');
  assert.equal((await logIn('mara', { code: misread })).status, 200);
  const code = fresh.recovery_codes[0];
  const parallel = await Promise.all([1, 2, 3].map(() => logIn('mara', { code })));
  assert.equal(parallel.filter(({ status }) => status === 200).length, 1);
  await cluster.cli('user', 'remove-factor', 'mara', '--reason', 'Lost phone');
  assert.equal((await logIn('mara')).status, 200);
});

test('guesses at an unconfirmed factor are limited', async () => {
  const member = await Member.join(cluster, 'halfway');
  await member.must('POST', '/api/me/factor', { password: PASSWORD });
  const guess = () => member.ask('POST', '/api/me/factor/confirm', { code: 'wrong' });
  const answers = await Promise.all(Array.from({ length: 25 }, guess));
  assert.equal(answers.filter(({ error }) => error === 'wrong_code').length, 20);
});

test('an operator needs a proof for the own account too', async () => {
  const boss = await Member.join(cluster, 'selfish');
  await cluster.admin('PUT', '/api/admin/users/selfish/role', { role: 'operator' });
  const own = '/api/admin/users/selfish';
  for (const answer of [
    await boss.ask('POST', `${own}/password`, { password: 'another long one' }),
    await boss.ask('POST', `${own}/reset`),
    await boss.ask('DELETE', `${own}/factor`),
  ])
    assert.match(answer.message, /your own account/);
});

test('limits hold for parallel requests to all nodes', async () => {
  const { member: otto } = await withFactor('otto');
  const guesses = await many(60, (i) =>
    otto.ask('DELETE', '/api/me/factor', { code: String(100_000 + i) }),
  );
  // The confirmation was the first of 20.
  assert.equal(guesses.filter((answer) => answer.error === 'wrong_code').length, 19);
  assert.equal(
    accepted(await many(60, (i) => otto.ask('POST', '/api/channels', { name: `otto${i}` }))),
    20,
  );
  const { channels } = await otto.must('GET', '/api/me');
  await cluster.admin('DELETE', `/api/admin/channels/${channels[0]}`, { now: true });
  await until('the free place', () => otto.must('POST', '/api/channels', { name: 'one_more' }));
  const reports = await many(60, (i) =>
    otto.ask('POST', '/api/reports', { channel: 'one_more', user: `u${i}`, reason: 'dull' }),
  );
  assert.equal(accepted(reports), 20);
  assert.match(reports.find((answer) => answer.status === 429).message, /20 reports an hour/);
  const targets = await many(30, (i) =>
    otto.ask('POST', '/api/channels/one_more/restream', { server: `rtmp://example.org/app/${i}` }),
  );
  assert.equal(
    accepted(targets),
    Number(/at most (\d+)/.exec(targets.find((answer) => answer.status === 409).message)[1]),
  );
});

test('a stranger gets few mails, whoever asks for them', async () => {
  const [ann, bob] = [await Member.join(cluster, 'ann'), await Member.join(cluster, 'bob')];
  const ask = (i) =>
    (i % 2 ? ann : bob).ask('POST', '/api/me/email', {
      email: `Stranger+${i}@example.org`,
      password: PASSWORD,
    });
  const first = accepted(await many(8, ask));
  assert.equal(first, 5);
  await Member.join(cluster, 'eve', { email: 'stranger@example.org' });
  await confirmed('last');
  assert.equal(mailsTo('stranger@example.org').length, 0);
});

test('log-ins and the tokens of programs have separate limits', async () => {
  const tom = await Member.join(cluster, 'tom');
  const made = await many(66, () => tom.ask('POST', '/api/me/tokens', {}));
  assert.equal(accepted(made), 64);
  assert.match(made.find((answer) => answer.status === 409).message, /64 tokens/);
  assert.equal((await logIn('tom')).status, 200);
  assert.equal((await tom.ask('GET', '/api/me')).status, 200);
});

test('names of channels, of deleted users and of the operator are taken', async () => {
  const [finn, rita] = [await Member.join(cluster, 'finn'), await Member.join(cluster, 'rita')];
  await rita.must('POST', '/api/channels', { name: 'riverside' });
  await finn.must('DELETE', '/api/me', { password: PASSWORD });
  for (const node of cluster.nodes)
    await until('the channel', () => node.get('/api/channels/riverside'));
  for (const name of ['riverside', 'operator', 'finn'])
    assert.ok((await visit('/api/signup', { name, password: PASSWORD })).status >= 400, name);
  await rita.must('GET', '/api/me');
  assert.equal((await rita.ask('POST', '/api/channels', { name: 'finn' })).status, 403);
});
