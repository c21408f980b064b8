// Nodes as in containers: each has a network namespace with an address of its own, a host name
// that a name server resolves, and options from the environment only. Needs root, and the network
// namespace that ./dev test gives to each test file.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Child } from './child.mjs';
import { until, weir } from './cluster.mjs';

const addressOf = (number) => `10.77.0.${number}`;
const GATEWAY = addressOf(1);
const PORTS = { peer: 7101, broker: 7201, internal: 7301, http: 8080, rtmp: 1935 };
const ip = (command) => execFileSync('ip', command.split(' '));

/** As a record of the name server: queries for this name get no answer. */
export const SILENT = Symbol('silent');

/** The answer to a query (RFC 1035, 4.1), or undefined. */
function answerTo(query, records) {
  const labels = [];
  let at = 12;
  for (; query[at] > 0; at += query[at] + 1) {
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]));
  }
  const record = records.get(labels.join('.'));
  if (record === SILENT) return undefined;
  const head = Buffer.from(query.subarray(0, at + 5)).fill(0, 6, 12);
  const NAME_ERROR = 3;
  head.writeUInt16BE(0x8580 | (record ? 0 : NAME_ERROR), 2);
  const wantsIPv4 = query.readUInt16BE(at + 1) === 1;
  if (!record || !wantsIPv4) return head;
  head.writeUInt16BE(1, 6);
  const fields = Buffer.from('c00c 0001 0001 00000000 0004'.replaceAll(' ', ''), 'hex');
  return Buffer.concat([head, fields, Buffer.from(record.split('.').map(Number))]);
}

class Pod {
  constructor(network, name) {
    Object.assign(this, { network, name, host: `${name}.pods.test` });
    this.data = join(network.dir, name);
    this.extra = {};
    this.earlierLog = '';
  }

  get env() {
    const tls = join(this.network.dir, 'tls');
    return {
      PATH: process.env.PATH,
      WEIR_NODE_NAME: this.name,
      WEIR_NODE_DATA: this.data,
      WEIR_CLUSTER_SECRET_FILE: join(this.network.dir, 'secret'),
      WEIR_CLUSTER_NODE: this.network.pods.map((pod, i) => pod.line(i + 1)).join(';'),
      WEIR_TLS_CA: join(tls, 'ca.pem'),
      WEIR_TLS_CERT: join(tls, `${this.name}.pem`),
      WEIR_TLS_KEY_FILE: join(tls, `${this.name}.key`),
      WEIR_PORT: 'tcp://10.77.0.200:80',
      ...this.extra,
    };
  }

  get log() {
    return this.earlierLog + (this.child?.err ?? '');
  }

  line(id) {
    const words = Object.entries(PORTS).map(([what, port]) => `${what}=${this.host}:${port}`);
    return `${this.name} id=${id} ${words.join(' ')}`;
  }

  listenEverywhere() {
    for (const [what, port] of Object.entries(PORTS)) {
      this.extra[`WEIR_LISTEN_${what.toUpperCase()}`] = `*:${port}`;
    }
  }

  /** The commands that show a process these files as its control group (v2). */
  pretendGroup(files) {
    const dir = mkdtempSync(join(this.network.dir, 'cgroup-'));
    const proc = { cgroup: '0::/', mountinfo: `1 1 0:1 / ${dir} rw - cgroup2 cgroup2 rw` };
    for (const [name, text] of Object.entries({ ...files, ...proc })) {
      writeFileSync(join(dir, name), `${text}\n`);
    }
    return Object.keys(proc).map((name) => `mount --bind '${dir}/${name}' /proc/$$/${name}`);
  }

  /** Starts its node on the address with this last number. Its name does not change. */
  async start(number, groupFiles) {
    this.address = addressOf(number);
    this.rtmp = `rtmp://${this.address}:${PORTS.rtmp}/live`;
    this.link = `pod${this.network.nLinks++}`;
    this.earlierLog = this.log;
    const connect = `read -r _ && ip link set lo up && ip addr add ${this.address}/24 dev eth0`;
    const limit = groupFiles ? this.pretendGroup(groupFiles) : [];
    const script = [connect, 'ip link set eth0 up', ...limit, this.network.execWeir].join(' && ');
    const options = { stdio: 'pipe', env: this.env };
    this.child = new Child('unshare', ['-mn', 'sh', '-c', script, 'pod', 'node'], options);
    const { pid } = this.child.process;
    const namespaceOf = (id) => readlinkSync(`/proc/${id}/ns/net`);
    await until('a network namespace', () => namespaceOf(pid) !== namespaceOf('self'));
    const mac = `02:00:00:00:00:${number.toString(16).padStart(2, '0')}`;
    ip(`link add ${this.link} type veth peer name eth0 address ${mac} netns ${pid}`);
    ip(`link set ${this.link} master pods up`);
    this.child.stdin.end('\n');
  }

  /** What the name server says about its name from now on. */
  publish(record = this.address) {
    this.network.records.set(this.host, record);
  }

  /** Like a machine that loses power: no connection is closed. */
  async vanish() {
    ip(`link del ${this.link}`);
    this.child.kill();
    await this.child.ended;
  }

  /** Runs a command with its environment. Returns the standard output. */
  async cli(...args) {
    const command = ['-m', 'sh', '-c', this.network.execWeir, 'command', ...args];
    return (await promisify(execFile)('unshare', command, { env: this.env })).stdout;
  }

  async get(path) {
    const url = `http://${this.address}:${PORTS.http}${path}`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(15_000) });
    if (!answer.ok) throw new Error(`GET ${url}: ${answer.status} ${await answer.text()}`);
    return answer;
  }
}

export class PodNetwork {
  /** No node runs yet, and no name resolves. */
  static async create(names) {
    assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'needs its own network namespace');
    const n = Object.assign(new PodNetwork(), { records: new Map(), nLinks: 0 });
    n.dir = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-e2e-'));
    n.pods = names.map((name) => new Pod(n, name));
    n.secret = 'a secret for the pods';
    writeFileSync(join(n.dir, 'secret'), `${n.secret}\r\n`);
    writeFileSync(join(n.dir, 'resolv.conf'), `nameserver ${GATEWAY}\noptions timeout:30\n`);
    n.execWeir = `mount --bind '${n.dir}/resolv.conf' /etc/resolv.conf && exec '${weir}' "$@"`;
    ip('link add pods address 02:00:00:00:00:01 type bridge');
    ip(`addr add ${GATEWAY}/24 dev pods`);
    ip('link set pods up');
    n.server = createSocket('udp4', (query, from) => {
      const answer = answerTo(query, n.records);
      if (answer) n.server.send(answer, from.port, from.address, () => undefined);
    });
    await once(n.server.bind(53, GATEWAY), 'listening');
    await n.pods[0].cli('cluster', 'certs', join(n.dir, 'tls'));
    return n;
  }

  async stop() {
    for (const { child, name, log } of this.pods) {
      child?.kill();
      await child?.ended;
      if (process.env.WEIR_E2E_LOGS) writeFileSync(join(process.env.WEIR_E2E_LOGS, name), log);
    }
    this.server.close();
    rmSync(this.dir, { recursive: true, force: true });
  }
}
