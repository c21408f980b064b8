// Programs and data folders of the first release: tests/golden/released has a cluster's folders, and a list of what the release offered.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { top, until, weir } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import { publish } from '../lib/stream.mjs';

const golden = join(top, 'tests/golden/released');
const released = JSON.parse(readFileSync(join(golden, 'interface.json'), 'utf8'));
const run = promisify(execFile);
// The data contains these addresses.
const http = (i) => `http://127.0.0.1:${24311 + i}`;
const json = async (i, path) => (await fetch(http(i) + path)).json();

let folder, secrets;
const nodes = [];
const cli = async (...argv) =>
  (await run(weir, [...argv, '--config', 'n1/weir.conf'], { cwd: folder, maxBuffer: 1 << 26 }))
    .stdout;

before(async () => {
  folder = join(
    mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-released-')),
    'data-v1',
  );
  execFileSync('tar', ['-xJf', join(golden, 'data-v1.tar.xz'), '-C', join(folder, '..')]);
  secrets = readFileSync(join(folder, 'secrets.txt'), 'utf8');
  for (const n of ['n1', 'n2', 'n3']) {
    nodes.push(
      new Child('sh', ['-c', `cd "${folder}" && exec "${weir}" node --config ${n}/weir.conf`]),
    );
  }
  for (const i of [0, 1, 2])
    await until(`node ${i + 1}`, async () => (await fetch(`${http(i)}/healthz`)).ok);
});
after(async () => {
  nodes.forEach((n) => n.kill('SIGTERM'));
  await Promise.all(nodes.map((n) => n.ended));
  rmSync(join(folder, '..'), { recursive: true, force: true });
});

test('every record of a released data folder is still there', async () => {
  const known = {
    accounts: [6, 'b85d4fdc630c5e954bcc648c7bb0d5587415286f91c7346308518544a382fd4e'],
    lifecycle: [56, '5650df102229a6c35d7359b69bb5b47ef20fc45181fd66fff115af8bb702b909'],
    chat: [31, '8576a8f6407936f50d50376e07c1f0bbbf8b124db1761b8cb4a9a163d1ec2bce'],
    ledger: [2, '6a635304af6d2e3249d92c84677524457c14d9aabf383442777b6759b489141a'],
    records: [1002, '701e9c7656568998503910df280f052a18279cff029521b541dae71aee83df1f'],
  };
  for (const [topic, [n, hash]] of Object.entries(known)) {
    // Partition 0 has all of them, except for `records`. Later records were added since.
    const lines = (await cli('log', 'consume', topic, '--format', 'crc'))
      .trim()
      .split('\n')
      .sort()
      .filter((l) => topic === 'records' || (l.startsWith('0 ') && Number(l.split(' ')[1]) < n));
    assert.equal(lines.length, n, topic);
    assert.equal(
      createHash('sha256')
        .update(`${lines.join('\n')}\n`)
        .digest('hex'),
      hash,
      topic,
    );
  }
  assert.match(await cli('log', 'verify'), /all replicas are equal/);
  assert.match(await cli('replay', '--verify'), / 0 different/);
});

test('the meaning of the records is unchanged', async () => {
  const {
    channels: [channel],
  } = await json(0, '/api/channels');
  assert.deepEqual(
    [channel.name, channel.owner, channel.title],
    ['alice_live', 'alice', 'Erste Sendung – 直播 🎬'],
  );
  const {
    subs: [sub],
  } = JSON.parse(await cli('sub', 'list', '--channel', 'alice_live', '--json'));
  assert.deepEqual([sub.user, sub.tier, sub.months_total], ['bob', 1, 1]);
  const [, token] = /^bob token: (\S+)$/m.exec(secrets);
  const chat = await Chat.open('ws://127.0.0.1:24312/chat', {
    token,
    room: 'alice_live',
    history: 100,
  });
  const { items } = await chat.wait((m) => m.type === 'history');
  assert.equal(items.length, 31);
  // Tokens can't be checked while the upgrade fills the topic `private`, so clients try again.
  const answer = await until('a final answer', async () => {
    const reply = await chat.send('I am back');
    return reply.code !== 'unavailable' && reply;
  });
  assert.equal(answer.type, 'ack', JSON.stringify(answer));
  await chat.close();
  const {
    broadcasts: [past],
  } = await json(2, '/api/channels/alice_live/broadcasts');
  assert.deepEqual([past.broadcast, past.duration_ms], ['9e50453e871c98b5', 19999]);
  const playlist = await (
    await fetch(`${http(1)}/hls/alice_live/vod/9e50453e871c98b5/source.m3u8`)
  ).text();
  const segments = playlist.split('\n').filter((l) => l.endsWith('.m4s'));
  assert.equal(segments.length, 10);
  for (const s of segments) {
    const answer = await fetch(
      new URL(s, `${http(1)}/hls/alice_live/vod/9e50453e871c98b5/source.m3u8`),
    );
    assert.ok(answer.ok && (await answer.arrayBuffer()).byteLength > 1000, s);
  }
  const [, key] = /^stream key of alice_live: (\S+)$/m.exec(secrets);
  assert.equal((await publish(`rtmp://127.0.0.1:24411/live/${key}`, 4).done).code, 0);
});

test('a recording of the release can be clipped, cut and exported', async () => {
  const broadcast = '9e50453e871c98b5';
  const headers = {
    'X-Weir-Secret': /^cluster.secret = (\S+)/m.exec(
      readFileSync(join(folder, 'n1/weir.conf'), 'utf8'),
    )[1],
    'Content-Type': 'application/json',
  };
  const post = async (path, body) =>
    (
      await fetch(`${http(0)}/api/channels/alice_live${path}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(body),
      })
    ).json();
  const clip = await until(
    'a clip',
    async () =>
      (await post('/clips', { title: 'old', broadcast, from_ms: 100, to_ms: 9900 })).download,
  );
  await post('/cut', { broadcast, from_ms: 2100, to_ms: 5900 });
  const all = await until(
    'the export',
    async () => (await post(`/broadcasts/${broadcast}/export`, {})).download,
  );
  for (const [path, seconds] of [
    [clip, 6],
    [all, 16],
  ])
    assert.equal(Math.round((await probe(http(0) + path)).audio.duration), seconds);
});

/** "{a, b:[{c}]}": the members that a value must have. */
function check(value, shape, where) {
  if (shape.startsWith('[')) {
    assert.ok(Array.isArray(value), where);
    assert.ok(shape.length === 2 || value.length > 0, `${where} is empty`);
    if (shape.length > 2) value.forEach((v) => check(v, shape.slice(1, -1), `${where}[]`));
    return;
  }
  let depth = 0;
  const parts = [''];
  for (const c of shape.slice(1, -1)) {
    if ('{['.includes(c)) depth++;
    if ('}]'.includes(c)) depth--;
    if (c === ',' && depth === 0) parts.push('');
    else parts[parts.length - 1] += c;
  }
  for (const part of parts) {
    const [, name, inner] = /^\s*(\w+)(?::(.*))?$/s.exec(part);
    assert.ok(name in value, `${where}.${name}`);
    if (inner) check(value[name], inner, `${where}.${name}`);
  }
}

test('command output has all members of the release', async () => {
  await cli('log', 'consume', 'records', '--group', 'g1', '--count', '1');
  for (const [command, shape] of Object.entries(released.json)) {
    const output = await cli(...command.split(' '), '--json');
    check(
      JSON.parse(command.startsWith('log consume') ? output.split('\n')[0] : output),
      shape,
      command,
    );
  }
});

test('commands, options, metrics and error codes of the release still exist', async () => {
  for (const [command, options] of Object.entries(released.commands)) {
    const { stdout } = await run(weir, [...command.split(' '), '--help']);
    const shared = ['node', 'cluster certs', 'log dump'].includes(command)
      ? []
      : released.cluster_options;
    for (const option of [...options, ...shared])
      assert.match(stdout, new RegExp(`${option}\\b`), `weir ${command} ${option}`);
  }
  const { stdout: help } = await run(weir, ['node', '--help-config']);
  for (const [name, value] of Object.entries(released.options)) {
    const found = new RegExp(
      `^${name.replace('.', '\\.')}(?: \\(repeated\\))?\n.*\n {4}takes (.*)$`,
      'm',
    ).exec(help);
    assert.ok(found, name);
    if (value !== null) assert.ok(found[1].endsWith(`default ${value}`), `${name}: ${found[1]}`);
  }
  const program = readFileSync(weir, 'latin1');
  for (const name of [...released.metrics, ...released.chat_errors])
    assert.ok(program.includes(`${name}\0`), name);
});
