// Relays for a test cluster. A relay has the members of a node that viewers use, so the helpers for
// chat, HLS and browsers take either.
import { spawn } from 'node:child_process';
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { freePorts, until, weir } from './cluster.mjs';
import { isPublicName, PUBLIC_ADDRESS, publicCertificate, publicName } from './names.mjs';
import { PROXY_ADDRESS } from './nginx.mjs';

/** For the nodes of a cluster whose relays have `https`: only relays resolve those names. */
export const UNCHECKED = 'relay.check_address = no';

/** Adds the names to the hosts file that the cluster's relays share. Returns the words behind which
 * a program uses that file. They need root. */
function resolving(cluster, names) {
  const hosts = join(cluster.dir, 'relay-hosts');
  if (!existsSync(hosts)) writeFileSync(hosts, `${readFileSync('/etc/hosts', 'utf8')}\n`);
  appendFileSync(hosts, `${PUBLIC_ADDRESS} ${names.join(' ')}\n`);
  return ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', hosts];
}

export class Relay {
  /** Resolves when the relay is ready. It ends with its cluster. Options:
   * - `config`: more lines of its configuration.
   * - `processes`: its `relay.processes`; by default `process` itself serves.
   * - `region`, `upstreamRegion`, `trusted`: as for `weir relays add`.
   * - `https`: viewers and other such relays reach it at a public name, with TLS.
   * - `address`: they reach it at this address of the machine, without TLS.
   * - `cluster`: the URLs at which it reaches nodes; by default their own HTTP ports. */
  static async start(cluster, options = {}) {
    const relay = await Relay.create(cluster, options);
    relay.start();
    await relay.ready();
    return relay;
  }

  static async startMany(cluster, n, options) {
    const relays = [];
    while (relays.length < n) relays.push(await Relay.create(cluster, options));
    for (const relay of relays) relay.start();
    for (const relay of relays) await relay.ready();
    return relays;
  }

  /** Like start, without starting it. */
  static async create(cluster, options = {}) {
    const relay = new Relay();
    relay.cluster = cluster;
    relay.name = `r${cluster.relays.push(relay)}`;
    relay.dir = join(cluster.dir, relay.name);
    relay.config = join(relay.dir, 'relay.conf');
    relay.log = join(relay.dir, 'log');
    const [http, https, irc] = await freePorts(3);
    relay.ports = { http, https, irc };
    relay.inner = `http://127.0.0.1:${http}`;
    relay.http = `http://${options.address ?? '127.0.0.1'}:${http}`;
    if (options.https) {
      relay.http = `https://${publicName(relay.name)}:${https}`;
      const names = [relay.http, ...(options.cluster ?? [])].map((url) => new URL(url).hostname);
      relay.wrapper = resolving(cluster, names.filter(isPublicName));
    }
    relay.ws = `${relay.http.replace('http', 'ws')}/chat`;
    relay.token = await relay.add(options);
    mkdirSync(relay.dir);
    relay.writeConfig(options);
    return relay;
  }

  /** Adds it to the site, and returns its token. */
  async add({ region, upstreamRegion, trusted }) {
    const body = { name: this.name, public: this.http, region, upstream_region: upstreamRegion };
    const added = await this.cluster.admin('POST', '/api/admin/relays', { ...body, trusted });
    return added.token;
  }

  /** The port of the node to which it last opened its control link. */
  linkedPort() {
    const links = [...readFileSync(this.log, 'utf8').matchAll(/relay_linked node=.*:(\d+)/g)];
    return Number(links.at(-1)?.[1]);
  }

  revoke() {
    return this.cluster.admin('DELETE', `/api/admin/relays/${this.name}`);
  }

  writeConfig(options) {
    const { config = '', https = false, processes = 'none' } = options;
    const { cluster = this.cluster.nodes.map((n) => n.inner) } = options;
    const lines = [
      `relay.cluster = ${cluster.join(' ')}`,
      `relay.token = ${this.token}`,
      `relay.processes = ${processes}`,
      `node.data = ${join(this.dir, 'data')}`,
      `listen.http = ${options.address ? '0.0.0.0' : '127.0.0.1'}:${this.ports.http}`,
      `listen.irc = 127.0.0.1:${this.ports.irc}`,
    ];
    if (https) {
      const pem = join(this.dir, 'site.pem');
      writeFileSync(pem, publicCertificate());
      lines.push(`listen.https = 127.0.0.1:${this.ports.https}`);
      lines.push(...['https.cert', 'https.key', 'relay.ca'].map((name) => `${name} = ${pem}`));
    }
    writeFileSync(this.config, [...lines, config, ''].join('\n'));
  }

  /** `wrapper` are words before the program, `more` are words behind its arguments. */
  start({ wrapper = this.wrapper ?? [], more = [] } = {}) {
    const out = openSync(this.log, 'a');
    const options = { stdio: ['ignore', out, out], env: { ...process.env, ...this.env } };
    const command = [this.program ?? weir, 'relay', '--config', this.config, ...more];
    const [program, ...args] = [...wrapper, ...command];
    this.process = spawn(program, args, options);
    closeSync(out);
    this.ended = undefined;
    this.exited = new Promise((done) => {
      this.process.once('exit', (code, signal) => {
        this.ended = { code, signal };
        done(this.ended);
      });
    });
  }

  ready() {
    return until(`${this.name} ready`, async () => {
      if (this.ended) throw new Error(`it ended:\n${readFileSync(this.log, 'utf8')}`);
      return (await fetch(`${this.inner}/readyz`, { signal: AbortSignal.timeout(5000) })).ok;
    });
  }

  async kill(signal = 'SIGKILL') {
    if (this.process && !this.ended) {
      this.process.kill(signal);
      await this.exited;
    }
  }

  fetch(path, options) {
    return fetch((path === '/metrics' ? this.inner : this.http) + path, options);
  }

  async get(path) {
    const answer = await this.fetch(path, { signal: AbortSignal.timeout(15_000) });
    if (!answer.ok) {
      throw new Error(`GET ${this.name} ${path}: ${answer.status} ${await answer.text()}`);
    }
    return answer;
  }

  async json(path) {
    return (await this.get(path)).json();
  }

  /** The value of a metric, which must exist. `name` includes its labels. */
  async metric(name) {
    const lines = (await (await this.get('/metrics')).text()).split('\n');
    const found = lines.find((line) => line.startsWith(`${name} `));
    if (!found) throw new Error(`${this.name} has no metric ${name}`);
    return Number(found.slice(name.length));
  }
}

/** With WEIR_E2E_RELAYS set, each node gets a relay of its own, and viewers use that. Call it
 * before the nodes start, because the relays take over their IRC ports. Returns the function that
 * starts the relays. */
export function relaysInFront(cluster) {
  const ircLines = /^listen\.ircs? = .*\n/gm;
  const taken = cluster.nodes.map((node) => {
    const config = readFileSync(node.config, 'utf8');
    writeFileSync(node.config, `${config.replace(ircLines, '')}\n${UNCHECKED}\n`);
    return config.match(ircLines) ?? [];
  });
  return async () => {
    for (const [i, node] of cluster.nodes.entries()) {
      const config = `http.trusted_proxies = ${PROXY_ADDRESS}`;
      // In one region they would steer viewers to each other, and fetch from each other's node.
      const options = { cluster: [node.inner], region: node.name, https: true, config };
      const relay = await Relay.create(cluster, options);
      if (taken[i].length > 0) {
        const own = readFileSync(relay.config, 'utf8').replace(ircLines, '');
        writeFileSync(relay.config, own + taken[i].join(''));
      }
      relay.start();
      await relay.ready();
      const { http, ws } = relay;
      Object.assign(node, { relay, own: node.http, http, https: http, ws, wss: ws });
    }
  };
}
