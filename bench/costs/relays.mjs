// Costs of a relay's process without viewers.
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { allNodes } from '../../tests/e2e/lib/homes.mjs';
import { startRelays } from '../relay/site.mjs';
import { cpuOfNodes, totalCpu, withSite } from '../scale/site.mjs';
import { CALM_DOWN_MS } from './idle.mjs';
import { PARTITIONS, printCost, SECONDS } from './meter.mjs';

const RELAYS = 16;

export function measureRelays() {
  return withSite({ fronts: 0, partitions: PARTITIONS }, async (cluster) => {
    const nodes = allNodes(cluster);
    await sleep(CALM_DOWN_MS);
    const before = await cpuOfNodes(cluster, SECONDS);
    const relays = await startRelays(cluster, RELAYS);
    const after = await cpuOfNodes(cluster, SECONDS, [...nodes, ...relays]);
    printCost('relay_idle', (1000 * totalCpu(after, relays)) / RELAYS, 'us/s');
    printCost('relay_link', (1000 * (totalCpu(after, nodes) - totalCpu(before))) / RELAYS, 'us/s');
  });
}
