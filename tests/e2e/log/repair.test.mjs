// One flipped bit and one truncated file of every kind on one node, then damage in different places
// on two nodes: all is found and repaired from the others, and nothing is lost. It covers every
// kind of file in docs/internals/storage.md's table: of a plain topic, of a compacted one and of one with a
// late log start; of the node itself, which has two shards (WEIR_REPAIR_SHARDS); and of its views.
//
// By default, kinds that affect different files are combined to save time. WEIR_REPAIR=full does
// one after another, and then every kind on two nodes at once that still has a good replica on the
// third. WEIR_REPAIR_ROUNDS=20 adds damage at random places.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  fstatSync,
  openSync,
  readFileSync,
  readdirSync,
  readSync,
  truncateSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, sleep, until, weir } from '../lib/cluster.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ LOG_DECISION: 1000 });

const TOPIC = 'deeds';
const RECORDS = 8000;
const SIZE = 2000; // 16 MB: more than one segment of 4 MiB
const FULL = process.env.WEIR_REPAIR === 'full';
const SHARDS = Number(process.env.WEIR_REPAIR_SHARDS ?? 2);
const ROUNDS = Number(process.env.WEIR_REPAIR_ROUNDS ?? 0);
const FRAMES_AT = 4096;
const KEYS = 40;
const CONFIG = ['chat', 'lifecycle', 'ledger', 'accounts', 'meta', TOPIC]
  .map((t) => `log.topic = ${t} partitions=1`)
  .concat(
    'log.topic = kept partitions=1 compact=yes',
    'log.topic = late partitions=1 retain_mib=4',
    'log.scrub_mib_s = 0',
    `log.shards = ${SHARDS}`,
  )
  .join('\n');

let cluster;
let expected; // checksums of all records
let lateStart; // the records of `late` before this one are deleted
const dirOf = (node, topic = TOPIC) => join(node.dir, 'data/log', `${topic}-0`);
const filesOf = (node, suffix, topic = TOPIC) =>
  readdirSync(dirOf(node, topic))
    .filter((n) => n.endsWith(suffix))
    .sort();
/** A file of the node itself, relative to the topic's folder. */
const own = (name) => join('../..', name);
/** A file of another topic. */
const of = (topic, name) => join('..', `${topic}-0`, name);

function flip(node, name, at) {
  const fd = openSync(join(dirOf(node), name), 'r+');
  const byte = Buffer.alloc(1);
  const place = Math.min(at, fstatSync(fd).size - 1);
  readSync(fd, byte, 0, 1, place);
  byte[0] ^= 16;
  writeSync(fd, byte, 0, 1, place);
  closeSync(fd);
}
const shorten = (node, name, to) => truncateSync(join(dirOf(node), name), to);
const remove = (node, name) => unlinkSync(join(dirOf(node), name));

const records = async () =>
  (await cluster.cli('log', 'consume', TOPIC, '--format', 'crc')).trim().split('\n').sort();

async function produce(n, topic = TOPIC, ...options) {
  const lines = Array.from(
    { length: n },
    (_, i) => `${topic === 'kept' ? i % KEYS : i}=${i} ${'x'.repeat(SIZE)}`,
  ).join('\n');
  execFileSync(weir, ['log', 'produce', topic, ...options, '--config', cluster.nodes[0].config], {
    input: `${lines}\n`,
    timeout: 60_000,
  });
}

/** The newest value of each key of `kept`. */
async function newest() {
  const values = (await cluster.cli('log', 'consume', 'kept'))
    .trim()
    .split('\n')
    .map((line) => Number(line.split(' ')[0].split('=').at(-1)));
  return [...new Map(values.map((v) => [v % KEYS, v])).values()].sort((a, b) => a - b);
}

/** Reads every checksum on every replica, waits for the repair of all damage, and then requires
 * equal replicas. */
async function allRepaired() {
  await until(
    'every replica is repaired',
    async () => {
      await cluster.cli('log', 'scrub');
      await cluster.cli('log', 'verify');
      return true;
    },
    120_000,
  );
  assert.deepEqual(await records(), expected);
  assert.deepEqual(
    await newest(),
    Array.from({ length: KEYS }, (_, i) => RECORDS - KEYS + i),
  );
}

/** The first record of `late` that the node's own replica serves. */
async function firstOfLate(node) {
  const brokers = ['--brokers', `${node.address}:${node.ports.broker}`];
  const args = ['log', 'consume', 'late', ...brokers, ...cluster.clientOptions()];
  const options = { encoding: 'utf8', maxBuffer: 1 << 28, timeout: 60_000 };
  return Number(/\d+/.exec(execFileSync(weir, args, options))[0]);
}

/** Waits until the views of all nodes have the same state. */
const viewsAgree = () => until('equal views', () => cluster.cli('replay', '--verify'), 60_000, 500);

async function damage(nodes, what) {
  for (const n of nodes) await n.kill('SIGTERM');
  what(...nodes);
  for (const n of nodes) n.start();
  await allRepaired();
  await viewsAgree();
  for (const n of nodes) {
    assert.ok((await firstOfLate(n)) >= lateStart, `${n.name} serves no deleted records`);
  }
  for (const n of cluster.nodes) assert.equal(n.ended, undefined, `${n.name} runs`);
}

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { shards: SHARDS });
  await until('a leader', async () => (await produce(1), true));
  await produce(RECORDS);
  expected = await records();
  assert.ok(filesOf(cluster.nodes[1], '.log').length >= 4);
  await produce(RECORDS, 'kept', '--key-separator', '=');
  await produce(RECORDS, 'late');
  for (const name of ['ada', 'ben', 'cid']) await cluster.user(name);
  await until('compacted logs, and logs with a late start, on all nodes', () =>
    cluster.nodes.every(
      (n) =>
        existsSync(join(dirOf(n, 'late'), 'begin')) &&
        /log_segment_compacted .*kept-0/.test(readFileSync(n.log, 'utf8')),
    ),
  );
  for (const n of cluster.nodes) {
    // entries before the start are removed when a snapshot covers them, which is recorded at a stop
    await n.kill('SIGTERM');
    n.start();
    await until(`${n.name} without the beginning of a log`, () =>
      /log_segments_removed .*late-0/.test(readFileSync(n.log, 'utf8')),
    );
  }
  lateStart = await firstOfLate(cluster.nodes[0]);
  assert.ok(lateStart > 0);
});
after(() => cluster?.stop());

const last = (names) => names[names.length - 1];
const VOTES = Array.from({ length: SHARDS }, (_, k) => (k === 0 ? 'votes' : `votes-${k}`)).flatMap(
  (dir) => ['votes.0', 'votes.1'].map((name) => own(join(dir, name))),
);
const views = (n, pattern) =>
  readdirSync(join(n.dir, 'data/views'))
    .filter((name) => pattern.test(name))
    .map((name) => own(join('views', name)));
const lateFirst = (n) => of('late', filesOf(n, '.log', 'late')[0]);
const keptFirst = (n) => of('kept', filesOf(n, '.log', 'kept')[0]);

/** Grouped by the affected files: kinds in one line of the table are never combined. */
const kinds = {
  'a flipped bit in a record in a closed segment': (n) => flip(n, filesOf(n, '.log')[1], 1_500_000),
  'a closed segment, truncated': (n) => shorten(n, filesOf(n, '.log')[1], 1_000_000),
  'a missing segment': (n) => remove(n, filesOf(n, '.log')[1]),
  'the first segment missing, with its index': (n) => {
    remove(n, filesOf(n, '.index')[0]);
    remove(n, filesOf(n, '.log')[0]);
  },
  'a flipped bit in the close record of a segment': (n) =>
    flip(n, filesOf(n, '.log')[0], 1024 + 20),
  'a flipped bit in a record in the newest segment': (n) =>
    flip(n, last(filesOf(n, '.log')), FRAMES_AT + 200),
  "a flipped bit in a segment's header": (n) => flip(n, last(filesOf(n, '.log')), 20),
  'the newest segment, truncated': (n) => shorten(n, last(filesOf(n, '.log')), FRAMES_AT + 300),
  'a missing newest segment': (n) => remove(n, last(filesOf(n, '.log'))),
  'a flipped bit in an index': (n) => flip(n, filesOf(n, '.index')[0], 70),
  'a flipped bit in the mark': (n) => flip(n, 'mark', 20),
  'a flipped bit in the fold': (n) => flip(n, last(filesOf(n, '.state')), 50),
  'an empty index, mark and fold': (n) => {
    for (const name of [filesOf(n, '.index')[0], 'mark', last(filesOf(n, '.state'))])
      shorten(n, name, 0);
  },
  'a flipped bit in the metadata': (n) => {
    flip(n, 'meta', 30);
    flip(n, 'meta', 4096 + 30);
  },
  'empty metadata': (n) => shorten(n, 'meta', 0),
  'a flipped bit in the votes': (n) => {
    for (const name of VOTES) flip(n, name, 20);
  },
  'votes, truncated': (n) => {
    for (const name of VOTES) shorten(n, name, 3000);
  },
  'no votes': (n) => {
    for (const name of VOTES) remove(n, name);
  },
  'no votes of one shard': (n) => {
    for (const name of VOTES.slice(-2)) remove(n, name);
  },
  'a flipped bit in the cluster file': (n) => flip(n, own('cluster'), 30),
  'the cluster file, truncated': (n) => shorten(n, own('cluster'), 20),
  'no cluster file': (n) => remove(n, own('cluster')),
  'a flipped bit in the file that identifies the folder': (n) => flip(n, own('node'), 20),
  'the file that identifies the folder, truncated': (n) => shorten(n, own('node'), 15),
  'no file that identifies the folder': (n) => remove(n, own('node')),
  'no lock file': (n) => remove(n, own('lock')),
  'a flipped bit in the begin file': (n) => flip(n, of('late', 'begin'), 20),
  'the begin file, truncated': (n) => shorten(n, of('late', 'begin'), 10),
  'no begin file': (n) => remove(n, of('late', 'begin')),
  'neither begin file nor first segment': (n) => {
    remove(n, lateFirst(n));
    remove(n, of('late', 'begin'));
  },
  'a flipped bit in a log with a late start': (n) =>
    flip(n, of('late', last(filesOf(n, '.log', 'late'))), FRAMES_AT + 3000),
  'a flipped bit in a compacted segment': (n) => flip(n, keptFirst(n), FRAMES_AT + 100),
  'a compacted segment, truncated': (n) => shorten(n, keptFirst(n), FRAMES_AT + 10),
  "a flipped bit in a compacted segment's header": (n) => flip(n, keptFirst(n), 20),
  'a missing compacted segment': (n) => remove(n, keptFirst(n)),
  'a flipped bit in every table of the views': (n) => {
    for (const name of views(n, /\.sst$/)) flip(n, name, 100);
  },
  'tables of the views, truncated': (n) => {
    for (const name of views(n, /\.sst$/)) shorten(n, name, 50);
  },
  'no tables of the views': (n) => {
    for (const name of views(n, /\.sst$/)) remove(n, name);
  },
  "a flipped bit in the list of the views' tables": (n) => {
    for (const name of views(n, /^MANIFEST/)) flip(n, name, 60);
  },
  "the list of the views' tables, truncated": (n) => {
    for (const name of views(n, /^MANIFEST/)) shorten(n, name, 40);
  },
  "no list of the views' tables": (n) => {
    for (const name of views(n, /^MANIFEST/)) remove(n, name);
  },
  'a flipped bit in the name of that list': (n) => flip(n, own('views/CURRENT'), 3),
  'no name of that list': (n) => remove(n, own('views/CURRENT')),
  "a flipped bit in the views' options and identity": (n) => {
    for (const name of views(n, /^(OPTIONS|IDENTITY)/)) flip(n, name, 5);
  },
  "the views' newest writes, truncated": (n) => {
    for (const name of views(n, /^\d+\.log$/)) shorten(n, name, 10);
  },
  'no views': (n) => {
    for (const name of views(n, /./)) remove(n, name);
  },
};
/** For the default run: one restart per line. Damage that makes a replica amnesiac (metadata,
 * votes, the end of a log) is alone. */
const together = [
  [
    'a flipped bit in a record in a closed segment',
    'a flipped bit in the close record of a segment',
    'a flipped bit in the fold',
    'a flipped bit in the cluster file',
    'a flipped bit in the begin file',
    'a flipped bit in a compacted segment',
    'a flipped bit in every table of the views',
    'a flipped bit in the file that identifies the folder',
  ],
  [
    'a closed segment, truncated',
    'a flipped bit in an index',
    'the cluster file, truncated',
    'the begin file, truncated',
    'a compacted segment, truncated',
    'tables of the views, truncated',
    'no lock file',
  ],
  [
    'a missing segment',
    'a flipped bit in a record in the newest segment',
    'no cluster file',
    'no begin file',
    "a flipped bit in a compacted segment's header",
    'no tables of the views',
    'the file that identifies the folder, truncated',
  ],
  [
    'the first segment missing, with its index',
    "a flipped bit in a segment's header",
    'neither begin file nor first segment',
    'a missing compacted segment',
    "a flipped bit in the list of the views' tables",
  ],
  [
    'the newest segment, truncated',
    'a flipped bit in a log with a late start',
    "the list of the views' tables, truncated",
    'no file that identifies the folder',
  ],
  ['a missing newest segment', "no list of the views' tables"],
  ['a flipped bit in the mark', 'a flipped bit in the name of that list'],
  ['an empty index, mark and fold', 'no name of that list'],
  ['a flipped bit in the metadata', "a flipped bit in the views' options and identity"],
  ['empty metadata', "the views' newest writes, truncated"],
  ['a flipped bit in the votes', 'no views'],
  ['votes, truncated'],
  ['no votes'],
  ['no votes of one shard'],
];
const leftOut = Object.keys(kinds).filter((name) => !together.flat().includes(name));
assert.deepEqual(leftOut, []);

let turn = 0;
for (const names of FULL ? Object.keys(kinds).map((name) => [name]) : together) {
  test(`one node repairs ${names.join('; ')}`, () =>
    damage([cluster.nodes[++turn % 3]], (n) => {
      for (const name of names) kinds[name](n);
    }));
}

test('two nodes with damage in different places repair each other', () =>
  damage([cluster.nodes[0], cluster.nodes[2]], (a, b) => {
    flip(a, filesOf(a, '.log')[0], 900_000);
    remove(a, filesOf(a, '.log')[2]);
    flip(b, filesOf(b, '.log')[1], 900_000);
    flip(b, last(filesOf(b, '.log')), FRAMES_AT + 20);
  }));

/** The same kind in different files: every entry still has a good replica, and both nodes keep or
 * regain their votes. */
const onTwo = FULL
  ? Object.keys(kinds).filter((name) => !/metadata|votes|newest|mark/.test(name))
  : ['no begin file'];
for (const name of onTwo) {
  test(`two nodes repair ${name}`, () =>
    damage([cluster.nodes[++turn % 3], cluster.nodes[(turn + 1) % 3]], (a, b) => {
      kinds[name](a);
      kinds[name](b);
    }));
}

test("another node's folder is refused with an error that says what to do", async () => {
  const n = cluster.nodes[turn % 3];
  const file = join(n.dir, 'data/node');
  await n.kill('SIGTERM');
  const good = readFileSync(file);
  writeFileSync(file, 'nonsense');
  n.start();
  assert.equal((await n.exited).code, 1);
  assert.match(
    n.logTail(3),
    /data folder .*\/data .*its file node says 'nonsense'.*remove the file/,
  );
  writeFileSync(file, good);
  n.start();
  await allRepaired();
});

test('a bit that flips while the node runs is found by weir log scrub', async () => {
  const n = cluster.nodes[1];
  flip(n, filesOf(n, '.log')[1], 2_000_000);
  const reports = JSON.parse(await cluster.cli('log', 'scrub', '--json'));
  assert.ok(
    reports.some((r) => r.found > 0),
    JSON.stringify(reports),
  );
  assert.ok(reports.every((r) => r.damaged === 0));
  await allRepaired();
});

test('records are still written', async () => {
  await produce(100);
  expected = await records();
  await sleep(200);
  await allRepaired();
});

for (let i = 0; i < ROUNDS; i++) {
  test(`random damage, round ${i}`, () =>
    damage([cluster.nodes[i % 3]], (n) => {
      const names = readdirSync(dirOf(n)).filter((f) =>
        /\.(log|index|state)$|^(meta|mark)$/.test(f),
      );
      const name = names[Math.floor(Math.random() * names.length)];
      const at = Math.floor(Math.random() * 4_000_000);
      console.log(`# ${n.name} ${name} at ${at}`);
      if (i % 2 === 0) flip(n, name, at);
      else shorten(n, name, at % 100_000);
    }));
}
