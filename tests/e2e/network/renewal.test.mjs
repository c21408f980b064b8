// When `weir https` orders, and when it does not. Each test has a name of its own.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { certificateAt } from '../lib/acme.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, weir } from '../lib/cluster.mjs';
import { Authority, problem } from '../lib/authority.mjs';

let cluster;
let n1, n2, n3;
before(async () => {
  cluster = await Cluster.start('', undefined, 3, { https: true });
  [n1, n2, n3] = cluster.nodes;
});
after(() => cluster?.stop());

async function https(node, ...words) {
  const places = ['--config', node.config, '--dir', join(node.dir, 'acme')];
  const child = new Child(weir, ['https', ...words, ...places]);
  assert.equal((await child.ended).code, 0, child.out + child.err);
  return child.out;
}
const atOnce = (...words) => Promise.all(cluster.nodes.map((node) => https(node, ...words)));
const shownBy = (node) => certificateAt(node.ports.https, 'any.test');

test('three machines order one certificate, despite a challenge without a token', async () => {
  const ca = await Authority.start(n2, 'first');
  await atOnce('first.test', '--keep-names', ...ca.options);
  assert.equal(ca.issued, 1);
  for (const node of cluster.nodes) assert.equal((await shownBy(node)).issuer.CN, 'first');
});

test('they renew it once, with its names and at its authority', async () => {
  const ca = await Authority.start(n2, 'due');
  ca.validity = [-61, 29];
  await https(n1, 'Due.test.', 'other.test', ...ca.options);
  ca.validity = [0, 6];
  await atOnce('due.test', '--keep-names');
  assert.equal(ca.issued, 2);
  assert.equal((await shownBy(n3)).subjectaltname, 'DNS:due.test, DNS:other.test');
});

test('another authority, another name and --force each order again', async () => {
  const staging = await Authority.start(n2, 'trial');
  const real = await Authority.start(n2, 'real');
  await https(n1, 'real.test', ...staging.options);
  await https(n2, 'real.test', ...real.options);
  assert.match(await https(n1, 'real.test', '--keep-names'), /present certificate/);
  assert.equal((await shownBy(n1)).issuer.CN, 'real');
  await https(n1, 'real.test', 'more.test', ...real.options);
  const { modulus } = await shownBy(n1);
  await https(n1, 'real.test', '--force', ...real.options);
  assert.notEqual((await shownBy(n1)).modulus, modulus);
  assert.deepEqual([staging.issued, real.issued], [1, 3]);
});

test("an older version's certificate on one node suffices, unless it is from staging", async () => {
  for (const [name, issued] of Object.entries({ older: 1, staging: 2 })) {
    const ca = await Authority.start(n2, name);
    await https(n1, `${name}.test`, ...ca.options);
    // A running node could fetch the original from another one while the files change.
    await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
    const file = join(n3.dir, 'data/https/cert.pem');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^\w+: .*\n/gm, ''));
    for (const node of [n1, n2]) rmSync(join(node.dir, 'data/https/cert.pem'));
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await cluster.settled();
    await https(n2, `${name}.test`, ...ca.options);
    assert.equal(ca.issued, issued);
    assert.equal((await shownBy(n1)).issuer.CN, name);
  }
});

test('failures name their cause, and passing ones are retried', async () => {
  const ca = await Authority.start(n2, 'faults');
  const authorization = (status, challenge) => [
    200,
    { status, challenges: [{ type: 'http-01', ...challenge }] },
  ];
  const failures = [
    ['newOrder', problem(429, 'rateLimited', 'too many'), /limit .*: too many$/m],
    ['authorization', authorization('invalid', { error: { detail: 'no DNS' } }), /no DNS. Port 80/],
    ['authorization', authorization('pending', { token: '../x' }), /no usable challenge/],
    ['directory', [200, 'a page'], /not the directory/],
    ['chain', [200, 'a page'], /not the ordered certificate/],
  ];
  for (const [route, answer, message] of failures) {
    ca.faults = { [route]: [answer] };
    await assert.rejects(https(n1, 'faults.test', ...ca.options), message);
  }
  ca.faults = { newOrder: [problem(400, 'badNonce'), problem(503, 'serverInternal')] };
  assert.match(await https(n2, 'faults.test', ...ca.options), /new certificate/);
});

test('pages are offered only hosts that the certificate names', async () => {
  const ca = await Authority.start(n2, 'hosts');
  async function offered() {
    const { nodes } = await (await fetch(`${n1.inner}/api/nodes`)).json();
    return nodes.filter((node) => node.https !== null).length;
  }
  await https(n1, 'hosts.test', ...ca.options);
  assert.equal(await offered(), 0);
  await https(n1, 'hosts.test', '127.0.0.1', ...ca.options);
  assert.equal(await offered(), 3);
});

test('a stopped node causes no second order', async () => {
  const ca = await Authority.start(n2, 'stopped');
  await n3.kill('SIGTERM');
  for (const node of [n1, n2]) {
    await assert.rejects(
      https(node, 'stopped.test', '--keep-names', ...ca.options),
      /2 of 3 nodes/,
    );
  }
  assert.equal(ca.issued, 1);
});
