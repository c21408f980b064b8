// The WebSocket on which pages broadcast: who may use it, and the ways to reach it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe, recording } from '../lib/media.mjs';
import { studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { join } from '../lib/site.mjs';
import { CONFIG } from './studio.mjs';

const CLIP =
  '-v error -f lavfi -i testsrc2=size=64x64:rate=10 -t 3 -c:v libx264 -g 10 -bf 0 -f flv -';
const pieces = [];
let cluster, node, withoutIngest;

before(async () => {
  const configOf = (name) => (name === 'n3' ? 'node.roles = log transcode edge chat api' : '');
  cluster = await Cluster.start(`${CONFIG}accounts.signup = open`, undefined, 3, {
    https: true,
    configOf,
  });
  [node, , withoutIngest] = cluster.nodes;
  const flv = execFileSync('ffmpeg', CLIP.split(' '));
  for (let at = 13; at < flv.length; at += 15 + flv.readUIntBE(at + 1, 3)) {
    const body = flv.subarray(at + 11, at + 11 + flv.readUIntBE(at + 1, 3));
    if (flv[at] === 9) pieces.push(Buffer.from([9, 0, flv[at + 6], flv[at + 5], 0, 0, ...body]));
  }
});
after(() => cluster?.stop());

/** `first` is the node's first answer, and `last()` waits for the one before the close. */
async function connect(origin, channel, token, headers = {}) {
  const url = `${origin.replace('http', 'ws')}/api/publish?channel=${channel}`;
  const socket = new WebSocket(url, 'weir.publish.v1', { headers, rejectUnauthorized: false });
  const answers = [];
  socket.on('message', (text) => answers.push(JSON.parse(text)));
  await once(socket, 'open');
  const closed = once(socket, 'close');
  socket.send(Buffer.from(`\x01${token}`));
  const first = await until('an answer', () => answers[0]);
  return { socket, answers, first, last: () => closed.then(() => answers.at(-1)) };
}

/** It sends the clip, and then only its configuration, so that it counts as alive. */
async function onAir(...where) {
  const link = await connect(...where);
  assert.equal(link.first.type, 'progress', link.first.message);
  for (const piece of pieces) link.socket.send(piece);
  const timer = setInterval(() => link.socket.send(pieces[0]), 100);
  void link.last().then(() => clearInterval(timer));
  await until('stored video', () => link.answers.at(-1).stored_ms >= link.first.start_ms + 2000);
  const end = () => {
    clearInterval(timer);
    link.socket.send(Buffer.of(2));
    return link.last();
  };
  return { ...link, end };
}

async function owner(name) {
  const person = await join(cluster, name);
  await person.must('POST', '/api/channels', {});
  return person;
}

test('the cookie works through TLS, a proxy, a relay and a node without the role', async () => {
  const { cookie } = await owner('mara');
  const relay = await Relay.start(cluster, { cluster: [withoutIngest.inner], processes: 2 });
  for (const origin of [node.innerHttps, node.http, withoutIngest.http, relay.http]) {
    for (const other of [{ origin: 'https://other.weir.test' }, {}]) {
      const { first } = await connect(origin, 'mara', '', { cookie, ...other });
      assert.equal(first.error, 'unauthorized', origin);
    }
    const link = await onAir(origin, 'mara', '', { cookie, origin });
    assert.deepEqual(await link.end(), { type: 'ended' });
    const { video } = await probe(node.http + (await recording(node, 'mara')).of('source'));
    assert.equal(video.times.length, 30);
  }
});

test('editors, strangers, chat tokens and stream keys are refused', async () => {
  const channel = await studio(cluster, 'noor');
  const [editor, stranger] = [await account(cluster, 'edi'), await account(cluster, 'other')];
  const chat = await cluster.create('/api/admin/users/noor/tokens', { scopes: ['chat'] });
  const errorOf = async (token, name = 'noor') =>
    (await connect(node.http, name, token)).first.error;
  await channel.must('PUT', '/roles/edi', { role: 'editor' });
  for (const { token } of [editor, stranger, chat]) assert.equal(await errorOf(token), 'forbidden');
  for (const text of [channel.key, '', 'x'.repeat(9000)])
    assert.equal(await errorOf(text), 'unauthorized');
  assert.equal(await errorOf(channel.owner.token, 'nobody'), 'forbidden');
  await assert.rejects(errorOf('', 'x'.repeat(99)), /400/);
});

test('a log-out ends the broadcast of its pass, but a new stream key does not', async () => {
  const person = await owner('teo');
  const { pass } = await person.must('POST', '/api/me/pass');
  const link = await onAir(node.http, 'teo', pass);
  await person.must('POST', '/api/channels/teo/key');
  assert.equal((await connect(cluster.nodes[1].http, 'teo', pass)).first.error, 'busy');
  assert.equal((await person.must('GET', '/api/channels/teo/health')).protocol, 'browser');
  await person.must('POST', '/api/logout', {});
  assert.equal((await link.last()).error, 'unauthorized');
  await recording(node, 'teo');
});

test('the loss of the role ends the broadcast, and so does a suspension', async () => {
  const channel = await studio(cluster, 'club');
  const setRole = (name, role) => cluster.admin('PUT', `/api/admin/users/${name}/role`, { role });
  const { token } = await account(cluster, 'helper');
  for (const name of ['club', 'helper']) await setRole(name, 'operator');
  const link = await onAir(node.http, 'club', token);
  await setRole('helper', 'staff');
  assert.equal((await link.last()).error, 'forbidden');
  await recording(node, 'club');
  const own = await onAir(node.http, 'club', channel.owner.token);
  await cluster.admin('PUT', '/api/admin/channels/club/suspension', {});
  assert.match((await own.last()).error, /suspended|stopped/);
});

test('a page that has sent its end continues only its own broadcast', async () => {
  const { token } = (await studio(cluster, 'late')).owner;
  const lost = await onAir(node.http, 'late', token);
  const query = `late&ending=${lost.first.epoch}`;
  lost.socket.send(Buffer.of(9, 7));
  await lost.last();
  await (await onAir(node.http, query, token)).end();
  for (const each of cluster.nodes) await recording(each, 'late');
  for (const { http } of cluster.nodes)
    assert.deepEqual((await connect(http, query, token)).first, { type: 'ended' });
  const next = await onAir(node.http, 'late', token);
  assert.equal((await connect(node.http, query, token)).first.error, 'cut_short');
  await next.end();
});

test('a page learns that its broadcast was ended before its own end arrived', async () => {
  const { token } = (await studio(cluster, 'short')).owner;
  const { first } = await onAir(node.http, 'short', token);
  await cluster.cli('broadcast', 'end', 'short');
  await recording(node, 'short');
  const again = await connect(node.http, `short&ending=${first.epoch}`, token);
  assert.equal(again.first.error, 'cut_short');
});

test('after a malformed message, the next session learns what is stored', async () => {
  const { token } = (await studio(cluster, 'rough')).owner;
  const link = await onAir(node.http, 'rough', token);
  link.socket.send(Buffer.of(9, 7));
  assert.equal((await link.last()).error, 'malformed');
  const { first } = await onAir(node.http, 'rough', token);
  assert.equal(first.stored_epoch, link.first.epoch);
  assert.ok(first.stored_ms >= link.answers.at(-2).stored_ms);
  await node.kill('SIGTERM');
  assert.equal(node.ended.code, 0, 'a node stops cleanly while a page broadcasts');
});
