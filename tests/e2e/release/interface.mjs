// The checks that everything a release offers to programs still exists; additions are allowed.
// packages.test.mjs checks its library, and the tests of its data check the members of answers.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, weir } from '../lib/cluster.mjs';
import { commands, helpOf } from '../lib/help.mjs';
import { openIrc } from '../lib/irc.mjs';

const program = readFileSync(weir, 'latin1');
const isInProgram = (name) => program.includes(`${name}\0`);
export const hasJsonName = (name) => isInProgram(name) || program.includes(`"${name}"`);
let released, cluster, node, owner, ircPort;

const checks = [];
const check = (name, run) => checks.push({ name, run });

/** Starts the cluster that the checks use, with more lines and the options of Cluster.start. */
export async function startCluster(lines = [], options = {}) {
  [ircPort] = await freePorts(1);
  const prepare = ({ name, config }) => {
    if (name === 'n1') appendFileSync(config, `listen.irc = 127.0.0.1:${ircPort}\n`);
  };
  const config = ['limits.request_ms_per_address = 0', ...lines].join('\n');
  cluster = await Cluster.start(config, undefined, 3, { ...options, prepare });
  [node] = cluster.nodes;
  ({ owner } = await cluster.channel('river'));
  return cluster;
}

export const stopCluster = () => cluster?.stop();

/** Adds the checks of a ReleasedInterface as tests. A test file calls it once. */
export function testInterface(releasedInterface) {
  released = releasedInterface;
  for (const { name, run } of checks) test(name, run);
}

// --- The command line ---

check('commands, their arguments and their flags', async () => {
  const help = new Map();
  for (const name of await commands()) help.set(`weir ${name}`, await helpOf(name));
  released.assertKept('command', (name, words) => {
    const usage = help.get(name)?.split('\n') ?? [];
    const text = usage
      .slice(
        0,
        usage.findIndex((line, i) => i > 0 && !line.startsWith(' ')),
      )
      .join(' ');
    return help.has(name) && words.split(' ').every((word) => text.includes(word));
  });
  released.assertKept('flag', (entry) => {
    const [, command, flag, equals] = /^(.*) (--[\w-]+)(=?)/.exec(entry);
    return new RegExp(`^ +(-., )?${flag}${equals || '\\s'}`, 'm').test(help.get(command));
  });
});

/** Whether an option that takes `now` accepts all that it took `then`, with the same default. */
function takesAsMuch(now, then) {
  const [range, fallback] = [/^(\d+) to (\d+)/, /; default (.*)$/];
  if (now.includes('must be given') && !then.includes('must be given')) return false;
  if (fallback.exec(now)?.[1] !== fallback.exec(then)?.[1]) return false;
  if (range.test(then)) {
    const [[, min, max], [, oldMin, oldMax]] = [range.exec(now) ?? [], range.exec(then)];
    return Number(min) <= Number(oldMin) && Number(max) >= Number(oldMax);
  }
  const words = (text) =>
    text
      .replace('must be given', '')
      .split(/[ ,;]+/)
      .filter(Boolean);
  return words(then).every((word) => words(now).includes(word));
}

check('options, their values and their defaults', () => {
  const help = execFileSync(weir, ['node', '--help-config'], { encoding: 'utf8' });
  const options = new Map();
  for (const [, name, repeated, takes] of help.matchAll(
    /^(\S+)( \(repeated\))?\n.*\n {4}takes (.*)$/gm,
  )) {
    options.set(name, repeated ? `repeated; ${takes}` : takes);
  }
  released.assertKept(
    'option',
    (name, then) => options.has(name) && takesAsMuch(options.get(name), then),
  );
  assert.ok(takesAsMuch('0 to 9; default 2', '1 to 5; default 2'));
  assert.ok(!takesAsMuch('0 to 4; default 2', '1 to 5; default 2'));
  assert.ok(!takesAsMuch('1 to 5; default 3', '1 to 5; default 2'));
  assert.ok(!takesAsMuch('a or b', 'a, b or c'));
});

// --- HTTP ---

check('metrics and their types', async () => {
  const pages = await Promise.all(cluster.nodes.map(async (n) => (await n.get('/metrics')).text()));
  const types = new Map(
    [...pages.join('').matchAll(/^# TYPE (\S+) (\S+)$/gm)].map((m) => m.slice(1)),
  );
  released.assertKept('metric', (name, details) => {
    const [type, remark] = details.split('; ');
    if (types.has(name)) return types.get(name) === type;
    return remark?.startsWith('appears with its first use') && isInProgram(name);
  });
});

/** The operations of an OpenAPI document, by 'METHOD path'. */
function operationsOf({ paths }) {
  const all = new Map();
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      all.set(`${method.toUpperCase()} ${path}`, operation);
    }
  }
  return all;
}

/** What a client may rely on, and what it must send, as lists of texts. */
function contractOf({ parameters, requestBody, security, 'x-right': right }) {
  const offers = [`right ${right}`, ...security.flatMap(Object.keys)];
  if (right === 'staff') {
    offers.push('right operator'); // operators may do all that the staff may
  }
  const demands = [];
  for (const { name, in: place, schema, required } of parameters) {
    offers.push(`${place} ${name}: ${schema.type}`);
    if (name === 'X-Weir-Secret') offers.push('secret'); // the releases call it a scheme
    if (required) demands.push(`${place} ${name}`);
  }
  for (const [type, { schema = {} }] of Object.entries(requestBody?.content ?? {})) {
    const members = Object.entries(schema.properties ?? {});
    offers.push(
      `body ${type}`,
      ...members.map(([name, member]) => `member ${name}: ${member.type}`),
    );
    if (type === '*/*') offers.push('body image/*');
    demands.push(...(schema.required ?? []).map((name) => `member ${name}`));
  }
  return { offers, demands };
}

// Releases before 0.5 describe these members as strings, but their handlers read these types.
const REAL_TYPES = {
  boolean: 'anonymous|live_email|live_push|now|paused|placeholder|renews',
  integer:
    'count|errors|minor|offset|stalled_ms|stalls|start_ms|viewing_ms|from|maxwidth|maxheight',
};

function withRealType(offer) {
  if (released.format >= 5) return offer;
  for (const [type, names] of Object.entries(REAL_TYPES)) {
    if (new RegExp(`^(member|query) (${names}): string$`).test(offer))
      return offer.replace('string', type);
  }
  return offer;
}

// The releases enforce these rules too, but don't describe them.
const UNDESCRIBED_DEMANDS = {
  'POST /api/unsubscribe': ['query code'],
  'POST /api/payments/stripe': ['header Stripe-Signature'],
  'POST /api/channels/{name}/uploads': ['header Tus-Resumable', 'header Upload-Length'],
  'PATCH /api/channels/{name}/uploads/{id}': ['header Tus-Resumable', 'header Upload-Offset'],
};
const ONLY_WITH_SECRET = [
  'POST /api/admin/restore',
  'GET /api/admin/restore/payments',
  'POST /api/admin/restore/payments',
];

check('routes keep their rights, parameters and members, and demand no new ones', async () => {
  const present = operationsOf(await node.json('/api/openapi.json'));
  const broken = [];
  for (const [route, operation] of operationsOf(released.openapi)) {
    assert.ok(present.has(route), route);
    const [then, now] = [contractOf(operation), contractOf(present.get(route))];
    then.demands.push(...(UNDESCRIBED_DEMANDS[route] ?? []));
    if (ONLY_WITH_SECRET.includes(route)) now.offers.push('session', 'token');
    const lost = then.offers.map(withRealType).filter((offer) => !now.offers.includes(offer));
    const added = now.demands.filter((demand) => !then.demands.includes(demand));
    broken.push(
      ...lost.map((what) => `${route} lacks ${what}`),
      ...added.map((what) => `${route} demands ${what}`),
    );
  }
  assert.deepEqual(broken, []);
});

check('a node serves each route', async () => {
  // A token for the chat only: requests reach their route, and change nothing.
  const headers = { Authorization: `Bearer ${owner.token}` };
  const ask = async (route) => {
    const [method, path] = route
      .replace('{name}', 'river')
      .replace('{id}', '0'.repeat(16))
      .split(' ');
    const answer = await node.fetch(path, { method, headers, redirect: 'manual' });
    return `${answer.status} ${await answer.text()}`;
  };
  const refusals = await Promise.all(
    ['GET /api/nothing', 'POST /api/nothing', 'GET /{name}/nothing'].map(ask),
  );
  const unserved = [];
  for (const route of operationsOf(released.openapi).keys()) {
    const answer = await ask(route);
    if (refusals.includes(answer) || answer.startsWith('405 '))
      unserved.push(`${route}: ${answer}`);
  }
  assert.deepEqual(unserved, []);
});

// --- Chat and IRC ---

check('requests and settings of the chat', async () => {
  const chat = await Chat.open(node.ws, { room: 'river', token: owner.token });
  const { message: unknown } = await chat.ask('nothing');
  const types = unknown.match(/\w+/g); // the refusal lists all types
  released.assertKept('chat-request', (name) => types.includes(name));
  released.assertKept('chat-setting', (name) => name in chat.joined.settings);
  await chat.close();
});

// The tests in chat/ cause most of them.
check('the program has the names of the events and errors of the chat', () => {
  released.assertKept('chat-event', hasJsonName);
  released.assertKept('chat-error', hasJsonName);
});

check('commands of IRC', async () => {
  /** The node's answer to a line, up to the answer to a PING behind it. */
  const answerTo = async (line) => {
    const irc = openIrc(ircPort, owner.token);
    irc.say('JOIN #river');
    await irc.sees(/ROOMSTATE/);
    irc.text = '';
    irc.say(line, 'PING :end');
    await irc.sees(/ :end\r\n/).finally(irc.close);
    return irc.text;
  };
  const UNKNOWN = / 421 |unrecognized_cmd/;
  assert.match(await answerTo('NOTHING'), UNKNOWN);
  assert.match(await answerTo('PRIVMSG #river :/nothing'), UNKNOWN);
  const words = released.entries('irc-command').filter(({ name }) => name !== 'QUIT');
  const slashes = released.entries('irc-slash');
  const lines = [
    ...words.map(({ name }) => `${name} #river`),
    ...slashes.map(({ name }) => `PRIVMSG #river :${name}`),
  ];
  for (const line of lines) assert.doesNotMatch(await answerTo(line), UNKNOWN, line);
  const irc = openIrc(ircPort, owner.token);
  irc.say('QUIT');
  await irc.closed;
  assert.doesNotMatch(irc.text, UNKNOWN);
});
