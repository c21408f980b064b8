// Compacted topics of one partition, with compressed batches from a Kafka client.
import { python } from '../lib/kafka.mjs';

/** In the order of their numbers, from 1. */
export const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'];

export function createCompacted(cluster, topic, ...settings) {
  const options = ['cleanup.policy=compact', ...settings].flatMap((setting) => ['--set', setting]);
  return cluster.cli('topic', 'create', topic, '--partitions', '1', ...options);
}

/** Writes a batch in each codec, with a key of its own and then `hot`. Returns the own keys. */
export async function writeKeyed(cluster, topic, prefix) {
  await python(
    cluster,
    `from confluent_kafka import Producer
errors = []
for codec in ${JSON.stringify(CODECS)}:
    p = Producer({'bootstrap.servers': BOOTSTRAP, 'compression.type': codec,
                  'linger.ms': 60000, 'batch.num.messages': 2})
    p.list_topics('${topic}')
    for key in ('${prefix}-' + codec, 'hot'):
        p.produce('${topic}', 'x' * 2000, key, 0, on_delivery=lambda e, _: errors.append(e))
    p.flush()
assert not any(errors), errors`,
  );
  return CODECS.map((codec) => `${prefix}-${codec}`);
}

export async function keysOf(cluster, topic) {
  const out = await cluster.cli('log', 'consume', topic, '--format', 'json');
  return out.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line).key]));
}

/** The codec of each batch that the leader sends for a Fetch from the start. */
export async function codecsOf(cluster, topic) {
  const out = await python(
    cluster,
    `import socket, struct
from confluent_kafka import Producer
from kafka.protocol.fetch import FetchRequest
fetch = FetchRequest[10](-1, 0, 0, 1 << 24, 0, 0, -1, [('${topic}', [(0, -1, 0, -1, 1 << 24)])], [])
frame = struct.pack('>hhih', 1, 10, 1, 0) + fetch.encode()
client, data = Producer({'bootstrap.servers': BOOTSTRAP}), b''
while not data:
    listed = client.list_topics('${topic}')
    leader = listed.brokers.get(listed.topics['${topic}'].partitions[0].leader)
    if leader:
        with socket.create_connection((leader.host, leader.port)) as s, s.makefile('rb') as f:
            s.sendall(struct.pack('>i', len(frame)) + frame)
            answer = f.read(int.from_bytes(f.read(4), 'big'))[4:]
        data = fetch.RESPONSE_TYPE.decode(answer).topics[0][1][0][-1]
while data:
    print(data[22] & 7)
    data = data[12 + int.from_bytes(data[8:12], 'big'):]`,
  );
  return out.match(/\d/g).map((number) => CODECS[number - 1] ?? 'none');
}
