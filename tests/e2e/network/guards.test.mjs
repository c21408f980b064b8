// Idle connections and a lack of descriptors: nodes, encoders and the log keep working.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';

let cluster;
let rtmp; // n1's RTMP port, which differs from its cluster.node line
before(async () => {
  [rtmp] = await freePorts(1);
  const topics = ['chat', 'lifecycle', 'ledger', 'accounts', 'meta', 'orders', 'lines'].map(
    (t) => `log.topic = ${t} partitions=1`,
  );
  cluster = await Cluster.start(topics.join('\n'), undefined, 3, {
    prepare: (node) => {
      if (node.name === 'n1') appendFileSync(node.config, `listen.rtmp = 127.0.0.1:${rtmp}\n`);
    },
  });
});
after(() => cluster?.stop());

/** A connection that sends nothing. */
function idle(port) {
  return new Promise((done, fail) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.removeListener('error', fail);
      socket.on('error', () => {});
      done(socket);
    });
    socket.once('error', fail);
    socket.on('close', () => {
      socket.gone = true;
    });
    socket.resume();
  });
}

/** In small groups, because a listener's queue is finite. */
async function idleMany(port, n) {
  const all = [];
  while (all.length < n)
    all.push(...(await Promise.all(Array.from({ length: 50 }, () => idle(port)))));
  return all;
}

test('a node accepts encoders at listen.rtmp', async () => {
  (await idle(rtmp)).destroy();
  await assert.rejects(idle(cluster.nodes[0].ports.rtmp), /ECONNREFUSED/);
});

test('idle connections do not lock encoders out', async () => {
  const channel = await cluster.channel('busy');
  const node = cluster.nodes[1];
  const held = await idleMany(node.ports.rtmp, 1100);
  const { code, output } = await publish(`${node.rtmp}/${channel.key}`, 2).done;
  assert.equal(code, 0, output);
  assert.ok(held[0].gone, 'the oldest was closed');
  held.forEach((s) => s.destroy());
});

test('idle connections do not lock log clients out', async () => {
  const { broker } = cluster.nodes[1].ports;
  const held = await idleMany(broker, 1100);
  await cluster.run(
    cluster.nodes[1],
    'log',
    'produce',
    'orders',
    '--records',
    '1',
    '--size',
    '100',
  );
  assert.ok(held[0].gone, 'the oldest was closed');
  held.forEach((s) => s.destroy());
});

test('a line is stored whole, or refused whole with the limit', () => {
  const log = (args, input) =>
    spawnSync(weir, ['log', ...args, '--config', cluster.nodes[0].config], {
      input,
      encoding: 'utf8',
      maxBuffer: 1 << 26,
    });
  const { status, stderr } = log(
    ['produce', 'lines'],
    `first\n${'b'.repeat(2_000_000)}\n${'c'.repeat(1_048_576)}\nlast\n`,
  );
  assert.equal(status, 1, stderr);
  assert.match(stderr, /line 2 has 2000000 bytes: .* at most 1048576/);
  const stored = log(['consume', 'lines', '--partition', '0', '--format', 'json'])
    .stdout.trim()
    .split('\n')
    .map((l) => JSON.parse(l).value);
  assert.deepEqual(
    stored.map((v) => `${v[0]} ${v.length}`),
    ['f 5', 'c 1048576', 'l 4'],
  );
});

/** Sets the descriptor limit of a running process. */
const limit = (node, n) =>
  execFileSync('prlimit', ['--pid', String(node.process.pid), `--nofile=${n}:`]);

/** The lowest number without an open descriptor: with it as the limit, none is free. */
function firstFree(node) {
  const open = new Set(readdirSync(`/proc/${node.process.pid}/fd`).map(Number));
  let n = 0;
  while (open.has(n)) n++;
  return n;
}

test('a replica without descriptors uses the reserved ones, refuses records, and recovers', async () => {
  await cluster.cli('cluster', 'balance', '--wait'); // the leader must stay
  const leader = /^orders-0 +leader (n\d)/m.exec(
    await until('a complete cluster', () => cluster.cli('cluster', 'status')),
  )[1];
  const [node, writer] = [
    cluster.nodes.find((n) => n.name !== leader),
    cluster.nodes.find((n) => n.name === leader),
  ];
  const before = /Max open files\s+(\d+)/.exec(
    readFileSync(`/proc/${node.process.pid}/limits`, 'utf8'),
  )[1];
  limit(node, firstFree(node));
  // Appends are refused; whether the replica also fails depends on what the node closes meanwhile.
  const failed =
    /(replica_failed topic=orders|log_append_rejected .*orders-0") .*too many open files/i;
  for (let i = 0; i < 20 && !failed.test(readFileSync(node.log, 'utf8')); i++) {
    await cluster.run(writer, 'log', 'produce', 'orders', '--records', '20', '--size', '1000000');
  }
  assert.match(readFileSync(node.log, 'utf8'), failed);
  limit(node, before);
  await until('all replicas are equal', () => cluster.run(writer, 'log', 'verify', 'orders'));
});
