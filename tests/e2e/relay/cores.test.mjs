// Serving processes: of a relay, and in front of a node.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { Agent, get } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import tls from 'node:tls';
import { certificateAt, startAuthority } from '../lib/acme.mjs';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, top, until, weir } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { setTiming, withTiming } from '../lib/time/timing.mjs';

// A process that finds its sibling silent would fetch from the node itself.
setTiming({ RELAY_PROBE: 12_000 });

const ACME_LIMIT_MS = 300_000; // the longest that an order may take
const REQUEST = 'GET /healthz HTTP/1.1\r\nHost: relay\r\n';
let cluster, node, ircPort, relay, temporary;

const logOf = (server) => readFileSync(server.log, 'utf8');
const metrics = async () => (await relay.get('/metrics')).text();
const logged = (server, event) => logOf(server).split(` ${event} `).length - 1;

/** The newest process of each index. */
function pids(server) {
  const found = [];
  for (const [, index, pid] of logOf(server).matchAll(/process_serving index=(\d+) pid=(\d+)/g)) {
    found[index] = Number(pid);
  }
  return found;
}

function runs(pid) {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

/** A connection that stays open after its answer. */
async function hold(open = () => connect(relay.ports.http, '127.0.0.1')) {
  const socket = open();
  socket.write(`${REQUEST}\r\n`);
  await once(socket, 'data');
  return socket.on('error', () => {});
}

function connectTls(options) {
  const at = { host: '127.0.0.1', port: relay.ports.https, rejectUnauthorized: false };
  return tls.connect({ ...at, ...options });
}

/** Connects again and again, with and without TLS. `stop` returns what has failed. */
function keepConnecting() {
  const client = { served: 0, failures: [], running: true };
  const loop = async (open) => {
    while (client.running) {
      try {
        const socket = open();
        socket.write(`${REQUEST}Connection: close\r\n\r\n`);
        assert.match(Buffer.concat(await socket.toArray()).toString(), /^HTTP\/1.1 200/);
        client.served++;
      } catch (error) {
        client.failures.push(error.code);
      }
    }
  };
  const loops = [() => connect(relay.ports.http, '127.0.0.1'), connectTls].map(loop);
  client.stop = async () => {
    client.running = false;
    await Promise.all(loops);
    assert.ok(client.served > 0);
    return client.failures;
  };
  return client;
}

before(async () => {
  [ircPort] = await freePorts(1);
  const config = `relay.processes = 2\nlisten.irc = 127.0.0.1:${ircPort}\nhttps.redirect = yes`;
  const reason = 'all requests pass the processes of the node';
  const options = { plain: reason, direct: reason, https: true };
  cluster = await Cluster.start(`${config}\n${UNCHECKED}`, undefined, 1, options);
  [node] = cluster.nodes;
  await until("the node's processes", () => logged(node, 'relay_process_serving') === 2);
  temporary = join(cluster.dir, 't');
  mkdirSync(temporary);
  relay = await Relay.create(cluster, { processes: 2, https: true });
  relay.env = { TMPDIR: temporary };
  relay.start();
  await until('two processes', () => logged(relay, 'relay_process_serving') === 2);
  await relay.ready();
});
after(() => cluster?.stop());

/** A GET request from an address of the loopback network. Without an `agent`, it has a connection
 * of its own. */
async function request(server, path, { from = '127.0.0.1', headers, agent = false } = {}) {
  const options = { agent, localAddress: from, headers };
  const [answer] = await once(get(server.inner + path, options), 'response');
  return { status: answer.statusCode, text: Buffer.concat(await answer.toArray()).toString() };
}

const load = (index) => relay.metric(`weir_relay_process_connections{process="${index}"}`);

/** Agents with one open connection each. Both processes have some, and accept each other. */
async function connectToBoth(t) {
  const agents = [];
  t.after(() => agents.forEach((agent) => agent.destroy()));
  const OTHERS_MAX = 3; // connections that ask for metrics or readiness
  await until('connections to both processes', async () => {
    agents.push(new Agent({ keepAlive: true, maxSockets: 1 }));
    await request(relay, '/healthz', { agent: agents.at(-1) });
    return agents.length >= 8 && Math.min(await load(0), await load(1)) > OTHERS_MAX;
  });
  // A process refuses a sibling whose lease began after its own confirmation. This header demands a
  // new confirmation. So both have a lease after one round, and are newer than that after two.
  const headers = { 'X-Weir-Purged': '0' };
  const isConfirmed = async (agent) =>
    (await request(relay, '/api/time', { agent, headers })).status === 200;
  for (const what of ['two leases', 'newer confirmations']) {
    await Promise.all(agents.map((agent) => until(what, () => isConfirmed(agent))));
  }
  return agents;
}

test('a machine fetches an object once', async (t) => {
  const fetches = (to) => relay.metric(`weir_relay_fetches_total{to="${to}"}`);
  const path = `/assets/${readdirSync(join(top, 'clients/web/dist/assets')).pop()}`;
  const agents = await connectToBoth(t);
  const before = { node: await fetches('node'), sibling: await fetches('sibling') };
  const answers = await Promise.all(agents.map((agent) => request(relay, path, { agent })));
  assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200]));
  assert.equal(await fetches('node'), before.node + 1);
  assert.ok((await fetches('sibling')) > before.sibling);
});

test("a node's processes serve its chat, and pass on its own paths", async () => {
  const { name, owner } = await cluster.channel('river');
  const open = (url, options) => until('chat', () => Chat.open(url, { room: name, ...options }));
  const writer = await open(node.wss, { token: owner.token, tls: { rejectUnauthorized: false } });
  const reader = await open(relay.ws);
  await writer.must('send', { text: 'hello' });
  await reader.wait((message) => message.text === 'hello');
  for (const chat of [writer, reader]) chat.socket.close();
  const irc = openIrc(ircPort, owner.token);
  await irc.sees(/ 001 river /);
  irc.close();

  assert.ok(await node.newestRules());
  assert.equal((await request(node, '/river')).status, 308);
  assert.match((await request(node, '/metrics')).text, /process_connections\{process="1"\}/);
  const { relays } = await cluster.admin('GET', '/api/admin/relays');
  assert.deepEqual(
    relays.map((each) => each.name),
    [relay.name],
  );
  const headers = { 'X-Weir-Relay': 'mistyped' };
  assert.equal((await request(node, '/api/site', { headers })).status, 401);
});

test("a node sees the viewer's address through its processes", async () => {
  const headers = { 'X-Weir-Secret': 'mistyped', 'X-Forwarded-For': '127.0.0.9' };
  const { status } = await request(node, '/api/admin/relays', { from: '127.0.0.7', headers });
  assert.equal(status, 401);
  await until('its address in the log', () => logOf(node).includes('127.0.0.7'));
});

test('a second relay on the same port fails', async () => {
  const second = new Child(weir, ['relay', '--config', relay.config]);
  assert.equal((await second.ended).code, 1);
  assert.match(second.err, /listen\.http: .* address already in use/);
});

test('a process that is killed returns, and gets the new connections', async () => {
  const cpu = () => relay.metric('weir_relay_process_cpu_seconds_total{process="1"}');
  const sockets = [];
  /** Returns how many more connections it took. */
  const balance = async () => {
    for (let n = 0; ; n++) {
      const loads = [await load(0), await load(1)];
      if (Math.max(...loads) <= 0.6 * (loads[0] + loads[1])) return n;
      sockets.push(await hold());
    }
  };
  await until('metrics of both', async () => (await load(0)) + (await load(1)) > 0);
  while (sockets.length < 60) sockets.push(await hold());
  await balance();
  const before = await cpu();

  const client = keepConnecting();
  process.kill(pids(relay)[1], 'SIGKILL');
  await until('its successor', () => logged(relay, 'relay_process_serving') === 3);
  assert.ok(!(await client.stop()).includes('ECONNREFUSED'));
  assert.equal(await relay.metric('weir_relay_process_restarts_total'), 1);
  await until('its metrics', async () => (await load(1)) >= 0);
  assert.ok((await cpu()) > before, 'the counters of the old process stay in the sum');
  assert.equal(await relay.metric(/^weir_build_info\S*/m.exec(await metrics())[0]), 1);
  // A hash would need twice as many as the other process has.
  const kept = await load(0);
  assert.ok((await balance()) <= kept);
  for (const socket of sockets) socket.destroy();
});

test('each process resumes the TLS sessions of the other', async () => {
  const first = connectTls().resume();
  const [session] = await once(first, 'session');
  const sockets = [first];
  while (sockets.length < 12) {
    sockets.push(await hold(() => connectTls({ session })));
    assert.ok(sockets.at(-1).isSessionReused());
  }
  for (const socket of sockets) socket.destroy();
});

test('a new certificate and new processes drop no connection', async () => {
  const client = keepConnecting();
  const pem = join(relay.dir, 'site.pem');
  const original = readFileSync(pem);
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -';
  const command = `req -x509 ${key} -subj /CN=renewed`.split(' ');
  writeFileSync(`${pem}.new`, execFileSync('openssl', command, { stdio: 'pipe' }));
  renameSync(`${pem}.new`, pem);
  relay.process.kill('SIGHUP');
  await until('both have it', () => logged(relay, 'https_certificate') === 2);
  assert.equal((await certificateAt(relay.ports.https, 'relay')).subject.CN, 'renewed');
  writeFileSync(`${pem}.new`, original);
  renameSync(`${pem}.new`, pem);

  const old = pids(relay);
  const config = readFileSync(relay.config, 'utf8');
  appendFileSync(relay.config, 'https.hsts_days = many\n');
  relay.process.kill('SIGUSR2');
  await until('the refusal', () => logged(relay, 'relay_replace_failed'));
  assert.deepEqual(pids(relay).filter(runs), old);

  writeFileSync(relay.config, `${config}https.hsts_days = 1\n`);
  relay.process.kill('SIGUSR2');
  await until('new processes', () => logged(relay, 'relay_replaced') && !old.some(runs));
  assert.deepEqual(await client.stop(), []);
  const { headers } = await relay.get('/healthz');
  assert.equal(headers.get('strict-transport-security'), 'max-age=86400');
});

test('the other process takes the connections of a frozen one', async (t) => {
  const own = await Relay.create(cluster, { processes: 2 });
  own.env = withTiming({ RELAY_PROCESS: 120_000 }); // a new process would take them too
  own.start();
  t.after(() => own.kill('SIGINT'));
  await until('two processes', () => logged(own, 'relay_process_serving') === 2);
  const frozen = pids(own)[1];
  process.kill(frozen, 'SIGSTOP');
  const answers = await Promise.all(Array.from({ length: 40 }, () => request(own, '/healthz')));
  assert.ok(runs(frozen));
  process.kill(frozen, 'SIGKILL');
  assert.ok(answers.every(({ status }) => status === 200));
});

test('a relay gets its certificate from an authority, and keeps it', async () => {
  const name = 'relay.example.test';
  const rented = await Relay.create(cluster, { processes: 2 });
  const authority = await startAuthority(rented, name);
  const https = `127.0.0.1:${rented.ports.https}`;
  const more = ['--acme', name, '--acme-url', authority.options[1], '--https', https];
  try {
    rented.start({ more });
    await until('an untrusted authority', () => logged(rented, 'acme_failed'), ACME_LIMIT_MS);
    await until('its metric', async () => (await rented.metric('weir_relay_acme_failing')) === 1);
    for (const outcome of ['new', 'present']) {
      await rented.kill('SIGTERM');
      assert.deepEqual(rented.ended, { code: 0, signal: null });
      rented.start({ wrapper: authority.wrapper, more });
      const isDone = () => logOf(rented).includes(`${name}: ${outcome} certificate`);
      await until(outcome, isDone, ACME_LIMIT_MS);
      await until('its use', async () => {
        return /Pebble/.test((await certificateAt(rented.ports.https, name)).issuer.CN);
      });
    }
    const challenge = { token: 'site', answer: 'answer' };
    for (const node of cluster.nodes) {
      await cluster.admin('POST', '/internal/https/challenge', challenge, node);
    }
    const url = `http://127.0.0.1:${rented.ports.http}/.well-known/acme-challenge/site`;
    await until("the site's challenge", async () => (await (await fetch(url)).text()) === 'answer');
  } finally {
    authority.stop();
    await rented.kill('SIGTERM');
  }
});

test('a process that hangs is replaced', async () => {
  const before = logged(relay, 'relay_process_serving');
  process.kill(pids(relay)[0], 'SIGSTOP');
  await until('its successor', () => logged(relay, 'relay_process_serving') > before, 25_000);
  assert.equal(logged(relay, 'relay_process_hung'), 1);
});

test('the processes end with their parent, and remove their sockets', async () => {
  const children = pids(relay);
  const [folder] = readdirSync(temporary);
  await relay.kill();
  await until('their end', () => !children.some(runs));
  assert.ok(!existsSync(join(temporary, folder)));
});

test('a start removes the sockets of a relay that was killed whole, and no others', async () => {
  const start = async (server) => {
    const before = logged(server, 'relay_process_serving');
    server.start();
    await until('two processes', () => logged(server, 'relay_process_serving') === before + 2);
  };
  await start(relay);
  const [left] = readdirSync(temporary);
  const children = pids(relay);
  for (const pid of [relay.process.pid, ...children]) process.kill(pid, 'SIGSTOP');
  for (const pid of children) process.kill(pid, 'SIGKILL');
  await relay.kill();
  await until('their end', () => !children.some(runs));
  assert.deepEqual(readdirSync(temporary), [left]);

  await start(relay);
  const folders = readdirSync(temporary);
  assert.ok(folders.length === 1 && folders[0] !== left);
  const second = new Child(weir, ['relay', '--config', relay.config], {
    env: { ...process.env, ...relay.env },
  });
  await second.ended;
  assert.deepEqual(readdirSync(temporary), folders);
});

test('a relay and a node that stop send GOAWAY on idle connections', async () => {
  for (const server of [relay, node]) {
    const url = `https://127.0.0.1:${server.ports.https}`;
    const session = connectHttp2(url, { rejectUnauthorized: false }).on('error', () => {});
    const end = new Promise((done) => {
      session.on('goaway', (code, last) => done({ code, last })).on('close', done);
    });
    const stream = session.request({ ':path': '/healthz' }).resume();
    await once(stream, 'close');
    await server.kill('SIGTERM');
    assert.deepEqual(await end, { code: 0, last: stream.id });
    session.destroy();
  }
  assert.equal(logged(node, 'relay_link_failed'), 0);
  assert.deepEqual(readdirSync(temporary), []);
});
