// A chat that is turned off, and typed names of emotes, on each path that takes messages.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { openRoom, picture } from '../lib/room.mjs';

let cluster, ircPort;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0', undefined, 3, {
    prepare: (node) => {
      if (node.name !== 'n2') return;
      ircPort = node.ports.rtmps; // not in use here
      appendFileSync(node.config, `listen.irc = 127.0.0.1:${ircPort}\n`);
    },
  });
});
after(() => cluster?.stop());

async function joinIrc(t, person, room) {
  const irc = openIrc(ircPort, person.token);
  t.after(() => irc.close());
  irc.say(`JOIN #${room}`);
  await irc.sees(/ROOMSTATE/);
  return irc;
}

async function turn(owner, isOff) {
  const path = `/api/channels/${owner.name}`;
  const put = () => owner.api('PUT', `${path}/settings`, { chat_off: isOff });
  await until('the newest fold rules', async () => (await put()).ok);
  for (const node of cluster.nodes) {
    await until('the setting', async () => (await node.json(path)).settings.chat_off === isOff);
  }
}

test('a chat that is off refuses everybody on every path, and loses nothing', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'council');
  const other = await openRoom(t, cluster, 'other');
  const [ann, bea] = [await guest('ann'), await guest('bea', 'moderator')];
  const irc = await joinIrc(t, ann, 'council');
  const earlier = await ann.must('send', { text: 'before', nonce: 'first' });
  await owner.must('slow', { seconds: 1 });
  const byModerator = await bea.api('PUT', '/api/channels/council/settings', { chat_off: true });
  assert.equal(byModerator.status, 403);

  await turn(owner, true);
  const reason = 'the owner of council has turned the chat off';
  for (const person of [ann, bea, owner]) {
    const { code, message } = await person.ask('send', { text: 'refused' });
    assert.deepEqual([code, message], ['paused', reason]);
    const posted = await person.api('POST', '/api/channels/council/chat', { text: 'refused' });
    const body = await posted.json();
    assert.deepEqual([posted.status, body.error, body.message], [403, 'paused', reason]);
  }
  assert.equal((await bea.ask('send', { text: 'refused', style: 'announcement' })).code, 'paused');
  irc.say('PRIVMSG #council :refused');
  await irc.sees(new RegExp(`msg_rejected_mandatory .*NOTICE #council :${reason}`));
  const repeated = await ann.must('send', { text: 'before', nonce: 'first' });
  assert.equal(repeated.offset, earlier.offset);
  await other.owner.must('send', { text: 'another room' });

  await other.owner.must('raid', { channel: 'council' });
  await ann.sees('raided', { channel: 'other' });
  await owner.must('test_alert');
  await ann.sees('test_alert');

  await turn(owner, false);
  await bea.must('send', { text: 'after' });
  const reader = await enter();
  const { items } = await reader.must('history');
  const texts = items.filter(({ type }) => type === 'message').map(({ text }) => text);
  assert.deepEqual(texts.sort(), ['after', 'before']);
  assert.equal((await reader.sees('joined')).slow, 1);
});

test('a typed name is an emote on every path, for those who may use it', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  const teo = await guest('teo');
  await owner.api('PUT', '/api/channels/mara/emotes/maraHi', picture(1));
  await owner.api('PUT', '/api/channels/mara/emotes/maraGold?tier=1', picture(1));
  await teo.sees('emote', { name: 'maragold' });
  const irc = await joinIrc(t, teo, 'mara');
  const emotesOf = async (text) => (await owner.sees('message', { text })).emotes;

  await owner.must('send', { text: '🌊 maraHi, :maraGold: example.org/maraHi maraHi' });
  await irc.sees(/emotes=marahi:2-7,40-45\/maragold:10-19;/);
  const { offset } = await teo.must('send', { text: 'maraHi maraGold' });
  assert.deepEqual(await emotesOf('maraHi maraGold'), ['marahi']);
  irc.say('PRIVMSG #mara :IRC maraHi!');
  assert.deepEqual(await emotesOf('IRC maraHi!'), ['marahi']);
  await teo.api('POST', '/api/channels/mara/chat', { text: 'HTTP (maraHi)' });
  assert.deepEqual(await emotesOf('HTTP (maraHi)'), ['marahi']);
  await teo.must('send', { text: 'maraHiya' });
  assert.equal(await emotesOf('maraHiya'), undefined);

  await owner.must('pin', { target: offset });
  assert.deepEqual((await teo.sees('pin')).emotes, ['marahi']);
  await owner.must('set', { setting: 'emotes_only', value: 1 });
  await teo.must('send', { text: 'maraHi 🌊 maraHi' });
  assert.equal((await teo.ask('send', { text: 'maraGold' })).code, 'emotes_only');
});
