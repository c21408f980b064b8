// Planned restarts, as the manual describes them.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { isReady } from '../../tests/e2e/lib/faults/encoder.mjs';
import { CHANNEL, type Node, type Site } from '../../tests/e2e/lib/faults/site.mjs';
import { workerOf } from '../../tests/e2e/lib/media.mjs';
import type { Fault, Role } from './scenario.mjs';

const PAUSE_MS = 8000;

async function restartNode(site: Site, node: Node) {
  await node.kill('SIGTERM');
  node.start();
  await until(`${node.name} ready`, () => isReady(node));
  await site.balance();
}

/** One after the other, without a pause. */
export function restart(...roles: Role[]): Fault {
  return {
    async inject(site, end) {
      for (const role of roles) await restartNode(site, site[role]);
      assert.equal(site.disconnects(), 0, 'the encoder was disconnected');
      await end;
    },
  };
}

/** The second node has the encoder, but runs no workers. The worker's node is called `third`. */
export const restartWorker: Fault = {
  ...restart('third'),
  async prepare(site) {
    const [{ encoder }] = site.streams;
    encoder.nodes = [site.second];
    appendFileSync(site.second.config, '\nnode.roles = log ingest edge chat api\n');
    await restartNode(site, site.second);
    await site.progress(5);
    encoder.disconnects = 0;
    site.leader = (await site.partitionIn('lifecycle')).leader;
    site.third = workerOf(site.cluster, CHANNEL)!.node;
  },
};

/** It follows the encoder from node to node, which is the worst order. */
export const restartEach: Fault = {
  async inject(site, end) {
    const first = site.nodes.indexOf(site.leader);
    for (const node of [...site.nodes.slice(first), ...site.nodes.slice(0, first)]) {
      await restartNode(site, node);
      await sleep(PAUSE_MS);
    }
    await end;
  },
};
