// What a node and its commands do with input that is too long, odd, or keeps coming.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';

let cluster, node, owner;
before(async () => {
  const options = { plain: 'it writes raw requests', direct: 'it uses internal paths' };
  cluster = await Cluster.start('limits.http_mib = 16', undefined, 1, options);
  [node] = cluster.nodes;
  ({ owner } = await cluster.channel('alice'));
});
after(() => cluster?.stop());

test("unfinished reports of backups count for the node's memory", async (t) => {
  const bytes = 256 << 10;
  const start =
    `PUT /internal/backups/1 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${owner.token}\r\n` +
    `Content-Length: ${bytes}\r\n\r\n${' '.repeat(bytes - 1)}`;
  const sockets = Array.from({ length: 80 }, () => connect(new URL(node.inner).port, '127.0.0.1'));
  t.after(() => sockets.forEach((socket) => socket.destroy()));
  for (const socket of sockets) socket.on('error', () => undefined).write(start);
  await until('closed connections', () => node.logTail(50).includes('http_memory_full'));
});

test('a long method of HTTP/2 is refused', async (t) => {
  const session = connectHttp2(node.inner);
  t.after(() => session.destroy());
  const request = session.request({ ':method': 'GET'.repeat(8), ':path': '/api/site' });
  const [headers] = await once(request.end(), 'response');
  assert.equal(headers[':status'], 400);
});

test('weir https refuses a long name', async () => {
  const options = ['--acme', node.inner, '--dir', `${cluster.dir}/acme`];
  await assert.rejects(cluster.run(node, 'https', 'a'.repeat(256), ...options), /NAME: too long/);
});

test('answers have escapes for the direction marks of stored texts', async () => {
  await cluster.admin('POST', '/api/channels/alice', { title: 'a\u200fب…' });
  for (const path of ['/api/channels/alice', '/api/channels']) {
    assert.match(await (await node.get(path)).text(), /"a\\u200fب…"/, path);
  }
});

/** Runs the command through a proxy that makes a token after each of its first `times` lists. */
async function revokeAllWhileTokensAppear(t, times) {
  let left = times;
  const proxy = createServer(async ({ method, url }, response) => {
    const answer = await cluster.admin(method, url);
    if (url.endsWith('/tokens') && left-- > 0) await cluster.admin('POST', url, {});
    response.end(JSON.stringify(answer));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  const config = `${node.config}.proxied`;
  const text = readFileSync(node.config, 'utf8');
  writeFileSync(
    config,
    text.replaceAll(new URL(node.inner).host, `127.0.0.1:${proxy.address().port}`),
  );
  return cluster.run({ config }, 'user', 'revoke', 'alice', 'all');
}

test('revoking all also ends the tokens that are made meanwhile, or fails', async (t) => {
  await assert.rejects(revokeAllWhileTokensAppear(t, Infinity), /somebody keeps logging in/);
  await revokeAllWhileTokensAppear(t, 2);
  assert.deepEqual((await cluster.admin('GET', '/api/admin/users/alice/tokens')).tokens, []);
});
