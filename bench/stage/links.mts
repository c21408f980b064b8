// The link between each person's machine and the router. A packet from one person to another
// crosses two links, whether a node forwards it or not.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { start } from '../../bench/lib/run.mjs';
import { top } from '../../tests/e2e/lib/cluster.mjs';
import { type Machine, randomPackets } from '../../tests/e2e/lib/faults/network.mjs';
import { ROUTER, runOn } from '../../tests/e2e/stage/machines.mjs';

const DELAY_MS = 15;
const PACKET_BYTES = 1514;
const QUEUE_MS = 200;

export interface Traffic {
  bytes: number;
  packets: number;
}

/** One program delays the packets of all links. It adds up to `jitterMs`, and keeps their order. */
export function startDelay(jitterMs: number): void {
  const args = jitterMs > 0 ? [DELAY_MS + jitterMs / 2, jitterMs, 'ordered'] : [DELAY_MS];
  start(join(top, 'build/jepsen/weir-jepsen-delay'), args.map(String));
}

export class Link {
  constructor(private readonly machine: Machine) {
    // With segmentation offload, one loss would hit several packets.
    runOn(ROUTER, `ip link set ${machine.device} gso_max_segs 1`);
    for (const rule of this.bothWays()) runOn(ROUTER, `iptables -t mangle -A ${rule} -j NFQUEUE`);
  }

  private bothWays(): string[] {
    const { device } = this.machine;
    return [`PREROUTING -i ${device}`, `POSTROUTING -o ${device}`];
  }

  /** Drops that share in each direction. */
  lose(share: number): void {
    for (const rule of this.bothWays()) {
      runOn(ROUTER, `iptables -t mangle -I ${rule} ${randomPackets(share)} -j DROP`);
    }
  }

  /** Limits the rate in each direction. Returns what ends that. */
  limit(kbit: number): () => void {
    const change = (action: string, shaper = '') => {
      runOn(ROUTER, `tc qdisc ${action} dev ${this.machine.device} root ${shaper}`);
      runOn(this.machine, `tc qdisc ${action} dev eth0 root ${shaper}`);
    };
    change('add', `tbf rate ${kbit}kbit burst ${2 * PACKET_BYTES} latency ${QUEUE_MS}ms`);
    return () => change('delete');
  }

  /** All that the router has sent to the machine. */
  received(): Traffic {
    const lines = readFileSync('/proc/self/net/dev', 'utf8').split('\n');
    const line = lines.find((one) => one.includes(`${this.machine.device}:`)) ?? '';
    const [bytes, packets] = line.trim().split(/\s+/).slice(9).map(Number);
    return { bytes, packets };
  }
}
