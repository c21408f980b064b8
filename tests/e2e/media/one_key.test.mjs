// Several connections with one stream key: a second encoder, a reconnection, and attempts after the
// end of a broadcast.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, top, until } from '../lib/cluster.mjs';
import { allLogs } from '../lib/homes.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { studio } from '../lib/recording.mjs';

let cluster, clip, n1, n2, n3;
before(async () => {
  cluster = await Cluster.start('media.ladder = none', undefined, 3, { srt: true });
  [n1, n2, n3] = cluster.nodes;
  clip = await makeClip(join(cluster.dir, 'clip.mp4'));
});
after(() => cluster?.stop());

const rtmp = (node, key) => send(clip, `${node.rtmp}/${key}`);
const srt = (node, key) => send(clip, `${node.srt}?connect_timeout=30000&streamid=${key}`);
const sessions = (name) => allLogs(cluster).split(`publish_started channel=${name} `).length - 1;
const health = (channel) => channel.must('GET', '/health');
const shows = (channel, member) => until(member, async () => (await health(channel))[member]);

async function isRefused(node, key) {
  const encoder = rtmp(node, key);
  await encoder.ended;
  assert.match(encoder.err, /To stream again, allow it/);
}

for (const [name, first, second] of [
  ['rtmp_first', rtmp, srt],
  ['srt_first', srt, rtmp],
]) {
  test(`${name}: a second encoder waits, and continues when the first stops`, async () => {
    const channel = await studio(cluster, name);
    const holder = first(n1, channel.key);
    const { broadcast } = await channel.live(1);
    const waiting = second(n2, channel.key);
    assert.match((await shows(channel, 'refusal')).reason, /same stream key/);
    await shows(channel, 'second_encoder');
    assert.equal((await health(channel)).backup_ready, false);
    assert.equal(sessions(name), 1);
    holder.kill('SIGTERM');
    await until('the solved problem', async () => !(await health(channel)).refusal);
    assert.equal(sessions(name), 2);
    assert.equal((await channel.live(1)).broadcast, broadcast);
    waiting.kill('SIGTERM');
  });

  test(`${name}: an encoder replaces its dead connection without a warning`, async () => {
    const channel = await studio(cluster, `${name}_dead`);
    const dead = first(n1, channel.key);
    const { broadcast } = await channel.live(1);
    dead.kill('SIGSTOP');
    const again = first(n2, channel.key);
    await until('the new session', () => sessions(`${name}_dead`) === 2);
    assert.equal((await channel.live(4)).broadcast, broadcast);
    assert.equal((await health(channel)).refusal, undefined);
    dead.kill();
    again.kill('SIGTERM');
  });
}

test('a node takes eight encoders of a channel', async (t) => {
  const channel = await studio(cluster, 'crowded');
  const encoders = Array.from({ length: 9 }, () => rtmp(n1, channel.key));
  t.after(() => encoders.forEach((encoder) => encoder.kill()));
  await until('the refusal', () =>
    readFileSync(n1.log, 'utf8').includes('channel=crowded reason="Too many encoders'),
  );
  await channel.live(1);
});

test('a hold outlasts its recording and a restart, until the owner lifts it', async () => {
  const channel = await studio(cluster, 'ended');
  const first = rtmp(n1, channel.key);
  const { broadcast } = await channel.live(1);
  await channel.must('POST', '/end');
  await first.ended;
  await channel.must('DELETE', `/broadcasts/${broadcast}`);
  await isRefused(n2, `${channel.key}?backup`);
  await srt(n1, channel.key).ended;
  await n3.kill();
  n3.start();
  await cluster.ready();
  await isRefused(n3, channel.key);
  assert.equal((await shows(channel, 'hold')).by_staff, false);
  assert.equal(sessions('ended'), 1);

  await channel.must('DELETE', '/hold');
  assert.equal((await health(channel)).hold, undefined);
  rtmp(n1, channel.key);
  await channel.live(1);
  await cluster.cli('broadcast', 'end', 'ended');
  assert.equal((await channel.ask('DELETE', '/hold')).status, 403);
  await cluster.cli('broadcast', 'allow', 'ended');
  const last = rtmp(n1, channel.key);
  await until('the third broadcast', () => sessions('ended') === 3);
  last.kill('SIGTERM');
});

test('an operator admits the encoder with the end, or after a suspension', async () => {
  const channel = await studio(cluster, 'free');
  const path = '/api/admin/channels/free';
  const first = rtmp(n1, channel.key);
  await channel.live(1);
  await assert.rejects(cluster.admin('POST', `${path}/end`, { hold: 'no' }), /400/);
  await cluster.cli('broadcast', 'end', 'free', '--no-hold');
  await first.ended;
  assert.equal((await health(channel)).hold, undefined);
  const second = rtmp(n1, channel.key);
  await until('the second broadcast', () => sessions('free') === 2);
  await channel.live(1);

  await cluster.admin('PUT', `${path}/suspension`, {});
  await second.ended;
  await cluster.admin('DELETE', `${path}/suspension`);
  await cluster.cli('broadcast', 'allow', 'free');
  const third = rtmp(n1, channel.key);
  await until('the third broadcast', () => sessions('free') === 3);
  third.kill('SIGTERM');
});

test('a repeated end stores a missing hold, but not a lifted one', async () => {
  const channel = await studio(cluster, 'repeated');
  const encoder = rtmp(n1, channel.key);
  await channel.live(1);
  // A suspension leaves the same as an interrupted request: an end without a hold.
  await cluster.admin('PUT', '/api/admin/channels/repeated/suspension', {});
  await encoder.ended;
  await cluster.admin('DELETE', '/api/admin/channels/repeated/suspension');
  assert.equal((await health(channel)).hold, undefined);
  assert.equal((await channel.ask('POST', '/end')).status, 404);
  await shows(channel, 'hold');
  await isRefused(n1, channel.key);
  await channel.must('DELETE', '/hold');
  assert.equal((await channel.ask('POST', '/end')).status, 404);
  assert.equal((await health(channel)).hold, undefined);
});

/** Runs deploy/haproxy.cfg with this cluster's ports. */
async function startProxy() {
  const [plain, secure, http] = await freePorts(3);
  const own = { 1935: plain, 1936: secure, 80: http };
  let text = readFileSync(join(top, 'deploy/haproxy.cfg'), 'utf8')
    .replace(/^ +(user|group) .*\n/gm, '')
    .replace(/:::(\d+) v4v6/g, (_, port) => `127.0.0.1:${own[port]}`);
  for (const { id, ports } of cluster.nodes) {
    text = text
      .replace(new RegExp(`(10.0.0.${id}:1935 .* port) 80`, 'g'), `$1 ${ports.http}`)
      .replaceAll(`10.0.0.${id}:1935`, `127.0.0.1:${ports.rtmp}`)
      .replaceAll(`10.0.0.${id}:1936`, `127.0.0.1:${ports.rtmps}`)
      .replace(`10.0.0.${id}:80`, `127.0.0.1:${ports.http}`);
  }
  assert.doesNotMatch(text, /10\.0\.0\./);
  assert.equal(text.match(/^ +server .* tcp-ut /gm)?.length, 12, 'it works only in these lines');
  const file = join(cluster.dir, 'haproxy.cfg');
  writeFileSync(file, text);
  const child = new Child('/usr/sbin/haproxy', ['-db', '-n', '100', '-f', file]);
  const statusOf = async (path) => (await fetch(`http://127.0.0.1:${http}${path}`)).status;
  await until('a node', async () => (await statusOf('/.well-known/acme-challenge/x')) === 404);
  assert.equal(await statusOf('/metrics'), 403);
  return { child, rtmp: `rtmp://127.0.0.1:${plain}/live` };
}

test('behind the shipped proxy, one address outlasts the death of a node', async (t) => {
  const proxy = await startProxy();
  t.after(() => proxy.child.kill());
  const channel = await studio(cluster, 'proxied');
  let encoder = rtmp(proxy, channel.key);
  const { broadcast } = await channel.live(1);
  const receives = (node) =>
    readFileSync(node.log, 'utf8').includes('publish_started channel=proxied');
  const survivor = cluster.nodes.find((node) => !receives(node));
  await cluster.nodes.find(receives).kill();
  await until('the next session', () => {
    if (encoder.process.exitCode !== null) encoder = rtmp(proxy, channel.key);
    return sessions('proxied') === 2;
  });
  const list = await until('the list', () => survivor.json('/api/channels/proxied/broadcasts'));
  assert.deepEqual(
    list.broadcasts.map((one) => one.broadcast),
    [broadcast],
  );
  encoder.kill();
});
