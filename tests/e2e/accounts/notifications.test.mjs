// Notifications when a followed channel goes live, and reports to the staff.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, sleep, top, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { counted } from '../lib/metrics.mjs';
import { Mailbox, Person, signUpReady } from '../lib/people.mjs';
import { publish, publishAnywhere } from '../lib/stream.mjs';
import { CONVERSION_MS, H264, makeFile, PICTURE, PIECE } from '../uploads/upload.mjs';
import { PushService } from './push_service.mjs';

const password = 'correct horse';
const folder = mkdtempSync(join(tmpdir(), 'weir-push-'));
let cluster, mails, service;

before(async () => {
  const [mailPort, pushPort] = await freePorts(2);
  mails = await Mailbox.open(mailPort);
  service = await PushService.open(pushPort, folder);
  cluster = await Cluster.start(
    [
      'accounts.signup = open',
      `mail.server = smtp://127.0.0.1:${mailPort}`,
      'mail.from = weir@example.org',
      'media.grace_ms = 8000',
      `push.hosts = 127.0.0.1:${pushPort}`,
      `push.ca = ${service.ca}`,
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
  await service?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function signUp(name, more = {}) {
  const person = new Person(cluster);
  await person.must('POST', '/api/signup', { name, password, ...more });
  person.name = name.toLowerCase();
  return person;
}

async function streamerOf(name, title) {
  const streamer = await signUp(name);
  await streamer.must('POST', '/api/channels', { title });
  const { stream_key: key } = await streamer.must('POST', `/api/channels/${streamer.name}/key`);
  streamer.key = key;
  streamer.urls = cluster.nodes.map((n) => `${n.rtmps}/${key}`);
  return streamer;
}

/** A follower with this many browsers, and mails to a confirmed address. */
async function followerOf(streamer, name, n = 1) {
  const address = `${name}@example.org`;
  const person = await signUp(name, { email: address });
  await person.must('POST', '/api/verify', { code: await mails.code(address, 'verify') });
  await person.must('PUT', `/api/channels/${streamer.name}/follow`);
  await person.must('PUT', '/api/me/notifications', { live_email: true });
  service.key = (await person.must('GET', '/api/me/notifications')).push_key;
  person.browsers = Array.from({ length: n }, () => service.browser());
  for (const b of person.browsers) await person.must('POST', '/api/me/push', b.subscription);
  person.mails = () =>
    mails.mails.filter((m) => m.to.includes(address) && m.text.includes(' is live'));
  return person;
}

/** A way to a node's encoder port that can break. */
async function cable(node) {
  const sockets = new Set();
  const server = createTcpServer((down) => {
    const up = connect(node.ports.rtmp, '127.0.0.1');
    for (const s of [down, up]) sockets.add(s.on('error', () => {}));
    down.pipe(up).pipe(down);
  });
  await new Promise((ready) => server.listen(0, '127.0.0.1', ready));
  return {
    rtmp: `rtmp://127.0.0.1:${server.address().port}/live`,
    cut() {
      sockets.forEach((s) => s.destroy());
      server.close();
    },
  };
}

const isLive = async (person, channel) =>
  (await person.must('GET', '/api/me/news')).news.some((c) => c.channel === channel);
/** Nodes that have written this log event about a channel, with repetitions. */
const logged = (event, channel) =>
  allNodes(cluster).flatMap((n) =>
    n
      .logTail(100_000)
      .split('\n')
      .filter((l) => l.includes(event) && l.includes(`channel=${channel} `))
      .map(() => n),
  );

/** How many recipients of that user the newest record PrivateLive has; undefined until it has visited all followers. */
async function remainingRecipients(channel, user) {
  const PASS_NONE = '\x28\x02'; // its field `kind`
  const lines = (await cluster.cli('log', 'consume', '--format=json', 'private'))
    .trim()
    .split('\n');
  const { value, value_hex: hex } = lines
    .map((line) => JSON.parse(line))
    .findLast(({ key }) => key === `live/${channel}`);
  const record = value ?? Buffer.from(hex, 'hex').toString('latin1');
  return record.includes(PASS_NONE) ? record.split(user).length - 1 : undefined;
}

test('settings and browsers are the same on every node', async () => {
  const ann = await signUp('ann');
  const settings = () => ann.must('GET', '/api/me/notifications');
  const { live_push: push, live_email: email, push_key: key, devices } = await settings();
  assert.deepEqual(
    [push, email, devices, Buffer.from(key, 'base64url').length],
    [true, false, [], 65],
  );
  assert.equal((await settings()).push_key, key);
  assert.equal(
    (await ann.must('PUT', '/api/me/notifications', { live_push: false })).live_push,
    false,
  );
  await until('it on the next node', async () => (await settings()).live_push === false);
  const { subscription } = service.browser();
  const device = await ann.must('POST', '/api/me/push', {
    ...subscription,
    name: 'Firefox on Linux',
  });
  assert.equal(device.name, 'Firefox on Linux');
  for (const n of cluster.nodes) {
    await until(
      `the device on ${n.name}`,
      async () => (await ann.askOf(n, 'GET', '/api/me/notifications')).devices.length === 1,
    );
    assert.equal(
      (await ann.askOf(n, 'POST', '/api/me/push', { ...subscription, name: 'Firefox on Linux' }))
        .id,
      device.id,
    );
  }
  assert.deepEqual((await settings()).devices, [
    { id: device.id, name: 'Firefox on Linux', created_ms: device.created_ms },
  ]);
  assert.deepEqual(
    (await ann.must('GET', '/api/me/export')).notified_devices.map((d) => d.id),
    [device.id],
  );
  const bob = await signUp('bob'); // logs in with the same browser
  await bob.must('POST', '/api/me/push', subscription);
  await until(
    'the end of the first subscription',
    async () => (await settings()).devices.length === 0,
  );
  await bob.must('DELETE', `/api/me/push/${device.id}`);
  assert.equal((await bob.ask('DELETE', `/api/me/push/${device.id}`)).status, 404);
});

test('push services are public https servers, or named in the configuration', async () => {
  const eve = await signUp('eve');
  const { subscription } = service.browser();
  const refusal = async (more) =>
    (await eve.ask('POST', '/api/me/push', { ...subscription, ...more })).error;
  const path = new URL(subscription.endpoint).pathname;
  assert.equal(
    await refusal({ endpoint: subscription.endpoint.replace('127.0.0.1', 'localhost') }),
    'endpoint',
  );
  assert.equal(
    await refusal({ endpoint: subscription.endpoint.replace('https', 'http') }),
    'endpoint',
  );
  assert.equal(await refusal({ endpoint: `https://127.0.0.1${path}` }), 'endpoint');
  assert.equal(await refusal({ p256dh: 'AAAA' }), 'malformed');
  assert.equal(await refusal({ p256dh: Buffer.alloc(65, 4).toString('base64url') }), 'malformed');
  assert.equal(await refusal({ auth: undefined }), 'malformed');
});

test('members get one notification of a protected stream, also without following', async (t) => {
  const school = await streamerOf('school', 'Fractions');
  const elsewhere = await streamerOf('elsewhere', '');
  const members = [await followerOf(school, 'keen')];
  for (const name of ['guest', 'pupil', 'payer', 'aide']) {
    members.push(await followerOf(elsewhere, name));
  }
  const outsiders = [await followerOf(school, 'curious'), await followerOf(elsewhere, 'thrifty')];
  const { id } = await school.must('POST', '/api/me/groups', { name: '5a' });
  await school.must('POST', `/api/me/groups/${id}/members`, Buffer.from('pupil\nguest\nkeen'));
  await school.must('PUT', '/api/channels/school/roles/aide', { role: 'moderator' });
  for (const [user, tier] of Object.entries({ payer: 2, thrifty: 1 })) {
    await cluster.admin('POST', '/api/admin/subs', { user, tier, channel: 'school', key: user });
  }
  const audience = { audience: 'subscribers', tier: 2, guests: ['guest'], groups: [id] };
  await school.must('PUT', '/api/channels/school/audience/live', audience);
  const received = (person) => [person.browsers[0].messages.length, person.mails().length];
  const allow = (streamers) => cluster.admin('PUT', '/api/admin/site/settings', { streamers });
  t.after(() => allow('everyone'));
  // While anybody can stream, an invitation alone causes none.
  for (const [streamers, walks, totals] of [
    ['everyone', 1, [1, 0, 0, 1, 0]],
    ['chosen', 2, [2, 1, 1, 2, 1]],
  ]) {
    await allow(streamers);
    const stream = publish(school.urls[0], undefined, 'testsrc2=size=160x90:rate=15');
    t.after(() => stream.stop());
    await until('the end of the walk', () => logged('notified', 'school').length === walks);
    assert.deepEqual(
      members.map(received),
      totals.map((n) => [n, n]),
    );
    await stream.stop();
    await until('its end', async () => !(await isLive(members[0], 'school')));
  }
  for (const person of outsiders) assert.deepEqual(received(person), [0, 0], person.name);
});

test('an imported video causes no notification when it is published', async (t) => {
  const archive = await streamerOf('archive', 'Live again');
  const reader = await followerOf(archive, 'historian');
  const film = await makeFile(folder, 'old.mp4', `${PICTURE} -t 1 ${H264}`);
  const channel = '/api/channels/archive';
  const details = { length: film.length, source: 'youtube:old', date: '2011-05-05' };
  const { upload } = await archive.must('POST', `${channel}/imports`, details);
  const path = `${channel}/uploads/${upload}`;
  const headers = { ...PIECE, 'upload-offset': 0, 'x-weir-secret': cluster.secret };
  assert.ok((await cluster.nodes[0].fetch(path, { method: 'PATCH', headers, body: film })).ok);
  const isDone = async () => (await archive.must('GET', path)).state === 'done';
  await until('the conversion', isDone, CONVERSION_MS);
  const audience = { broadcasts: [upload], audience: 'public' };
  await archive.must('PUT', `${channel}/bulk/audience`, audience);
  // A notification of the video would arrive before that of this stream.
  const stream = publish(archive.urls[0], undefined, 'testsrc2=size=160x90:rate=15');
  t.after(() => stream.stop());
  await until('the end of the walk', () => logged('notified', 'archive').length > 0);
  assert.deepEqual([reader.browsers[0].messages.length, reader.mails().length], [1, 1]);
  assert.match(reader.mails()[0].text, /Live again/);
});

test('followers get one notification for each broadcast, on every device and by mail', async () => {
  const title = 'Grüße & <b>"quotes"</b>';
  const streamer = await streamerOf('Streamer', title);
  const fan = await followerOf(streamer, 'fan', 2);
  const other = await followerOf(await streamerOf('Somebody', ''), 'other');
  const quiet = await followerOf(streamer, 'quiet');
  await quiet.must('PUT', '/api/me/notifications', { live_push: false, live_email: false });
  const way = await cable(cluster.nodes[1]);
  publish(`${way.rtmp}/${streamer.key}`);
  const first = await until('the first push', () => fan.browsers[0].messages[0]);
  assert.deepEqual(first, {
    channel: 'streamer',
    display_name: 'Streamer',
    title,
    started_ms: first.started_ms,
    url: '/streamer',
  });
  const news = await until('the news', async () => (await fan.must('GET', '/api/me/news')).news[0]);
  assert.deepEqual(news, {
    channel: 'streamer',
    display_name: 'Streamer',
    title,
    category: '',
    broadcast: news.broadcast,
    started_ms: first.started_ms,
  });
  const { text } = await until('the mail', () => fan.mails()[0]);
  assert.match(text, /^Subject: Streamer is live\r$/m);
  assert.match(text, /https:\S+\/streamer\r\n[^]*https:\S+\/account/);
  way.cut(); // the encoder connects again, to another node
  let stream = publish(streamer.urls[2]);
  await until('the next session', () => logged('publish_started', 'streamer').length === 2);
  await sleep(6000); // every node has had its turn
  assert.equal((await fan.must('GET', '/api/me/news')).news[0].broadcast, news.broadcast);
  await stream.stop();
  await until('its end', async () => !(await isLive(fan, 'streamer')));
  stream = publish(streamer.urls[0]);
  try {
    await until(
      'the second broadcast everywhere',
      () => fan.browsers.every((b) => b.messages.length > 1) && fan.mails().length > 1,
    );
    await until('the end of the work', () => logged('notified', 'streamer').length === 2);
  } finally {
    await stream.stop();
  }
  const counts = (person) => [
    ...person.browsers.map((b) => b.messages.length),
    person.mails().length,
  ];
  assert.deepEqual(
    [counts(fan), counts(other), counts(quiet)],
    [
      [2, 2, 2],
      [0, 0],
      [0, 0],
    ],
  );
  assert.notEqual(fan.browsers[0].messages[1].started_ms, first.started_ms);
  assert.deepEqual(service.faults, []);
});

test('a gone subscription is removed, a busy service gets the notification later, and no redirect is followed', async () => {
  const streamer = await streamerOf('busy', '');
  const fan = await followerOf(streamer, 'busy_fan', 3);
  const [gone, busy, moved] = fan.browsers;
  const elsewhere = service.browser();
  gone.answer = () => 410;
  moved.answer = () => [307, { location: elsewhere.subscription.endpoint }];
  busy.answer = (n) => (n === 0 ? 503 : 201);
  const stream = publish(streamer.urls[0]);
  try {
    await until('the second attempt', () => busy.messages.length === 1);
    await until(
      'one device less',
      async () => (await fan.must('GET', '/api/me/notifications')).devices.length === 2,
    );
  } finally {
    await stream.stop();
  }
  assert.deepEqual(
    [gone, busy, moved, elsewhere].map((b) => b.requests),
    [1, 2, 1, 0],
  );
  assert.equal(fan.mails().length, 1);
  for (const result of ['sent', 'gone', 'deferred']) {
    await counted(cluster, `weir_notifications_total{transport="push",result="${result}"}`);
  }
});

test('another node continues when the one that notifies dies', async () => {
  const streamer = await streamerOf('phoenix', '');
  const fan = await followerOf(streamer, 'phoenix_fan', 2);
  const [done, held] = fan.browsers;
  held.answer = (n) => (n === 0 ? undefined : 201);
  const stream = publishAnywhere(streamer.urls);
  try {
    await until(
      'a request without an answer, and the rest',
      () => held.requests === 1 && done.messages.length === 1 && fan.mails().length === 1,
    );
    await until(
      'a record with only that device',
      async () => (await remainingRecipients('phoenix', 'phoenix_fan')) === 1,
    );
    const [sender] = logged('notifying', 'phoenix');
    await sender.kill();
    await until('the notification from another node', () => held.messages.length === 1);
    await until('the end of the work', () => logged('notified', 'phoenix').length === 1);
    assert.deepEqual([done.requests, held.requests, fan.mails().length], [1, 2, 1]);
    sender.start();
    await until('it to be back', () => sender.healthy());
  } finally {
    await stream.stop();
  }
});

test('the service worker shows a notification, and a click leads to the channel', async () => {
  const handlers = {},
    shown = [],
    opened = [];
  const tabs = ['https://site.example/other', 'https://site.example/star?x'].map((url) => ({
    url,
    focus: () => opened.push(`focus ${url}`),
  }));
  const self = {
    location: { origin: 'https://site.example' },
    addEventListener: (name, handler) => {
      handlers[name] = handler;
    },
    registration: { showNotification: (...what) => shown.push(what) },
    clients: { matchAll: async () => tabs, openWindow: (url) => opened.push(`open ${url}`) },
  };
  runInNewContext(readFileSync(join(top, 'clients/web/public/sw.js'), 'utf8'), { self, URL });
  const fire = async (name, event) => {
    let work;
    handlers[name]({
      waitUntil: (w) => {
        work = w;
      },
      ...event,
    });
    await work;
  };
  await fire('push', {
    data: {
      json: () => ({
        channel: 'star',
        display_name: 'Star',
        title: 'Hello',
        started_ms: 5,
        url: '/star',
      }),
    },
  });
  const [[title, { body, tag, icon, data }]] = shown;
  assert.deepEqual([title, body, tag, icon], ['Star', 'Hello', 'star', '/favicon.svg']);
  await fire('notificationclick', { notification: { data, close() {} } });
  tabs.length = 1;
  await fire('notificationclick', { notification: { data, close() {} } });
  assert.deepEqual(opened, ['focus https://site.example/star?x', 'open https://site.example/star']);
});

test('reports: equal ones are joined, each person counts once, and the staff removes them', async () => {
  const code = (await cluster.cli('user', 'setup-code')).trim();
  const boss = await signUp('boss', { setup_code: code });
  const room = await streamerOf('room', '');
  const [node] = cluster.nodes;
  const troll = await signUp('troll');
  const chat = await Chat.open(node.wss, {
    room: 'room',
    tls: { origin: node.https, headers: { cookie: troll.cookie } },
  });
  const { offset } = await chat.send('something nasty');
  await chat.close();
  const report = { channel: 'room', offset, user: 'boss', text: 'never written', reason: 'insult' };
  const { id, status } = await room.must('POST', '/api/reports', report);
  assert.equal(status, 201);
  await until(
    'the report on the next node',
    async () => (await room.ask('POST', '/api/reports', report)).error === 'exists',
  );
  const witness = await signUp('witness');
  assert.equal((await witness.must('POST', '/api/reports', report)).id, id);
  assert.equal(
    (await witness.ask('POST', '/api/reports', { channel: 'nowhere', reason: 'x' })).status,
    404,
  );
  assert.equal((await witness.ask('POST', '/api/reports', { channel: 'room' })).status, 400);
  assert.equal((await witness.ask('GET', '/api/admin/reports')).status, 403);
  const list = () => boss.must('GET', '/api/admin/reports').then((a) => a.reports);
  const joined = await until('both', async () => (await list()).find((r) => r.count === 2));
  assert.deepEqual(
    { ...joined, by: [...joined.by].sort() },
    {
      id,
      channel: 'room',
      user: 'troll',
      offset,
      text: 'something nasty',
      reason: 'insult',
      reasons: ['insult'],
      by: ['room', 'witness'],
      count: 2,
      created_ms: joined.created_ms,
    },
  );
  await witness.must('DELETE', '/api/me', { password });
  await until('the end of a name', async () => (await list())[0].by.join() === 'room');
  assert.equal((await list())[0].count, 2);
  await boss.must('DELETE', `/api/admin/reports/${id}`);
  await until('no reports', async () => (await list()).length === 0);
  assert.equal((await boss.ask('DELETE', `/api/admin/reports/${id}`)).status, 404);
});

test('the number of reports in an hour is limited', async () => {
  const eager = await signUp('eager');
  await until(
    'a refusal',
    async () =>
      (
        await eager.ask('POST', '/api/reports', {
          channel: 'room',
          user: `u_${Math.random().toString(36).slice(2, 12)}`,
          reason: 'x',
        })
      ).error === 'rate_limited',
  );
});
