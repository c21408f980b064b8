// The data folders of formats 2 to 5 (tests/golden/released/README.md), and the checks that a
// cluster gives the answers of the release. Further records, list items and members are allowed.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Chat } from './chat.mjs';
import { fakeClock } from './clock.mjs';
import { Cluster, until, weir } from './cluster.mjs';
import { openIrc } from './irc.mjs';
import { kcat } from './kafka.mjs';
import { Person } from './people.mjs';
import { goldenPath } from './released.mjs';
import { publish } from './stream.mjs';
import { totp } from './totp.mjs';
import { sha256 } from './traffic.mjs';

// Log-ins, subscriptions and the trash expire, so nodes run `ageS` after the data was made.
const FORMATS = {
  2: { archives: ['data-v2'], factCount: 173, ageS: 86_400 },
  3: { archives: ['data-v3', 'backup-v3-1', 'backup-v3-2'], factCount: 271, ageS: 60 },
  4: { archives: ['data-v4'], factCount: 606, ageS: 60 },
  5: { archives: ['data-v5'], factCount: 235, ageS: 60 },
};

/** An archive is one file, or several with a number after its name. */
function readArchive(name) {
  const parts = readdirSync(goldenPath('.')).filter((file) => file.startsWith(`${name}.tar.xz`));
  return Buffer.concat(parts.sort().map((file) => readFileSync(goldenPath(file))));
}

export class ReleasedData {
  /** Unpacks the data of a format into `folder`. `clock` is the environment for its nodes. */
  constructor(format) {
    const { archives, factCount, ageS } = FORMATS[format];
    this.folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), `weir-data-v${format}-`));
    const options = ['--no-same-owner', '--strip-components=1', '-C', this.folder];
    for (const name of archives) {
      execFileSync('tar', [...options, '-xJf', '-'], { input: readArchive(name) });
    }
    this.facts = JSON.parse(this.read('facts.json'));
    assert.equal(this.facts.length, factCount);
    this.secrets = JSON.parse(this.read('secrets.json'));
    this.config = this.read('n1/weir.conf');
    const offsetS = this.secrets.made + ageS - Math.round(Date.now() / 1000);
    this.clock = fakeClock({ FAKETIME: offsetS < 0 ? `${offsetS}` : `+${offsetS}` });
    this.clockOffsetMs = offsetS * 1000;
  }

  read(name) {
    return readFileSync(join(this.folder, name), 'utf8');
  }

  option(name) {
    return new RegExp(`^${name} = (.*)$`, 'm').exec(this.config)[1];
  }

  /** `origin` is 'folders' or 'backup'. */
  factsOf(origin) {
    return this.facts.filter(({ only = origin }) => only === origin);
  }

  nodeTimeMs() {
    return Date.now() + this.clockOffsetMs;
  }

  /** The data contains the addresses of its nodes. */
  portsOf(name) {
    const config = this.read(`${name}/weir.conf`);
    const line = new RegExp(`^cluster.node = ${name} .*$`, 'm').exec(config)[0];
    const irc = /^listen.irc = .*:(\d+)$/m.exec(config)?.[1];
    const ports = [...line.matchAll(/(\w+)=127.0.0.1:(\d+)/g)].map(([, use, port]) => [
      use,
      Number(port),
    ]);
    return { ...Object.fromEntries(ports), ...(irc && { irc: Number(irc) }) };
  }

  /** Starts n1 to n3 like other test clusters, with TLS and a proxy. */
  startBehindProxy() {
    const shared = this.config.split('\n').filter((line) => !/^(node|cluster|listen)\./.test(line));
    return Cluster.start(shared.join('\n'), this.folder, 3, {
      secret: this.option('cluster.secret'),
      portsOf: (name) => this.portsOf(name),
      pastClock: this.clock,
      prepare: (node) => {
        symlinkSync(join(this.folder, node.name, 'data'), join(node.dir, 'data'));
        appendFileSync(node.config, `listen.irc = 127.0.0.1:${node.ports.irc}\n`);
        node.env = this.clock;
      },
    });
  }

  /** Starts the nodes in a folder of the archive with their own configurations. */
  start(folder, nodes, prepare = () => {}) {
    const reason = 'the configurations are those of the release';
    const secret = /^cluster.secret = (.*)$/m.exec(this.read(join(folder, 'n1/weir.conf')))?.[1];
    return Cluster.start('', this.folder, nodes, {
      plain: reason,
      direct: reason,
      secret: secret ?? this.option('cluster.secret'),
      portsOf: (name) => this.portsOf(name),
      prepare: (node) => {
        const config = this.read(join(folder, node.name, 'weir.conf'));
        const dataLine = `node.data = ${join(this.folder, folder, node.name, 'data')}`;
        writeFileSync(node.config, config.replace(/^node.data = .*$/m, dataLine));
        node.env = this.clock;
        prepare(node);
      },
    });
  }

  /** Runs a command of Weir on a backup of the archive. */
  runOnBackup(backup, ...args) {
    const target = [join(this.folder, backup), '--key', join(this.folder, 'backup.key')];
    const env = { ...process.env, ...this.clock };
    execFileSync(weir, [...args, ...target], { env, stdio: 'pipe' });
  }

  /** Restores a backup as one node, and starts it. The caller runs `weir restore --finish`. */
  restore(backup, ...options) {
    rmSync(join(this.folder, 'restored/n1/data'), { recursive: true, force: true });
    return this.start('restored', 1, (node) =>
      this.runOnBackup(backup, 'restore', '--config', node.config, ...options),
    );
  }

  remove() {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The search index is not stored: each node builds it after its start. */
export async function awaitSearch({ nodes }) {
  for (const node of nodes) {
    const isFound = async () => (await node.json('/api/search?q=Boats')).broadcasts.length > 0;
    await until('the search', isFound);
  }
}

let data, cluster, origin; // of the running check
const checks = [];
const check = (name, run) => checks.push({ name, run });

/** Adds the checks as tests. The later ones change the data. `from` says where the cluster has its
 * data from: 'folders' or 'backup'. */
export function testEverything(releasedData, getCluster, from = 'folders') {
  for (const { name, run } of checks) {
    test(`${from}: ${name}`, (t) => {
      [data, cluster, origin] = [releasedData, getCluster(), from];
      return run(t);
    });
  }
}

// --- Facts: requests that change nothing ---

/** `who` is 'operator', cookies or a token. */
function credentials(who, node) {
  if (who === undefined) return {};
  if (who === 'operator') return { 'X-Weir-Secret': node.cluster.secret };
  if (who.includes('=')) return { Cookie: who };
  return { Authorization: `Bearer ${who}` };
}

/** Runs kcat at a node as a user of the log. */
export function kcatAs(node, [user, password, mechanism], args) {
  const settings = [
    'security.protocol=SASL_PLAINTEXT',
    `sasl.mechanism=${mechanism}`,
    `sasl.username=${user}`,
    `sasl.password=${password}`,
    'check.crcs=true',
    'fetch.wait.max.ms=10',
  ];
  return kcat({ nodes: [node] }, [...settings.flatMap((setting) => ['-X', setting]), ...args]);
}

function parseOutput(fact, output) {
  const lines = output.split('\n');
  if (fact.json_lines) return lines.filter(Boolean).map((line) => JSON.parse(line));
  return fact.command?.includes('--json') ? JSON.parse(output) : lines;
}

/** For each kind of fact, its answer: { status, bytes, value }. */
const ASK = {
  async http({ http: [method, path], who }, node) {
    const answer = await node.fetch(path, { method, headers: credentials(who, node) });
    const bytes = Buffer.from(await answer.arrayBuffer());
    const isJson = answer.headers.get('content-type')?.includes('json');
    return { status: answer.status, bytes, value: isJson ? JSON.parse(bytes) : undefined };
  },

  async chat({ chat: { type, room, ...members }, who }, node) {
    const chat = await Chat.open(node.ws, { token: who, room, history: 0 });
    let event = chat.joined;
    if (type === 'history') {
      chat.say({ type, room, ...members });
      event = await chat.answer((m) => m.type === 'history' && m.items.length > 0);
    } else if (type !== 'join') {
      event = await chat.ask(type, members);
    }
    await chat.close();
    return { status: event.type, bytes: Buffer.from(JSON.stringify(event)), value: event };
  },

  async irc({ irc: line, who }, node) {
    const irc = openIrc(node.ports.irc, who);
    irc.say(line);
    const [state] = await irc.sees(/^.*ROOMSTATE.*$/m).finally(irc.close);
    return { status: 0, bytes: Buffer.from(state) };
  },

  async command(fact, node) {
    const output = await node.cluster.cli(...fact.command);
    return { status: 0, bytes: Buffer.from(output), value: parseOutput(fact, output) };
  },

  kcat(fact, node) {
    return kcatAs(node, fact.who, fact.kcat).then(
      (output) => ({ status: 0, bytes: Buffer.from(output), value: parseOutput(fact, output) }),
      ({ message }) => ({ status: 1, bytes: Buffer.from(message) }),
    );
  },
};

/** The first part of `expected` that `actual` lacks, or undefined. Lists keep their order, unless
 * `anyOrder` is set. */
export function lack(actual, expected, anyOrder = false, at = '') {
  if (Array.isArray(expected) && Array.isArray(actual)) {
    let next = 0;
    for (const item of expected) {
      const first = anyOrder ? 0 : next;
      next = actual.findIndex((other, i) => i >= first && !lack(other, item, anyOrder)) + 1;
      if (next === 0) return `${at} lacks ${JSON.stringify(item)}`;
    }
    return undefined;
  }
  if (expected?.constructor === Object && actual?.constructor === Object) {
    const lacks = Object.keys(expected).map((name) =>
      lack(actual[name], expected[name], anyOrder, `${at}.${name}`),
    );
    return lacks.find(Boolean);
  }
  if (actual === expected) return undefined;
  return `${at} is ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`;
}

/** What is wrong with the answer to a fact. */
function faults(fact, { status, bytes, value }) {
  const { words = [], never = [], size_min: sizeMin = 0 } = fact;
  // A word can be a field of JSON, with a space after its colon.
  const spaced = JSON.stringify(value, undefined, 1) ?? '';
  const contains = (word) => bytes.includes(word) || spaced.includes(word);
  return [
    status !== fact.status && `has the status ${status}: ${bytes.subarray(0, 200)}`,
    'sha256' in fact && sha256(bytes) !== fact.sha256 && 'has other bytes',
    'has' in fact && lack(value, fact.has, fact.any_order),
    fact.exactly && value?.length !== fact.has.length && `has ${value?.length} lines`,
    bytes.length < sizeMin && `has only ${bytes.length} bytes`,
    ...words.map((word) => !contains(word) && `lacks ${word}`),
    ...never.map((word) => contains(word) && `contains ${word}`),
  ].filter(Boolean);
}

export async function assertFacts(t, { nodes: all }, facts) {
  const found = [];
  let checks = 0;
  for (const fact of facts) {
    const kind = Object.keys(ASK).find((name) => name in fact);
    const nodes = ['command', 'kcat'].includes(kind) ? all.slice(0, 1) : all;
    const check = async (node) => {
      const wrong = faults(fact, await ASK[kind](fact, node));
      found.push(...wrong.map((fault) => `${fact.about} (${node.name}): ${fault}`));
      checks++;
    };
    await Promise.all(nodes.map(check));
  }
  assert.deepEqual(found, []);
  assert.ok(checks > 0);
  t.diagnostic(`${checks} answers`);
}

check('every fact holds on every node', (t) => assertFacts(t, cluster, data.factsOf(origin)));

// --- What shows only when it is used ---

const post = (path, body) => new Person(cluster).ask('POST', path, body);
const logIn = (name, more) =>
  post('/api/login', { name, password: data.secrets.passwords[name], ...more });

check('passwords and the second factor work; replaced and deleted ones do not', async () => {
  for (const name of ['ottilie', 'mara', 'teo', 'yuki'])
    assert.equal((await logIn(name)).status, 200, name);
  assert.equal(
    (await logIn('teo', { password: data.secrets['replaced password of teo'] })).status,
    401,
  );
  assert.equal((await logIn('gone_gil')).status, 401);
  await assert.rejects(cluster.user('gone_gil'), /409/, 'its name stays reserved');
  assert.equal((await logIn('ines')).error, 'code_required');
  assert.equal(
    (await logIn('ines', { code: totp(data.secrets['factor of ines'], data.nodeTimeMs()) })).status,
    200,
  );
});

/** An OpenID provider for the person whom the data knows. The code of a log-in is its nonce. */
async function startProvider() {
  const issuer = data.option('oidc.issuer');
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const idToken = (nonce) => {
    const iat = Math.floor(data.nodeTimeMs() / 1000);
    const claims = {
      iss: issuer,
      aud: data.option('oidc.client'),
      sub: 'person-1',
      nonce,
      iat,
      exp: iat + 600,
    };
    const signed = `${encode({ alg: 'HS256' })}.${encode(claims)}`;
    const mac = createHmac('sha256', data.option('oidc.secret')).update(signed);
    return `${signed}.${mac.digest('base64url')}`;
  };
  const server = createServer(async (request, response) => {
    const form = new URLSearchParams(String(Buffer.concat(await request.toArray())));
    let answer = {
      issuer,
      authorization_endpoint: `${issuer}/in`,
      token_endpoint: `${issuer}/token`,
    };
    if (request.url === '/token') {
      answer = { id_token: idToken(form.get('code')), access_token: 'none', token_type: 'Bearer' };
    }
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' });
    response.end(JSON.stringify(answer));
  });
  await once(server.listen(new URL(issuer).port, '127.0.0.1'), 'listening');
  return server;
}

check('the person of the OpenID provider logs in', async (t) => {
  const provider = await startProvider();
  t.after(() => provider.close());
  const person = new Person(cluster);
  const ask = (path) => person.askOf(cluster.nodes[0], 'GET', path);
  const { searchParams: query } = new URL((await ask('/api/oidc/login')).headers.location);
  const back = new URLSearchParams({ code: query.get('nonce'), state: query.get('state') });
  await ask(`/api/oidc/return?${back}`);
  assert.equal((await ask('/api/me')).user, 'oda');
});

check('the open invitation works, and the used one does not', async () => {
  const signUp = (name, invitation) =>
    post('/api/signup', { name, password: 'a new long password', invitation, consent: true });
  assert.equal((await signUp('late_one', data.secrets['used invitation'])).status, 403);
  assert.equal((await signUp('late_two', data.secrets['open invitation'])).status, 201);
});

check('the key of a grant books nothing again', async () => {
  const grant = { user: 'teo', channel: 'mara', key: 'order-4711', tier: 2, months: 12 };
  assert.equal((await cluster.admin('POST', '/api/admin/subs', grant)).duplicate, true);
});

check('the ban and the word filter refuse messages', async () => {
  for (const [user, text, code] of [
    ['rex', 'hello again', 'banned'],
    ['yuki', 'such Bilgewater', 'filtered'],
  ]) {
    const chat = await Chat.open(cluster.nodes.at(-1).ws, {
      room: 'mara',
      token: data.secrets.tokens[user],
    });
    assert.equal((await chat.ask('send', { text })).code, code);
    await chat.close();
  }
});

check('the stream key works, and the replaced one does not', async () => {
  const send = (key) => publish(`${cluster.nodes[0].rtmp}/${key}`, 1, 'testsrc2=size=96x54').done;
  assert.match(
    (await send(data.secrets['replaced stream key of mara'])).output,
    /Wrong stream key/,
  );
  const { code, output } = await send(data.secrets['stream keys'].mara);
  assert.equal(code, 0, output);
});
