// Tokens, stream keys and running broadcasts can be revoked. It takes effect on every node with a
// connected client, not only where the operator asked.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { knownEverywhere } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start('log.free_mib_min = 1');
});
after(() => cluster?.stop());

const live = async (name) =>
  (await cluster.nodes[1].json('/api/streams')).streams.some((s) => s.channel === name);

test('a revoked token logs its user out on every node', async () => {
  const { owner } = await cluster.channel('alice');
  await knownEverywhere(cluster, 'alice');
  const kept = (await cluster.admin('POST', '/api/admin/users/alice/tokens', {})).token;
  const clients = await Promise.all(
    cluster.nodes.map((n) => Chat.open(n.ws, { room: 'alice', token: owner.token })),
  );
  const other = await Chat.open(cluster.nodes[1].ws, { room: 'alice', token: kept });
  const loggedOut = (c) => c.wait((m) => m.code === 'bad_token');
  const { stdout } = await cluster.run(cluster.nodes[0], 'user', 'revoke', 'alice', owner.token);
  assert.match(stdout, /revoked/);
  await Promise.all(clients.map(loggedOut));
  assert.equal((await other.send('still here')).type, 'ack');
  await cluster.cli('user', 'revoke', 'alice', 'all');
  await loggedOut(other);
  assert.equal((await cluster.cli('user', 'tokens', 'alice')).trim(), '');
  await Promise.all([...clients, other].map((c) => c.close()));
});

test('a replaced stream key and an ended broadcast disconnect the encoder, which stays out', async () => {
  const { key } = await cluster.channel('bob');
  const first = publish(`${cluster.nodes[2].rtmp}/${key}`);
  await until('live', () => live('bob'));
  const fresh = (await cluster.cli('channel', 'key', 'bob')).trim();
  assert.notEqual((await first.done).code, 0);
  assert.match(
    (await publish(`${cluster.nodes[1].rtmp}/${key}`, 5).done).output,
    /Wrong stream key/,
  );
  const second = publish(`${cluster.nodes[1].rtmp}/${fresh}`);
  await until('live again', async () =>
    (await cluster.nodes[0].json('/api/streams')).streams.some(
      (s) => s.channel === 'bob' && s.ready,
    ),
  );
  assert.match(await cluster.cli('broadcast', 'end', 'bob'), /ended/);
  await second.done;
  if (cluster.divided) await until('the directory', async () => !(await live('bob')));
  assert.equal(await live('bob'), false);
  assert.match(
    (await publish(`${cluster.nodes[2].rtmp}/${fresh}`, 5).done).output,
    /operator has ended/,
  );
});
