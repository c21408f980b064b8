// A cluster from the build, installed as docs/operating/install.md says: three nodes with TLS between them,
// and nginx in front. Viewers use public names, which differ from the nodes' addresses. It has free
// ports and its own folder, so it never conflicts with a running ./dev up.
import { execFile, spawn } from 'node:child_process';
import { randomBytes, randomInt } from 'node:crypto';
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { request } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { observedFetch, observeProgram } from '../api/observed.mjs';
import { untilStored, refusal, whenAvailable } from './available.mjs';
import { publicName } from './names.mjs';
import { PROXY_ADDRESS, startNginx } from './nginx.mjs';
import './time/ending.mjs';
import { longerDeadlines, withTiming } from './time/timing.mjs';

export const top = resolve(dirname(fileURLToPath(import.meta.url)), '../../..');
export const weir = process.env.WEIR_BIN ?? join(top, 'build/weir');
const run = promisify(execFile);

export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

const LONG_WAIT_MS = 5000;

/** Calls `ask` until it returns a true value; the limit only ends endless waits. It prints long
 * waits, which show the periods that a test could shorten. */
export async function until(what, ask, limitMs = 60_000, everyMs = 100) {
  const began = Date.now();
  const end = began + limitMs;
  let last;
  for (;;) {
    try {
      const answer = await ask();
      const waitedMs = Date.now() - began;
      if (answer && waitedMs >= LONG_WAIT_MS)
        console.error(`waited ${Math.round(waitedMs / 1000)} s for: ${what}`);
      if (answer) return answer;
    } catch (e) {
      last = e;
    }
    if (Date.now() > end)
      throw new Error(`timed out waiting for: ${what}${last ? ` (${last.message})` : ''}`);
    await sleep(everyMs);
  }
}

const listens = (port) =>
  new Promise((done) => {
    const s = createServer();
    s.once('error', () => done(false));
    s.listen(port, '127.0.0.1', () => s.close(() => done(true)));
  });

// Below the ports that the kernel gives to outgoing connections: one of those could take the port
// of a node that is not running yet. Above 10080, which fetch and browsers refuse.
let nextPort = randomInt(10_100, 19_000);

/** Free ports, none of which is returned twice. With `shards` the ports 1,000 higher are free as
 * well. */
export async function freePorts(n, shards = 1) {
  const ports = [];
  while (ports.length < n) {
    const port = nextPort++;
    const needed = Array.from({ length: shards }, (_, shard) => port + 1000 * shard);
    if ((await Promise.all(needed.map(listens))).every(Boolean)) ports.push(port);
  }
  return ports;
}

const PORTS = ['http', 'rtmp', 'broker', 'peer', 'internal', 'https', 'rtmps', 'kafka'];
const TLS_FILES = ['ca', 'cert', 'key'];
const byName = (ports) => Object.fromEntries(PORTS.map((name, i) => [name, ports[i]]));

/** `http`, `https`, `ws` and `wss` are where viewers reach the node: behind the proxy, all of them
 * use its public name and TLS. `inner` and `innerHttps` are its own listeners. */
class Node {
  constructor(cluster, name, ports, proxyPort) {
    Object.assign(this, { cluster, name, ports });
    this.dir = join(cluster.dir, name);
    this.config = join(this.dir, 'weir.conf');
    this.log = join(this.dir, 'log');
    this.machine = cluster.network?.addMachine(name);
    this.address = this.machine?.address ?? '127.0.0.1';
    this.inner = `http://${this.address}:${ports.http}`;
    this.innerHttps = `https://${this.address}:${ports.https}`;
    if (proxyPort) this.public = `https://${publicName(name)}:${proxyPort}`;
    this.http = this.public ?? this.inner;
    this.https = this.public ?? this.innerHttps;
    this.ws = `${this.http.replace('http', 'ws')}/chat`;
    this.wss = `${this.https.replace('http', 'ws')}/chat`;
    this.rtmp = `rtmp://${this.address}:${ports.rtmp}/live`;
    this.rtmps = `rtmps://${this.address}:${ports.rtmps}/live`;
    this.kafka = `${this.address}:${ports.kafka}`;
    this.srt = `srt://${this.address}:${ports.rtmp}`;
    this.whip = `${this.http}/whip`; // its UDP port has the number of `rtmps`
  }

  /** Its addresses, as in its cluster.node line and for `weir cluster add`. */
  addresses() {
    const names = ['peer', 'broker', 'http', 'rtmp'];
    if (this.cluster.tls) names.push('internal');
    if (this.cluster.https) names.push('https', 'rtmps');
    if (this.cluster.kafka && !this.configure) names.push('kafka');
    const host = this.machine?.hostName ?? this.address;
    const all = names.map((name) => `${name}=${host}:${this.ports[name]}`);
    if (this.cluster.srt) all.push(`srt=${this.srt}`);
    if (this.cluster.whip) all.push(`whip=${this.address}:${this.ports.rtmps}`);
    return all;
  }

  start() {
    const out = openSync(this.log, 'a');
    observeProgram(this.program ?? weir, weir);
    const [program, ...args] = [...(this.machine?.wrapper ?? []), this.program ?? weir];
    const keepsDeadlines = this.cluster.defaultDeadlines || (this.program ?? weir) !== weir;
    const timing = (keepsDeadlines ? withTiming : longerDeadlines)(this.cluster.timing);
    args.push('node', '--config', this.config, ...(this.flags ?? []));
    this.process = spawn(program, args, {
      stdio: ['ignore', out, out],
      env: { ...process.env, ...timing, ...this.machine?.env, ...this.env },
    });
    closeSync(out);
    this.exited = new Promise((done) =>
      this.process.once('exit', (code, signal) => {
        this.ended = { code, signal };
        done(this.ended);
      }),
    );
    this.ended = undefined;
  }

  async healthy() {
    if (this.ended)
      throw new Error(`${this.name} ended: ${JSON.stringify(this.ended)}\n${this.logTail()}`);
    const answer = await fetch(`${this.inner}/healthz`, { signal: AbortSignal.timeout(15_000) });
    return answer.ok;
  }

  async kill(signal = 'SIGKILL') {
    if (this.process && !this.ended) {
      this.process.kill(signal);
      await this.exited;
    }
  }

  logTail(lines = 12) {
    return readFileSync(this.log, 'utf8')
      .split('\n')
      .slice(-lines - 1)
      .join('\n');
  }

  /** Like fetch, at the address that serves `path`: the proxy hides /metrics and /internal/. */
  fetch(path, options) {
    if (path.startsWith('/internal/') && this.cluster.tls) return this.fetchInternal(path, options);
    if (path.startsWith('/internal/') || path === '/metrics')
      return fetch(this.inner + path, options);
    return observedFetch(this.own ?? this.http, path, options);
  }

  async fetchInternal(path, { body, ...options } = {}) {
    const at = { host: this.address, port: this.ports.internal, path, agent: false };
    const answer = await new Promise((done, fail) => {
      request({ ...at, ...this.cluster.clientCertificate(), ...options }, done)
        .on('error', fail)
        .end(body);
    });
    const content = Buffer.concat(await answer.toArray());
    return new Response(content.length > 0 ? content : null, { status: answer.statusCode });
  }

  async get(path) {
    const answer = await this.fetch(path, { signal: AbortSignal.timeout(15_000) });
    if (!answer.ok)
      throw new Error(`GET ${this.name} ${path}: ${answer.status} ${await answer.text()}`);
    return answer;
  }

  async json(path) {
    return (await this.get(path)).json();
  }

  /** The value of a metric without labels, which must exist. */
  async metric(name) {
    const found = new RegExp(`^${name} (\\d+)$`, 'm').exec(
      await (await this.get('/metrics')).text(),
    );
    if (!found) throw new Error(`${this.name} has no metric ${name}`);
    return Number(found[1]);
  }

  /** The newest level of fold rules that its program knows. */
  async newestRules() {
    return (await this.cluster.admin('GET', '/internal/version', undefined, this)).rules;
  }

  /** The levels of fold rules that apply in the partitions of its views, each once. */
  async rulesInUse() {
    const { views } = await this.cluster.admin('GET', '/internal/views', undefined, this);
    return [...new Set(views.map((view) => view.rules))];
  }
}

export class Cluster {
  relays = []; // relay.mjs
  fronts = []; // homes.mjs
  timing = {}; // for its nodes alone; the values are as for setTiming

  /** Resolves when the cluster takes all requests. Options:
   * - `plain`: the reason why this test needs no TLS between nodes.
   * - `direct`: the reason why it needs no proxy and no public names.
   * - `defaultDeadlines`: the reason why it must not get the longer deadlines of time/timing.mjs.
   *   Clusters on a `network` never get them, and neither do other programs than this build.
   * - `https`, `srt`, `whip`: nodes have their own listeners for HTTPS and RTMPS, SRT or WHIP.
   * - `kafka`: nodes have a port for Kafka's clients (kafka.mjs).
   * - `shards`, as in the configuration: leaves ports for them.
   * - `secret`, `portsOf(name)`: for data folders that exist already.
   * - `pastClock`: the environment of nodes that run in the past. Certificates must be valid then.
   * - `fronts`, `divided`, `configOf(name)`: see homes.mjs.
   * - `network`: each node runs on a machine of it (faults/network.mjs). It needs `direct`.
   * - `prepare(node)` runs before a node's first start, when its folder exists. */
  static async start(
    extraConfig = '',
    folder = process.env.WEIR_E2E_DIR ?? tmpdir(),
    nodes = 3,
    options = {},
  ) {
    const {
      plain,
      direct,
      https = false,
      srt = false,
      kafka = false,
      shards = 1,
      prepare = () => {},
    } = options;
    const c = Object.assign(new Cluster(), { tls: !plain, https, srt, kafka, shards, nodes: [] });
    c.pastClock = options.pastClock;
    c.whip = options.whip;
    c.network = options.network;
    c.defaultDeadlines = Boolean(options.defaultDeadlines || options.network);
    c.dir = mkdtempSync(join(folder, 'weir-e2e-'));
    c.secret = options.secret ?? randomBytes(18).toString('hex');
    const away = Boolean(process.env.WEIR_E2E_AWAY) && !options.fronts && !options.divided;
    const fronts = away ? 3 : (options.fronts ?? 0);
    Object.assign(c, {
      extraConfig,
      away,
      divided: fronts > 0 || options.divided,
      linesOf: options.configOf,
    });
    if (!direct) [c.proxyPort] = await freePorts(1);
    for (let id = 1; id <= nodes; id++)
      await c.addNode(`n${id}`, c.proxyPort, options.portsOf?.(`n${id}`));
    try {
      if (!direct) c.startProxy();
      for (const n of c.nodes) {
        c.rewrite(n, extraConfig);
        prepare(n);
      }
      if (c.tls) await c.certificates();
      const startRelays =
        process.env.WEIR_E2E_RELAYS && (await import('./relay.mjs')).relaysInFront(c);
      const startFronts =
        c.divided && (await (await import('./homes.mjs')).prepareHomes(c, fronts, prepare));
      for (const n of c.nodes) n.start();
      if (startFronts) await startFronts();
      await c.ready();
      await c.settled();
      if (startRelays) await startRelays();
    } catch (e) {
      await c.stop();
      throw e;
    }
    return c;
  }

  /** For benchmarks, which measure the nodes alone. */
  static startPlain(extraConfig, folder, nodes, options) {
    const reason = 'a benchmark';
    return Cluster.start(extraConfig, folder, nodes, {
      ...options,
      plain: reason,
      direct: reason,
      defaultDeadlines: reason,
    });
  }

  async makeNode(name, proxyPort, ports) {
    return new Node(
      this,
      name,
      ports ?? byName(await freePorts(PORTS.length, this.shards)),
      proxyPort,
    );
  }

  async addNode(name, proxyPort, ports) {
    const node = await this.makeNode(name, proxyPort, ports);
    this.nodes.push(node);
    node.id = this.nodes.length;
    mkdirSync(node.dir);
    return node;
  }

  /** Each node has its own public name. `site` is one address for all of them. */
  startProxy() {
    const sites = { [publicName('live')]: this.nodes };
    for (const node of this.nodes) sites[publicName(node.name)] = [node];
    this.proxy = startNginx(join(this.dir, 'nginx'), this.proxyPort, sites);
    this.site = `https://${publicName('live')}:${this.proxyPort}`;
  }

  configOf(node, extra) {
    const lines = [
      `node.name = ${node.name}`,
      `node.data = ${node.data ?? join(node.machine?.disk ?? node.dir, 'data')}`,
      `node.web = ${join(top, 'clients/web/dist')}`,
      `cluster.secret = ${this.secret}`,
    ];
    if (!extra.includes('log.segment_mib')) lines.push('log.segment_mib = 4');
    for (const n of this.nodes) {
      const words = [n.name, `id=${n.id}`, ...n.addresses()];
      if (n.public) words.push(`public=${n.public}`);
      lines.push(`cluster.node = ${words.join(' ')}`);
    }
    if (this.tls)
      lines.push(...TLS_FILES.map((what) => `tls.${what} = ${this.pem(what, node.name)}`));
    if (this.proxy) lines.push(`http.trusted_proxies = ${PROXY_ADDRESS}`);
    if (this.away && this.nodes.includes(node)) lines.push('node.home = no');
    if (this.linesOf) lines.push(this.linesOf(node.name) ?? '');
    return [...lines, extra, ''].join('\n');
  }

  /** Path of a node's file, or of `client`'s: `what` is ca, cert or key. */
  pem(what, name) {
    return join(this.dir, 'tls', { ca: 'ca.pem', cert: `${name}.pem`, key: `${name}.key` }[what]);
  }

  /** The options of node:tls for a program with a certificate of the cluster. */
  clientCertificate() {
    return Object.fromEntries(
      TLS_FILES.map((what) => [what, readFileSync(this.pem(what, 'client'))]),
    );
  }

  /** The options of a command on another machine, which has no configuration file. */
  clientOptions() {
    const secret = join(this.dir, 'secret');
    writeFileSync(secret, `${this.secret}\n`);
    if (!this.tls) return ['--secret-file', secret];
    return [
      '--secret-file',
      secret,
      '--tls',
      TLS_FILES.map((what) => this.pem(what, 'client')).join(),
    ];
  }

  /** Creates the missing certificates. */
  certificates(node = this.nodes.at(-1)) {
    const args = ['cluster', 'certs', join(this.dir, 'tls'), '--config', node.config];
    return run(weir, args, { env: { ...process.env, ...this.pastClock }, timeout: 120_000 });
  }

  /** Creates, but does not start, a node that will join: its configuration lists all present
   * nodes. It has no public name. */
  async newNode(name, extra = '') {
    const node = await this.addNode(name);
    this.rewrite(node, `cluster.join = yes\n${extra}`);
    if (this.tls) await this.certificates();
    return node;
  }

  /** Writes its configuration again, with the present nodes. */
  rewrite(node, extra = '') {
    if (node.configure)
      node.configure(extra); // a front node
    else writeFileSync(node.config, this.configOf(node, extra));
  }

  async ready() {
    for (const n of this.nodes) await until(`${n.name} healthy`, () => n.healthy(), 60_000, 20);
  }

  /** A new cluster refuses some requests until it has leaders and the newest fold rules. */
  async settled() {
    const headers = { 'X-Weir-Secret': this.secret };
    const isSettled = async (node) => {
      await node.get('/readyz');
      const hasViews = (await node.fetch('/internal/views', { headers })).status !== 404;
      return !hasViews || String(await node.rulesInUse()) === String(await node.newestRules());
    };
    for (const n of this.nodes) await until(`${n.name} ready`, () => isSettled(n));
  }

  /** Runs `weir ...` with the cluster's configuration; returns its standard output. A non-zero exit
   * throws with `code` and `stderr`. */
  async cli(...args) {
    return (await this.run(this.nodes[0], ...args)).stdout;
  }

  /** The same with one node's configuration: commands ask that node first. */
  run(node, ...args) {
    return run(weir, [...args, '--config', node.config], { maxBuffer: 1 << 28, timeout: 120_000 });
  }

  /** The admin API of a node: faster than hundreds of commands. Like them, it waits while the
   * answer is "try again". */
  admin(method, path, body, node) {
    return whenAvailable(() => this.adminOnce(method, path, body, node));
  }

  /** For assertions about the first answer. */
  async adminOnce(method, path, body, node = this.nodes[0]) {
    const answer = await node.fetch(path, {
      method,
      headers: { 'X-Weir-Secret': this.secret, 'Content-Type': 'application/json' },
      body: body && JSON.stringify(body),
    });
    if (!answer.ok) throw await refusal(`${method} ${path}`, answer);
    return answer.json();
  }

  /** The node that leads a topic of one partition, once there is one. */
  leaderOf(topic) {
    return until(`a leader of ${topic}`, async () => {
      const replicas = JSON.parse(await this.cli('log', 'describe', topic, '--json'));
      return this.nodes.find((node) => replicas.some((r) => r.leading && r.node === node.name));
    });
  }

  /** Creates something that a test needs, also when an election hides the first outcome. */
  create(path, body) {
    return untilStored(() => this.admin('POST', path, body));
  }

  /** A user with a token. */
  async user(name) {
    await this.create('/api/admin/users', { name });
    const { token } = await this.create(`/api/admin/users/${name}/tokens`, {});
    return { name, token };
  }

  /** A channel of a user of the same name, with a stream key. */
  async channel(name, title = name) {
    const owner = await this.user(name);
    await this.create('/api/admin/channels', { name, owner: name, title });
    const { stream_key: key } = await this.create(`/api/admin/channels/${name}/key`, {});
    return { name, key, owner };
  }

  /** ./dev test names a folder for them, which it keeps when a test has failed. */
  keepLogs() {
    if (!process.env.WEIR_E2E_LOGS) return;
    const logs = Object.fromEntries(
      [...this.nodes, ...this.fronts, ...this.relays].map(({ name, log }) => [name, log]),
    );
    if (this.proxy) logs.nginx = this.proxy.log;
    for (const [name, log] of Object.entries(logs)) {
      if (existsSync(log))
        copyFileSync(log, join(process.env.WEIR_E2E_LOGS, `${basename(this.dir)}-${name}.log`));
    }
  }

  /** `before` runs after all processes have ended, before their folders are deleted. */
  async stop(before = () => {}) {
    const all = [...this.relays, ...this.fronts, ...this.nodes];
    // After SIGTERM, a relay would first move its viewers.
    for (const n of all) n.process?.kill(this.relays.includes(n) ? 'SIGINT' : 'SIGTERM');
    const patience = setTimeout(() => all.forEach((n) => n.process?.kill('SIGKILL')), 10_000);
    await Promise.all(all.map((n) => n.exited));
    clearTimeout(patience);
    await this.proxy?.stop();
    this.keepLogs();
    before();
    if (process.env.WEIR_E2E_KEEP) console.log(`kept ${this.dir}`);
    else rmSync(this.dir, { recursive: true, force: true });
  }
}
