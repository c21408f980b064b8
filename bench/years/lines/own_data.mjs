// The cost of a request and of an event, on one node that has much data of other people.
import { readFileSync } from 'node:fs';
import { Cluster, until } from '../../../tests/e2e/lib/cluster.mjs';
import { publish } from '../../../tests/e2e/lib/stream.mjs';
import { print } from '../../lib/run.mjs';
import { field, fill, frontMs, idle, nameOf, userRecord } from '../records.mjs';

const OTHERS = 100_000;
const DEVICE = 'x'.repeat(400); // a browser's sealed address and keys

function channelRecord(i) {
  const name = nameOf('c', i);
  return [name, field(2, field(1, name), field(2, nameOf('u', i)), field(3, 'Another channel'))];
}

function deviceRecord(i) {
  const name = `${nameOf('u', i)}.0123456789abcdef`;
  return [`device/${name}`, field(1, name) + field(9, field(1, DEVICE))];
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

/** From the encoder's connection to the end of the notifications, so its first video counts. */
async function startMs(cluster, key) {
  const [node] = cluster.nodes;
  const before = frontMs(node);
  const encoder = publish(`${node.rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=30');
  try {
    const isDone = () => /notified.*end=complete/.test(readFileSync(node.log, 'utf8'));
    await until('the notifications', isDone, 120_000, 20);
    return frontMs(node) - before;
  } finally {
    await encoder.stop();
  }
}

async function measure(program, suffix, requests) {
  const prepare = (node) => Object.assign(node, { program });
  const config = 'media.ladder = none\nlimits.request_ms_per_address = 0';
  const cluster = await Cluster.startPlain(config, undefined, 1, { prepare });
  try {
    const { key } = await cluster.channel('star');
    await fill(cluster, 'accounts', OTHERS, userRecord);
    await fill(cluster, 'accounts', OTHERS, channelRecord);
    await fill(cluster, 'private', OTHERS, deviceRecord);
    await cluster.nodes[0].get(`/api/channels/${nameOf('c', 0)}`); // the records were accepted
    await idle(cluster.nodes[0]);
    print(`years.me_ms${suffix}`, await meMs(cluster, requests), 'ms', 2);
    print(`years.start_ms${suffix}`, await startMs(cluster, key), 'ms', 1);
  } finally {
    await cluster.stop();
  }
}

export default async function ownData({ quick, beside }) {
  await measure(undefined, '', quick ? 100 : 1000);
  if (beside) await measure(beside, '.beside', 20);
}
