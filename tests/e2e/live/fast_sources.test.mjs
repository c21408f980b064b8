// A source that is faster than real time waits for the disk, and is recorded whole.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import WebSocket from 'ws';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { FILM_SECONDS, FPS, makeFilm, sendFilm } from '../lib/faults/encoder.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { probe, recording } from '../lib/media.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { Camera, footage, FRAME_RATE } from '../pull/camera.mjs';
import { ffmpeg } from '../uploads/upload.mjs';

const CONFIG = `${SMALL}media.ladder = none\nmedia.grace_ms = 5000\npull.hosts = 127.0.0.1\n`;
const LOOPS = 20;
const SECONDS = LOOPS * FILM_SECONDS;
const SEGMENTS = SECONDS / 2;
const UNRECORDED_SEGMENTS = 15;
const FLV_VIDEO = 9;
const BATCH_PAUSE_MS = 200;

function sendRtmp({ node, channel, film }) {
  const child = sendFilm(film, `${node.rtmp}/${channel.key}`, {
    speed: 1000,
    repeats: LOOPS - 1,
    patienceS: 120,
  });
  return { frames: SECONDS * FPS, end: () => child.ended };
}

/** The film's video tags as messages of the web app, without the tag that ends the sequence. */
function* piecesOf(film, loop) {
  const flv = readFileSync(film);
  for (let at = 13; at < flv.length; at += 15 + flv.readUIntBE(at + 1, 3)) {
    const body = flv.subarray(at + 11, at + 11 + flv.readUIntBE(at + 1, 3));
    if (flv[at] !== FLV_VIDEO || body[1] === 2) continue;
    const head = Buffer.of(FLV_VIDEO, 0, 0, 0, 0, 0);
    head.writeUInt32LE(loop * FILM_SECONDS * 1000 + flv.readUIntBE(at + 4, 3), 2);
    yield Buffer.concat([head, body]);
  }
}

async function sendWebSocket({ node, channel, film, name }) {
  const url = `${node.http.replace('http', 'ws')}/api/publish?channel=${name}`;
  const socket = new WebSocket(url, 'weir.publish.v1');
  const closed = once(socket, 'close');
  await once(socket, 'open');
  socket.send(Buffer.from(`\x01${channel.owner.token}`));
  await once(socket, 'message');
  for (let loop = 0; loop < LOOPS; loop++) {
    for (const piece of piecesOf(film, loop)) socket.send(piece);
  }
  socket.send(Buffer.of(2));
  return { frames: SECONDS * FPS, end: () => closed };
}

const stateOf = async (channel) => (await channel.must('GET', '/pull')).source.state;

async function sendRtsp({ channel }) {
  const frames = SECONDS * FRAME_RATE;
  const editPacket = (packet) => {
    camera.isFrozen = packet.n === frames - 1;
    return [packet];
  };
  const camera = await Camera.start(footage(2), { editPacket });
  await channel.must('PUT', '/pull', { address: camera.url });
  await once(camera.server, 'connection');
  camera.server.close(); // a second connection would repeat the film
  // A source waits for its turn like a backup, which keeps only its newest frames.
  const startedMs = Date.now();
  await until('the turn', async () => (await stateOf(channel)) === 'live');
  const early = Math.ceil(((Date.now() - startedMs) * FRAME_RATE) / 1000);
  camera.clock = 1000;
  const end = async () => {
    camera.sockets.forEach((socket) => socket.end());
    await until('the last frames', async () => (await stateOf(channel)) !== 'live');
    await channel.must('DELETE', '/pull');
  };
  return { frames, early, end };
}

async function published(node, name) {
  return (await mediaPlaylist(node, `/hls/${name}/source.m3u8`)).last;
}

const SENDERS = { rtmp: sendRtmp, websocket: sendWebSocket, rtsp: sendRtsp };

test('RTMP, the WebSocket and RTSP wait for a hanging disk, and lose no frame', async (t) => {
  let disk;
  const cluster = await Cluster.startPlain(CONFIG, undefined, 1, {
    prepare({ dir }) {
      disk = Disk.make(join(dir, 'disk'), join(dir, 'data/store'), 256);
    },
  });
  t.after(() => {
    disk.thaw();
    return cluster.stop(() => disk.close());
  });
  const [node] = cluster.nodes;
  const film = makeFilm(join(cluster.dir, 'film.flv'), { size: '160x90' });
  const channels = [];
  for (const name of Object.keys(SENDERS)) {
    channels.push({ node, film, name, channel: await studio(cluster, name) });
  }

  disk.freeze();
  const sources = await Promise.all(channels.map((one) => SENDERS[one.name](one)));
  for (const { name } of channels) {
    await until(
      `video of ${name}`,
      async () => (await published(node, name)) >= UNRECORDED_SEGMENTS,
    );
  }
  await sleep(3000); // a source that nothing holds sends the rest
  for (const { name } of channels) {
    const segments = await published(node, name);
    assert.ok(segments < SEGMENTS / 2, `${name} has sent ${segments} segments`);
  }

  disk.thaw();
  await Promise.all(sources.map(({ end }) => end()));
  for (const [i, { name, channel }] of channels.entries()) {
    const { broadcast, of } = await recording(node, name);
    assert.deepEqual((await channel.timeline(broadcast)).gaps, [], name);
    const { frames, early = 0 } = sources[i];
    const lost = frames - (await probe(node.http + of('source'))).video.times.length;
    assert.ok(lost >= 0 && lost <= early, `${name} lacks ${lost} frames`);
  }
});

/** Passes on what the encoder has sent after a pause, so that the node reads all of it at once. */
async function batchingProxy(t, url) {
  const { port, hostname } = new URL(url);
  const server = createServer((encoder) => {
    const node = connect(Number(port), hostname);
    const uncork = setTimeout(() => node.uncork(), BATCH_PAUSE_MS);
    encoder.on('data', () => {
      if (!node.writableCorked) node.cork();
      uncork.refresh();
    });
    encoder.pipe(node).pipe(encoder);
    for (const socket of [encoder, node]) socket.on('error', () => socket.destroy());
  });
  await once(server.listen(0, hostname), 'listening');
  t.after(() => server.close());
  return url.replace(`:${port}`, `:${server.address().port}`);
}

test('minutes of video that arrive before the worker starts are recorded whole', async (t) => {
  const cluster = await Cluster.startPlain(CONFIG, undefined, 1);
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  await ffmpeg(
    `-f lavfi -i color=size=16x16:rate=1 -t ${SECONDS} -c:v libx264 -g 2 -bf 0 tiny.flv`,
    cluster.dir,
  );
  const { key } = await studio(cluster, 'tiny');

  const url = `${await batchingProxy(t, node.rtmp)}/${key}`;
  await sendFilm(join(cluster.dir, 'tiny.flv'), url, { speed: 0, repeats: 0, patienceS: 120 })
    .ended;

  const { of } = await recording(node, 'tiny');
  assert.equal((await probe(node.http + of('source'))).video.times.length, SECONDS);
});
