// Real clients produce and consume through Kafka's protocol, also while leaders are killed.
// WEIR_KAFKA_KILLS sets the number of kills.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Partitioners } from 'kafkajs';
import { Child } from '../lib/child.mjs';
import { sleep, until, weir } from '../lib/cluster.mjs';
import { bootstrap, kafkajs, kcat, python, PYTHON, startKafka } from '../lib/kafka.mjs';

const KILLS = Number(process.env.WEIR_KAFKA_KILLS ?? 2);
const LIMIT_MS = 300_000; // it only ends endless waits
const TOPICS = ['meta', 'groups', 'mixed', 'codecs', 'killed'];
const IDEMPOTENT = ['-X', 'enable.idempotence=true'];
const KCAT_PATIENCE = ['-m', '120'];
const PATIENT = { retries: 1000, initialRetryTime: 50, maxRetryTime: 300 };

let cluster;
before(async () => {
  const topics = TOPICS.map((name) => `log.topic = ${name} partitions=1`);
  cluster = await startKafka([
    'node.roles = log',
    'log.own_topics = no',
    'kafka.events = no',
    ...topics,
  ]);
  for (const name of TOPICS) await cluster.leaderOf(name);
});
after(() => cluster?.stop());

const linesOf = (text) => text.split('\n').slice(0, -1);
const numbered = (prefix, from, n) => Array.from({ length: n }, (_, i) => `${prefix} ${from + i}`);
const textOf = (lines) => lines.map((line) => `${line}\n`).join('');
const readWithKcat = async (topic, ...args) =>
  linesOf(
    await kcat(cluster, [
      '-C',
      '-t',
      topic,
      '-e',
      '-X',
      'check.crcs=true',
      ...KCAT_PATIENCE,
      ...args,
    ]),
  );
const readWithWeir = async (topic) =>
  linesOf(await cluster.cli('log', 'consume', topic, '--format', 'value'));

async function runWithInput(program, args, input) {
  const child = new Child(program, args, { stdio: 'pipe' });
  child.stdin.end(input);
  assert.equal((await child.ended).code, 0, child.err);
  return child;
}

const kafkajsClient = () => kafkajs(cluster, { retry: PATIENT, connectionTimeout: 60_000 });

async function kafkajsProducer() {
  const options = {
    idempotent: true,
    retry: PATIENT,
    createPartitioner: Partitioners.DefaultPartitioner,
  };
  const producer = kafkajsClient().producer(options);
  await producer.connect();
  return producer;
}

/** Starts to collect the records of a topic. */
async function kafkajsReader(topic) {
  const records = new Map(); // by offset: a group repeats what it has not committed
  const consumer = kafkajsClient().consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => records.set(message.offset, message) });
  return { records, stop: () => consumer.disconnect() };
}

test('each client reads the keys, values, times and headers of all others', async () => {
  await python(
    cluster,
    `
import confluent_kafka, kafka
p = confluent_kafka.Producer({'bootstrap.servers': BOOTSTRAP, 'enable.idempotence': True})
p.produce('mixed', key='a', value='confluent', timestamp=1000, headers=[('h', 'one')])
p.flush()
p = kafka.KafkaProducer(bootstrap_servers=BOOTSTRAP, api_version_auto_timeout_ms=60000, acks='all',
                        retries=1000, compression_type='gzip')
p.send('mixed', key=b'b', value=b'python', timestamp_ms=3000, headers=[('h', b'two')]).get()
`,
  );
  const producer = await kafkajsProducer();
  const message = { key: 'c', value: 'kafkajs', timestamp: '2000', headers: { h: 'three' } };
  await producer.send({ topic: 'mixed', messages: [message] });
  await producer.disconnect();

  const all = await readWithKcat('mixed', '-f', '%k %s %T %h\n');
  const distinct = [...new Set(all)]; // kafka-python is not idempotent
  assert.deepEqual(distinct, [
    'a confluent 1000 h=one',
    'b python 3000 h=two',
    'c kafkajs 2000 h=three',
  ]);
  assert.deepEqual(
    await readWithWeir('mixed'),
    all.map((line) => line.split(' ')[1]),
  );

  const fromPython = await python(
    cluster,
    `
import confluent_kafka, kafka
def show(key, value, ms, headers):
    print(key.decode(), value.decode(), ms, f'{headers[0][0]}={headers[0][1].decode()}')
c = confluent_kafka.Consumer({'bootstrap.servers': BOOTSTRAP, 'group.id': 'unused',
                              'enable.auto.commit': False})
c.assign([confluent_kafka.TopicPartition('mixed', 0, 0)])
left = ${all.length}
while left > 0:
    m = c.poll()
    if not m.error():
        show(m.key(), m.value(), m.timestamp()[1], m.headers())
        left -= 1
c = kafka.KafkaConsumer(bootstrap_servers=BOOTSTRAP, api_version_auto_timeout_ms=60000)
partition = kafka.TopicPartition('mixed', 0)
c.assign([partition])
c.seek(partition, c.offsets_for_times({partition: 0})[partition].offset)
for _ in range(${all.length}):
    m = next(c)
    show(m.key, m.value, m.timestamp, m.headers)
`,
  );
  assert.deepEqual(linesOf(fromPython), [...all, ...all]);

  const reader = await kafkajsReader('mixed');
  await until('all records in kafkajs', () => reader.records.size === all.length, LIMIT_MS);
  await reader.stop();
  const shown = [...reader.records.values()].map(
    (m) => `${m.key} ${m.value} ${m.timestamp} h=${m.headers.h}`,
  );
  assert.deepEqual(shown, all);
});

test("both protocols read compressed batches, and the records of Weir's client", async () => {
  const expected = [];
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd']) {
    const lines = numbered(codec.repeat(50), 0, 200);
    const args = ['-b', bootstrap(cluster), '-P', '-t', 'codecs', '-z', codec, '-d', 'msg'];
    const writer = await runWithInput('kcat', [...args, ...IDEMPOTENT], textOf(lines));
    // librdkafka sends plain batches to a broker that seems too old for the codec.
    assert.match(writer.err, new RegExp(`Produce MessageSet .*, ${codec}\\)`));
    expected.push(...lines);
  }
  await runWithInput(
    weir,
    ['log', 'produce', 'codecs', '--config', cluster.nodes[0].config],
    'native\n',
  );
  expected.push('native');
  assert.deepEqual(await readWithKcat('codecs'), expected);
  assert.deepEqual(await readWithWeir('codecs'), expected);
});

const CONFLUENT_WRITER = `
import sys, confluent_kafka
errors = []
p = confluent_kafka.Producer({'bootstrap.servers': sys.argv[1], 'enable.idempotence': True,
                              'linger.ms': 0, 'compression.type': 'lz4'})
for line in sys.stdin:
    p.produce('killed', line.strip(), on_delivery=lambda error, _: error and errors.append(error))
    p.poll(0)
p.flush()
sys.exit(str(errors[0]) if errors else 0)
`;

function programWriter(program, args) {
  const child = new Child(program, args, { stdio: 'pipe' });
  child.stdin.on('error', () => {});
  return {
    write: (lines) => new Promise((done) => child.stdin.write(textOf(lines), done)),
    end: async () => {
      child.stdin.end();
      assert.equal((await child.ended).code, 0, child.err);
    },
  };
}

async function kafkajsWriter() {
  const producer = await kafkajsProducer();
  return {
    write: (lines) =>
      producer.send({ topic: 'killed', messages: lines.map((value) => ({ value })) }),
    end: () => producer.disconnect(),
  };
}

/** Writes numbered lines until `stop` is called, which returns them. */
function keepWriting(name, writer) {
  const written = [];
  let isStopped = false;
  const ended = (async () => {
    while (!isStopped) {
      const lines = numbered(name, written.length, 10);
      written.push(...lines);
      await writer.write(lines);
      await sleep(20); // limits the load
    }
    await writer.end();
  })();
  const stop = async () => {
    isStopped = true;
    await ended;
    return written;
  };
  return { name, written, stop };
}

test('idempotent producers lose and repeat nothing while leaders are killed', async (t) => {
  const kcatArgs = ['-b', bootstrap(cluster), '-E', '-t', 'killed', ...KCAT_PATIENCE];
  const reader = new Child('kcat', [
    ...kcatArgs,
    '-C',
    '-u',
    '-q',
    '-X',
    'auto.offset.reset=error',
  ]);
  const writers = [
    keepWriting('kcat', programWriter('kcat', [...kcatArgs, '-P', ...IDEMPOTENT])),
    keepWriting('confluent', programWriter(PYTHON, ['-c', CONFLUENT_WRITER, bootstrap(cluster)])),
    keepWriting('kafkajs', await kafkajsWriter()),
  ];
  t.after(() => Promise.allSettled(writers.map((writer) => writer.stop())));
  const untilAllProgress = async () => {
    const next = writers.map(({ name, written }) => `${name} ${written.length}\n`);
    for (const line of next)
      await until(`the record ${line}`, () => reader.out.includes(line), LIMIT_MS);
  };

  for (let i = 0; i < KILLS; i++) {
    await untilAllProgress();
    const leader = await cluster.leaderOf('killed');
    await leader.kill();
    await untilAllProgress();
    leader.start();
    await cluster.ready();
  }

  const written = await Promise.all(writers.map((writer) => writer.stop()));
  const stored = await readWithWeir('killed');
  for (const [i, { name }] of writers.entries()) {
    assert.deepEqual(
      stored.filter((line) => line.startsWith(`${name} `)),
      written[i],
    );
  }
  await until('the reader at the end', () => reader.out.length >= textOf(stored).length, LIMIT_MS);
  assert.deepEqual(linesOf(reader.out), stored);
});
