// CPU time for each request at a trusted relay: a protected channel against a public one.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { Relay } from '../../tests/e2e/lib/relay.mjs';
import { print, range, sum } from '../lib/run.mjs';
import { broadcast, cpuDuring, SMALL, WARM_UP_MS } from './site.mjs';
import { CHANNEL, expectNoFailures, HlsViewer, startViewers } from './viewers.mjs';

const VIEWERS = 300;
const LOCKED = 'r1';

/** What follows /hls/ for each viewer, each with another ticket. */
async function lock(cluster) {
  const api = `/api/channels/${LOCKED}`;
  await cluster.admin('PUT', `${api}/audience`, { audience: 'invited' });
  const folders = [];
  for (const i of range(VIEWERS)) {
    const { ticket } = await cluster.admin('POST', `${api}/addresses`, { seconds: 3600 + i });
    folders.push(`~${ticket}/${LOCKED}`);
  }
  return folders;
}

function watchAt(relay, folders) {
  return startViewers(folders.map((channel) => Object.assign(new HlsViewer([relay]), { channel })));
}

/** For each relay, its microseconds for each request. */
async function measure(relays, folders, seconds) {
  const audiences = await Promise.all(relays.map((relay, i) => watchAt(relay, folders[i])));
  await sleep(WARM_UP_MS);
  const requests = () => audiences.map((viewers) => sum(viewers, (viewer) => viewer.requests));
  const before = requests();
  const ms = await cpuDuring(
    seconds,
    relays.map((relay) => [relay.process.pid]),
  );
  const after = requests();
  expectNoFailures(audiences.flat());
  audiences.flat().forEach((viewer) => viewer.stop());
  return ms.map((each, i) => (1000 * each * seconds) / (after[i] - before[i]));
}

/** Small parts without TLS are the cheapest requests, so the check's share is the largest. Both
 * relays run at the same time, and swap their channels after each run. */
export async function protectedCpu(cluster, { seconds, rounds }) {
  await broadcast(cluster, SMALL);
  await broadcast(cluster, SMALL, LOCKED);
  const folders = [range(VIEWERS).map(() => CHANNEL), await lock(cluster)];
  const relays = [];
  for (const region of ['a', 'b'])
    relays.push(await Relay.start(cluster, { region, trusted: true }));
  for (const relay of relays) {
    await until(
      'the lock',
      async () => (await relay.fetch(`/hls/${LOCKED}/source.m3u8`)).status === 403,
    );
  }
  const runs = [];
  while (runs.length < 2 * rounds) runs.push(await measure(relays.reverse(), folders, seconds));
  const [open, locked] = [0, 1].map((i) => sum(runs, (run) => run[i]) / runs.length);
  print('relay.request.public.cpu', open, 'us', 1);
  print('relay.request.protected.cpu', locked, 'us', 1);
  print('relay.protected_cpu_ratio', locked / open, 'x', 2);
}
