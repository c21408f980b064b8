// Chatters in a divided cluster while the homes of their room die and move.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { drain, homesOf, homesSettled, kill } from '../lib/homes.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, openRoom } from '../lib/room.mjs';

let cluster, ircPorts;
before(async () => {
  const [port] = await freePorts(1);
  const configOf = (name) =>
    name === 'n1' ? `node.home = no\nlisten.irc = 127.0.0.1:${port}` : '';
  const config = 'chat.rate_ms = 0\nhomes.lost_ms = 1h';
  cluster = await Cluster.start(config, undefined, 1, { fronts: 4, configOf });
  ircPorts = [port, (await Relay.start(cluster)).ports.irc];
});
after(() => cluster?.stop());

async function nameWhere(prefix, fits) {
  for (let i = 0; ; i++) {
    if (fits(await homesOf(cluster, `${prefix}${i}`))) return `${prefix}${i}`;
  }
}

test('bans are shared with, and raids refused by, a room of other homes', async (t) => {
  const source = await openRoom(t, cluster, 'source');
  const [sourceHomes, bad] = [await homesOf(cluster, 'source'), await account(cluster, 'bad')];
  const name = await nameWhere('ally', (homes) => homes.some((h) => !sourceHomes.includes(h)));
  const home = (await homesOf(cluster, name)).find((h) => !sourceHomes.includes(h));
  const ally = await openRoom(t, cluster, name);
  const owner = await ally.enter(ally.owner, {}, home);
  assert.equal((await owner.ask('ban_list', { channel: 'source', on: true })).code, 'not_found');
  await source.owner.must('ban', { user: 'bad' });
  await source.owner.must('set', { setting: 'share_bans', value: 1 });
  await source.owner.must('set', { setting: 'no_raids', value: 1 });
  await owner.must('ban_list', { channel: 'source', on: true });
  assert.equal((await owner.ask('raid', { channel: 'source' })).code, 'forbidden');
  const banned = await ally.enter(bad, {}, home);
  await until('the ban', async () => (await banned.ask('send', { text: 'boo' })).code === 'banned');
  const clip = await fetch(`${home.inner}/api/channels/${name}/clips`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${bad.token}` },
    body: JSON.stringify({ title: 'boo' }),
  });
  assert.equal((await clip.json()).error, 'banned');

  const good = await ally.enter(await account(cluster, 'good'), {}, home);
  const acks = await Promise.all(['a', 'b', 'c'].map((text) => good.send(text)));
  assert.ok(acks[0].offset < acks[1].offset && acks[1].offset < acks[2].offset);
});

test('the home that has stored a role also lists its holders', async (t) => {
  const { owner } = await openRoom(t, cluster, 'court');
  const forwarded = () => cluster.nodes[0].metric('weir_relay_commands_total');
  await account(cluster, 'knight');
  await until('the role', () => owner.must('role', { user: 'knight', role: 'vip' }));
  const earlier = await forwarded();
  assert.deepEqual((await owner.must('holders', { role: 'vip' })).users, ['knight']);
  assert.ok((await forwarded()) > earlier);
});

function openBot(t, port, token) {
  const bot = openIrc(port, token);
  t.after(() => bot.close());
  return bot;
}

test("a join shows a subscriber's badge where the node is no home", async (t) => {
  await openRoom(t, cluster, 'club');
  const { token } = await account(cluster, 'vera');
  await cluster.cli('sub', 'grant', 'vera', 'club', '--tier', '1', '--key', 'k');
  for (const port of ircPorts) {
    const bot = openBot(t, port, token);
    await until(
      'the badge',
      () => {
        bot.say('PART #club', 'JOIN #club');
        return /End of \/NAMES list\r\n.*subscriber=1.* USERSTATE #club/.test(bot.text);
      },
      undefined,
      300,
    );
  }
});

test('a room without homes holds up no other room of a bot, and comes back', async (t) => {
  const lost = await homesOf(cluster, 'dead');
  const well = await nameWhere('well', (homes) => homes.some((h) => !lost.includes(h)));
  for (const name of ['dead', well]) await (await openRoom(t, cluster, name)).owner.close();
  const bots = [];
  for (const port of ircPorts) {
    bots.push(openBot(t, port, (await account(cluster, `bot${port}`)).token));
    await bots.at(-1).sees(/GLOBALUSERSTATE/);
  }
  for (const home of lost) await home.kill();
  const goOn = async (bot) => {
    bot.say(`JOIN #dead,#${well}`);
    await bot.sees(/msg_room_unavailable .*NOTICE #dead/);
    await bot.sees(new RegExp(`ROOMSTATE #${well}`));
    await until('a message that overtakes a failing one', async () => {
      bot.text = '';
      bot.say('PRIVMSG #dead :one', 'PRIVMSG #dead :two', `PRIVMSG #${well} :three`);
      const [first] = await bot.sees(/USERSTATE|NOTICE #dead/);
      await bot.sees(/NOTICE #dead[^]*NOTICE #dead/);
      return first === 'USERSTATE';
    });
  };
  try {
    await Promise.all(bots.map(goOn));
  } finally {
    for (const home of lost) home.start();
  }
  for (const bot of bots) await bot.sees(/JOIN #dead/);
  await homesSettled(cluster);
  const isHeard = () => {
    bots[0].say('PRIVMSG #dead :back');
    return bots[1].text.includes('PRIVMSG #dead :back');
  };
  await until('a message in the room', isHeard, undefined, 500);
});

test('a reader whose right is unknown leaves only that room', async (t) => {
  const lost = await homesOf(cluster, 'vault');
  const other = await nameWhere('yard', (homes) => homes.some((h) => !lost.includes(h)));
  const [vault, yard] = [await openRoom(t, cluster, 'vault'), await openRoom(t, cluster, other)];
  const fan = await account(cluster, 'fan');
  await cluster.cli('sub', 'grant', 'fan', 'vault', '--tier', '1', '--key', 'v');
  const protect = () =>
    vault.owner.api('PUT', '/api/channels/vault/audience', { audience: 'subscribers' });
  await until('the audience', async () => (await protect()).ok);
  const reader = await yard.enter(fan);
  await until('the protected room', () => {
    reader.say({ type: 'join', room: 'vault' });
    return reader.received.some((m) => m.type === 'joined' && m.room === 'vault');
  });
  for (const home of lost) await home.kill();
  try {
    await reader.sees('lagged', { room: 'vault' });
    await reader.must('send', { text: 'still here' });
  } finally {
    for (const home of lost) home.start();
  }
  await homesSettled(cluster);
});

test('chatters go on while one home is drained and another is killed', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'plaza');
  const [drained, killed] = await homesOf(cluster, 'plaza');
  const homes = await homesOf(cluster, 'plaza');
  const successor = cluster.fronts.find((front) => !homes.includes(front));
  const writers = [await guest('ann')];
  for (const node of [drained, successor]) {
    writers.push(await enter(await account(cluster, `at_${node.name}`), {}, node));
  }
  const acked = [];
  let isOver = false;
  const writing = writers.map(async (writer) => {
    for (let i = 0; !isOver; i++) {
      const text = `${writer.name} ${i}`;
      acked.push({ text, offset: (await writer.must('send', { text })).offset });
    }
  });
  const goOn = (n = acked.length + 15) => until('more messages', () => acked.length >= n);
  t.after(() => (isOver = true));

  await goOn();
  await drain(cluster, drained);
  await homesSettled(cluster);
  assert.ok((await homesOf(cluster, 'plaza')).includes(successor));
  await goOn();
  await until('the end of its views', () => /view_dropped/.test(readFileSync(drained.log, 'utf8')));
  await kill(cluster, killed);
  await goOn();
  isOver = true;
  await Promise.all(writing);

  acked.sort((a, b) => a.offset - b.offset);
  for (const reader of [owner, ...writers]) {
    await reader.sees('message', acked.at(-1));
    const got = reader.received.filter((m) => m.type === 'message');
    assert.deepEqual(
      got.map(({ text, offset }) => ({ text, offset })),
      acked,
    );
  }
  const seen = owner.received.length;
  await owner.must('set', { setting: 'hold_links', value: 1 });
  for (const writer of writers) {
    await writer.sees('setting');
    await until(
      'a held message',
      async () => (await writer.ask('send', { text: 'example.org' })).code === 'held',
    );
  }
  await owner.wait((m, i) => i >= seen && m.type === 'moderation');
  const held = await until("all held messages at the owner's home", async () => {
    const { items } = await owner.must('held');
    return items.length >= writers.length && items;
  });
  for (const { offset } of held) {
    await owner.must('review', { target: offset, allow: false });
  }
  for (const writer of writers) await writer.sees('reviewed', { allow: false });
});
