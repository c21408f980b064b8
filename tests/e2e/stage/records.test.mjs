// The stage's HTTP API. Each request goes to the next of four nodes, of which one is no home.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { PushService } from '../accounts/push_service.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { Member } from '../lib/members.mjs';
import { PROXY_ADDRESS } from '../lib/nginx.mjs';
import { Mailbox, Person } from '../lib/people.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { publish } from '../lib/stream.mjs';

const folder = mkdtempSync(join(tmpdir(), 'weir-stage-'));
let cluster, everywhere, mailbox, pushes, visitor;

before(async () => {
  const [mailPort, pushPort] = await freePorts(2);
  mailbox = await Mailbox.open(mailPort);
  pushes = await PushService.open(pushPort, folder);
  const config = `${SMALL}
accounts.signup = open
media.ladder = none
stage.per_account = 1
media.grace_ms = 3000
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
push.hosts = 127.0.0.1:${pushPort}
push.ca = ${pushes.ca}`;
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  cluster = await Cluster.start(config, undefined, 3, { https: true, fronts: 1, configOf });
  everywhere = { nodes: allNodes(cluster) };
  visitor = new Person(everywhere);
});
after(async () => {
  await Promise.all([cluster?.stop(), mailbox?.close(), pushes?.close()]);
  rmSync(folder, { recursive: true, force: true });
});

const keyOf = (url) => new URL(url).hash.slice(1);
const outcome = ({ status, error }) => (error ? `${status} ${error}` : status);
const user = (name, more) => Member.join(everywhere, name, more);

/** The number of records in `lifecycle`. */
async function logged() {
  const replicas = JSON.parse(await cluster.cli('log', 'describe', 'lifecycle', '--json'));
  return replicas.filter(({ leading }) => leading).reduce((sum, r) => sum + r.end_offset, 0);
}

/** A channel with an open stage and a link. */
async function openStage(name) {
  const host = await Member.streamer(everywhere, name);
  const path = `/api/channels/${name}/stage`;
  await host.must('PATCH', path, { open: true });
  const newLink = async (body = {}) => {
    const { id, url } = await host.must('POST', `${path}/links`, body);
    return { id, key: keyOf(url) };
  };
  const link = await newLink();
  const ask = (person, as = 'Guest', { key } = link) =>
    person.ask('POST', `${path}/speakers`, { link: key, name: as });
  const change = (id, body, person = host) => person.ask('PATCH', `${path}/speakers/${id}`, body);
  return {
    host,
    path,
    link,
    newLink,
    ask,
    change,
    async admit(person, as, state = 'on_air') {
      const speaker = await ask(person, as);
      assert.equal(outcome(speaker), 201);
      assert.equal(outcome(await change(speaker.id, { state })), 200);
      return speaker;
    },
    names: async () => (await host.must('GET', path)).speakers.map((speaker) => speaker.name),
  };
}

test('of five parallel admissions, three get a seat', async () => {
  const { host, path, link, ask, change } = await openStage('seats');
  const invitation = await visitor.must('POST', `${path}/invitation`, { link: link.key });
  assert.deepEqual(
    [invitation.channel, invitation.open, invitation.recorded, invitation.channels],
    ['seats', true, true, ['seats']],
  );
  const people = await Promise.all([1, 2, 3, 4, 5].map((n) => ask(visitor, `<b>${n}</b>`)));
  const answers = await Promise.all(people.map(({ id }) => change(id, { state: 'backstage' })));
  assert.deepEqual(answers.map((answer) => answer.seat ?? outcome(answer)).sort(), [
    ...[1, 2, 3],
    ...Array(2).fill('409 stage_full'),
  ]);

  const second = answers.findIndex(({ seat }) => seat === 2);
  const waiting = people[answers.findIndex(({ error }) => error)];
  assert.equal(answers[second].name, `<b>${second + 1}</b>`);
  const focus = await host.must('PATCH', path, { layout: 'focus', featured: people[second].id });
  assert.deepEqual([focus.layout, focus.featured], ['focus', people[second].id]);
  assert.equal((await host.ask('PATCH', path, { featured: waiting.id })).field, 'featured');
  const { key } = people[second];
  for (let i = 0; i < 2; i++) await visitor.must('POST', `${path}/leave`, { key });
  assert.equal((await change(waiting.id, { state: 'on_air' })).seat, 2);

  assert.equal((await host.ask('PATCH', path, { open: false, layout: 'grid' })).field, 'open');
  const closed = await host.must('PATCH', path, { open: false });
  assert.deepEqual([closed.open, closed.featured, closed.speakers], [false, 0, []]);
  assert.equal(outcome(await ask(visitor)), '409 stage_closed');
  assert.equal(outcome(await host.ask('PATCH', path, { layout: 'grid' })), '409 stage_closed');
  await host.must('PATCH', path, { open: true });
  assert.equal(outcome(await ask(visitor)), 201);
});

test('moderators only mute and remove, and both logs name them', async (t) => {
  const { host, path, admit, change, names } = await openStage('roles');
  const [mod, staff, other] = await Promise.all(['mod', 'sam', 'otto'].map((name) => user(name)));
  await host.must('PUT', '/api/channels/roles/roles/mod', { role: 'moderator' });
  await cluster.admin('PUT', '/api/admin/users/sam/role', { role: 'staff' });
  const [first, second] = [await admit(other, 'Otto'), await admit(visitor, 'Ada')];
  for (const body of [{ state: 'backstage' }, { may_broadcast: true }]) {
    assert.equal(outcome(await change(first.id, body, mod)), '403 forbidden');
    assert.equal(outcome(await change(first.id, body, staff)), '403 forbidden');
  }
  for (const rest of ['/links', '/sources']) {
    assert.equal(outcome(await mod.ask('GET', path + rest)), '403 forbidden');
  }
  for (const rest of ['', '/appearances']) {
    assert.equal(outcome(await other.ask('GET', path + rest)), '403 forbidden');
  }
  assert.equal((await change(first.id, { muted: true }, mod)).muted, true);
  await staff.must('DELETE', `${path}/speakers/${second.id}`, { reason: 'Insults' });
  assert.deepEqual(await names(), ['Otto']);

  const chat = await host.chat(t, 'roles');
  const entries = await until('the log', async () => {
    const { items } = await chat.must('log');
    return items.length === 2 && items.map((e) => [e.type, e.action, e.speaker, e.user, e.by]);
  });
  assert.deepEqual(entries, [
    ['stage', 'remove', second.id, '', 'sam'],
    ['stage', 'mute', first.id, 'otto', 'mod'],
  ]);
  const [action] = (await staff.must('GET', '/api/admin/actions')).actions;
  assert.deepEqual([action.action, action.by, action.reason], ['remove_speaker', 'sam', 'Insults']);
});

test('a leaked link fills only its own places, and a flood leaves few records', async () => {
  const { host, path, link, newLink, ask, names } = await openStage('leak');
  const flood = async (length) => {
    const answers = await Promise.all(Array.from({ length }, () => ask(visitor, 'Troll')));
    return answers.filter(({ status }) => status === 201).length;
  };
  assert.equal(await flood(12), 8);
  const start = await logged();
  assert.equal(await flood(120), 0);
  const grown = (await logged()) - start;
  assert.ok(grown < 60, `${grown} records`); // the nodes' own tasks also write some
  assert.equal(outcome(await ask(visitor)), '409 waiting_max');

  assert.equal(outcome(await ask(visitor, 'Friend', await newLink())), 201);
  await host.must('DELETE', `${path}/links/${link.id}`);
  assert.deepEqual(await names(), ['Friend']);
  assert.equal(outcome(await ask(visitor)), '403 invalid_link');
  assert.equal((await host.must('GET', `${path}/links`)).links.length, 1);
});

test('requests that join at once take turns, so that few of them reach the log', async () => {
  const { path, link } = await openStage('rush');
  const connect = async () => {
    const options = { method: 'POST', agent: false };
    const sent = request(`${cluster.nodes[1].inner}${path}/speakers`, options);
    const [socket] = await once(sent, 'socket');
    await once(socket, 'connect');
    return sent;
  };
  const send = async (sent) => {
    const body = JSON.stringify({ link: link.key, name: 'Fan' });
    const [response] = await once(sent.end(body), 'response');
    return { ...(await json(response)), status: response.statusCode };
  };
  const start = await logged();
  const requests = await Promise.all(Array.from({ length: 150 }, connect));
  const outcomes = (await Promise.all(requests.map(send))).map(outcome);
  const grown = (await logged()) - start;
  assert.equal(outcomes.filter((one) => one === 201).length, 8);
  assert.deepEqual(new Set(outcomes), new Set([201, '409 waiting_max', '429 rate_limited']));
  assert.ok(grown < 75, `${grown} records`); // a request waits for at most 40 turns
});

test('one network address can ask only so often, whatever its link or name', async (t) => {
  const { host, path, link, newLink } = await openStage('crowd');
  const links = [link, await newLink(), await newLink()];
  const ask = async (i, address, name = 'Guest') => {
    const body = JSON.stringify({ link: links[i % links.length].key, name });
    const options = { localAddress: PROXY_ADDRESS, method: 'POST' };
    const sent = request(`${cluster.nodes[i % 3].inner}${path}/speakers`, options);
    const [answer] = await once(sent.setHeader('x-forwarded-for', address).end(body), 'response');
    return answer.resume().statusCode;
  };
  await (await host.chat(t, 'crowd')).must('filter', { pattern: 'scam', action: 'block' });
  for (let i = 0; i < 10; i++) assert.equal(await ask(i, '192.0.2.1'), 201);
  for (let i = 0; i < 5; i++) assert.equal(await ask(i, '192.0.2.1', 'Scam'), 403);
  assert.equal(await ask(0, '192.0.2.1'), 429);
  assert.equal(await ask(0, '192.0.2.2'), 201);
});

test('names pass the gate, and a ban or suspension also ends a talk', async (t) => {
  const { host, ask, admit, names } = await openStage('gate');
  const [ben, sue, del] = await Promise.all(['ben', 'sue', 'del'].map((name) => user(name)));
  const chat = await host.chat(t, 'gate');
  await chat.must('filter', { pattern: 'scam', action: 'block' });
  await chat.must('set', { setting: 'subscribers_only', value: 1 });
  assert.equal(outcome(await ask(visitor, 'Big SCAM')), '403 filtered');
  for (const name of ['  ', 'see example.org', '@gate', 'a\u202eb', 'x'.repeat(33)]) {
    assert.equal((await ask(visitor, name)).field, 'name', name);
  }
  const foreign = { origin: 'https://other.example.org' };
  const forged = await ben.ask(
    'POST',
    '/api/channels/gate/stage/speakers',
    {
      link: keyOf((await host.must('GET', '/api/channels/gate/stage/links')).links[0].url),
      name: 'Ben',
    },
    foreign,
  );
  assert.equal(outcome(forged), '403 wrong_origin');

  for (const person of [ben, sue, del]) await admit(person, ` ${person.name}  B. `);
  assert.deepEqual(await names(), ['ben B.', 'sue B.', 'del B.']);
  await host.must('PUT', '/api/channels/gate/bans/ben', { seconds: 600 });
  await cluster.admin('PUT', '/api/admin/users/sue/suspension', { reason: 'Spam' });
  await cluster.admin('DELETE', '/api/admin/users/del');
  await until('an empty stage', async () => (await names()).length === 0);
  assert.equal(outcome(await ask(ben)), '403 banned');
  assert.equal(outcome(await ask(sue)), '403 suspended');
  for (const name of ['A', 'B', 'C']) await admit(del, name); // its cookie is worthless now
  await until('the erasure', async () => {
    const { appearances } = await host.must('GET', '/api/channels/gate/stage/appearances');
    return appearances.length === 5 && appearances.every((one) => one.user !== 'del');
  });

  await cluster.admin('PUT', '/api/admin/channels/gate/suspension', { reason: 'Spam' });
  await until('the refusal', async () => (await ask(visitor)).error === 'suspended');
});

test('the keys of a protected channel open only its stage, until it is transferred', async () => {
  const { host, path, link, ask } = await openStage('club');
  await host.must('PUT', '/api/channels/club/audience', { audience: 'invited', guests: [] });
  const invitation = (channel, key) =>
    visitor.ask('POST', `/api/channels/${channel}/stage/invitation`, { link: key });
  const speaker = await ask(visitor);
  const { sources } = await host.must('GET', `${path}/sources`);
  assert.deepEqual(
    sources.map(({ url }) => new URL(url).pathname),
    [1, 2, 3].map((seat) => `/-/stage/club/source/${seat}`),
  );
  const unknown = String((await invitation('nobody', link.key)).data);
  for (const key of [speaker.key, keyOf(sources[0].url), 'wrong']) {
    assert.equal(String((await invitation('club', key)).data), unknown);
  }
  for (const key of [link.key, speaker.key, keyOf(sources[0].url)]) {
    for (const rest of ['access?ticket', 'broadcasts?ticket', 'alerts?key']) {
      assert.equal((await visitor.ask('GET', `/api/channels/club/${rest}=${key}`)).status, 403);
    }
  }
  const left = await visitor.ask('POST', `${path}/leave`, { key: link.key });
  assert.equal(outcome(left), '403 invalid_key');
  const keysOf = (answer) => answer.sources.map(({ url }) => keyOf(url));
  const keys = keysOf({ sources });
  assert.deepEqual(keysOf(await host.must('GET', `${path}/sources`)), keys);
  const renewed = keysOf(await host.must('POST', `${path}/sources/reset`));
  assert.ok(renewed.every((key) => !keys.includes(key)));

  assert.equal(outcome(await invitation('club', link.key)), 200);
  await user('heir');
  await cluster.admin('POST', '/api/admin/channels/club', { owner: 'heir' });
  await until('its end', async () => (await invitation('club', link.key)).error === 'invalid_link');
});

test('a transfer closes the stage, and its keys stay invalid if the channel returns', async () => {
  const { host, path, link, newLink, admit, ask } = await openStage('sold');
  const [buyer, friend] = [await user('buyer'), await user('friend')];
  await cluster.create('/api/admin/channels', { name: 'unsold', owner: 'sold' });
  await admit(friend, 'Friend');
  await ask(visitor);
  await newLink({ user: 'friend' });
  const sources = await host.must('GET', `${path}/sources`);

  await cluster.admin('POST', '/api/admin/channels/sold', { owner: 'buyer' });
  const stage = await buyer.must('GET', path);
  assert.deepEqual([stage.open, stage.speakers], [false, []]);
  assert.deepEqual((await buyer.must('GET', `${path}/links`)).links, []);
  assert.deepEqual((await friend.must('GET', `${path}/own-links`)).links, []);
  assert.ok((await buyer.must('GET', `${path}/appearances`)).appearances[0].end_ms);
  await host.must('PATCH', '/api/channels/unsold/stage', { open: true }); // its place is free

  await cluster.admin('POST', '/api/admin/channels/sold', { owner: 'sold' });
  const newSources = await host.must('GET', `${path}/sources`);
  assert.notEqual(keyOf(newSources.sources[0].url), keyOf(sources.sources[0].url));
  assert.equal(outcome(await ask(visitor, 'Guest', link)), '403 invalid_link');
});

test('open stages count in the budget of their account', async () => {
  const { host, path } = await openStage('budget');
  await cluster.create('/api/admin/channels', { name: 'budget2', owner: 'budget' });
  const openSecond = () => host.ask('PATCH', '/api/channels/budget2/stage', { open: true });
  await until('the refusal', async () => (await openSecond()).error === 'stages_max');
  await host.must('PATCH', path, { open: true });
  await host.must('PATCH', path, { open: false });
  assert.equal((await openSecond()).open, true);
});

test('an invited chatter is told in the chat, by push and by mail', async (t) => {
  const { host, path, ask, newLink } = await openStage('talk');
  const email = 'ivy@example.org';
  const [ivy, bystander] = [await user('ivy', { email }), await user('bob')];
  await ivy.must('POST', '/api/verify', { code: await mailbox.code(email, 'verify') });
  const browser = pushes.browser();
  pushes.key = (await ivy.must('GET', '/api/me/notifications')).push_key;
  await ivy.must('POST', '/api/me/push', browser.subscription);
  const chats = [await ivy.chat(t, 'talk'), await bystander.chat(t, 'talk')];
  const mails = () => mailbox.mails.map(({ text }) => text.replace(/=\r\n/g, '')).join();

  const first = await newLink({ user: 'Ivy' });
  await chats[0].sees('invited', { room: 'talk' });
  await until('the push', () => browser.messages.length === 1);
  assert.equal(browser.messages[0].url, `/-/stage/talk#${first.key}`);
  await ivy.must('PUT', '/api/me/notifications', { live_push: true, live_email: true });
  const second = await newLink({ user: 'ivy' });
  await until(
    'a mail and a push',
    () => mails().includes(second.key) && browser.messages.length === 2,
  );
  assert.ok(!mails().includes(first.key));

  const ownLinks = async (person) => (await person.must('GET', `${path}/own-links`)).links;
  assert.deepEqual(
    (await ownLinks(ivy)).map(({ id }) => id),
    [second.id, first.id],
  );
  assert.deepEqual(await ownLinks(bystander), []);
  await chats[0].must('send', { text: 'Thanks' });
  await chats[1].sees('message', { text: 'Thanks' });
  assert.ok(chats[1].received.every(({ type }) => type !== 'invited'));
  for (const person of [visitor, bystander]) {
    assert.equal(outcome(await ask(person, 'Ivy', first)), '403 wrong_user');
  }
  const byPass = { authorization: `Bearer ${(await ivy.must('POST', '/api/me/pass')).pass}` };
  const body = { link: first.key, name: 'Ivy' };
  const refused = await visitor.ask('POST', `${path}/speakers`, body, byPass);
  assert.equal(outcome(refused), '403 cookie_required');
  assert.equal(outcome(await ask(ivy, 'Ivy', first)), 201);

  const invite = (name) => host.ask('POST', `${path}/links`, { user: name });
  assert.equal(outcome(await invite('nobody')), '404 not_found');
  for (let i = 0; i < 3; i++) assert.equal(outcome(await invite('ivy')), 201);
  assert.equal(outcome(await invite('ivy')), '429 rate_limited');
});

test("a speaker broadcasts the stage with the host's consent, and everybody is told", async () => {
  const { host, path, link, admit, change } = await openStage('duet');
  await host.must('PUT', '/api/channels/duet/audience', { audience: 'invited', guests: [] });
  await host.must('PUT', '/api/channels/duet/settings', { no_recording: true });
  const coco = await Member.streamer(everywhere, 'coco');
  const { id } = await admit(coco, 'Coco');
  const own = `${path}/speakers/${id}/broadcast`;
  const told = async () => {
    const answer = await visitor.must('POST', `${path}/invitation`, { link: link.key });
    return `${answer.channels} ${answer.recorded}`;
  };
  await until('the setting', async () => (await told()) === 'duet false');
  assert.equal(outcome(await coco.ask('PUT', own, { channel: 'coco' })), '403 no_consent');
  await change(id, { may_broadcast: true });
  assert.equal(outcome(await coco.ask('PUT', own, { channel: 'duet' })), '403 forbidden');
  assert.equal(outcome(await host.ask('PUT', own, { channel: 'coco' })), '404 not_found');
  assert.equal((await coco.must('PUT', own, { channel: 'coco' })).broadcasts_to, 'coco');
  assert.equal(await told(), 'duet,coco true');
  assert.equal((await coco.must('DELETE', own)).broadcasts_to, null);
  await coco.must('PUT', own, { channel: 'coco' });
  assert.equal((await change(id, { may_broadcast: false })).broadcasts_to, null);
  const { appearances } = await host.must('GET', `${path}/appearances`);
  assert.deepEqual(appearances[0].channels, ['coco']);
});

test('an appearance can be reported, exported and cut', async (t) => {
  const { host, path, admit, change } = await openStage('show');
  const [pia, viewer] = [await user('pia'), await user('val')];
  const api = '/api/channels/show';
  const { stream_key: key } = await host.must('POST', `${api}/key`);
  const encoder = publish(`${cluster.nodes[1].rtmp}/${key}`, undefined, 'testsrc2=size=64x64');
  t.after(() => encoder.stop());
  const { broadcast } = await until(
    'the broadcast',
    async () => (await host.must('GET', `${api}/broadcasts`)).broadcasts[0],
  );
  const video = `${api}/broadcasts/${broadcast}`;
  const length = async () => (await host.must('GET', `${video}/timeline`)).duration_ms;
  const playFor = async (ms) => {
    const start = await until('video', length);
    await until('more video', async () => (await length()) >= start + ms);
  };
  const shown = async () =>
    (await viewer.must('GET', `${video}/speakers`)).speakers.map(({ name }) => name);

  const unseen = await admit(visitor, 'Unseen', 'backstage');
  await playFor(3000);
  const { id } = await admit(pia, 'Mystery');
  await until('the speaker', async () => String(await shown()) === 'Mystery');
  await playFor(1000);
  await change(id, { state: 'backstage' });
  await playFor(6000);
  const busy = await admit(visitor, 'Late');
  for (let i = 0; i < 101; i++) {
    for (const state of ['backstage', 'on_air']) await change(busy.id, { state });
  }
  await playFor(1000);
  await encoder.stop();
  await until('its end', async () => !(await host.must('GET', video)).live);

  const report = (person, body, rest = '') =>
    person.ask('POST', `/api/reports${rest}`, { channel: 'show', reason: 'Rude', ...body });
  assert.equal(outcome(await report(viewer, { speaker: unseen.id, broadcast })), '404 not_found');
  assert.equal((await report(viewer, { speaker: id })).field, 'broadcast');
  assert.equal(outcome(await report(viewer, { speaker: id, broadcast })), 201);
  assert.equal(outcome(await report(visitor, { speaker: id, broadcast }, '/anonymous')), 201);
  assert.equal(outcome(await report(host, { speaker: unseen.id })), 201);
  const { reports } = await cluster.admin('GET', '/api/admin/reports');
  assert.deepEqual(
    reports.map((r) => [r.speaker, r.text, r.user, r.count]),
    [
      [unseen.id, 'Unseen', '', 1],
      [id, 'Mystery', 'pia', 2],
    ],
  );
  const exportOf = (person) => person.must('GET', '/api/me/export');
  assert.equal((await exportOf(viewer)).reports[0].user, '');
  const { stage_appearances: own, stage_places: places } = await exportOf(pia);
  assert.deepEqual(
    own.map((one) => [one.channel, one.speaker, one.name]),
    [['show', id, 'Mystery']],
  );
  assert.deepEqual(places, [{ channel: 'show', speaker: id }]);

  const page = await host.must('GET', `${path}/appearances?limit=1&broadcast=${broadcast}`);
  assert.deepEqual([page.appearances[0].name, page.appearances[0].end_ms], ['Late', null]);
  const rest = await host.must('GET', `${path}/appearances?limit=200&after=${page.next}`);
  const { name, parts } = rest.appearances.at(-1);
  assert.deepEqual([name, parts.length], ['Mystery', 1]);
  assert.ok(parts[0].from_ms >= 2000 && parts[0].to_ms < (await length()), JSON.stringify(parts));
  const other = await host.must('GET', `${path}/appearances?broadcast=${'1'.repeat(16)}`);
  assert.deepEqual(other.appearances, []);
  assert.deepEqual(await shown(), ['Late', 'Mystery']);
  await host.must('POST', `${api}/cut`, parts[0]);
  await until('the cut', async () => String(await shown()) === 'Late');

  await host.must('PUT', `${api}/audience/${broadcast}`, { audience: 'invited', guests: [] });
  await until('403', async () => (await viewer.ask('GET', `${video}/speakers`)).status === 403);
  const late = { speaker: page.appearances[0].speaker, broadcast };
  assert.equal(outcome(await report(viewer, late)), '403 forbidden');

  await change(busy.id, { state: 'backstage' });
  const listed = async () => (await host.must('GET', `${path}/appearances?limit=200`)).appearances;
  const [oldest] = (await listed()).at(-2).parts;
  await host.must('POST', `${api}/cut`, { ...oldest, to_ms: await length() });
  assert.deepEqual(
    (await listed()).map((one) => one.name),
    ['Mystery'], // only the speaker without an account is erased
  );
});

test('a restore brings back no removed speaker, revoked link or old source', async (t) => {
  const { host, path, link, admit, ask, change } = await openStage('past');
  const [removed, muted] = [await admit(visitor, 'Removed'), await admit(visitor, 'Muted')];
  const backup = await Backup.make(cluster, cluster.dir);
  const timeMs = Math.ceil(Date.now() / 1000) * 1000;
  await until('the next second', () => Date.now() > timeMs);
  await admit(visitor, 'Later');
  await host.must('DELETE', `${path}/speakers/${removed.id}`);
  await change(muted.id, { muted: true });
  await host.must('DELETE', `${path}/links/${link.id}`);
  const { sources } = await host.must('POST', `${path}/sources/reset`);
  assert.equal(outcome(await ask(visitor)), '403 invalid_link');
  await backup.pass();

  const args = ['--time', new Date(timeMs).toISOString()];
  const restored = await backup.restore({ nodes: 1, args });
  t.after(() => restored.stop());
  const { speakers } = await restored.admin('GET', path);
  assert.deepEqual(
    speakers.map((speaker) => [speaker.name, speaker.muted]),
    [['Muted', true]],
  );
  assert.deepEqual((await restored.admin('GET', `${path}/links`)).links, []);
  const now = await restored.admin('GET', `${path}/sources`);
  assert.equal(keyOf(now.sources[0].url), keyOf(sources[0].url));
  await cluster.cli('replay', '--verify');
});
