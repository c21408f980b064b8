// The library's example `copy`, on real nodes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { top, until, weir } from '../lib/cluster.mjs';
import { kcat } from '../lib/kafka.mjs';
import { format3Program } from '../lib/released.mjs';
import { Client, createTopic, GROUP, startLog, TRANSACTION } from './client.mjs';

const PROGRAM = join(top, 'build/example_copy');
const LAYERS = ['clients/log', 'net', 'log', 'proto', 'config', 'base'];
const PACKAGES = 'libuv libprotobuf-c libsodium openssl zlib snappy liblz4 libzstd'.split(' ');

before(() => {
  const layers = LAYERS.map((name) => `build/${name}/libweir_${name.replace('/', '_')}.a`);
  const flags = `${execFileSync('pkg-config', ['--libs', ...PACKAGES])}`.trim().split(/\s+/);
  const source = 'clients/log/library/example/copy.c';
  execFileSync('cc', ['-I.', '-o', PROGRAM, source, ...layers, ...flags], { cwd: top });
});

function copy(cluster, name) {
  const files = ['ca', 'cert', 'key'].map((what) => cluster.pem(what, 'client'));
  const broker = `127.0.0.1:${cluster.nodes[0].ports.broker}`;
  return new Child(PROGRAM, [broker, cluster.secret, name, 'in', 'out', ...files]);
}

test('each record is copied once, while copiers and coordinators are killed', async (t) => {
  const cluster = await startLog([], { shards: 2 });
  t.after(() => cluster.stop());
  const client = new Client(cluster);
  await createTopic(cluster, 'in', 4);
  await createTopic(cluster, 'out', 2);
  const names = ['first', 'second'];
  const copiers = names.map((name) => copy(cluster, name));
  const sent = [];
  const victims = [undefined, [TRANSACTION, 'first'], undefined, [GROUP, 'out'], undefined];
  for (const [round, victim] of victims.entries()) {
    const values = Array.from({ length: 5000 }, (_, i) => `${round}-${i}`);
    const node = victim && client.nodeOf(await client.coordinator(...victim));
    const end = await client.end('out', 0, 0);
    const lines = values.map((value) => `${value}:${value}\n`).join('');
    const writing = kcat(cluster, ['-P', '-t', 'in', '-K:', '-Xenable.idempotence=true'], lines);
    await until('copies', async () => (await client.end('out', 0, 0)) > end, 60_000, 5);
    copiers[round % 2].kill();
    await node?.kill();
    node?.start();
    copiers[round % 2] = copy(cluster, names[round % 2]);
    await writing;
    sent.push(...values);
  }
  const group = async () => JSON.parse(await cluster.cli('log', 'groups', 'out', '--json'));
  const copied = async () => (await group()).partitions.reduce((n, p) => n + p.committed, 0);
  await until('the offsets', async () => (await copied()) === sent.length);
  assert.deepEqual(await client.settled('out', 2), sent.sort());
  copiers.forEach((copier) => copier.kill());
});

test('a compressed backlog is copied, and a record that is too large ends it', async (t) => {
  const cluster = await startLog([]);
  t.after(() => cluster.stop());
  await createTopic(cluster, 'in');
  await createTopic(cluster, 'out');
  const options = ['-P', '-t', 'in', '-z', 'zstd', '-Xmessage.max.bytes=3000000'];
  const write = (bytes, n) => kcat(cluster, options, `${'x'.repeat(bytes)}\n`.repeat(n));
  await write(500_000, 160);
  const copier = copy(cluster, 'only');
  t.after(() => copier.kill());
  const group = async () => JSON.parse(await cluster.cli('log', 'groups', 'out', '--json'));
  const client = new Client(cluster);
  await until('copies', async () => (await client.end('out')) > 0);
  await until('the offset', async () => (await group()).partitions[0]?.committed === 160);
  await write(2_000_000, 1);
  assert.equal((await copier.ended).code, 1);
  assert.match(copier.err, /a record for out failed/);
});

test('a coordinator of 0.3, and one beside such a node, name the version', async (t) => {
  const prepare = (node) => Object.assign(node, { program: format3Program() });
  const cluster = await startLog([], { prepare });
  t.after(() => cluster.stop());
  await createTopic(cluster, 'in');
  const assertRefused = async () => {
    const copier = copy(cluster, 'early');
    assert.equal((await copier.ended).code, 1);
    assert.match(copier.err, /transactions need 0\.4 on all nodes of the log \(unsupported/);
    assert.equal(await cluster.cli('log', 'transactions'), '');
  };
  await assertRefused();
  for (const node of cluster.nodes) await node.kill('SIGTERM');
  for (const node of cluster.nodes.slice(0, 2)) Object.assign(node, { program: weir }).start();
  await assertRefused();
});
