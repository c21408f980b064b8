// A viewer's line: a network namespace that forwards packets between the browser and the node.
//
//   browser 10.N.1.1 --- 10.N.1.2 [ delay, loss, tbf ] 10.N.2.2 --- 10.N.2.1 node
//
// A shaper on the node's own device would slow its sockets down directly, as no distant one does.
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { top, until } from '../../tests/e2e/lib/cluster.mjs';
import { start, words } from '../lib/run.mjs';
import { GOOD_KBIT } from './lines.mjs';

const SIDES = { viewer: 1, node: 2 };
const PACKET_BYTES = 1514;
const QUEUE_PACKETS = 64;
const PAUSED_KBIT = 1; // tbf has no rate of 0
const DISCARD_PORT = 9;

function run(command) {
  const [program, ...args] = words(command);
  execFileSync(program, args);
}

/** Lets routers reach a port on the loopback, and keeps the browser from going there directly. */
export function exposePort(port) {
  writeFileSync('/proc/sys/net/ipv4/conf/all/route_localnet', '1');
  run(`iptables -t nat -A PREROUTING -p tcp --dport ${port} -j DNAT --to 127.0.0.1`);
  run(`iptables -A INPUT -i lo -p tcp --dport ${port} -j DROP`);
}

export class Router {
  /** Chromium ends its connections when an address appears, so it must start after all routers. */
  static async start(number, line, congestion) {
    const delay = join(top, 'build/jepsen/weir-jepsen-delay');
    const { pid } = start('unshare', ['--net', delay, line.roundTripMs / 2]);
    const networkOf = (process) => readlinkSync(`/proc/${process}/ns/net`);
    await until('a router', () => networkOf(pid) !== networkOf('self'), 10_000, 10);
    const router = new Router(number, pid, line);
    router.connect(congestion);
    router.forward(line.loss);
    router.setRate(line.steps[0].kbit);
    return router;
  }

  constructor(number, pid, { roundTripMs }) {
    this.number = number;
    this.pid = pid;
    this.queueBytes = Math.max(QUEUE_PACKETS * PACKET_BYTES, (GOOD_KBIT * roundTripMs) / 8);
    /** Where the browser finds the node. */
    this.host = `${this.network('viewer')}.2`;
  }

  network(side) {
    return `10.${this.number}.${SIDES[side]}`;
  }

  inside(command) {
    run(`nsenter --net --target ${this.pid} ${command}`);
  }

  connect(congestion) {
    for (const side of Object.keys(SIDES)) {
      const [device, network] = [side + this.number, this.network(side)];
      run(`ip link add name ${device} type veth peer name ${side} netns ${this.pid}`);
      run(`ip link set dev ${device} addrgenmode none`);
      run(`ip address add ${network}.1/24 dev ${device}`);
      run(`ip link set dev ${device} up`);
      this.inside(`ip address add ${network}.2/24 dev ${side}`);
      this.inside(`ip link set dev ${side} up`);
      run(`ip route add ${network}.2 dev ${device} congctl ${congestion}`);
    }
  }

  /** The delay's queue splits large packets, so each loss hits one of an Ethernet's size. */
  forward(loss) {
    this.inside('sysctl -q net.ipv4.ip_forward=1 net.netfilter.nf_conntrack_tcp_be_liberal=1');
    const rules = [
      `-t nat -A PREROUTING -i viewer -p tcp -j DNAT --to ${this.network('node')}.1`,
      '-t nat -A POSTROUTING -o node -j MASQUERADE',
      '-t mangle -A FORWARD -j NFQUEUE',
      `-A FORWARD -m statistic --mode random --probability ${loss} -j DROP`,
    ];
    for (const rule of rules) this.inside(`iptables ${rule}`);
  }

  /** In both directions. At 0, packets wait in the queue. */
  setRate(kbit) {
    for (const side of Object.keys(SIDES)) {
      this.inside(`tc qdisc replace dev ${side} root handle 1: tbf limit ${this.queueBytes}
        rate ${Math.round(kbit) || PAUSED_KBIT}kbit burst ${2 * PACKET_BYTES}`);
      if (this.isPaused) this.wake(side);
    }
    this.isPaused = kbit === 0;
  }

  /** tbf applies a new rate at its next packet. The router's refusal of a datagram is one. */
  wake(side) {
    const socket = createSocket('udp4');
    socket.send('wake', DISCARD_PORT, `${this.network(side)}.2`, () => socket.close());
  }
}
