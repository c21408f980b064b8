// The cost of a request and of an event, on one node that has much data of other people.
import { readFileSync } from 'node:fs';
import { Cluster, until } from '../../../tests/e2e/lib/cluster.mjs';
import { print, start, words } from '../../lib/run.mjs';
import { field, fill, fixed64, folded, frontMs, idle, nameOf, userRecord } from '../records.mjs';

const OTHERS = 100_000;
const DEVICE = 'x'.repeat(400); // a browser's sealed address and keys
const ENCODER = `-v error -nostdin -re -f lavfi -i testsrc2=size=160x90:rate=30 -re -f lavfi -i sine
  -c:v libx264 -preset ultrafast -tune zerolatency -g 30 -pix_fmt yuv420p -c:a aac -f flv`;

function channelRecord(i) {
  const name = nameOf('c', i);
  return [name, field(2, field(1, name), field(2, nameOf('u', i)), field(3, 'Another channel'))];
}

function deviceRecord(i) {
  const name = `${nameOf('u', i)}.0123456789abcdef`;
  return [`device/${name}`, field(1, name) + field(9, field(1, DEVICE))];
}

/** A FollowerChange: the channel's side of a follow, which notifications read. */
function followerRecord(i) {
  const change = [field(1, nameOf('u', i)), field(2, Date.now()), field(3, 1)];
  return ['sun', field(1, 'sun') + field(101, ...change)];
}

async function meMs(cluster, requests) {
  const [node] = cluster.nodes;
  const scopes = ['account'];
  const { token } = await cluster.admin('POST', '/api/admin/users/star/tokens', { scopes });
  const before = frontMs(node);
  for (let i = 0; i < requests; i++) {
    const answer = await node.fetch('/api/me', { headers: { Authorization: `Bearer ${token}` } });
    const { channels } = await answer.json();
    if (String(channels) !== 'star') throw new Error(`/api/me: ${answer.status} ${channels}`);
  }
  return (frontMs(node) - before) / requests;
}

function notified(node, channel) {
  const line = new RegExp(`notified channel=${channel} .*end=complete`);
  return until('the notifications', () => line.test(readFileSync(node.log, 'utf8')), 120_000, 20);
}

/** SessionClaim, TranscodeAssign, RenditionStart and PartCommitted, from this offset on. */
function startRecords(channel, session) {
  const id = channel.padEnd(8, '_');
  const folder = Buffer.from(id).reverse().toString('hex');
  const worker = field(1, session + 1);
  const picture = [field(3, 'source'), field(4, 'avc1.64001f'), field(5, 160), field(6, 90)];
  const init = [field(9, `${folder}/init.mp4`), field(10, 1000), field(11, 'n1')];
  const part = [field(5, 500_000), field(7, 1000), field(9, 1), field(11, `${folder}/0.m4s`)];
  return [
    field(2, field(1, 'n1'), fixed64(2, id)),
    field(3, field(1, session), field(2, 'n1')),
    field(4, worker, ...picture, field(8, 100_000), ...init, field(14, 500), field(15, 2000)),
    field(5, worker, ...part, field(13, 'n1'), field(14, Date.now())),
  ].map((body) => [channel, field(1, channel) + body]);
}

/** What the start causes on any node: from its records to the end of the notifications. */
async function startMs(cluster, channel) {
  const [node] = cluster.nodes;
  const records = startRecords(channel, await folded(cluster, node, 'lifecycle'));
  const before = frontMs(node);
  await fill(cluster, 'lifecycle', records.length, (i) => records[i]);
  await notified(node, channel);
  return frontMs(node) - before;
}

/** The same on the node of the encoder, which also starts a worker and receives the first video. */
async function encoderStartMs(cluster, { name, key }) {
  const [node] = cluster.nodes;
  const before = frontMs(node);
  const encoder = start('ffmpeg', [...words(ENCODER), `${node.rtmp}/${key}`]);
  try {
    await notified(node, name);
    return frontMs(node) - before;
  } finally {
    encoder.kill('SIGKILL');
    await encoder.exited;
  }
}

async function followedStartMs(cluster) {
  const [node] = cluster.nodes;
  await cluster.channel('sun');
  await fill(cluster, 'lifecycle', OTHERS, followerRecord);
  const { followers } = await node.json('/api/channels/sun');
  if (followers !== OTHERS) throw new Error(`${followers} followers instead of ${OTHERS}`);
  await idle(node);
  return startMs(cluster, 'sun');
}

async function measure(program, suffix, requests) {
  const prepare = (node) => Object.assign(node, { program });
  const config = `media.ladder = none
    limits.request_ms_per_address = 0
    log.topic = lifecycle partitions=1`;
  const cluster = await Cluster.startPlain(config, undefined, 1, { prepare });
  try {
    const star = await cluster.channel('star');
    await cluster.channel('moon');
    await fill(cluster, 'accounts', OTHERS, userRecord);
    await fill(cluster, 'accounts', OTHERS, channelRecord);
    await fill(cluster, 'private', OTHERS, deviceRecord);
    await cluster.nodes[0].get(`/api/channels/${nameOf('c', 0)}`); // the records were accepted
    await idle(cluster.nodes[0]);
    print(`years.me_ms${suffix}`, await meMs(cluster, requests), 'ms', 2);
    print(`years.start_ms${suffix}`, await startMs(cluster, 'moon'), 'ms', 1);
    if (!program) print('years.followed_start_ms', await followedStartMs(cluster), 'ms');
    print(`years.encoder_start_ms${suffix}`, await encoderStartMs(cluster, star), 'ms', 1);
  } finally {
    await cluster.stop();
  }
}

export default async function ownData({ quick, beside }) {
  await measure(undefined, '', quick ? 100 : 1000);
  if (beside) await measure(beside, '.beside', 20);
}
