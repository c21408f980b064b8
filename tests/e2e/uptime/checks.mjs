// What the tests of partial faults share.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { Site } from '../lib/faults/site.mjs';
import { samplesOf } from '../lib/metrics.mjs';

export const GRACE_S = 10;
/** More video than any buffer holds, and more than a broadcast without an encoder would last. */
export const PROGRESS_S = GRACE_S + 5;

export async function startSite(t, options) {
  const site = new Site();
  t.after(() => site.stop());
  await site.start({ config: `media.grace_ms = ${GRACE_S * 1000}`, ...options });
  return site;
}

export async function assertUninterrupted(site) {
  assert.deepEqual(await site.endedChannels(), [], 'broadcasts have ended');
  assert.equal(site.disconnects(), 0, 'encoders were disconnected');
}

/** Waits until `weir cluster status` matches, or with `isWanted` false until it does not. */
export function statusSays(site, pattern, isWanted = true) {
  const matches = async () => {
    const status = await site.status();
    assert.match(status, /lifecycle-0/);
    assert.equal(pattern.test(status), isWanted, status);
    return true;
  };
  return until(`a status ${isWanted ? 'with' : 'without'} ${pattern}`, matches, 120_000, 1000);
}

/** Waits until the node has a series above 0 that begins with `prefix`. */
export function gaugeRaised(node, prefix) {
  const isRaised = ({ series, value }) => series.startsWith(prefix) && value > 0;
  const ask = async () => (await samplesOf(node)).some(isRaised);
  return until(`${prefix} at ${node.name}`, ask, 120_000, 500);
}
