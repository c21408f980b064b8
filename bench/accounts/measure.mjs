// Three nodes over HTTPS. Times count from the answer to a request until the last node acts on it; a
// negative one was earlier than the answer.
import { Agent, request } from 'node:https';
import { rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { Worker } from 'node:worker_threads';
import { Chat } from '../../tests/e2e/lib/chat.mjs';
import { Cluster, sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { Person, signUpReady } from '../../tests/e2e/lib/people.mjs';
import { publish } from '../../tests/e2e/lib/stream.mjs';

const ROUNDS = 10;
const WINDOW_MS = 5000;
const password = 'correct horse';
const cluster = await Cluster.startPlain(
  'accounts.signup = open\nlimits.request_ms_per_address = 0',
  undefined,
  3,
  { https: true },
);
const [first, ...others] = cluster.nodes;
const tls = (node, person) => ({
  rejectUnauthorized: false,
  origin: node.https,
  headers: { cookie: person.cookie },
});
const figure = (name, all, unit = 'ms') => {
  const sorted = all.sort((a, b) => a - b);
  console.log(
    `accounts.${name}.median ${sorted[Math.floor(sorted.length / 2)].toFixed(1)} ${unit}\naccounts.${name}.max ${sorted.at(-1).toFixed(1)} ${unit}`,
  );
};

async function signUp(name) {
  const person = new Person(cluster);
  const answer = await person.askOf(first, 'POST', '/api/signup', { name, password });
  if (answer.status !== 201) throw new Error(JSON.stringify(answer));
  return person;
}

/** Chats on the other nodes, logged in with the cookie. */
const chats = (person) =>
  Promise.all(others.map((node) => Chat.open(node.wss, { room: 'room', tls: tls(node, person) })));

/** The time from now until all of the chats got such a message. */
async function heard(open, match, since) {
  const at = await Promise.all(open.map(async (c) => (await c.wait(match)).receivedAt));
  return Math.max(...at) - since;
}

async function logOuts(owner) {
  const logout = [];
  const ban = [];
  for (let i = 0; i < ROUNDS; i++) {
    const person = await signUp(`user${i}`);
    const open = await chats(person);
    await owner.askOf(first, 'PUT', `/api/channels/room/bans/user${i}`, { seconds: 60 });
    ban.push(await heard(open, (m) => m.type === 'ban', Date.now()));
    await person.askOf(first, 'POST', '/api/logout', { everywhere: true });
    logout.push(await heard(open, (m) => m.type === 'error' && m.code === 'bad_token', Date.now()));
    await Promise.all(open.map((c) => c.close()));
  }
  figure('ban', ban);
  figure('logout', logout);
}

async function keys(owner) {
  const took = [];
  let key = (await owner.askOf(first, 'POST', '/api/channels/room/key')).stream_key;
  for (let i = 0; i < 3; i++) {
    const { hostname, port, pathname } = new URL(others[0].rtmp);
    let ended;
    const between = createServer((encoder) => {
      // sees when the node closes the connection
      const node = connect(Number(port), hostname);
      encoder.pipe(node).pipe(encoder);
      for (const s of [encoder, node]) s.on('error', () => undefined);
      node.on('end', () => {
        ended = Date.now();
      });
    });
    await new Promise((ready) => between.listen(0, '127.0.0.1', ready));
    const stream = publish(`rtmp://127.0.0.1:${between.address().port}${pathname}/${key}`);
    await until('the stream', async () => (await first.json('/api/streams')).streams.length > 0);
    key = (await owner.askOf(first, 'POST', '/api/channels/room/key')).stream_key;
    const since = Date.now();
    await stream.done;
    took.push(ended - since);
    between.close();
    await until('its end', async () => (await first.json('/api/streams')).streams.length === 0);
  }
  figure('key', took);
}

/** p99 of a playlist on the first node while `more` runs, with 100 requests a second. */
async function viewers(playlist, more) {
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  const took = [];
  const waiting = [];
  const end = Date.now() + WINDOW_MS;
  const side = more(end);
  while (Date.now() < end) {
    waiting.push(
      new Promise((done, fail) => {
        const since = performance.now();
        request(first.https + playlist, { agent }, (res) => {
          res.resume();
          res.on('end', () => {
            took.push(performance.now() - since);
            done();
          });
        })
          .on('error', fail)
          .end();
      }),
    );
    await sleep(10);
  }
  await Promise.all([...waiting, side]);
  agent.destroy();
  return took.sort((a, b) => a - b)[Math.floor(took.length * 0.99)];
}

async function logIns(owner) {
  const { stream_key: key } = await owner.askOf(first, 'POST', '/api/channels/room/key');
  const stream = publish(`${others[0].rtmp}/${key}`);
  const playlist = '/hls/room/master.m3u8';
  await until('the stream', async () => (await first.get(playlist)).ok);
  const names = Array.from({ length: 40 }, (_, i) => `person${i}`);
  for (const name of names) await signUp(name);
  let n = 0;
  const many = (end) =>
    new Promise((done, fail) => {
      const worker = new Worker(new URL('logins.mjs', import.meta.url), {
        workerData: { url: first.https, names, password, end },
      });
      worker.on('message', (count) => {
        n += count;
      });
      worker.on('error', fail).on('exit', done);
    });
  const without = [];
  const during = [];
  for (let i = 0; i < 3; i++) {
    without.push(await viewers(playlist, async () => undefined));
    during.push(await viewers(playlist, many));
  }
  await stream.stop();
  console.log(`accounts.logins ${(n / ((3 * WINDOW_MS) / 1000)).toFixed(1)} /s`);
  figure('playlist_p99.without', without);
  figure('playlist_p99.with_logins', during);
}

async function withoutQuorum(owner) {
  await Promise.all(others.map((n) => n.kill()));
  const took = [];
  for (let i = 0; i < 5; i++) {
    const since = performance.now();
    const { status } = await owner.askOf(first, 'GET', '/api/me');
    if (status !== 503) throw new Error(`status ${status} without a quorum`);
    took.push(performance.now() - since);
  }
  figure('refusal_without_quorum', took);
}

try {
  await signUpReady(cluster);
  const owner = await signUp('room');
  await owner.askOf(first, 'POST', '/api/channels', {});
  await logOuts(owner);
  await keys(owner);
  await logIns(owner);
  await withoutQuorum(owner);
} finally {
  await cluster.stop();
  rmSync(cluster.dir, { recursive: true, force: true });
}
