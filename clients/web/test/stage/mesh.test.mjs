// A page's pairs follow the node's state. The browser is scripted.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { NODE, pair, person, stage } from './states.mjs';

const SDP = readFileSync(new URL('golden/chromium-offer.sdp', import.meta.url), 'utf8');
const connections = [];
const players = [];

class Sender {
  encoding = {};
  setStreams() {}
  async replaceTrack(track) {
    this.track = track;
  }
  getParameters() {
    return { encodings: [{ ...this.encoding }] };
  }
  async setParameters({ encodings }) {
    [this.encoding] = encodings;
  }
}

globalThis.RTCPeerConnection = class {
  transceivers = [];
  stats = [];
  constructor({ iceServers = [] }) {
    if (iceServers.some(({ urls }) => !urls.startsWith('turn'))) throw new SyntaxError();
    connections.push(this);
  }
  addTransceiver = () => this.transceivers.push({ sender: new Sender() });
  getTransceivers = () => this.transceivers;
  getReceivers = () => [];
  getStats = async () => this.stats;
  setLocalDescription = async () => (this.localDescription = { sdp: SDP });
  async setRemoteDescription(description) {
    this.remoteDescription = description;
    while (this.transceivers.length < 2) this.addTransceiver();
    this.ontrack({ streams: [new MediaStream()] });
  }
  become(state) {
    this.connectionState = this.iceConnectionState = state;
  }
  close = () => this.become('closed');
};
globalThis.MediaStream = class {
  getAudioTracks = () => [];
};
globalThis.Audio = class {
  constructor() {
    players.push(this);
  }
  async play() {
    if (this.refusal) throw this.refusal;
  }
};
const { Mesh } = await load('stage/talk/mesh');

const PEOPLE = [person(0, 'on_air', { mixes: true }), person(1), person(2)];
const CAMERA = { getSettings: () => ({ width: 1280, height: 720 }) };

/** The mesh of speaker 1. Each pair has got its peer's description. */
async function start(pairs) {
  const sent = [];
  const mesh = new Mesh((message) => sent.push(message));
  const wait = async (ms) => {
    for (let passed = 0; passed < ms; passed += 100) {
      await new Promise(setImmediate);
      mesh.tick(100);
    }
  };
  connections.length = players.length = 0;
  mesh.setLocal({ video: CAMERA });
  mesh.setState(stage(1, PEOPLE, pairs));
  await wait(100);
  for (const { id } of pairs) mesh.takeDescription(id, SDP);
  await wait(100);
  const restarts = () => sent.filter(({ type }) => type === 'restart').map(({ pair }) => pair);
  return { mesh, sent, wait, restarts };
}

test('each pair is described once, and no candidate passes in either direction', async () => {
  const pairs = [pair('a', 0), pair('b', 2, true)];
  const { mesh, sent, wait } = await start(pairs);
  mesh.setState(stage(1, PEOPLE, pairs));
  mesh.takeDescription('a', SDP);
  mesh.takeDescription('unknown', SDP);
  await wait(100);
  assert.deepEqual(
    sent.map(({ pair }) => pair),
    ['b', 'a'],
  );
  assert.ok(sent.every(({ sdp, password }) => password && !sdp.includes('candidate')));
  const remote = connections.map(({ remoteDescription }) => remoteDescription);
  assert.deepEqual(
    remote.map(({ type }) => type),
    ['offer', 'answer'],
  );
  for (const line of remote.flatMap(({ sdp }) => sdp.match(/a=candidate.*/g))) {
    assert.ok(line.includes(NODE.host));
  }
});

test('a missing pair is closed, and its person keeps the stream until the next', async () => {
  const { mesh, wait } = await start([pair('a', 0)]);
  const host = mesh.peers.value.get(0);
  assert.equal(host.link.value, 'connecting');
  connections[0].become('connected');
  await wait(100);
  const stream = host.stream.value;
  mesh.setState(stage(1, PEOPLE, [pair('c', 0)]));
  mesh.takeDescription('c', SDP);
  await wait(100);
  assert.deepEqual([connections[0].connectionState, host.link.value], ['closed', 'away']);
  assert.ok(stream && host.stream.value === stream);
  connections[1].become('connected');
  await wait(100);
  assert.equal(host.link.value, 'connected');
  assert.notEqual(host.stream.value, stream);
});

test('muting, going backstage and removal silence a person with the state itself', async () => {
  const { mesh, wait } = await start([pair('b', 2)]);
  const [, player] = players;
  const show = (...others) => mesh.setState(stage(1, [person(1), ...others], [pair('b', 2)]));
  connections[0].become('connected');
  await wait(100);
  for (const silent of [person(2, 'backstage'), person(2, 'on_air', { muted: true })]) {
    show(person(2));
    assert.equal(player.muted, false);
    show(silent);
    assert.equal(player.muted, true);
  }
  show(person(2));
  mesh.silence();
  assert.equal(player.muted, true);
  assert.ok(player.srcObject);
  show();
  assert.deepEqual([player.srcObject, mesh.peers.value.size], [null, 0]);
});

test('a person has video while frames arrive from a camera, and for 15 s away', async () => {
  const { mesh, wait } = await start([pair('b', 2)]);
  const { hasVideo } = mesh.peers.value.get(2);
  let framesDecoded = 0;
  const show = async (more, pairs, ms) => {
    mesh.setState(stage(1, [person(1), person(2, 'on_air', more)], pairs));
    connections[0].stats = [{ type: 'inbound-rtp', kind: 'video', framesDecoded: ++framesDecoded }];
    await wait(ms);
    return hasVideo.value;
  };
  connections[0].become('connected');
  assert.equal(await show({}, [pair('b', 2)], 1000), true);
  assert.equal(await show({ camera: false }, [pair('b', 2)], 1000), false);
  assert.equal(await show({}, [pair('b', 2)], 4000), false);
  assert.equal(await show({}, [pair('b', 2)], 1000), true);
  assert.equal(await show({ connected: false, camera: false }, [], 14_000), true);
  assert.equal(await show({ connected: false, camera: false }, [], 1000), false);
});

test('audio that the browser blocks is reported until it plays', async () => {
  const { mesh, wait } = await start([pair('a', 0)]);
  players[0].refusal = { name: 'NotAllowedError' };
  connections[0].become('connected');
  await wait(200);
  assert.equal(mesh.isAudioBlocked.value, true);
  players[0].refusal = undefined;
  mesh.peers.value.get(0).play();
  await wait(200);
  assert.equal(mesh.isAudioBlocked.value, false);
});

test('a mixer and a source get full size, and others get 180 lines', async () => {
  await start([pair('a', 0), pair('b', 2), pair('s', -1)]);
  const videos = connections.map(({ transceivers }) => transceivers[1]);
  assert.deepEqual(
    videos.map(({ direction, sender }) => [direction, sender.encoding.scaleResolutionDownBy]),
    [
      ['sendrecv', 1],
      ['sendrecv', 4],
      ['sendonly', 1],
    ],
  );
  assert.ok(videos.every(({ sender }) => sender.track === CAMERA));
});

test('a congested pair stops its video, and the others keep theirs', async () => {
  const { mesh, wait } = await start([pair('a', 0), pair('b', 2)]);
  for (const connection of connections) connection.become('connected');
  connections[1].stats = [{ type: 'remote-inbound-rtp', kind: 'video', fractionLost: 0.5 }];
  await wait(4000);
  assert.deepEqual(
    connections.map(({ transceivers }) => transceivers[1].sender.encoding.active),
    [true, false],
  );
  assert.equal(mesh.holdsVideoBack.value, true);
  mesh.setLocal({});
  await wait(100);
  assert.equal(mesh.holdsVideoBack.value, false);
  await wait(30_000);
  assert.equal(connections[1].transceivers[1].sender.encoding.active, true);
});

test('the port is named after 4 s without an answer, until a pair reaches the node', async () => {
  const { mesh, wait, restarts } = await start([pair('a', 0)]);
  await wait(3500);
  assert.equal(mesh.closedPort.value, undefined);
  await wait(600);
  assert.deepEqual(mesh.closedPort.value, NODE);
  await wait(6000);
  assert.deepEqual(restarts(), ['a']);
  mesh.setState(stage(1, PEOPLE, [pair('c', 0)]));
  await wait(100);
  assert.deepEqual(mesh.closedPort.value, NODE);
  connections[1].iceConnectionState = 'connected';
  await wait(100);
  assert.equal(mesh.closedPort.value, undefined);
});

test('a person who does not connect within 4 s, though this page does, is cut off', async () => {
  const { mesh, wait } = await start([pair('b', 2)]);
  const { isCutOff } = mesh.peers.value.get(2);
  await wait(6000);
  connections[0].iceConnectionState = 'connected';
  await wait(3500);
  assert.equal(isCutOff.value, false);
  await wait(600);
  assert.equal(isCutOff.value, true);
  connections[0].become('connected');
  await wait(100);
  assert.equal(isCutOff.value, false);
});

test('a short interruption is waited out, and a long one restarts only that pair', async () => {
  const { wait, restarts } = await start([pair('a', 0), pair('b', 2)]);
  for (const connection of connections) connection.become('connected');
  await wait(5000);
  connections[0].become('disconnected');
  await wait(1000);
  connections[0].become('connected');
  connections[1].become('disconnected');
  await wait(4000);
  assert.deepEqual(restarts(), ['b']);
  await wait(3000);
  assert.deepEqual(restarts(), ['b', 'b']);
});

test('a TURN server that the browser refuses leaves the direct path', async () => {
  const { mesh } = await start([]);
  mesh.setState({ ...stage(1, PEOPLE, [pair('a', 0)]), ice_servers: [{ urls: 'wrong' }] });
  assert.equal(connections.length, 1);
});

test('an unusable description never reaches the browser, and restarts its pair', async () => {
  const { mesh, wait, restarts } = await start([]);
  mesh.setState(stage(1, PEOPLE, [pair('a', 0)]));
  mesh.takeDescription('a', 'v=0');
  await wait(3000);
  assert.deepEqual([connections[0].remoteDescription, restarts()], [undefined, ['a']]);
});
