// The stage's WebSocket, against scripted nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { person, stage } from './states.mjs';

const sockets = [];
globalThis.location = new URL('https://a.example');
globalThis.fetch = async () => {
  const nodes = ['a', 'b'].map((name) => ({
    public: `https://${name}.example`,
    http: `${name}:1`,
  }));
  return new Response(JSON.stringify({ nodes, relays: [] }));
};
globalThis.WebSocket = class {
  static OPEN = 1;
  sent = [];
  constructor(url) {
    this.url = url;
    sockets.push(this);
  }
  send(text) {
    this.sent.push(JSON.parse(text));
  }
  close() {
    this.readyState = 3;
  }
  accept() {
    this.readyState = 1;
    this.onopen();
    this.say(stage(1, [person(1)]));
  }
  say(message) {
    this.onmessage({ data: JSON.stringify(message) });
  }
};
const { StageSocket, learn, pass } = await load(['stage/talk/socket', 'net/nodes', 'net/pass']);
await learn();

const hosts = () => sockets.map(({ url }) => new URL(url).hostname[0]).join('');

function connect(role = { as: 'speaker', key: 'secret' }) {
  const errors = [];
  const ignore = () => undefined;
  sockets.length = 0;
  const socket = new StageSocket('mara', role, {
    onState: ignore,
    onDescription: ignore,
    onFinalError: ({ error }) => errors.push(error),
  });
  const wait = (ms) => {
    for (let passed = 0; passed < ms; passed += 100) socket.tick(100);
  };
  sockets[0].accept();
  return { socket, errors, wait };
}

test('the key is in the first message and not in the URL', () => {
  const { socket } = connect();
  assert.equal(sockets[0].url, 'wss://a.example/api/stage?channel=mara');
  assert.deepEqual(sockets[0].sent, [{ type: 'hello', as: 'speaker', key: 'secret' }]);
  assert.equal(socket.connection.value, 'connected');
});

test('a node that answers pings is kept, and a silent one is left after 2.5 s', () => {
  const { socket, wait } = connect();
  for (let second = 0; second < 10; second++) {
    wait(1000);
    assert.deepEqual(sockets[0].sent.pop(), { type: 'ping' });
    sockets[0].say({ type: 'pong' });
  }
  wait(2400);
  assert.equal(socket.connection.value, 'connected');
  wait(200);
  assert.equal(socket.connection.value, 'reconnecting');
  assert.equal(hosts(), 'ab');
  sockets[1].accept();
  assert.equal(socket.connection.value, 'connected');
});

test('after a close or `unavailable`, the next node is tried, with growing pauses', () => {
  const { errors, wait } = connect();
  sockets[0].say({ type: 'error', error: 'unavailable', message: '' });
  for (let tick = 0; tick < 300; tick++) {
    wait(100);
    sockets.at(-1).onclose?.();
  }
  assert.match(hosts(), /^(ab){9,12}a?$/);
  assert.deepEqual(errors, []);
});

test('beside a node that hangs, the next is tried, and only the first to open says hello', () => {
  const { socket, wait } = connect();
  sockets[0].onclose();
  wait(4000);
  assert.equal(hosts(), 'aba');
  sockets[2].accept();
  assert.deepEqual([sockets[1].readyState, sockets[1].sent], [3, []]);
  assert.equal(socket.connection.value, 'connected');
  sockets[2].onclose();
  wait(1000);
  assert.equal(hosts(), 'ababa');
});

test('a final error ends the talk', () => {
  const { socket, errors, wait } = connect();
  sockets[0].say({ type: 'error', error: 'removed', message: '' });
  wait(10_000);
  assert.deepEqual([errors, socket.connection.value, hosts()], [['removed'], 'ended', 'a']);
});

test('a source of a suspended channel tries again after 30 s', () => {
  const { errors, wait } = connect({ as: 'source', key: 'secret', seat: 1 });
  sockets[0].say({ type: 'error', error: 'forbidden', message: '' });
  wait(29_900);
  assert.equal(hosts(), 'a');
  wait(100);
  assert.deepEqual([errors, hosts()], [[], 'ab']);
});

test('the host goes to another node only with a pass', () => {
  const { wait } = connect({ as: 'host' });
  sockets[0].onclose();
  wait(100);
  sockets[1].accept();
  pass.value = { pass: 'the pass' };
  sockets[1].onclose();
  wait(100);
  sockets[2].accept();
  assert.equal(hosts(), 'aab');
  assert.deepEqual(
    sockets.map(({ sent }) => sent[0].token),
    [undefined, undefined, 'the pass'],
  );
});
