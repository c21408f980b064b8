// Fills a cluster with generated records, and reads the CPU time of a node's front loop.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { sleep, until, weir } from '../../tests/e2e/lib/cluster.mjs';

/** `weir log produce` reads lines. A varint that ends with a zero byte has no line feed. */
function varint(n) {
  if (n === 0) return '\0';
  return String.fromCharCode(0x80 | (n % 128)) + varint(Math.floor(n / 128));
}

/** A field of the type fixed64, from eight characters. */
export const fixed64 = (number, bytes) => varint((number << 3) | 1) + bytes;

/** A protobuf field, as Latin-1 text. Several parts are the fields of a message. */
export function field(number, ...parts) {
  if (typeof parts[0] === 'number') return varint(number << 3) + varint(parts[0]);
  const content = parts.join('');
  return varint((number << 3) | 2) + varint(content.length) + content;
}

/** Neighbours in time are not neighbours in a view. */
export const nameOf = (prefix, i) => prefix + (Math.imul(i + 1, 2654435761) >>> 0).toString(36);

export function userRecord(i) {
  const name = nameOf('u', i);
  return [name, field(1, field(1, name), field(2, name))];
}

/** Configuration lines for one partition of each trimmed topic, with this retention. */
export function trimming(retainMs) {
  const line = (topic) => `log.topic = ${topic} partitions=1 retain_ms=${retainMs}`;
  return ['chat', 'lifecycle', 'accounts'].map(line).join('\n');
}

/** The sum of the topic's offsets in a node's views. */
export async function folded(cluster, node, topic) {
  const { views } = await cluster.admin('GET', '/internal/views', undefined, node);
  return views.filter((view) => view.topic === topic).reduce((n, view) => n + view.offset, 0);
}

/** Each record is [key, value]. */
export async function produce(node, topic, records) {
  const options = ['--key-separator', ' ', '--window', '8192', '--config', node.config];
  const child = spawn(weir, ['log', 'produce', topic, ...options], {
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const exited = once(child, 'exit');
  for (const record of records) {
    if (!child.stdin.write(`${record.join(' ')}\n`, 'latin1')) await once(child.stdin, 'drain');
  }
  child.stdin.end();
  const [code] = await exited;
  if (code !== 0) throw new Error(`weir log produce ${topic} ended with ${code}`);
}

function* generate(count, make) {
  for (let i = 0; i < count; i++) yield make(i);
}

/** Writes the record `make(i)` `count` times. Resolves when all nodes have folded. */
export async function fill(cluster, topic, count, make) {
  const [first] = cluster.nodes;
  const end = (await folded(cluster, first, topic)) + count;
  await produce(first, topic, generate(count, make));
  for (const node of cluster.nodes) {
    await until('the fold', async () => (await folded(cluster, node, topic)) >= end, 600_000);
  }
}

/** CPU time of the main thread so far. */
export function frontMs(node) {
  const { pid } = node.process;
  return Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6;
}

/** Waits until background work, such as filling the search index, has ended. */
export function idle(node) {
  const isIdle = async () => {
    const before = frontMs(node);
    await sleep(1000);
    return frontMs(node) - before < 10;
  };
  return until('an idle node', isIdle, 600_000);
}
