// Twitch's IRC, with real clients.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import tls from 'node:tls';
import { StaticAuthProvider } from '@twurple/auth';
import { ChatClient } from '@twurple/chat';
import tmi from 'tmi.js';
import { Cluster, until } from '../lib/cluster.mjs';
import { openRoom, picture } from '../lib/room.mjs';

const HOST = '127.0.0.1';

let cluster, node, plain, secure;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 200\nchat.ring_messages = 16', undefined, 3, {
    prepare: (n) => {
      if (n.name !== 'n2') return;
      [plain, secure] = [n.ports.rtmps, n.ports.https]; // not in use here
      appendFileSync(n.config, `listen.irc = ${HOST}:${plain}\nlisten.ircs = ${HOST}:${secure}\n`);
    },
  });
  [, node] = cluster.nodes;
});
after(() => cluster?.stop());

function reader(stream) {
  const r = {
    text: '',
    has: (pattern) =>
      until(String(pattern), () => pattern.exec(r.text), 60_000, 20).catch((e) =>
        assert.fail(`${e.message}\n${r.text.slice(-2000)}`),
      ),
  };
  stream.setEncoding('utf8').on('data', (text) => {
    r.text += text;
  });
  return r;
}

function dial(t, withTls, ...first) {
  const socket = withTls
    ? tls.connect({ host: HOST, port: secure, rejectUnauthorized: false })
    : net.connect(plain, HOST);
  const say = (...lines) => socket.write(lines.map((line) => `${line}\r\n`).join(''));
  t.after(() => socket.destroy());
  socket.on('error', () => undefined); // 'close' follows
  say(...first);
  return Object.assign(reader(socket), {
    say,
    socket,
    closed: () => until('the end', () => socket.destroyed),
  });
}

test('tmi.js performs all its actions', { timeout: 90_000 }, async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'river');
  const ann = await guest('ann');
  // Not through the proxy: with TLS, tmi.js uses only port 443.
  const client = new tmi.Client({
    connection: {
      server: HOST,
      port: (node.relay ?? node).ports.http,
      secure: false,
      reconnect: false,
    },
    options: { skipUpdatingEmotesets: true },
    identity: { username: 'river', password: `oauth:${owner.token}` },
  });
  client._getPromiseDelay = () => 30_000; // its own 600 ms would be a timing assertion
  const next = (event) => new Promise((done) => client.once(event, (...args) => done(args)));
  await client.connect();
  t.after(() => client.disconnect());
  await client.join('#River');
  await Promise.all([client.say('river', 'one'), client.action('river', 'waves'), client.ping()]);
  await Promise.all([
    ann.sees('message', { text: 'one' }),
    ann.sees('message', { text: 'waves', style: 'action' }),
  ]);
  await owner.api('PUT', '/api/channels/river/emotes/hi', picture(1));
  await ann.sees('emote');
  const [[, tags, text]] = await Promise.all([
    next('chat'),
    ann.must('send', { text: '🌊 :hi: a;b' }),
  ]);
  assert.deepEqual(
    [text, tags.username, tags.emotes, tags['first-msg']],
    ['🌊 :hi: a;b', 'ann', { hi: ['2-5'] }, true],
  );
  const pairs = [
    ['deletemessage', 'messagedeleted', tags.id],
    ['timeout', 'timeout', 'ann', 60, 'loud'],
    ['ban', 'ban', 'ann', 'louder'],
  ];
  for (const [action, event, ...args] of pairs)
    assert.equal((await Promise.all([next(event), client[action]('river', ...args)]))[0][1], 'ann');
  await ann.sees('ban', { seconds: 60, reason: 'loud' });
  assert.match(
    (await Promise.all([next('notice'), client.say('river', '/untimeout ann')]))[0][2],
    /permanently/,
  );
  await client.unban('river', 'ann');
  await assert.rejects(client.unban('river', 'ann'), /bad_unban_no_ban/);
  for (const mode of ['slow', 'followersonly', 'subscribers', 'emoteonly', 'r9kbeta']) {
    await client[mode]('river');
    await client[`${mode}off`]('river');
  }
  await client.clear('river');
  await ann.sees('purged');
  assert.deepEqual(
    ann.received.filter((m) => m.value).map((m) => `${m.setting} ${m.value}`),
    ['followers_only 1800', 'subscribers_only 1', 'emotes_only 1', 'unique 1'],
  );
  for (const role of ['mod', 'vip']) {
    await client[role]('river', 'ann');
    assert.deepEqual(await client[`${role}s`]('river'), ['ann']);
    await client[`un${role}`]('river', 'ann');
    assert.deepEqual(await client[`${role}s`]('river'), []);
    const refusal = next('notice');
    await client.say('river', `/${role}s ann`);
    assert.equal((await refusal)[1], `usage_${role}s`);
  }
  await client.color('HotPink');
  await assert.rejects(client.whisper('ann', 'psst'), /whisper_restricted/);
  await assert.rejects(client.commercial('river', 30), /bad_commercial_error/);
  await assert.rejects(client.host('river', 'other'), /bad_host_error/);
  await assert.rejects(client.unhost('river'), /not_hosting/);
  const [[, who, { plan }]] = await Promise.all([
    next('subscription'),
    cluster.cli('sub', 'grant', 'ann', 'river', '--tier', '2', '--key', 'k'),
  ]);
  assert.deepEqual([who, plan], ['ann', '2000']);
  await client.part('river');
});

test('twurple chats, replies and gets events', { timeout: 90_000 }, async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'lake');
  const [bot, raider] = [await guest('bot'), await openRoom(t, cluster, 'pirate')];
  process.env.TWURPLE_MOCK_API_PORT = String((node.relay ?? node).ports.http);
  const client = new ChatClient({
    authProvider: new StaticAuthProvider('weir', bot.token),
    hostName: `${new URL(node.http).host}/irc`,
    isAlwaysMod: true,
  });
  const upon = async (event, cause) =>
    (
      await Promise.all([new Promise((done) => client[event]((...args) => done(args))), cause()])
    )[0];
  t.after(() => client.quit());
  await upon('onAuthenticationSuccess', () => client.connect());
  await client.join('lake');
  const [, , , message] = await upon('onMessage', () => owner.must('send', { text: 'a; b\\' }));
  assert.equal(message.userInfo.isBroadcaster, true);
  await client.say('lake', 'yes', { replyTo: message });
  await client.action('lake', 'nods');
  const { reply, offset } = await owner.sees('message', { text: 'yes' });
  await owner.sees('message', { style: 'action' });
  assert.equal(
    (await upon('onMessage', () => owner.must('send', { text: 'so', reply_to: reply.target })))[3]
      .parentMessageText,
    'a; b\\',
  );
  assert.equal(
    (
      await upon('onAnnouncement', () =>
        owner.must('send', { text: 'hear', style: 'announcement' }),
      )
    )[3].text,
    'hear',
  );
  assert.equal(
    (await upon('onMessageRemove', () => owner.must('delete', { offset })))[2].userName,
    'bot',
  );
  assert.equal(
    (await upon('onRaid', () => raider.owner.must('raid', { channel: 'lake' })))[1],
    'pirate',
  );
  const [, , gift] = await upon('onSubGift', () =>
    cluster.cli('sub', 'grant', 'bot', 'lake', '--by', 'pirate', '--tier', '1', '--key', 'g'),
  );
  assert.deepEqual([gift.gifter, gift.displayName], ['pirate', 'bot']);
  assert.ok(
    (
      await upon('onMessage', () => raider.owner.must('send', { room: 'lake', text: 'enjoy' }))
    )[3].userInfo.badges.has('sub-gifter'),
  );
  assert.deepEqual((await upon('onSlow', () => owner.must('slow', { seconds: 5 }))).slice(1), [
    true,
    5,
  ]);
  assert.equal(
    (await upon('onTimeout', () => owner.must('ban', { user: 'bot', seconds: 90 })))[2],
    90,
  );
  await upon('onPart', () => client.part('lake'));
});

test('irssi chats and moderates over TLS', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'pond');
  const cleo = await guest('cleo');
  const irssi = spawn(
    'script',
    [
      '-qfc',
      `stty rows 50 cols 200; exec irssi --noconnect --home=${join(cluster.dir, 'irssi')}`,
      '/dev/null',
    ],
    { env: { ...process.env, TERM: 'xterm' } },
  );
  t.after(() => irssi.kill('SIGKILL'));
  const screen = reader(irssi.stdout);
  const type = (line) => irssi.stdin.write(`${line}\r`);
  await screen.has(/status/);
  type('/eval set paste_detect_time 0; set cmd_queue_speed 0');
  await screen.has(/cmd_queue_speed[^]*cmd_queue_speed|flood/);
  type(`/connect -tls -notls_verify ${HOST} ${secure} oauth:${owner.token} pond`);
  await screen.has(/Join a channel/);
  type('/join #pond');
  await screen.has(/synced/);
  await cleo.must('send', { text: 'ahoy_there' });
  await screen.has(/ahoy_there/);
  ['hello', '/me rows', '.timeout cleo 2m enough'].forEach(type);
  await Promise.all([
    cleo.sees('message', { text: 'hello' }),
    cleo.sees('message', { style: 'action' }),
    cleo.sees('ban', { seconds: 120 }),
  ]);
  type('/quit');
  await once(irssi, 'exit');
});

test('a reading and a writing connection work as Chatterino uses them', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'bay');
  const login = [
    'CAP LS 302',
    `PASS oauth:${owner.token}`,
    'NICK Bay',
    'USER bay hostname servername :bay',
    'JOIN #bay,#nowhere',
    'CAP REQ :twitch.tv/tags twitch.tv/commands',
  ];
  const [read, write] = [dial(t, true, ...login), dial(t, false, ...login)];
  await Promise.all([read.has(/ACK/), write.has(/no such room[^]*ACK/)]);
  write.say(
    '@client-nonce=abc PRIVMSG #bay :one',
    'PRIVMSG bay :private',
    'PRIVMSG #bay :\x02t\x034,12w\x0fo',
    'PING :x',
  );
  await read.has(
    /badges=broadcaster\/1;.*client-nonce=abc.* :bay!bay@bay.tmi.twitch.tv PRIVMSG #bay :one\r\n.*:two\r\n/,
  );
  await write.has(/USERSTATE #bay[^]*PONG tmi.twitch.tv :x\r\n/);
  const crowd = await Promise.all(Array.from({ length: 30 }, (_, i) => guest(`crowd${i}`)));
  await Promise.all(crowd.map((c) => c.must('send', { text: 'more than the ring holds' })));
  await owner.must('send', { text: 'last' });
  await write.has(/:last\r\n/);
  assert.equal(write.text.match(/PRIVMSG/g).length, 31, 'none is lost, and none is echoed');
});

test('wrong input is named, and a node that leaves says RECONNECT', async (t) => {
  await openRoom(t, cluster, 'sea');
  for (const withTls of [false, true]) {
    const [wrong, long] = [
      dial(t, withTls, 'NICK sea', 'PASS oauth:wrong'),
      dial(t, withTls, 'x'.repeat(5000)),
    ];
    await Promise.all([
      wrong.has(/^:tmi.twitch.tv NOTICE \* :Login authentication failed\r\n$/),
      wrong.closed(),
      long.has(/4096 bytes/),
      long.closed(),
    ]);
  }
  const readers = [false, true].map((withTls) =>
    dial(t, withTls, 'NICK justinfan1', '', 'join #SEA', 'PRIVMSG #sea :hi'),
  );
  readers[0].socket.write(Buffer.from('PRIVMSG #sea :caf\xe9\nPING\n', 'latin1'));
  await Promise.all([readers[0].has(/UTF-8.*\r\nPONG\r\n/), readers[1].has(/can only read/)]);
  const server = node.relay ?? node;
  await server.kill('SIGTERM');
  await Promise.all(readers.map((r) => r.has(/:tmi.twitch.tv RECONNECT\r\n/)));
  assert.equal(server.ended.code, 0);
});
