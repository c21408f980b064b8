// What the security model promises about a node's ports, files and helper processes.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createECDH, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { Cluster, freePorts, top, until, weir } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { Machine } from '../lib/setup.mjs';

const KEY = randomBytes(18).toString('hex');
const TLS_HANDSHAKE = 22;

/** A service that notes the first byte of each connection, and closes it. */
async function openSink() {
  const firstBytes = [];
  const server = createServer((socket) => {
    socket
      .on('error', () => undefined)
      .once('data', (data) => {
        firstBytes.push(data[0]);
        socket.destroy();
      });
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return { firstBytes, host: `127.0.0.1:${server.address().port}` };
}

let cluster, node, ircs, mail, bucket, other;
before(async () => {
  [ircs] = await freePorts(1);
  [mail, bucket, other] = [await openSink(), await openSink(), await openSink()];
  const config = `${OPEN_SITE}
accounts.key = ${KEY}
listen.ircs = 127.0.0.1:${ircs}
mail.server = smtps://${mail.host}
mail.from = weir@example.org
s3.url = https://${bucket.host}/video
http.trusted_proxies = 127.0.0.1
limits.request_ms_per_address = 0
s3.key = key
s3.secret = secret
${['restream', 'webhooks', 'push'].map((kind) => `${kind}.hosts = ${other.host}`).join('\n')}`;
  const options = { https: true, kafka: true, direct: 'the listeners of the node are tested' };
  cluster = await Cluster.start(config, undefined, 1, options);
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

async function versionsAt(port) {
  const accepted = [];
  for (const version of ['TLSv1.1', 'TLSv1.2', 'TLSv1.3']) {
    const only = { minVersion: version, maxVersion: version, ciphers: 'DEFAULT@SECLEVEL=0' };
    const socket = connect({
      host: '127.0.0.1',
      port,
      rejectUnauthorized: false,
      ...only,
      ...cluster.clientCertificate(),
    });
    await once(socket, 'secureConnect').then(
      () => accepted.push(version),
      () => undefined,
    );
    socket.destroy();
  }
  return accepted;
}

test('the ports of the cluster need TLS 1.3, and the public ones 1.2', async () => {
  const ports = { ...node.ports, ircs };
  for (const name of ['peer', 'broker', 'internal'])
    assert.deepEqual(await versionsAt(ports[name]), ['TLSv1.3'], name);
  for (const name of ['https', 'rtmps', 'ircs', 'kafka'])
    assert.deepEqual(await versionsAt(ports[name]), ['TLSv1.2', 'TLSv1.3'], name);
});

test('providers on another address need HTTPS', () => {
  const path = join(cluster.dir, 'plain.conf');
  for (const option of ['payments.url', 'oidc.issuer']) {
    for (const url of ['http://127.0.0.2', 'http://localhost:1@127.0.0.2']) {
      writeFileSync(
        path,
        `${readFileSync(node.config, 'utf8')}oidc.client = weir\n${option} = ${url}\n`,
      );
      const { stderr } = spawnSync(weir, ['node', '--check', '--config', path], {
        encoding: 'utf8',
      });
      assert.ok(stderr.includes(`${option}: expected https://`), `${url}: ${stderr}`);
    }
  }
});

test('smtps and a bucket with https get nothing without TLS', async () => {
  await Member.join(cluster, 'vera', { email: 'vera@example.org' });
  await assert.rejects(cluster.cli('doctor', 'bucket', '--timeout', '3000'));
  for (const { firstBytes, host } of [mail, bucket]) {
    await until(`a connection to ${host}`, () => firstBytes.length > 0);
    assert.deepEqual([...new Set(firstBytes)], [TLS_HANDSHAKE]);
  }
});

test('a mail server without a password gets STARTTLS if it offers that', async (t) => {
  let commands = '';
  const server = createServer((socket) => {
    socket.on('error', () => undefined).write('220 mail\r\n');
    socket.on('data', (line) => {
      commands += line;
      if (line.includes('EHLO')) socket.write('250-mail\r\n250 STARTTLS\r\n');
      else socket.destroy();
    });
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const lines = [
    OPEN_SITE,
    `mail.server = smtp://127.0.0.1:${server.address().port}`,
    'mail.from = weir@example.org',
  ];
  const site = await Cluster.start(lines.join('\n'), undefined, 1);
  t.after(() => site.stop());
  await Member.join(site, 'vera', { email: 'vera@example.org' });
  await until('STARTTLS', () => /^EHLO .*\r\nSTARTTLS/.test(commands));
});

/** Stores one of each kind, and returns the texts that no file may have. */
async function storeSecrets() {
  const hidden = randomBytes(12).toString('hex');
  const ann = await Member.join(cluster, 'ann', { email: `${hidden}@example.org` });
  const post = (path, body = {}) => ann.must('POST', path, body);
  await post('/api/channels', { title: 'A readable title' });
  await post('/api/channels/ann/restream', {
    server: `rtmp://${other.host}/${hidden}`,
    key: hidden,
  });
  await post('/api/reports', { channel: 'ann', reason: hidden });
  await post('/api/me/push', {
    endpoint: `https://${other.host}/${hidden}`,
    p256dh: createECDH('prime256v1').generateKeys('base64url'),
    auth: randomBytes(16).toString('base64url'),
  });
  await ann.must('PUT', '/api/channels/ann/audience', { audience: 'password', password: hidden });
  const relay = { name: 'rented', public: `http://${other.host}` };
  return {
    hidden,
    password: PASSWORD,
    key: KEY,
    secret: cluster.secret,
    mail: '/-/verify?code=',
    login: ann.token,
    token: (await post('/api/me/tokens')).token,
    streamKey: (await post('/api/channels/ann/key')).stream_key,
    factor: (await post('/api/me/factor', { password: PASSWORD })).secret,
    webhook: (await post('/api/channels/ann/webhooks', { url: `https://${other.host}/${hidden}` }))
      .secret,
    relay: (await cluster.admin('POST', '/api/admin/relays', relay)).token,
  };
}

function isStored(text) {
  const { status } = spawnSync('grep', ['-rqaF', '-e', text, join(node.dir, 'data')]);
  return status === 0;
}

test('the data folder has no secret, personal data or key in readable form', async () => {
  const secrets = await storeSecrets();
  assert.ok(isStored('A readable title') && isStored('$argon2id$'));
  for (const [kind, text] of Object.entries(secrets))
    assert.ok(text.length > 8 && !isStored(text), kind);
});

test('each route that names a right refuses visitors, lower roles and other scopes', async () => {
  await cluster.channel('foreign');
  const user = await Member.join(cluster, 'plain');
  const { token } = await user.must('POST', '/api/me/tokens', { scopes: ['chat'] });
  const ranks = ['user', 'vip', 'moderator', 'editor', 'owner', 'staff', 'operator'];
  const { paths } = await node.json('/api/openapi.json');
  const assertRefused = async (rights, headers, status, admitted = {}) => {
    for (const [path, item] of Object.entries(paths)) {
      for (const method of Object.keys(item).filter((m) => rights.includes(item[m]['x-right']))) {
        const answer = await user.ask(
          method,
          path.replace(/\{\w+\}/g, 'foreign'),
          undefined,
          headers,
        );
        const route = `${method} ${path}`;
        assert.equal(answer.status, admitted[route] ?? status, route);
      }
    }
  };
  await assertRefused(ranks, { cookie: 'weir_session=none' }, 401);
  const forChat = { 'get /api/me/token': 200, 'post /api/channels/{name}/chat': 400 }; // no text
  await assertRefused(ranks, { authorization: `Bearer ${token}` }, 403, forChat);
  for (const [i, role] of ['', 'vip', 'moderator', 'editor'].entries()) {
    await cluster.admin('PUT', '/api/channels/foreign/roles/plain', { role });
    await assertRefused(ranks.slice(i + 1), {}, 403);
  }
  await cluster.admin('PUT', '/api/admin/users/plain/role', { role: 'staff' });
  await assertRefused(['owner', 'operator'], {}, 403);
});

test('an invitation is logged, and the new machine deletes the key of its reply', async (t) => {
  const [, , address, token] = (await cluster.cli('cluster', 'invite')).trim().split(' ');
  const machine = await Machine.create(t, ['https', 'rtmps', 'kafka']);
  const { code, err } = await machine.setUp('join', address, token, '--no-start');
  assert.equal(code, 0, err);
  assert.match(node.logTail(1000), /invitation_made[^]*invitation_used .*peer=127\.0\.0\.1/);
  assert.deepEqual(
    readdirSync(machine.dir).filter((name) => name.includes('join')),
    [],
  );
  assert.ok(!isStored(token));
});

test('each helper process is confined before it reads its input', async (t) => {
  const filters = (pid) =>
    Number(/Seccomp_filters:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
  const model = readFileSync(join(top, 'docs/reference/security.md'), 'utf8');
  const [table] = /## Sandboxes\n\n(\|.*\n)+/.exec(model);
  const names = [...table.matchAll(/`weir ([\w-]+)`/g)].map(([, name]) => name);
  assert.ok(names.includes('hasher'));
  const hasSanitizer = readFileSync(weir).includes('__asan_init'); // it needs all addresses
  // Two first need their port or address from a node: media/inputs and pull/owner test them.
  for (const name of names.filter((one) => !['srt', 'pull'].includes(one))) {
    const child = spawn(weir, [name], { stdio: ['ignore', 'ignore', 'inherit', 'pipe'] });
    t.after(() => child.kill('SIGKILL'));
    await until(`the sandbox of ${name}`, () => filters(child.pid) > filters('self'));
    const limits = readFileSync(`/proc/${child.pid}/limits`, 'utf8');
    assert.equal(/^Max address space +\d/m.test(limits), !hasSanitizer, name);
  }
});

test('the systemd unit has one capability and one folder', () => {
  const unit = readFileSync(join(top, 'deploy/weir.service'), 'utf8');
  const settings =
    /^(User|StateDirectory|NoNew\w+|ProtectSystem|PrivateTmp|\w+Paths|\w*Capabilit\w+)=.*/gm;
  assert.deepEqual(unit.match(settings), [
    'User=weir',
    'StateDirectory=weir',
    'NoNewPrivileges=yes',
    'ProtectSystem=strict',
    'PrivateTmp=yes',
    'CapabilityBoundingSet=CAP_NET_BIND_SERVICE',
    'AmbientCapabilities=CAP_NET_BIND_SERVICE',
  ]);
});

test('the page allows only its own scripts', async () => {
  for (const path of ['/', '/-/login', '/foreign', '/embed/foreign']) {
    const { headers } = await node.fetch(path);
    assert.match(headers.get('content-security-policy'), /; script-src 'self';/, path);
  }
});

test('wrong passwords lock no account', async () => {
  const user = await Member.join(cluster, 'guessed');
  const logIn = (password) => user.ask('POST', '/api/login', { name: 'guessed', password });
  const answers = await Promise.all(Array.from({ length: 12 }, () => logIn('a wrong guess')));
  assert.ok(answers.every(({ status }) => status === 401));
  assert.equal((await logIn(PASSWORD)).status, 200);
});

test("an address has 250 guesses at a channel's password", async () => {
  const visitor = new Member(cluster);
  const guess = (from) =>
    visitor.ask(
      'POST',
      '/api/channels/ann/ticket',
      { password: 'a guess' },
      { 'x-forwarded-for': from },
    );
  for (let i = 0; i < 250; i++)
    assert.equal((await guess('192.0.2.1')).error, 'wrong_watch_password');
  await until('the limit', async () => (await guess('192.0.2.1')).error === 'rate_limited');
  assert.equal((await guess('192.0.2.2')).error, 'wrong_watch_password');
});

test('a display name or a password is not cut to fit', async () => {
  const name = 'n'.repeat(25);
  const post = (path, body) =>
    new Member(cluster).ask('POST', path, { name, password: PASSWORD, ...body });
  assert.equal((await post('/api/signup', { display_name: `${name}x` })).error, 'name');
  assert.equal((await post('/api/login', { password: 'p'.repeat(4000) })).status, 401);
});
