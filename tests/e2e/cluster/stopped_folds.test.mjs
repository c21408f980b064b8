// Records at which a fold crashes or fails stop only their partition, at nodes and at a relay.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, top, until, weir } from '../lib/cluster.mjs';
import { partitionOf } from '../lib/faults/partition.mjs';
import { Relay } from '../lib/relay.mjs';
import { publishAnywhere } from '../lib/stream.mjs';

const UNKNOWN_RULES = '\x08\x63'; // level 99
const SUSPENSION = '\x6a\x02\x10\x01';
const encoders = [];
let cluster, relay, servers, victim, bystander;

function produce(topic, partition, key, value) {
  const args = ['log', 'produce', topic, '--partition', String(partition), '--key', key];
  execFileSync(weir, [...args, '--config', cluster.nodes[0].config], { input: `${value}\n` });
}

const textOf = async (at, path) => (await at.get(path)).text();
const playlistOf = (channel) => `/hls/${channel.name}/source.m3u8`;
const stopText = (topic, partition) =>
  new RegExp(`topic ${topic}, partition ${partition} has stopped at offset \\d+`);
const isReadyWith = (node, text) =>
  until(`${text} at ${node.name}`, async () => text.test(await textOf(node, '/readyz')));
const refuses = (at, path, text, options) =>
  until(`503 for ${path} at ${at.name}`, async () => {
    const answer = await at.fetch(path, options);
    return text.test(await answer.text()) && answer.status === 503;
  });

async function stopEverywhere(topic, partition) {
  produce(topic, partition, 'weir.rules', UNKNOWN_RULES);
  for (const node of cluster.nodes) await isReadyWith(node, stopText(topic, partition));
}

/** Waits for a part that does not exist yet. */
const plays = (channel) =>
  Promise.all(
    servers.map((at) =>
      until(`new video of ${channel.name} at ${at.name}`, async () => {
        await textOf(at, `/hls/${channel.name}/master.m3u8`);
        const [, part] = /PRELOAD-HINT.*URI="(.*?)"/.exec(await textOf(at, playlistOf(channel)));
        return textOf(at, `/hls/${channel.name}/${part}`);
      }),
    ),
  );

async function chats(at, channel, text) {
  const chat = await Chat.open(at.ws, { token: channel.owner.token, room: channel.name });
  try {
    assert.equal((await chat.send(text)).type, 'ack');
    return await chat.sees('message', { text });
  } finally {
    await chat.close();
  }
}

before(async () => {
  cluster = await Cluster.start('media.ladder = none\nrelay.steering = no', undefined, 3, {
    direct: 'the relay chooses among the nodes',
  });
  victim = await cluster.channel('river');
  bystander = await cluster.channel('harbour');
  victim.partition = partitionOf(victim.name, 8);
  relay = await Relay.start(cluster);
  servers = [...cluster.nodes, relay];
});
after(async () => {
  await Promise.all(encoders.map((encoder) => encoder.stop()));
  await cluster?.stop();
});

test('two crashes stop the partition at that node, until the marks are deleted', async () => {
  const [n1, n2, n3] = cluster.nodes;
  const library = join(cluster.dir, 'crashing_fold.so');
  const source = join(top, 'tests/e2e/cluster/crashing_fold.c');
  execFileSync('cc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, source]);
  await n3.kill('SIGTERM');
  n3.env = { LD_PRELOAD: library };
  n3.start();
  const { offset } = await until('a message', () => chats(n1, victim, 'this crashes the fold'));
  for (let crash = 0; crash < 2; crash++) {
    assert.match((await until('a crash', () => n3.ended)).signal, /SIGILL|SIGTRAP/);
    n3.start();
  }
  await isReadyWith(n3, new RegExp(`partition ${victim.partition} .* offset ${offset}\n`));
  const labels = `topic="chat",partition="${victim.partition}",offset="${offset}"`;
  assert.equal(await n3.metric(`weir_views_stopped{${labels}}`), 1);
  for (const command of ['cluster status', 'doctor cluster']) {
    await until(`the stop in ${command}`, async () => {
      const { stdout } = await cluster.run(n1, ...command.split(' ')).catch((failure) => failure);
      return stdout.includes(`chat-${victim.partition} has stopped at offset ${offset}`);
    });
  }
  await until('the other room', () => chats(n3, bystander, 'still here'));

  // Without n2, this relay links to n3 first.
  await n2.kill('SIGTERM');
  const other = await Relay.start(cluster, { region: 'eu', cluster: [n3.inner, n2.inner] });
  await until('the other room at the relay', () => chats(other, bystander, 'through n3'));
  n2.start();
  await until('the room at the relay', () => chats(other, victim, 'through n2'));
  await other.kill();

  await n3.kill('SIGTERM');
  const views = join(n3.dir, 'data/views');
  for (const name of readdirSync(views).filter((n) => n.startsWith('crash.'))) {
    rmSync(join(views, name));
  }
  n3.env = {};
  n3.start();
  await isReadyWith(n3, /^ready\n$/);
  const reader = await Chat.open(n3.ws, { room: victim.name, after: offset - 1 });
  await reader.sees('message', { offset });
  await reader.close();
});

test('a stopped partition of the chat refuses only its rooms', async () => {
  const chat = await Chat.open(relay.ws, { token: victim.owner.token, room: victim.name });
  await stopEverywhere('chat', victim.partition);
  assert.match((await chat.send('anybody?')).message, stopText('chat', victim.partition));
  for (const at of servers) await until('the other room', () => chats(at, bystander, at.name));
  await chat.close();
});

test("a stopped partition of lifecycle ends a relay's lease only for its channels", async () => {
  for (const { key } of [victim, bystander]) {
    const urls = cluster.nodes.map((node) => `${node.rtmp}/${key}`);
    encoders.push(publishAnywhere(urls, 'testsrc=size=160x90:rate=30'));
  }
  await plays(victim);
  const [, init] = /MAP:URI="(.*?)"/.exec(await textOf(relay, playlistOf(victim)));
  await textOf(relay, `/hls/${victim.name}/${init}`);
  await stopEverywhere('lifecycle', victim.partition);
  for (const node of cluster.nodes) {
    await refuses(node, playlistOf(victim), stopText('lifecycle', victim.partition));
  }
  await refuses(relay, `/hls/${victim.name}/${init}`, /has stopped/); // it might be cut
  await plays(bystander);
});

test('public video outlasts the other topics and a restart, and log-ins fail', async () => {
  await stopEverywhere('ledger', partitionOf(bystander.name, 4));
  await stopEverywhere('private', 0);
  await stopEverywhere('accounts', 0);
  for (const server of [cluster.nodes[2], relay]) {
    await server.kill();
    server.start();
  }
  await isReadyWith(cluster.nodes[2], stopText('accounts', 0));
  await plays(bystander);
  const headers = { Authorization: `Bearer ${bystander.owner.token}` };
  for (const at of servers) await refuses(at, '/api/me', stopText('accounts', 0), { headers });
});

test('a suspension behind the stop withholds its channel', async () => {
  const [, init] = /MAP:URI="(.*?)"/.exec(await textOf(relay, playlistOf(bystander)));
  const path = `/hls/${bystander.name}/${init}`;
  await textOf(relay, path);
  produce('accounts', 0, bystander.name, SUSPENSION);
  for (const at of servers) await refuses(at, path, stopText('accounts', 0));
});
