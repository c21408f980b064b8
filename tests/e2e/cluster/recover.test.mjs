// A majority of the disks is lost, and `weir cluster recover` continues with the others.
import assert from 'node:assert/strict';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { kept, samples, SMALL, stream } from '../lib/recording.mjs';

const GAP = 2 ** 32;
const direct = 'most nodes are down';
const data = (node, ...path) => join(node.dir, 'data', ...path);
const wipe = (node) => rmSync(data(node), { recursive: true });
const stop = (...nodes) => Promise.all(nodes.map((node) => node.kill('SIGTERM')));

async function command(node, args, input = '') {
  const child = new Child(weir, [...args, '--config', node.config], { stdio: 'pipe' });
  child.stdin.on('error', () => {}).end(input);
  const { code } = await child.ended;
  return { code, text: child.out + child.err };
}

async function recover(node, args, code, expected, input) {
  const result = await command(node, ['cluster', 'recover', ...args], input);
  assert.match(result.text, expected);
  assert.equal(result.code, code, result.text);
  return result.text;
}

async function produce(node, partition, lines) {
  const args = ['log', 'produce', 'notes', '--partition', String(partition)];
  const { code, text } = await command(node, args, lines.map((line) => `${line}\n`).join(''));
  assert.equal(code, 0, text);
}

async function consume(cluster, partition, ...more) {
  const text = await cluster.cli('log', 'consume', 'notes', '--partition', `${partition}`, ...more);
  return text.split('\n').filter(Boolean);
}

describe('three nodes, one survivor', () => {
  let cluster, n1, n2, n3, ann, video, lastSeen;
  before(async () => {
    const config = `${SMALL}log.topic = notes partitions=1
media.rung_height = 0
media.grace_ms = 3000
media.replicas = 3`;
    cluster = await Cluster.start(config, undefined, 3, { direct });
    [n1, n2, n3] = cluster.nodes;
    ann = await cluster.channel('ann');
    writeFileSync(join(cluster.dir, 'password'), await cluster.cli('access', 'add', 'reader'));
    await cluster.cli('access', 'allow', 'reader', 'read', '--topic', 'notes');
  });
  after(() => cluster?.stop());

  async function record(count) {
    await stream(n1, ann.key, 4, { size: '160x90' }).done;
    const newest = await until('the recording', async () => {
      const { broadcasts } = await n1.json('/api/channels/ann/broadcasts');
      return broadcasts.length === count && !broadcasts.some((b) => b.live) && broadcasts[0];
    });
    return samples(n1, newest);
  }

  async function say(node, text) {
    const chat = await Chat.open(node.ws, { token: ann.owner.token, room: 'ann' });
    const { offset } = await chat.must('send', { text });
    await chat.sees('message', { text, offset });
    chat.socket.close();
    return offset;
  }

  test('a working majority is not recovered', async () => {
    video = await record(1);
    await say(n1, 'before');
    await produce(n1, 0, ['kept']);
    await cluster.cli('log', 'verify');
    const { offset_now: offset } = await cluster.admin('GET', '/internal/copies');
    await until('n1 has the video', async () => {
      const copies = await cluster.admin('GET', `/internal/copies?offset=${offset}`);
      return copies.whole && copies.offset >= offset;
    });
    await recover(n1, ['--yes'], 1, /stop node n1 first/);
    await stop(n1);
    await recover(n1, ['--yes'], 1, /a majority of the nodes is running/);
    await recover(n1, ['--join', '--yes'], 1, /no running node belongs to a newer cluster/);
  });

  test('nodes without a majority name the command', async () => {
    await produce(n2, 0, ['lost']);
    lastSeen = await say(n2, 'lost');
    await stop(n2, n3);
    wipe(n3);
    await recover(n3, ['--yes'], 1, /has no records/);
    n1.start();
    n3.start();
    await until('/readyz', async () =>
      /cluster recover/.test(await (await n1.fetch('/readyz')).text()),
    );
    await until('n3 has met n1', () => readdirSync(data(n3)).includes('cluster'));
    assert.match((await command(n1, ['cluster', 'status'])).text, /NO LEADER[^]*cluster recover/);
    await stop(n1);
    await recover(n1, ['--yes'], 1, /n3 is running[^]*stop all nodes first/);
    await stop(n3);
  });

  test('it says what may be lost, and changes nothing without a confirmation', async () => {
    const before = readFileSync(data(n1, 'cluster'));
    await recover(n1, [], 1, /^notes-0 +1 [^]*What may be lost[^]*not confirmed/m);
    await recover(n1, [], 1, /not confirmed/, 'no\n');
    await recover(n1, ['--from', cluster.dir], 2, /expected a node's data folder/);
    const asking = new Child(weir, ['cluster', 'recover', '--config', n1.config], {
      stdio: 'pipe',
    });
    await until('the question', () => /Type yes/.test(asking.out));
    await asking.kill('SIGKILL');
    await asking.ended;
    assert.deepEqual(readFileSync(data(n1, 'cluster')), before);
  });

  test('the cluster continues, also after a crash behind the commit', async () => {
    const old = join(cluster.dir, 'old');
    cpSync(data(n1), old, { recursive: true });
    await recover(n1, [], 0, /Recovered as cluster/, 'Yes\n');
    mkdirSync(data(n1, 'founded'));
    for (const name of ['log', 'cluster']) renameSync(data(n1, name), data(n1, 'founded', name));
    for (const name of ['log', 'cluster', 'views', 'votes']) {
      renameSync(join(old, name), data(n1, name));
    }
    n3.start();
    n1.start();
    for (const node of [n1, n3]) await until(`${node.name} is ready`, () => node.get('/readyz'));
    await produce(n1, 0, ['new']);
    assert.deepEqual(await consume(cluster, 0), ['kept', 'new']);
  });

  test('a node with old data stops, and names the remedy', async () => {
    for (const losesMark of [false, false, true]) {
      if (losesMark) rmSync(data(n2, 'replaced'));
      n2.start();
      assert.deepEqual(await n2.exited, { code: 1, signal: null });
      assert.match(n2.logTail(40), /node_failed.*cluster recover --join/);
      assert.equal(readFileSync(data(n2, 'replaced')).length, 0);
      writeFileSync(n2.log, '');
    }
    const media = readdirSync(data(n2, 'store'));
    await recover(n2, ['--yes'], 1, /is running/);
    await recover(n2, ['--join', '--yes'], 0, /Start node n2/);
    assert.deepEqual(readdirSync(data(n2, 'store')), media);
    n2.start();
    await cluster.settled();
    await cluster.cli('cluster', 'balance', '--wait');
  });

  test('users of the log keep their passwords and rights', async () => {
    const login = ['--login', 'reader', '--password-file', join(cluster.dir, 'password')];
    assert.deepEqual(await consume(cluster, 0, ...login), ['kept', 'new']);
  });

  test('offsets and epochs continue above all earlier ones', async () => {
    const offset = await say(n3, 'after');
    assert.ok(offset > GAP && lastSeen < GAP);
    await say(n3, 'last');
    for (const [from, expected] of [
      [lastSeen, ['after', 'last']],
      [offset, ['last']],
    ]) {
      const chat = await Chat.open(n2.ws, { room: 'ann', after: from });
      await chat.wait((m) => m.text === 'last');
      const texts = chat.received.filter((m) => m.type === 'message').map((m) => m.text);
      assert.deepEqual(texts, expected);
      chat.socket.close();
    }
    assert.deepEqual(await consume(cluster, 0, '--from', '2'), ['new']);
    const asGroup = () => cluster.cli('log', 'consume', 'notes', '--group', 'g');
    assert.equal(await asGroup(), 'kept\nnew\n');
    assert.equal(await asGroup(), '');
    await kept(cluster, [...video, ...(await record(2))]);
    await cluster.cli('log', 'verify');
    await cluster.cli('replay', '--verify');
  });
});

test('five nodes with shards: partitions on two survivors, or on none', async (t) => {
  const config = `node.roles = log
log.own_topics = no
log.free_mib_min = 1
log.shards = 2
log.topic = notes partitions=5
log.topic = groups partitions=1
log.topic = meta partitions=1`;
  const cluster = await Cluster.start(config, undefined, 5, { direct, shards: 2 });
  t.after(() => cluster.stop());
  const [n1, n2, ...others] = cluster.nodes;
  const partitions = [0, 1, 2, 3, 4];
  for (const p of partitions) await produce(n1, p, [`old ${p}`]);
  await cluster.cli('cluster', 'balance', '--wait');
  await cluster.cli('log', 'verify');
  await stop(...cluster.nodes);
  others.forEach(wipe);
  // Whatever the placement is, one partition is only on n2, and one is on neither survivor.
  const replica = (node, p) => data(node, 'log', `notes-${p}`);
  const has = (node, p) =>
    readdirSync(data(node, 'log')).includes(`notes-${p}`) &&
    readdirSync(replica(node, p)).length > 0;
  const surviving = partitions.filter((p) => has(n1, p) || has(n2, p));
  const [lost, ...left] = surviving;
  for (const node of [n1, n2]) rmSync(replica(node, lost), { recursive: true, force: true });
  const onN2 = left.find((p) => has(n2, p));
  rmSync(replica(n1, onN2), { recursive: true, force: true });

  const report = await recover(n1, ['--from', data(n2), '--from', 'n1', '--yes'], 0, /Recovered/);
  assert.match(report, new RegExp(`^notes-${lost} +LOST`, 'm'));
  assert.match(report, new RegExp(`^notes-${onN2} .*/n2/data$`, 'm'));

  // The command is repeated after a crash behind its commit.
  mkdirSync(data(n1, 'founded'));
  for (const name of ['log', 'cluster']) renameSync(data(n1, name), data(n1, 'founded', name));
  await recover(n1, ['--from', data(n2), '--yes'], 0, /interrupted command is complete/);

  // Empty nodes that meet first must not found partitions of their own.
  for (const node of others) node.start();
  for (const node of others) {
    await until(
      'links',
      () =>
        node
          .logTail(1000)
          .split('node_stopped')
          .at(-1)
          .match(/link_up/g).length >= 4,
    );
  }
  n1.start();
  await until('n1', () => n1.healthy());
  await recover(n2, ['--join', '--yes'], 0, /Start node n2/);
  n2.start();
  await cluster.settled();
  await cluster.cli('cluster', 'balance', '--wait');
  await cluster.cli('log', 'verify');
  await n1.kill();
  for (const p of partitions) {
    await produce(n2, p, ['new']);
    assert.deepEqual(await consume(cluster, p), left.includes(p) ? [`old ${p}`, 'new'] : ['new']);
  }
  const notes = await until('leaders', async () => {
    const status = JSON.parse((await command(n2, ['cluster', 'status', '--json'])).text);
    const all = status.partitions.filter(({ topic }) => topic === 'notes');
    return all.every((p) => p.leader) && all;
  });
  assert.deepEqual(
    notes.map((p) => p.high_watermark > GAP),
    Array(5).fill(true),
  );
});

test('damage is reported, and never filled from a log of another leader', async (t) => {
  const config = `node.roles = log
log.own_topics = no
log.free_mib_min = 1
log.topic = notes partitions=1
log.topic = groups partitions=1
log.topic = meta partitions=1`;
  const cluster = await Cluster.start(config, undefined, 1, { direct });
  t.after(() => cluster.stop());
  const [n1] = cluster.nodes;
  const copy = (name) => {
    cpSync(data(n1), join(cluster.dir, name), { recursive: true });
    return join(cluster.dir, name);
  };
  /** Each start begins a term. */
  async function lead(...texts) {
    n1.start();
    await cluster.settled();
    await consume(cluster, 0); // waits for the leader
    for (const text of texts) await produce(n1, 0, [text]);
    await stop(n1);
  }
  function damage(text) {
    const folder = data(n1, 'log', 'notes-0');
    const file = readdirSync(folder)
      .map((name) => join(folder, name))
      .find((path) => readFileSync(path).includes(text));
    const content = readFileSync(file);
    content[content.indexOf(text)] ^= 1;
    writeFileSync(file, content);
  }

  await until('the founding', () => readdirSync(data(n1)).includes('cluster'));
  await stop(n1);
  const fork = copy('fork');
  await lead('uncommitted');
  const deposed = copy('deposed');
  wipe(n1);
  cpSync(fork, data(n1), { recursive: true });
  await lead();
  await lead('damaged record', 'last record');
  const follower = copy('follower');

  damage('damaged record');
  await recover(n1, ['--from', deposed], 1, /^notes-0 .*DAMAGED: up to 1 earlier/m);
  await recover(n1, ['--from', follower], 1, /^notes-0 +2 .*data$/m);
  damage('last record');
  await recover(n1, [], 1, /^notes-0 .*DAMAGED: its end/m);
});

test('trimmed logs continue from the snapshots that agree with them', async (t) => {
  const config = `log.topic = chat partitions=1 retain_ms=2s
log.topic = accounts partitions=1 retain_ms=2s
log.topic = lifecycle partitions=1
log.topic = ledger partitions=1
log.free_mib_min = 1
chat.rate_ms = 0`;
  const cluster = await Cluster.start(config, undefined, 1, { direct });
  t.after(() => cluster.stop());
  const [n1] = cluster.nodes;
  const { owner } = await cluster.channel('ann');
  const replica = async (topic) =>
    JSON.parse(await cluster.cli('log', 'describe', topic, '--json'))[0];
  async function sayAndTrim(text) {
    const chat = await Chat.open(n1.ws, { token: owner.token, room: 'ann' });
    assert.equal((await chat.send(text)).type, 'ack');
    await chat.close();
    for (const topic of ['chat', 'accounts']) {
      const { high_watermark: end } = await replica(topic);
      await until(`${topic} is trimmed`, async () => (await replica(topic)).start_offset >= end);
    }
    await stop(n1);
  }
  async function start() {
    n1.start();
    await cluster.settled();
  }

  // The survivor's `chat` and `ledger` are older than the catalog, and its `accounts` is gone.
  // So are its views, which would have everything.
  await sayAndTrim('early');
  const old = join(cluster.dir, 'old');
  cpSync(data(n1, 'log'), old, { recursive: true });
  await start();
  await cluster.cli('sub', 'grant', 'ann', 'ann', '--tier', '1', '--key', 'lost');
  await sayAndTrim('late');
  for (const name of ['chat-0', 'ledger-0', 'accounts-0']) {
    rmSync(data(n1, 'log', name), { recursive: true });
  }
  for (const name of ['chat-0', 'ledger-0']) renameSync(join(old, name), data(n1, 'log', name));
  rmSync(data(n1, 'views'), { recursive: true });
  await recover(n1, ['--yes'], 0, /^accounts-0 +LOST behind its last snapshot/m);

  await start();
  await cluster.cli('replay', '--verify');
  const chat = await Chat.open(n1.ws, { token: owner.token, room: 'ann', history: 50 });
  const { items } = await chat.wait((m) => m.type === 'history');
  assert.ok(items.some((item) => item.text === 'early'));
  assert.ok((await chat.send('new')).offset > GAP);
  await chat.close();
  await until('trimming passes the gap', async () => (await replica('chat')).start_offset > GAP);
});
