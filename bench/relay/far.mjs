// A relay with a long and lossy line to the cluster. The kernel's TCP sees the real losses.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { sleep, top } from '../../tests/e2e/lib/cluster.mjs';
import { Relay } from '../../tests/e2e/lib/relay.mjs';
import { percentile, print, start, stops, sum, words } from '../lib/run.mjs';
import { PageViewer } from './page_viewer.mjs';
import { broadcast, chatter, LARGE } from './site.mjs';
import {
  ChatViewer,
  delays,
  HlsViewer,
  InstantViewer,
  MARGINS,
  takeStalls,
  watch,
} from './viewers.mjs';

const ROUND_TRIP_MS = 80;
const LOSS = 0.01; // in each direction
const SETTLE_MS = 5000;
const RELAY_GROUP = 4242; // tells its connections from those between nodes

const iptables = (text) => execFileSync('iptables', words(text), { encoding: 'utf8' });

/** The queue splits large packets, so each loss hits one packet of an Ethernet's size. It is on
 * the receiving side: on the other, TCP would count the delayed packets as not sent yet. */
function shapeLine(nodes) {
  const ports = nodes.map((node) => node.ports.http).join();
  const onLine = '-p tcp -m connmark --mark 1';
  start(join(top, 'build/jepsen/weir-jepsen-delay'), [ROUND_TRIP_MS / 2, 1]);
  stops.push(() => ['-F', '-t mangle -F'].forEach(iptables));
  iptables(`-A OUTPUT -p tcp -m owner --gid-owner ${RELAY_GROUP} -m multiport --dports ${ports}
    -j CONNMARK --set-mark 1`);
  iptables(`-A OUTPUT ${onLine} --tcp-flags SYN SYN -j TCPMSS --set-mss 1460`);
  iptables(`-t mangle -A PREROUTING ${onLine} -j NFQUEUE`);
  iptables(`-A INPUT ${onLine}`);
  iptables(`-A INPUT ${onLine} -m statistic --mode random --probability ${LOSS} -j DROP`);
}

/** For new connections of this network namespace. Debian's default is CUBIC. */
function useCongestionControl(algorithm) {
  const route = 'route change local 127.0.0.1 dev lo table local';
  execFileSync('ip', words(`${route} congctl ${algorithm}`));
  stops.push(() => execFileSync('ip', words(route)));
}

function printLine(name) {
  const [all, lost] = iptables('-nvxL INPUT')
    .match(/^ *\d+/gm)
    .map(Number);
  print(`${name}.packets`, all, 'packets');
  print(`${name}.loss`, (100 * lost) / all, '%', 2);
}

async function far(cluster, { seconds, rounds }, algorithm) {
  const name = `relay.far_${algorithm}`;
  await broadcast(cluster, LARGE);
  useCongestionControl(algorithm);
  shapeLine(cluster.nodes);
  const relay = await Relay.create(cluster);
  relay.start({ wrapper: ['setpriv', `--regid=${RELAY_GROUP}`, '--keep-groups'] });
  await relay.ready();
  const near = await Relay.start(cluster, { region: 'near' }); // its line is not shaped
  const players = {
    hls: await watch(HlsViewer, [relay], 10, { margin: MARGINS.holdBack }),
    page_hls: await watch(PageViewer, [relay], 10),
    near_page_hls: await watch(PageViewer, [near], 1),
    instant: await watch(InstantViewer, [relay], 10, { margin: MARGINS.instantMax }),
  };
  const [reference, chat] = await watch(ChatViewer, [cluster.nodes[0], relay], 1);
  await chatter(cluster, 20);
  await sleep(SETTLE_MS);
  takeStalls(Object.values(players).flat());
  const since = performance.now();
  await sleep(1000 * seconds * rounds);
  printLine(name);
  for (const [mode, viewers] of Object.entries(players)) {
    const stalls = takeStalls(viewers);
    print(`${name}.${mode}.stalls`, stalls.length / viewers.length, 'per viewer', 1);
    print(`${name}.${mode}.longest_stall`, Math.max(0, ...stalls), 'ms');
  }
  for (const mode of ['page_hls', 'near_page_hls']) {
    print(`${name}.${mode}.hold_back`, 1000 * players[mode][0].playback.margin, 'ms');
  }
  for (const p of [50, 99]) {
    print(`${name}.chat.p${p}`, percentile(delays(reference, chat, since), p), 'ms');
  }
  const failures = sum([...Object.values(players).flat(), chat], (viewer) => viewer.failures);
  print(`${name}.lost_connections`, failures, 'in all');
}

export const farWithBbr = (cluster, effort) => far(cluster, effort, 'bbr');
export const farWithCubic = (cluster, effort) => far(cluster, effort, 'cubic');
