// Limits per address behind relays. Loopback has no limits, so this file adds other addresses to
// its own network namespace.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';

// A connection to an address of this machine also comes from that address.
const CHILD = '192.0.2.1';
const [ANN, BOB] = ['192.0.2.2', '192.0.2.3'];
const CONNECTIONS = 2;
const LIMITS = `limits.http_per_address = ${CONNECTIONS}\nlimits.chat_per_address = 1`;
const ROOM = 'pier';
let cluster, node, parent, child, owner;

before(async () => {
  assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'needs its own network namespace');
  for (const address of [CHILD, ANN, BOB]) {
    execFileSync('ip', ['address', 'add', `${address}/32`, 'dev', 'lo']);
  }
  cluster = await Cluster.start(`${LIMITS}\n${UNCHECKED}`, undefined, 1, {
    plain: 'it has one node',
    prepare: ({ config, ports }) => appendFileSync(config, `listen.http = 0.0.0.0:${ports.http}\n`),
  });
  [node] = cluster.nodes;
  ({ owner } = await cluster.channel(ROOM));
  parent = await Relay.start(cluster, { region: 'above', address: CHILD, config: LIMITS });
});
after(() => cluster?.stop());

function isAnswered(socket) {
  return new Promise((done) => {
    socket.once('data', () => done(true)).once('close', () => done(false));
    if (socket.destroyed) done(false);
    socket.write('HEAD /healthz HTTP/1.1\r\nHost: any\r\n\r\n');
  });
}

/** Whether the server keeps more connections of that address than its limit. */
async function isExempt(server, localAddress) {
  const at = { host: '127.0.0.1', port: server.ports.http, localAddress };
  const sockets = [];
  while (sockets.length <= CONNECTIONS) {
    sockets.push(connect(at).on('error', () => {}));
    assert.ok(await isAnswered(sockets.at(-1)));
  }
  const answered = await Promise.all(sockets.map(isAnswered));
  for (const socket of sockets) socket.destroy();
  return answered.every(Boolean);
}

test('a node and a parent lift their limits for the address of a relay only', async () => {
  for (const server of [node, parent]) assert.equal(await isExempt(server, CHILD), false);
  child = await Relay.start(cluster, {
    region: 'below',
    upstreamRegion: 'above',
    cluster: [`http://${CHILD}:${node.ports.http}`],
    config: LIMITS,
  });
  assert.ok(await isExempt(node, CHILD));
  await until('a request with a ticket', async () => {
    await (await child.fetch(`/hls/${ROOM}/source.m3u8`)).text();
    return isExempt(parent, CHILD);
  });
  for (const server of [node, parent, child]) assert.equal(await isExempt(server, ANN), false);
});

test("a relay limits a viewer's chat connections, and a node not a relay's", async () => {
  await until('two viewers who are logged in, and a refusal', async () => {
    const chats = [];
    const open = async (localAddress, token) => {
      chats.push(await Chat.open(child.ws, { token, tls: { localAddress } }));
    };
    try {
      await open(ANN, owner.token);
      await open(BOB, owner.token);
      await assert.rejects(open(ANN));
      return chats.every((chat) => chat.code === undefined);
    } finally {
      for (const chat of chats) chat.close();
    }
  });
});

/** Fails to log in, and returns the node's counts of failures for that address. */
async function failToLogIn(relay, localAddress) {
  const headers = { 'X-Forwarded-For': '192.0.2.99', 'X-Weir-Relay-For': '192.0.2.99' };
  const options = { method: 'POST', agent: false, localAddress, headers };
  const body = JSON.stringify({ name: ROOM, password: 'mistyped' });
  const [answer] = await once(request(`${relay.inner}/api/login`, options).end(body), 'response');
  assert.equal(answer.resume().statusCode, 401);
  const line = new RegExp(`port=login peer=${localAddress}\\b.* failures=(\\d+)`, 'g');
  return [...readFileSync(node.log, 'utf8').matchAll(line)].map(([, n]) => Number(n));
}

test("a node counts failed log-ins for the viewer's address, also behind nginx", async () => {
  const proxied = await Relay.start(cluster, { https: true, cluster: [node.public] });
  await until('a first failure', async () => (await failToLogIn(child, ANN)).length > 0);
  const [first] = await until('a failure of another viewer', async () => {
    const counts = await failToLogIn(proxied, BOB);
    return counts.length > 0 && counts;
  });
  assert.equal(first, 1);
  await until('a second failure', async () => (await failToLogIn(child, BOB)).includes(2));
});

test('a request with a body lifts the limit only with the cluster secret', async () => {
  async function post(localAddress, headers) {
    const options = { method: 'POST', agent: false, localAddress, headers };
    const asking = request(`${node.inner}/api/admin/users`, options).end('{}');
    (await once(asking, 'response'))[0].resume();
  }
  await post(ANN, { Authorization: 'Bearer invented' });
  assert.equal(await isExempt(node, ANN), false);
  await post(BOB, { 'X-Weir-Secret': cluster.secret });
  assert.ok(await isExempt(node, BOB));
});

test('a token hides no address of a chat connection', async (t) => {
  async function open(viewer) {
    const headers = { 'X-Weir-Relay': child.token, 'X-Weir-Relay-For': viewer };
    const tls = { localAddress: ANN, headers };
    const chat = await Chat.open(`ws://127.0.0.1:${node.ports.http}/chat`, { tls });
    t.after(() => chat.close());
    return chat;
  }
  await until('a connection', () => open('192.0.2.98'));
  await assert.rejects(open('192.0.2.99'));
});

test('the address of a revoked relay has its limits again', async () => {
  await child.revoke();
  for (const server of [node, parent]) {
    await until(`the limit at ${server.name}`, async () => !(await isExempt(server, CHILD)));
  }
});
