// The cost of a record that shares its batch with an earlier one.
import { sleep, weir } from '../../tests/e2e/lib/cluster.mjs';
import { range, start } from '../lib/run.mjs';
import { withSite } from '../scale/site.mjs';
import { CALM_DOWN_MS } from './idle.mjs';
import { growth, HOMES, meter, PARTITIONS, printCost } from './meter.mjs';

const TOPIC = 'batches';
const BATCHES_PER_S = 50;
const LARGE_BATCH = 100; // records; the cost of a few would be lost in the noise
const RECORD = `${'x'.repeat(220)}\n`;

async function meterBatches(cluster, producer, records) {
  const write = () => producer.stdin.write(RECORD.repeat(records));
  const timer = setInterval(write, 1000 / BATCHES_PER_S);
  const figures = await meter(cluster);
  clearInterval(timer);
  return figures;
}

export function measureBatches() {
  const linesOf = () => `log.topic = ${TOPIC} partitions=1`;
  return withSite({ fronts: 0, partitions: PARTITIONS, linesOf }, async (cluster) => {
    const topic = [TOPIC, '--config', cluster.nodes[0].config];
    range(HOMES).forEach(() => start(weir, ['log', 'consume', ...topic, '--follow']));
    const stdio = ['pipe', 'ignore', 'inherit'];
    const producer = start(weir, ['log', 'produce', ...topic], { stdio });
    await sleep(CALM_DOWN_MS);
    const single = await meterBatches(cluster, producer, 1);
    const large = await meterBatches(cluster, producer, LARGE_BATCH);
    const further = growth(single, large, large.records - single.records);
    printCost('log_record_further', further.log, 'us');
  });
}
