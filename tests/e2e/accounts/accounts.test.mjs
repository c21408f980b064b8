// Accounts over HTTPS, without an operator: every request goes to another node.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { allLogs } from '../lib/homes.mjs';
import { Mailbox, Person, signUpReady } from '../lib/people.mjs';
import { publish } from '../lib/stream.mjs';
import { totp, TOTP_STEP_MS } from '../lib/totp.mjs';

const password = 'correct horse';
let cluster, mails, mailPort;

before(async () => {
  [mailPort] = await freePorts(1);
  mails = await Mailbox.open(mailPort);
  cluster = await Cluster.start(
    [
      'accounts.signup = open',
      `mail.server = smtp://127.0.0.1:${mailPort}`,
      'mail.from = weir@example.org',
    ].join('\n'),
    undefined,
    3,
    { https: true },
  );
  await signUpReady(cluster);
});
after(async () => {
  await cluster?.stop();
  await mails?.close();
});

async function signUp(name, more = {}) {
  const person = new Person(cluster);
  await person.must('POST', '/api/signup', { name, password, ...more });
  person.name = name.toLowerCase();
  return person;
}

/** Chat of a logged-in page: the cookie is enough. */
const chatOf = (node, person, room) =>
  Chat.open(node.wss, { room, tls: { origin: node.https, headers: { cookie: person.cookie } } });

/** Sign-up to moderation, as people do it. `n` makes the names unique. */
async function evening(n) {
  const streamer = await signUp(`Streamer${n}`, { email: `s${n}@example.org` });
  await streamer.must('POST', '/api/verify', {
    code: await mails.code(`s${n}@example.org`, 'verify'),
  });
  assert.deepEqual(
    (({ email, verified }) => ({ email, verified }))(await streamer.must('GET', '/api/me')),
    { email: `s${n}@example.org`, verified: true },
  );
  await streamer.must('POST', '/api/channels', { title: 'Hello' });
  const { stream_key: key } = await streamer.must('POST', `/api/channels/${streamer.name}/key`);
  const [node] = cluster.nodes.filter((x) => !x.ended);
  const stream = publish(`${node.rtmps}/${key}`);
  try {
    const playlist = await until('the stream', () => node.get(`/hls/${streamer.name}/master.m3u8`));
    assert.match(await playlist.text(), /#EXTM3U/);
    const viewer = await signUp(`viewer${n}`);
    assert.equal((await viewer.must('PUT', `/api/channels/${streamer.name}/follow`)).followers, 1);
    assert.equal(
      (await viewer.ask('PUT', `/api/channels/${streamer.name}/bans/troll${n}`)).status,
      403,
    );
    await streamer.must('PUT', `/api/channels/${streamer.name}/roles/${viewer.name}`, {
      role: 'moderator',
    });
    const troll = await signUp(`troll${n}`);
    const chat = await chatOf(node, troll, streamer.name);
    assert.equal((await chat.send('first')).type, 'ack');
    assert.equal(
      (await viewer.ask('PUT', `/api/channels/${streamer.name}/bans/${viewer.name}`)).error,
      'forbidden',
    );
    assert.equal(
      (await viewer.ask('PUT', `/api/channels/${streamer.name}/bans/nobody${n}`)).error,
      'not_found',
    );
    await viewer.must('PUT', `/api/channels/${streamer.name}/bans/${troll.name}`, {
      seconds: 60,
      reason: 'spam',
    });
    const refusal = await until('an answer that is not about speed', async () => {
      const { code } = await chat.send('second');
      return code !== 'rate_limited' && code;
    });
    assert.equal(refusal, 'banned');
    await chat.close();
    const { roles } = await streamer.must('GET', `/api/channels/${streamer.name}/roles`);
    assert.deepEqual(
      roles.map(({ user, role, by }) => [user, role, by]),
      [[viewer.name, 'moderator', streamer.name]],
    );
  } finally {
    await stream.stop();
  }
  assert.equal((await streamer.ask('DELETE', '/api/me', { password })).error, 'channels');
  await streamer.must('DELETE', '/api/me', { channels: true, password });
  await until('the deletion on this node', async () => {
    assert.deepEqual((await node.json(`/api/channels/${streamer.name}/broadcasts`)).broadcasts, []);
    assert.equal((await node.json(`/api/channels/${streamer.name}`)).title, '');
    return true;
  });
  assert.notEqual((await publish(`${node.rtmps}/${key}`, 5).done).code, 0);
}

test('people sign up, stream, follow and moderate without an operator', () => evening(1));

test('the same works while a node is down', async () => {
  const [, , last] = cluster.nodes;
  await last.kill();
  await evening(2);
  last.start();
  await until('it to be back', () => last.healthy());
});

test('passwords: wrong ones and unknown names look the same; a change ends other log-ins', async () => {
  const alice = await signUp('alice');
  const other = new Person(cluster);
  const fails = [];
  for (const name of ['alice', 'nobody_at_all']) {
    const { status, error, message } = await new Person(cluster).ask('POST', '/api/login', {
      name,
      password: 'wrong one',
    });
    fails.push({ status, error, message });
  }
  assert.deepEqual(fails[0], fails[1]);
  assert.equal(fails[0].status, 401);
  await other.must('POST', '/api/login', { name: ' ALICE ', password });
  assert.equal(
    (await other.ask('POST', '/api/me/password', { old: 'wrong one', password: 'another one' }))
      .status,
    401,
  );
  await alice.must('POST', '/api/me/password', { old: password, password: 'another one' });
  assert.equal((await other.ask('GET', '/api/me')).status, 401);
  assert.equal((await alice.must('GET', '/api/me')).user, 'alice');
  assert.equal((await other.ask('POST', '/api/login', { name: 'alice', password })).status, 401);
  await other.must('POST', '/api/login', { name: 'alice', password: 'another one' });
});

test('a link from a mail sets a new password, once', async () => {
  const bob = await signUp('bob', { email: 'bob@example.org' });
  assert.equal((await bob.ask('POST', '/api/reset', { name: 'bob' })).status, 202); // not confirmed yet: no mail
  await bob.must('POST', '/api/verify', { code: await mails.code('bob@example.org', 'verify') });
  assert.equal((await bob.ask('POST', '/api/reset', { name: 'bob' })).status, 202);
  const code = await mails.code('bob@example.org', 'reset');
  assert.equal(
    (await bob.ask('POST', '/api/reset/confirm', { code: `${code}x`, password: 'third one' }))
      .error,
    'link',
  );
  await bob.must('POST', '/api/reset/confirm', { code, password: 'third one' });
  assert.equal(
    (await bob.ask('POST', '/api/reset/confirm', { code, password: 'fourth one' })).error,
    'link',
  );
  assert.equal((await bob.ask('GET', '/api/me')).status, 401);
  await bob.must('POST', '/api/login', { name: 'bob', password: 'third one' });
});

test('sign-up works while the mail server is down; the mail is sent once, later', async () => {
  await mails.close();
  const carol = await signUp('carol', { email: 'carol@example.org' });
  assert.equal((await carol.must('GET', '/api/me')).verified, false);
  await until('a failed attempt', () => allLogs(cluster).includes('mail_waits'));
  mails = await Mailbox.open(mailPort);
  await carol.must('POST', '/api/verify', {
    code: await mails.code('carol@example.org', 'verify'),
  });
  assert.equal(mails.mails.filter((m) => m.to.includes('carol@example.org')).length, 1);
});

test('with a second factor, a log-in needs a code, which works once', async () => {
  const dora = await signUp('dora');
  const { secret } = await dora.must('POST', '/api/me/factor');
  const login = (code) =>
    new Person(cluster).ask('POST', '/api/login', { name: 'dora', password, code });
  assert.equal((await login()).status, 200); // not confirmed yet
  // The present code and the next one stay valid when a new step begins meanwhile.
  const now = Date.now();
  await dora.must('POST', '/api/me/factor/confirm', { code: totp(secret, now) });
  assert.equal((await login()).error, 'code_required');
  assert.equal((await login('000000')).error, 'wrong_code');
  const code = totp(secret, now + TOTP_STEP_MS);
  assert.equal((await login(code)).status, 200);
  assert.equal((await login(code)).error, 'wrong_code');
});

test('tokens of programs have scopes; a log-out everywhere leaves them', async () => {
  const eve = await signUp('eve');
  const { token } = await eve.must('POST', '/api/me/tokens', {
    name: 'Bot für Musik',
    scopes: ['channel'],
    days: 1,
  });
  assert.ok(
    (await eve.must('GET', '/api/me/tokens')).tokens.some((t) => t.name === 'Bot für Musik'),
  );
  const program = new Person(cluster);
  const bearer = { authorization: `Bearer ${token}` };
  assert.equal((await program.ask('GET', '/api/me', undefined, bearer)).status, 403);
  await eve.must('POST', '/api/channels', { title: '' });
  assert.equal(
    (await program.ask('POST', '/api/channels/eve', { title: 'by a program' }, bearer)).title,
    'by a program',
  );
  const chats = await Promise.all(cluster.nodes.map((n) => chatOf(n, eve, 'eve')));
  await eve.must('POST', '/api/logout', { everywhere: true });
  await Promise.all(chats.map((c) => c.wait((m) => m.code === 'bad_token')));
  await Promise.all(chats.map((c) => c.close()));
  assert.equal((await eve.ask('GET', '/api/me')).status, 401);
  assert.equal(
    (await program.ask('POST', '/api/channels/eve', { title: 'again' }, bearer)).status,
    200,
  );
});

test('the API describes itself, and answers with JSON everywhere', async () => {
  const [node] = cluster.nodes;
  const { paths } = await node.json('/api/openapi.json');
  assert.equal(paths['/api/channels/{name}/key'].post['x-right'], 'owner');
  assert.deepEqual(
    paths['/api/channels/{name}/broadcasts'].get.parameters.map((p) => p.name),
    [
      'name',
      'limit',
      'after',
      'personal',
      'shared',
      'order',
      'q',
      'passages',
      'state',
      'kind',
      'collection',
    ],
  );
  assert.ok(paths['/api/channels/{name}/broadcasts/{id}/chat'].get && paths['/api/oembed'].get);
  assert.ok(paths['/api/streams'].get && paths['/api/login'].post.requestBody);
  const person = new Person(cluster);
  assert.equal((await person.ask('GET', '/api/nothing')).error, 'not_found');
  assert.equal((await person.ask('DELETE', '/api/streams')).error, 'method');
});

test('requests of other sites are refused', async () => {
  const finn = await signUp('finn');
  const elsewhere = { origin: 'https://evil.example' };
  assert.equal((await finn.ask('POST', '/api/logout', {}, elsewhere)).error, 'wrong_origin');
  assert.equal(
    (await finn.ask('POST', '/api/login', { name: 'finn', password }, elsewhere)).error,
    'wrong_origin',
  );
  assert.equal((await finn.must('GET', '/api/me')).user, 'finn');
  const foreign = await Chat.open(cluster.nodes[0].wss, {
    tls: { origin: 'https://evil.example', headers: { cookie: finn.cookie } },
  });
  foreign.say({ type: 'send', room: 'finn', text: 'x', nonce: 'n' });
  assert.equal((await foreign.wait((m) => m.type === 'error')).code, 'unauthorized');
  await foreign.close();
});

test('pictures of any usual kind become small squares; others are refused', async () => {
  const ida = await signUp('ida');
  const picture = (size, ...format) =>
    execFileSync(
      'ffmpeg',
      [
        '-loglevel',
        'error',
        '-f',
        'lavfi',
        '-i',
        `testsrc2=size=${size}`,
        '-frames:v',
        '1',
        ...format,
        '-',
      ],
      { maxBuffer: 1 << 26 },
    );
  for (const format of [
    ['-f', 'mjpeg'],
    ['-c:v', 'png', '-pix_fmt', 'rgba', '-f', 'image2pipe'],
    ['-f', 'gif'],
    ['-c:v', 'libwebp', '-f', 'webp'],
  ]) {
    await ida.must('PUT', '/api/me/picture', picture('640x360', ...format));
    const { headers, data } = await until('the picture on the next node', async () => {
      const answer = await ida.ask('GET', '/api/users/ida/picture');
      return answer.status === 200 && answer;
    });
    assert.deepEqual([headers['content-type'], data.readUInt16BE(0)], ['image/jpeg', 0xffd8]);
    const size = execFileSync(
      'ffprobe',
      ['-v', 'error', '-show_entries', 'stream=width,height', '-of', 'csv=p=0', '-'],
      { input: data, encoding: 'utf8' },
    );
    assert.equal(size.trim(), '192,192');
  }
  const photo = picture('1280x720,noise=alls=60', '-c:v', 'png', '-f', 'image2pipe');
  assert.ok(photo.length > 1 << 20, 'more than nginx accepts by default');
  await ida.must('PUT', '/api/me/picture', photo);
  const refusal = async (body) => {
    const { status, error, message } = await ida.ask('PUT', '/api/me/picture', body);
    return [status, error, message?.match(/no JPEG|too narrow/)?.[0] ?? message];
  };
  assert.deepEqual(await refusal(Buffer.from('<svg onload="alert(1)"/>')), [
    400,
    'picture',
    'no JPEG',
  ]);
  assert.deepEqual(await refusal(picture('640x360', '-f', 'mjpeg').subarray(0, 200)), [
    400,
    'picture',
    'no JPEG',
  ]);
  assert.deepEqual(await refusal(picture('1000x100', '-f', 'mjpeg')), [
    400,
    'picture',
    'too narrow',
  ]);
  for (const https of [cluster.site, cluster.nodes[0].innerHttps]) {
    assert.equal(
      (await ida.askOf({ https }, 'PUT', '/api/me/picture', Buffer.alloc((8 << 20) + 1))).status,
      413,
      https,
    );
  }
  await ida.must('DELETE', '/api/me/picture');
  await until(
    'its end',
    async () => (await ida.ask('GET', '/api/users/ida/picture')).status === 404,
  );
});

test('an account can be exported and deleted; its name stays reserved', async () => {
  const gil = await signUp('gil', { email: 'gil@example.org' });
  const data = await gil.must('GET', '/api/me/export');
  assert.deepEqual(
    [data.user, data.email, data.log_ins_and_tokens.length],
    ['gil', 'gil@example.org', 1],
  );
  assert.deepEqual([data.roles, data.subscriptions, data.follows], [[], [], []]);
  await gil.must('DELETE', '/api/me', { password });
  assert.equal((await gil.ask('POST', '/api/login', { name: 'gil', password })).status, 401);
  assert.equal(
    (await new Person(cluster).ask('POST', '/api/signup', { name: 'gil', password })).error,
    'exists',
  );
});

test('the setup code makes one operator; commands set passwords and invite', async () => {
  const code = (await cluster.cli('user', 'setup-code')).trim();
  const boss = await signUp('boss', { setup_code: code });
  assert.equal((await boss.must('GET', '/api/me')).role, 'operator');
  assert.ok((await boss.must('GET', '/api/admin/users')).users.length > 3);
  const second = await signUp('second');
  assert.equal(
    (await second.ask('POST', '/api/signup', { name: 'third', password, setup_code: code })).error,
    'setup_code',
  );
  assert.equal((await second.ask('GET', '/api/admin/users')).status, 403);
  await boss.must('PUT', '/api/admin/users/second/role', { role: 'operator' });
  await second.must('DELETE', '/api/me', { password });
  await until('one operator on all nodes', async () => {
    const answers = await Promise.all(
      cluster.nodes.map((n) => boss.askOf(n, 'GET', '/api/admin/roles')),
    );
    return answers.every((x) => x.roles?.length === 1 && x.roles[0].user === 'boss');
  });
  assert.equal((await boss.ask('DELETE', '/api/me', { password })).error, 'last_operator');
  assert.equal(
    (await boss.ask('PUT', '/api/admin/users/Boss/role', { role: '' })).error,
    'last_operator',
  );
  await cluster.cli('user', 'create', 'old_user');
  const link = (await cluster.cli('user', 'reset', 'old_user')).trim();
  const old = new Person(cluster);
  await old.must('POST', '/api/reset/confirm', {
    code: new URL(link).searchParams.get('code'),
    password,
  });
  await old.must('POST', '/api/login', { name: 'old_user', password });
  assert.match((await cluster.cli('user', 'invite')).trim(), /^[0-9a-f]{32}$/);
});
