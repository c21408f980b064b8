// What every version of librdkafka must be able to do.
import assert from 'node:assert/strict';
import { consume } from '../kafka/created_topics.mjs';
import { python } from '../lib/kafka.mjs';
import { Client, createTopic, valuesOf } from './client.mjs';

const SCRIPT = `
from confluent_kafka import KafkaException, Producer

def start(codec):
    producer = Producer({'bootstrap.servers': BOOTSTRAP, 'transactional.id': 'rd',
                         'compression.type': codec})
    producer.init_transactions()
    return producer

def write(producer, value):
    producer.begin_transaction()
    for partition in 0, 1:
        producer.produce('rd', value, key='compressible' * 20, partition=partition)
    producer.flush()

for codec in 'gzip', 'lz4', 'none', 'zstd':
    producer = start(codec)
    write(producer, 'aborted')
    producer.abort_transaction()
    write(producer, codec)
    producer.commit_transaction()
write(producer, 'fenced')
start('none')
try:
    producer.commit_transaction()
except KafkaException as exception:
    print(exception.args[0].name(), exception.args[0].fatal())
`;

/** The topic converts the batches to its own codec. */
export async function commitAbortAndFence(cluster, interpreter) {
  const committed = ['gzip', 'lz4', 'none', 'zstd'];
  await createTopic(cluster, 'rd', 2, ['compression.type=lz4']);
  assert.equal(await python(cluster, SCRIPT, interpreter), '_FENCED True\n');
  assert.deepEqual(await new Client(cluster).settled('rd', 2), [...committed, ...committed].sort());
  assert.equal((await valuesOf(cluster, 'rd', 'read_uncommitted')).length, 18);
  assert.deepEqual(await consume(cluster, 'rd', 0), committed);
}
