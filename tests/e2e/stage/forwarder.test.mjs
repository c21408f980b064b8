// A node's forwarder, with the test as the room and as the browsers.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { IceAgent } from '../lib/whip/ice_agent.mjs';
import { callPairs } from './pairs_call.mjs';

let cluster, node, port;
let nRooms = 0;

before(async () => {
  cluster = await Cluster.start('', undefined, 1, { whip: true });
  [node] = cluster.nodes;
  port = node.ports.rtmps;
});
after(() => cluster?.stop());

/** Each list has the transports of a pair. The room repeats its call until the test ends. */
async function openRoom(t, ...transports) {
  const pairs = transports.map((pair) => pair.map((transport) => new IceAgent(port, transport)));
  const room = { room: ++nRooms, version: 1, pairs };
  const call = () => until('the call', () => callPairs(node, room));
  const reply = await call();
  const repeat = () => callPairs(node, room).catch((error) => t.diagnostic(error.message));
  const timer = setInterval(repeat, 1000);
  t.after(() => {
    clearInterval(timer);
    for (const agent of pairs.flat()) agent.close();
  });
  await Promise.all(pairs.flat().map((agent) => agent.connect()));
  return Object.assign(room, { call, reply, fallSilent: () => clearInterval(timer) });
}

const packet = () => Buffer.concat([Buffer.of(128), randomBytes(1199)]);

async function reaches(from, to) {
  const sent = packet();
  await until('the packet', () => {
    from.send(sent);
    return to.media.some((received) => received.equals(sent));
  });
}

test('packets pass unchanged between UDP and TCP', async (t) => {
  const room = await openRoom(t, ['udp', 'udp'], ['udp', 'tcp'], ['tcp', 'tcp']);
  const { candidates } = await room.call();
  assert.deepEqual(candidates, [`udp 127.0.0.1:${port}`, `tcp 127.0.0.1:${port}`]);
  for (const [left, right] of room.pairs) {
    await reaches(left, right);
    await reaches(right, left);
  }
  assert.equal(await node.metric('weir_stage_forwarded_stages'), 1);
  assert.equal(await node.metric('weir_stage_forwarded_pairs'), 3);
  await until('the figures', async () => {
    const bytes = await node.metric('weir_stage_forwarded_bytes_total');
    return bytes >= 6 * 1200 && (await node.metric('weir_whip_tcp_connections')) === 3;
  });
});

test('an omitted pair ends, and so does a stage without calls', async (t) => {
  const room = await openRoom(t, ['udp', 'tcp'], ['udp', 'udp'], ['udp', 'tcp']);
  const [staying, [removed, listener], [, connected]] = room.pairs;
  await reaches(removed, listener);
  Object.assign(room, { version: 2, pairs: [staying] });
  await room.call();
  await until('the end of the connection', () => connected.isClosed);
  const late = packet();
  removed.send(late);
  await reaches(...staying);
  assert.ok(!listener.media.some((received) => received.equals(late)));

  room.fallSilent();
  await until('the end of the lease', () => staying[1].isClosed);
  await until('no pairs', async () => (await node.metric('weir_stage_forwarded_pairs')) === 0);
});

test('a new process says so, and forwards again', async (t) => {
  const room = await openRoom(t, ['udp', 'udp']);
  const [, pid] = /whip_listening .*pid=(\d+)/.exec(readFileSync(node.log, 'utf8'));
  process.kill(Number(pid), 'SIGKILL');
  await until('a new process', async () => (await room.call()).process !== room.reply.process);
  await Promise.all(room.pairs[0].map((agent) => agent.connect()));
  await reaches(...room.pairs[0]);
  await reaches(...(await openRoom(t, ['tcp', 'tcp'])).pairs[0]);
});
