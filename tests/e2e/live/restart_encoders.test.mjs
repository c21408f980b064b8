// A node that stops tells each kind of encoder, and their broadcasts stay open.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import WebSocket from 'ws';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { makeFilm } from '../lib/faults/encoder.mjs';
import { liveReady } from '../lib/hls.mjs';
import { send } from '../lib/inputs.mjs';
import { SMALL } from '../lib/recording.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../lib/whip/senders.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { Source } from '../pull/sources.mjs';
import { EnhancedEncoder } from './enhanced_encoder.mjs';

const CONFIG = `${SMALL}media.ladder = none\nmedia.grace_ms = 120000\npull.hosts = 127.0.0.1`;
let cluster, node, film;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { srt: true, whip: true, direct: 'ports' });
  [node] = cluster.nodes;
  film = makeFilm(join(cluster.dir, 'film.mp4'));
});
after(async () => {
  closeWhipLibrary();
  await cluster?.stop();
});

const logOf = ({ log }) => readFileSync(log, 'utf8');

async function restart(which, meanwhile = () => {}) {
  await Promise.all([which.kill('SIGTERM'), meanwhile()]);
  assert.doesNotMatch(logOf(which), /handover_incomplete/);
  which.start();
  await cluster.settled();
}

async function assertOneLiveBroadcast(channel) {
  const { broadcasts } = await cluster.admin('GET', `/api/channels/${channel}/broadcasts`);
  assert.deepEqual(
    broadcasts.map(({ live }) => live),
    [true],
  );
}

test('WHIP and SRT are closed, even if their processes are slow', async (t) => {
  const [whip, srt] = [await cluster.channel('by_whip'), await cluster.channel('by_srt')];
  const sender = await WhipSender.start(await loadFilm(film), `${node.http}/whip`, whip.key);
  t.after(() => sender.close());
  const holder = cluster.nodes.find((n) => logOf(n).includes('publish_started channel=by_whip'));
  const caller = send(film, `${holder.srt}?streamid=${srt.key}`);
  for (const { name } of [whip, srt]) await until(name, () => liveReady(node, name));
  const states = [];
  sender.peer.onStateChange((state) => states.push(state));
  const pids = [...logOf(holder).matchAll(/(?:whip|srt)_listening .*pid=(\d+)/g)];
  const signal = (name) => pids.forEach(([, pid]) => process.kill(Number(pid), name));

  signal('SIGSTOP');
  await restart(holder, async () => {
    await until('the handover', () => logOf(holder).includes('encoder_handed_over'));
    assert.match(await (await holder.fetch('/readyz')).text(), /stopping/);
    await sleep(1000);
    signal('SIGCONT');
  });
  assert.equal(await until('its end', () => states[0]), 'disconnected');
  await caller.ended;
  for (const { name } of [whip, srt]) await assertOneLiveBroadcast(name);
});

test('an Enhanced RTMP encoder is sent to another node, and its goodbye ends nothing', async () => {
  const { name, key } = await cluster.channel('enhanced');
  const first = new EnhancedEncoder(node.rtmp, key);
  await first.receives(/Publish\.Start/);
  await restart(node, async () => {
    const [, url] = await first.receives(/Connect\.ReconnectRequest.*tcUrl...(rtmp:.*?live)/s);
    assert.ok(
      cluster.nodes.slice(1).some(({ rtmp }) => rtmp === url),
      url,
    );
    first.unpublish();
    await new EnhancedEncoder(url, key).receives(/Publish\.Start/);
  });
  assert.doesNotMatch(logOf(node), /reason="unpublished"/);
  await assertOneLiveBroadcast(name);
});

test('the browser studio is told to try again', async () => {
  const { name } = await cluster.channel('browser');
  const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, {
    scopes: ['channel'],
  });
  const url = `${node.http.replace('http', 'ws')}/api/publish?channel=${name}`;
  const socket = new WebSocket(url, 'weir.publish.v1');
  const messages = [];
  socket.on('message', (text) => messages.push(JSON.parse(text)));
  await once(socket, 'open');
  socket.send(Buffer.from(`\x01${token}`));
  await until('its session', () => messages[0]?.type === 'progress');
  await restart(node);
  assert.equal(messages.at(-1).error, 'unavailable');
  assert.match(messages.at(-1).message, /restarting/);
});

test('another home continues a pulled source', async () => {
  const source = await Source.set(cluster, (await Camera.start(footage(1))).url);
  await source.becomes('live');
  await source.grows(1);
  const hasPulled = (n) => logOf(n).includes(`publish_started channel=${source.name}`);
  const holder = cluster.nodes.find(hasPulled);
  await holder.kill('SIGTERM');
  assert.doesNotMatch(logOf(holder), /handover_incomplete/);
  source.node = cluster.nodes.find((other) => other !== holder);
  await source.becomes('live');
  await source.grows(1);
  assert.equal((await source.broadcasts()).length, 1);
});
