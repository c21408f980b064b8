// Nodes of the format 2 release get the new program and their kafka addresses in the same restart.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { kcat, OPEN_PORT } from '../lib/kafka.mjs';
import { format2Program } from '../lib/released.mjs';

const CONFIG = [
  'node.roles = log',
  'log.topic = meta partitions=1',
  'log.topic = groups partitions=1',
  'log.topic = deeds partitions=3',
];
let cluster;

async function upgrade(node) {
  await node.kill('SIGTERM');
  node.program = weir;
  cluster.rewrite(node, [...CONFIG, ...OPEN_PORT, 'kafka.group_delay_ms = 0'].join('\n'));
  node.start();
  await until(`${node.name} is ready`, () => node.get('/readyz'));
}

before(async () => {
  const prepare = (node) => Object.assign(node, { program: format2Program() });
  cluster = await Cluster.start(CONFIG.join('\n'), undefined, 3, {
    prepare,
    direct: 'it has no viewers',
  });
  await cluster.cli('log', 'produce', 'deeds', '--records', '30');
});
after(() => cluster?.stop());

test('every node learns all brokers, and a group reads the older records', async () => {
  cluster.kafka = true;
  for (const node of cluster.nodes) await upgrade(node);
  for (const node of cluster.nodes) {
    const brokers = async () => JSON.parse(await kcat({ nodes: [node] }, ['-L', '-J'])).brokers;
    await until(`three brokers at ${node.name}`, async () => (await brokers()).length === 3);
  }
  await kcat(cluster, ['-P', '-t', 'deeds', '-z', 'zstd'], `${'new '.repeat(100)}\n`);
  const read = await kcat(cluster, [
    '-G',
    'readers',
    '-X',
    'auto.offset.reset=earliest',
    '-c',
    '31',
    '-f',
    '%p %o\n',
    'deeds',
  ]);
  assert.equal(new Set(read.trim().split('\n')).size, 31);
});
