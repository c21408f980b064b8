// Who may watch, in a divided cluster with a relay: every kind of node must agree.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { homesOf, nonHomeOf } from '../lib/homes.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const API = '/api/channels/lesson';
const SECRETS = /Quaternion|Heliotrope|ms_whitlock|Zanzibar|#EXTM3U|ftyp|moof|JFIF/i;
const BROADCAST_SECRETS = /Quaternion|Heliotrope|Xylophone|Zanzibar|#EXTM3U|ftyp|moof|JFIF/i;
let streamKey, guest;
let cluster, relay, home, other, encoder, ircPort, owner, pupil, stranger, broadcast, clip;

async function ask(server, method, path, person, body) {
  const headers = person ? { Authorization: `Bearer ${person.token}` } : {};
  const options = { method, headers, body: body && JSON.stringify(body), redirect: 'manual' };
  const answer = await fetch(server.inner + path, options);
  const text = await answer.text();
  const isJson = answer.headers.get('content-type')?.startsWith('application/json');
  return { ...(isJson && JSON.parse(text)), status: answer.status, headers: answer.headers, text };
}

async function must(method, path, person, body) {
  const answer = await ask(home, method, path, person, body);
  assert.ok(answer.status < 300, `${path}: ${answer.text}`);
  return answer;
}

const choose = (choice) => must('PUT', `${API}/audience`, owner, choice);
const video = (ticket) => `/hls/~${ticket}/lesson/master.m3u8`;

async function answersWith(status, path, person, servers = [home, other]) {
  for (const server of servers) {
    const has = async () => (await ask(server, 'GET', path, person)).status === status;
    await until(`${status} for ${path} at ${server.name}`, has);
  }
}

/** Resolves with the chat; its `answer` is `joined` or the error. */
async function join(t, server, { token, ticket } = {}) {
  const chat = await Chat.open(`${server.inner.replace('http', 'ws')}/chat`, { token });
  t.after(() => chat.close());
  chat.room = 'lesson';
  chat.say({ type: 'join', room: 'lesson', history: 10, ticket });
  chat.result = (await chat.wait((m) => m.type === 'joined' || m.type === 'error')).type;
  return chat;
}

const removal = (chat) => chat.sees('error', { code: 'room_not_found' });

async function goLive() {
  encoder = publish(`${home.rtmp}/${streamKey}`, undefined, 'testsrc2=size=320x180:rate=30');
  const isReady = async () => (await must('GET', '/api/streams?channel=lesson', owner)).streams[0];
  await until('the stream', async () => (await isReady())?.ready);
}

before(async () => {
  [ircPort] = await freePorts(1);
  const lines = { n1: 'node.home = no', f1: `listen.irc = 127.0.0.1:${ircPort}` };
  const options = { fronts: 4, configOf: (name) => lines[name], direct: 'it chooses the nodes' };
  cluster = await Cluster.start('chat.rate_ms = 0\nmedia.ladder = none', undefined, 1, options);
  owner = await account(cluster, 'ms_whitlock');
  pupil = await account(cluster, 'pupil');
  guest = await account(cluster, 'guest');
  stranger = await account(cluster, 'stranger');
  await cluster.admin('POST', '/api/admin/channels', { name: 'lesson', owner: owner.name });
  await knownEverywhere(cluster, 'lesson');
  [home] = await homesOf(cluster, 'lesson');
  other = await nonHomeOf(cluster, 'lesson');
  relay = await Relay.start(cluster);
  await must('POST', API, owner, {
    title: 'Quaternion',
    category: 'Heliotrope',
    tags: ['Xylophone'],
  });
  ({ stream_key: streamKey } = await must('POST', `${API}/key`, owner));
  await goLive();
  [{ broadcast }] = (await must('GET', '/api/streams?channel=lesson')).streams;
  const makeClip = () => must('POST', `${API}/clips`, owner, { title: 'Zanzibar', seconds: 5 });
  ({ clip } = await until('a clip', makeClip, 60_000, 1000));
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

const LISTS = ['/', '/api/streams', '/api/categories', '/api/channels', '/api/search?q=quaternion'];

async function listsShowIt(isShown) {
  for (const path of [...LISTS, '/api/search?q=heliotrope']) {
    for (const server of [home, other, relay]) {
      const shows = async () => /lesson|Heliotrope/.test((await ask(server, 'GET', path)).text);
      await until(`${path} at ${server.name}`, async () => (await shows()) === isShown);
    }
  }
}

test('an unlisted channel plays for everybody, but no list has it', async () => {
  await listsShowIt(true);
  await choose({ audience: 'unlisted' });
  await listsShowIt(false);
  await answersWith(200, '/hls/lesson/master.m3u8?steered=1', undefined, [home, other, relay]);
  assert.match((await ask(other, 'GET', '/api/streams?channel=lesson')).text, /Quaternion/);
});

/** A request for each row of the endpoint tables, with the channel's real names in it. */
async function allRequests() {
  const playlist = (await must('GET', '/hls/lesson/source.m3u8', owner)).text;
  const [, segment] = /seg-(\d+)/.exec(playlist);
  const [, init] = /init-(\d+)/.exec(playlist);
  const rows = await cluster.cli('node', '--help-api');
  const query = `q=quaternion&url=${home.inner}/lesson&from_ms=0&to_ms=9000`;
  return [...rows.matchAll(/^\| `([A-Z]+) (\S+)`/gm)]
    .filter(([, method, path]) => method === 'GET' || /\/channels\/NAME/.test(path))
    .filter(([, , path]) => !/^\/(metrics|api\/(open|async)api)/.test(path))
    .map(([, method, row]) => {
      const path = row
        .replace('clips/ID', `clips/${clip}`)
        .replace('init-NUMBER', `init-${init}`)
        .replace(/NAME|ID|CLIP|QUALITY|NUMBER|PART|SECONDS|TIME/g, (word) => {
          const words = { NAME: 'lesson', ID: broadcast, CLIP: clip, QUALITY: 'source' };
          return { ...words, NUMBER: segment, TIME: 1 }[word] ?? '0';
        });
      return [method, /search|oembed|\/chat$/.test(path) ? `${path}?${query}` : path];
    });
}

/** Returns `revealing(server, person, methods)`: the requests whose answers have a secret. */
async function prepareSweep(secrets) {
  const pages = ['/lesson', '/embed/lesson', '/dock/lesson', '/api/streams?channel=lesson'];
  pages.push(`/lesson/vod/${broadcast}`, `/lesson/clip/${clip}`);
  pages.push(`${API}/broadcasts?personal=1`, `${API}/clips?personal=1`);
  const requests = [...(await allRequests()), ...pages.map((path) => ['GET', path])];
  const revealing = async (server, person, methods) => {
    const check = async ([method, path]) => {
      const answer = await ask(server, method, path, person, method === 'GET' ? undefined : {});
      assert.notEqual(answer.status, 429, path);
      return secrets.test(answer.text) ? [`${method} ${path}`] : [];
    };
    // All at once, because nodes delay each refusal of an operator's route.
    return (await Promise.all(requests.filter(([name]) => methods.test(name)).map(check))).flat();
  };
  return { requests, revealing };
}

test('no route shows anything of a protected channel without the right', async (t) => {
  const { requests, revealing } = await prepareSweep(SECRETS);
  await (await join(t, home, owner)).must('send', { text: 'Zanzibar' });
  await must('PUT', `${API}/follow`, stranger);
  const whileOpen = await revealing(relay, undefined, /GET/); // this also fills its cache
  assert.ok(whileOpen.length >= 15, `the test must see leaks: ${whileOpen.join()}`);

  const readers = [await join(t, home), await join(t, other), await join(t, relay)];
  await choose({ audience: 'invited', guests: ['Pupil'] });
  await Promise.all(readers.map(removal));
  await answersWith(403, '/hls/lesson/source.m3u8', undefined, [home, other, relay]);
  await listsShowIt(false);
  assert.ok((await revealing(other, pupil, /GET/)).length >= 15, 'a guest gets them');
  for (const server of [home, other, relay]) {
    assert.deepEqual(await revealing(server, undefined, /./), []);
    assert.deepEqual(await revealing(server, stranger, /./), []);
    assert.equal((await join(t, server, stranger)).result, 'error');
  }
  t.diagnostic(`${requests.length} routes, of which ${whileOpen.length} show an open channel`);
  assert.equal((await ask(other, 'PUT', `${API}/follow`, stranger)).error, 'protected');
  const irc = openIrc(ircPort, stranger.token);
  t.after(() => irc.close());
  irc.say('JOIN #lesson');
  await irc.sees(/only for those who may watch/);
});

test('a guest watches until the invitation or the log-in ends, and never at a relay', async (t) => {
  await choose({ audience: 'invited', guests: ['pupil'] });
  const { ticket } = await must('POST', `${API}/ticket`, pupil);
  await answersWith(200, video(ticket));
  assert.match((await ask(other, 'GET', video(ticket))).headers.get('cache-control'), /private/);
  await answersWith(403, video(ticket), undefined, [relay]);
  const chats = [await join(t, home, pupil), await join(t, other, { ticket })];
  await chats[0].must('send', { text: 'present' });
  await chats[1].sees('message', { text: 'present' });
  assert.equal((await join(t, relay, pupil)).result, 'error');

  await choose({ audience: 'invited', guests: [] });
  await answersWith(403, video(ticket));
  await Promise.all(chats.map(removal));
  await choose({ audience: 'users' });
  await answersWith(200, video(ticket));
  const [{ id }] = (await cluster.admin('GET', '/api/admin/users/pupil/tokens')).tokens;
  await cluster.admin('DELETE', `/api/admin/users/pupil/tokens/${id}`);
  await answersWith(403, video(ticket));
});

test('a password admits until it is changed', async () => {
  const put = (choice) => ask(home, 'PUT', `${API}/audience`, owner, choice);
  assert.match((await put({ audience: 'password' })).message, /^password: 6/);
  assert.match((await put({ audience: 'invited', guests: ['nobody'] })).message, /no user nobody/);
  assert.equal((await ask(home, 'PUT', `${API}/audience`, stranger, {})).status, 403);
  await choose({ audience: 'password', password: 'ouvre-toi, sésame' });
  const enter = (password) => ask(other, 'POST', `${API}/ticket`, undefined, { password });
  assert.equal((await enter('sesame')).error, 'wrong_watch_password');
  const { ticket } = await enter(' ouvre-toi, sésame ');
  await answersWith(200, video(ticket));
  await choose({ audience: 'password', password: 'another one' });
  await answersWith(403, video(ticket));
});

test('subscribers of the tier watch until a refund', async (t) => {
  await choose({ audience: 'subscribers', tier: 2 });
  const grant = (tier) => ({ user: 'stranger', channel: 'lesson', key: `tier${tier}`, tier });
  await cluster.admin('POST', '/api/admin/subs', grant(1));
  const refused = await ask(other, 'POST', `${API}/ticket`, stranger);
  assert.deepEqual([refused.status, refused.audience, refused.tier], [403, 'subscribers', 2]);
  await cluster.admin('POST', '/api/admin/subs', grant(3));
  const { ticket } = await until('a ticket', () => must('POST', `${API}/ticket`, stranger));
  await answersWith(200, video(ticket));
  await answersWith(200, `/api/streams?channel=lesson`, stranger);
  const chat = await join(t, other, { ...stranger, ticket });
  await chat.must('send', { text: 'paid', ticket });
  await cluster.admin('POST', '/api/admin/subs/refund', {
    channel: 'lesson',
    of: 'tier3',
    key: 'refund',
  });
  await answersWith(403, video(ticket));
});

test('a signed address plays in ffmpeg, for its channel, until it expires or ends', async () => {
  const { ticket } = await must('POST', `${API}/addresses`, owner, { seconds: 600 });
  const args = ['-v', 'error', '-i', other.inner + video(ticket), '-frames:v', '10'];
  const { stdout } = await promisify(execFile)('ffmpeg', [...args, '-an', '-f', 'framecrc', '-']);
  assert.equal(stdout.match(/^0,/gm).length, 10);

  await cluster.admin('POST', '/api/admin/channels', { name: 'second', owner: owner.name });
  await until('it', () =>
    must('PUT', '/api/channels/second/audience', owner, { audience: 'users' }),
  );
  await answersWith(403, `/api/channels/second?ticket=${ticket}`);
  for (let i = 0; i < ticket.length - 1; i += 5) {
    const changed = ticket.slice(0, i) + (ticket[i] === 'A' ? 'B' : 'A') + ticket.slice(i + 1);
    assert.equal((await ask(home, 'GET', video(changed))).status, 403);
  }
  const short = await must('POST', `${API}/addresses`, owner, { seconds: 1 });
  await answersWith(403, video(short.ticket));
  await answersWith(200, video(ticket));
  await must('DELETE', `${API}/addresses`, owner);
  await answersWith(403, video(ticket));
});

test('a private site shows its channels and lists only after a log-in', async () => {
  await choose({ audience: 'public' });
  await listsShowIt(true);
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await listsShowIt(false);
  await answersWith(403, '/hls/lesson/source.m3u8', undefined, [home, other, relay]);
  await answersWith(200, '/hls/lesson/source.m3u8', stranger);
  await answersWith(200, '/api/site', undefined, [home, other, relay]);
  for (const server of [home, other, relay]) {
    assert.match((await ask(server, 'GET', '/api/streams', stranger)).text, /Quaternion/);
    assert.equal((await ask(server, 'GET', '/api/streams')).error, 'protected');
  }
  await cluster.admin('PUT', '/api/admin/audience', { private: false });
  await listsShowIt(true);
});

test('an owner names the sites that may embed the player', async () => {
  const put = (sites) => ask(home, 'PUT', `${API}/settings`, owner, { embed_sites: sites });
  assert.equal((await put("a.example; script-src 'unsafe-inline'")).status, 400);
  assert.equal((await put('HTTPS://School.example/live/, *.club.example')).status, 200);
  const policy = (await ask(home, 'GET', '/embed/lesson')).headers.get('content-security-policy');
  assert.match(policy, /^frame-ancestors 'self' https:\/\/school.example \*.club.example; /);
});

// --- Single broadcasts ---

const chooseFor = (what, choice) => must('PUT', `${API}/audience/${what}`, owner, choice);
const recording = (ticket) => `/hls/${ticket ? `~${ticket}/` : ''}lesson/vod/${broadcast}.m3u8`;
const everywhere = () => [home, other, relay];

async function listed(person, kind = 'broadcasts') {
  const list = await ask(other, 'GET', `${API}/${kind}?personal=1`, person);
  return list[kind].map((item) => item.broadcast);
}

async function stopLive() {
  await encoder.stop();
  const isOver = async () => (await must('GET', '/api/streams?channel=lesson', owner)).total === 0;
  await until('its end', isOver);
}

test('no route shows a protected broadcast of a public channel, also after its end', async (t) => {
  const { revealing } = await prepareSweep(BROADCAST_SECRETS);
  const showsNothing = async () => {
    for (const server of everywhere()) {
      assert.deepEqual(await revealing(server, undefined, /GET/), []);
      assert.deepEqual(await revealing(server, stranger, /GET/), []);
    }
  };
  await (await join(t, home, owner)).must('send', { text: 'Zanzibar' });
  assert.ok((await revealing(relay, undefined, /GET/)).length >= 15, 'the test must see leaks');
  const readers = [await join(t, home), await join(t, other), await join(t, relay)];
  await chooseFor('live', { audience: 'invited', guests: ['guest'] });
  await Promise.all(readers.map(removal));
  await answersWith(403, '/hls/lesson/source.m3u8', undefined, everywhere());
  for (const path of LISTS) {
    for (const server of everywhere()) {
      await until(path, async () => !/Quaternion/.test((await ask(server, 'GET', path)).text));
    }
  }
  await answersWith(200, API, undefined, everywhere());
  await showsNothing();
  assert.equal((await ask(other, 'POST', `${API}/clips`, stranger, { title: 'x' })).status, 403);
  assert.ok((await revealing(other, guest, /GET/)).length >= 15, 'a guest gets them');
  assert.deepEqual((await must('GET', API, guest)).tags, ['Xylophone']);
  const opened = await ask(other, 'PUT', `${API}/audience/live`, owner, { audience: 'public' });
  assert.equal(opened.error, 'broadcast_running');

  await stopLive();
  await must('POST', API, owner, { title: 'Open day', category: 'Talk', tags: [] });
  await chooseFor('live', { audience: 'public' });
  await answersWith(200, '/api/streams?channel=lesson', undefined, everywhere());
  await showsNothing();
  for (const server of everywhere()) {
    const chat = await join(t, server);
    assert.equal(chat.result, 'joined');
    assert.doesNotMatch(JSON.stringify(await chat.must('history', {})), /Zanzibar/);
  }
  assert.deepEqual([await listed(guest), await listed(stranger)], [[broadcast], []]);
  assert.deepEqual(await listed(guest, 'clips'), [broadcast]);
  await answersWith(200, recording(), guest);

  await goLive();
  await answersWith(200, '/hls/lesson/source.m3u8', undefined, everywhere());
  await answersWith(403, recording(), undefined, everywhere());
  assert.equal((await listed()).length, 1);
  await stopLive();
});

test('a recording has its own password, also in a channel with another one', async () => {
  const enter = (body, query = '') => ask(other, 'POST', `${API}/ticket${query}`, undefined, body);
  await chooseFor(broadcast, { audience: 'password', password: 'inner door', guests: [] });
  await answersWith(403, recording(), guest);
  const refused = await ask(other, 'GET', `${API}/clips/${clip}`);
  assert.deepEqual([refused.audience, refused.broadcast], ['password', broadcast]);
  const inner = await enter({ password: 'inner door', broadcast });
  await answersWith(200, recording(inner.ticket));

  await choose({ audience: 'password', password: 'outer door' });
  await answersWith(403, recording(inner.ticket));
  const outer = await enter({ password: 'outer door' });
  await answersWith(403, recording(outer.ticket));
  const both = await enter({ password: 'inner door', broadcast }, `?ticket=${outer.ticket}`);
  await answersWith(200, recording(both.ticket));
  await choose({ audience: 'public' });
});

test('a signed address opens only the recording that it names', async () => {
  await chooseFor('live', { audience: 'users' });
  const ofLive = await must('POST', `${API}/addresses`, owner, {});
  const ofOne = await must('POST', `${API}/addresses`, owner, { broadcast });
  assert.ok(ofOne.playlist.endsWith(recording(ofOne.ticket)));
  await answersWith(200, recording(ofOne.ticket));
  await answersWith(403, recording(ofLive.ticket));
  await answersWith(200, `/api/streams?channel=lesson&ticket=${ofLive.ticket}`);
  await answersWith(403, `/api/streams?channel=lesson&ticket=${ofOne.ticket}`);

  await chooseFor('live', { audience: 'public' });
  await choose({ audience: 'users' });
  await answersWith(403, recording(ofOne.ticket)); // it was signed for a wider audience
  const renewed = await must('POST', `${API}/addresses`, owner, { broadcast });
  await answersWith(200, recording(renewed.ticket));
  await answersWith(403, `/api/streams?channel=lesson&ticket=${renewed.ticket}`);
  await choose({ audience: 'public' });

  await chooseFor(broadcast, { audience: 'unlisted' });
  await answersWith(200, recording(), undefined, everywhere());
  assert.ok(!(await listed(stranger)).includes(broadcast));
  assert.ok((await listed(owner)).includes(broadcast));
});

test('the clip of a private test stays private after the recording is erased', async () => {
  await chooseFor('live', { audience: 'invited', guests: [] });
  await goLive();
  const makeClip = () => must('POST', `${API}/clips`, owner, { title: 'Rehearsal', seconds: 5 });
  const made = await until('a clip', makeClip, 60_000, 1000);
  await stopLive();
  await must('DELETE', `${API}/broadcasts/${made.broadcast}`, owner);
  await answersWith(404, `${API}/broadcasts/${made.broadcast}`, owner);
  await chooseFor('live', { audience: 'public' });
  await answersWith(200, '/api/streams?channel=lesson');
  await answersWith(403, made.playlist, undefined, everywhere());
  await answersWith(200, made.playlist, owner);
});

test('a new owner inherits no signed address', async () => {
  await choose({ audience: 'users' });
  const { ticket } = await must('POST', `${API}/addresses`, owner, {});
  await answersWith(200, `${API}?ticket=${ticket}`);
  await cluster.admin('POST', '/api/admin/channels/lesson', { owner: guest.name });
  await answersWith(403, `${API}?ticket=${ticket}`);
});
