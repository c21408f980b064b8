// A site whose visitors have machines of their own. The nodes and the proxy run on the router.
//
//   browser 10.66.1.2 --- router 10.66.0.1 --- 10.66.2.2 browser
//
// Machines can also reach each other. Benchmarks use this too.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { browserPath, launch } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { ROUTER_ADDRESS } from '../lib/faults/network.mjs';

export const ROUTER = { address: ROUTER_ADDRESS, wrapper: [] };

export function runOn(machine, command) {
  const [program, ...args] = [...machine.wrapper, ...command.trim().split(/\s+/)];
  return execFileSync(program, args, { encoding: 'utf8' });
}

/** A TCP port on the loopback of `from` then leads to the same port on that of `to`. */
export function forwardPort(from, to, port) {
  for (const machine of [from, to]) {
    runOn(
      machine,
      'sysctl -q net.ipv4.conf.all.route_localnet=1 net.netfilter.nf_conntrack_tcp_be_liberal=1',
    );
  }
  const packets = `-p tcp --dport ${port}`;
  runOn(from, `iptables -t nat -A OUTPUT -d 127.0.0.1 ${packets} -j DNAT --to ${to.address}`);
  runOn(from, `iptables -t nat -A POSTROUTING -d ${to.address} ${packets} -j MASQUERADE`);
  runOn(to, `iptables -t nat -A PREROUTING ${packets} -j DNAT --to 127.0.0.1`);
}

/** A cluster with WHIP ports at the router's address. The caller has made the Network. */
export function startOnRouter(config, nodes, options = {}) {
  const prepare = (node) => {
    const text = readFileSync(node.config, 'utf8');
    writeFileSync(node.config, text.replaceAll(`whip=${node.address}`, `whip=${ROUTER_ADDRESS}`));
  };
  return Cluster.start(config, undefined, nodes, { ...options, whip: true, prepare });
}

/** A machine from which the site's public names work. */
export function addVisitor(network, cluster, name) {
  const machine = network.addMachine(name);
  // Its IPv6 address would appear a second later, and Chromium would then end its connections.
  runOn(machine, 'ip -6 address flush dev eth0');
  forwardPort(machine, ROUTER, cluster.proxyPort);
  return machine;
}

/** Drops the machine's UDP packets, like a firewall in an office. */
export function blockUdp(machine) {
  runOn(ROUTER, `iptables -t raw -A PREROUTING -i ${machine.device} -p udp -j DROP`);
}

/** Drops the machine's packets to one port, for UDP and TCP, until the result is called. */
export function blockPort(machine, port) {
  const change = (action) => {
    for (const protocol of ['udp', 'tcp']) {
      const packets = `-i ${machine.device} -p ${protocol} --dport ${port}`;
      runOn(ROUTER, `iptables -t raw ${action} PREROUTING ${packets} -j DROP`);
    }
  };
  change('-A');
  return () => change('-D');
}

/** The path of a script that runs a browser on the machine. With `sound`, the variables of
 * PulseAudio, it removes the argument with which Playwright mutes the browser. */
export function browserOn(machine, name, sound) {
  const script = join(dirname(machine.disk), name);
  const settings = Object.entries(sound ?? {}).map(([key, value]) => `${key}=${value}`);
  const command = [...machine.wrapper, 'env', ...settings, browserPath(name)];
  const args = sound ? '"${@/#--mute-audio/--no-first-run}"' : '"$@"';
  const quoted = command.map((word) => `'${word}'`).join(' ');
  writeFileSync(script, `#!/bin/bash\nexec ${quoted} ${args}\n`, { mode: 0o755 });
  return script;
}

export function launchOn(machine, args, sound) {
  return launch(browserOn(machine, 'chromium-headless-shell', sound), args);
}
