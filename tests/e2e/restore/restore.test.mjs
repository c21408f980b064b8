// Restores of a site with trimmed logs, a bucket, Stripe, mail and a restream target, while the
// original still runs: to an earlier time, and to the backup's end.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch } from '../lib/browser.mjs';
import { startBucket } from '../lib/bucket.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { Mailbox, Person } from '../lib/people.mjs';
import { filesIn, kept, samples, stored, stream, studio } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { picture } from '../lib/room.mjs';
import { logInAs } from '../lib/site.mjs';
import { FakeStripe } from '../lib/stripe.mjs';

const NEW_PASSWORD = 'ten purple ferries';
const MARA = '/api/channels/mara';
const SMALL_VIDEO = { size: '160x90' };
const TRIMMED = ['chat', 'lifecycle', 'accounts'];
const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-restore-'));

const people = {};
const video = {};
const keys = {};
const outside = { bucketWrites: 0, restreams: 0 };
let original, restored, backup, stripe, mailbox, bucket, target, mara, time, lastOffset, encoder;

// --- The original ---

async function openServices() {
  const [stripePort, mailPort, targetPort] = await freePorts(3);
  stripe = new FakeStripe({ key: 'sk_live_weir', signing: 'whsec_weir', random: () => 0 });
  await stripe.open(stripePort);
  writeFileSync(join(folder, 'stripe.key'), stripe.key);
  writeFileSync(join(folder, 'stripe.signing'), stripe.signing);
  mailbox = await Mailbox.open(mailPort);
  bucket = await startBucket();
  await bucket.open(join(folder, 'bucket'));
  bucket.fault = ({ method }) => {
    outside.bucketWrites += method !== 'GET';
  };
  target = createServer((socket) => {
    outside.restreams++;
    socket.destroy();
  });
  await once(target.listen(targetPort, '127.0.0.1'), 'listening');
  return `${TRIMMED.map((topic) => `log.topic = ${topic} partitions=1 retain_ms=2s`).join('\n')}
log.topic = ledger partitions=2
log.topic = notes partitions=1
log.free_mib_min = 1
limits.request_ms_per_address = 0
accounts.signup = open
chat.rate_ms = 0
media.ladder = none
site.url = https://live.example.org
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
restream.hosts = 127.0.0.1:${targetPort}
payments.provider = stripe
payments.prices = eur 499 999 2499
payments.url = ${stripe.url}
payments.key = ${join(folder, 'stripe.key')}
payments.signing = ${join(folder, 'stripe.signing')}
${bucket.config}s3.after_ms = 1s`;
}

async function inRoom(cluster, { token }, type, members) {
  const chat = await Chat.open(cluster.nodes[0].ws, { token, room: 'mara' });
  const answer = await chat.ask(type, members);
  await chat.close();
  return answer;
}

async function moderate(type, members) {
  const answer = await inRoom(original, mara.owner, type, members);
  assert.equal(answer.type, 'ack', answer.message);
  return answer.offset;
}

/** Returns the subscription or the charge. Nothing is delivered yet. */
async function pay(member, what, order = {}) {
  const { location, message } = await member.order('mara', what, order);
  assert.ok(location, message);
  return stripe.pay(stripe.sessions[location.split('/').at(-1)]);
}

async function startOf(topic) {
  const { stdout } = await original.run(original.nodes[0], 'log', 'describe', topic, '--json');
  return JSON.parse(stdout)[0].start_offset;
}

async function record(name) {
  const recording = await mara.record(8, SMALL_VIDEO);
  video[name] = { ...recording, samples: await samples(original.nodes[0], recording) };
}

const setRole = (user, role) => mara.must('PUT', `/roles/${user}`, { role });

const addRelay = (name) =>
  original.admin('POST', '/api/admin/relays', { name, public: `${name}.example.org` });

async function beforeTheTime() {
  for (const name of ['kept', 'revoked']) await addRelay(name);
  keys.reader = (await original.cli('access', 'add', 'reader')).trim();
  await original.cli('access', 'allow', 'reader', 'read,write', '--topic', 'notes');
  await original.cli('access', 'add', 'former');
  mara = await studio(original, 'mara');
  keys.old = mara.key;
  for (const name of ['vera', 'troll', 'mod', 'gone', 'oops']) {
    people[name] = await Member.join(original, name, { email: `${name}@example.org` });
  }
  await people.oops.must('POST', '/api/channels', { title: 'Precious' });
  keys.oops = (await people.oops.must('POST', '/api/channels/oops/key')).stream_key;
  await people.gone.must('PUT', '/api/me/picture', picture(1));
  video.face = (await people.gone.must('GET', '/api/users/gone/picture')).data;
  await mara.must('POST', '', { title: 'Then' });
  await setRole('mod', 'moderator');
  await setRole('oops', 'vip');
  for (const name of ['cut', 'deleted', 'mistake']) await record(name);
  const onNode = () => filesIn(join(original.nodes[0].dir, 'data/store'));
  await until('the move to the bucket', () => onNode().every((file) => file.includes('/p-gone')));
  await mara.must('PUT', `/trash/${video.mistake.broadcast}`);
  await moderate('send', { text: 'kept' });
  video.regret = await moderate('send', { text: 'regretted' });
  await pay(people.vera, 'subscribe');
  await stripe.deliver(original.nodes, 1);
  await until('the mails', () => mailbox.mails.length >= 5);
  for (const topic of TRIMMED) await until(`${topic} is trimmed`, () => startOf(topic));
}

async function afterTheTime() {
  await original.admin('DELETE', '/api/admin/relays/revoked');
  await addRelay('late');
  await original.cli('access', 'revoke', 'reader', 'write');
  await original.cli('access', 'remove', 'former');
  await mara.must('POST', '', { title: 'Later' });
  await setRole('mod', '');
  await setRole('vera', 'moderator');
  await moderate('delete', { offset: video.regret });
  await moderate('ban', { user: 'troll' });
  await moderate('ban', { user: 'mod' });
  await moderate('unban', { user: 'mod' });
  lastOffset = await moderate('send', { text: 'undone' });
  await people.vera.must('POST', '/api/me/password', { old: PASSWORD, password: NEW_PASSWORD });
  await people.gone.must('DELETE', '/api/me', { password: PASSWORD });
  await original.admin('DELETE', '/api/admin/users/oops', { channels: true });
  people.late = await Member.streamer(original, 'late');
  people.late.plan = await pay(people.late, 'subscribe');
  await stripe.deliver(original.nodes, 1);
  await mara.must('POST', '/cut', { broadcast: video.cut.broadcast, from_ms: 0, to_ms: 2000 });
  await mara.must('DELETE', `/broadcasts/${video.deleted.broadcast}`);
  await mara.must('DELETE', `/trash/${video.mistake.broadcast}`);
  await mara.must('PUT', '/storage', { clips: false });
  keys.new = (await mara.must('POST', '/key')).stream_key;
  encoder = stream(original.nodes[0], keys.new, 60, { ...SMALL_VIDEO, burst: 6 });
  video.live = await mara.live(6);
  await until(
    'the erasure',
    () => stored(join(folder, 'bucket'), video.mistake.samples).length === 0,
  );
}

/** The original acknowledges these events, so Stripe never sends them again. */
async function afterTheBackup() {
  await encoder.stop();
  people.unknown = await Member.join(original, 'unknown');
  await pay(people.unknown, 'tip', { minor: 700 });
  stripe.refund(await pay(people.vera, 'tip', { minor: 500 }), 200);
  await stripe.deliver(original.nodes, 1);
  for (let i = 0; i < 30; i++) stripe.report('invoice.paid', { id: stripe.id('in') });
  stripe.events.length = 0; // another product's, on more than one page
}

const balances = async (cluster) =>
  (await cluster.admin('GET', '/api/admin/ledger/balances')).other_currencies.eur;

before(async () => {
  const reason = 'the restored clusters have TLS and a proxy';
  original = await Cluster.start(await openServices(), folder, 1, { plain: reason });
  await beforeTheTime();
  backup = await Backup.make(original, folder);
  await backup.pass();
  time = new Date();
  await afterTheTime();
  await backup.pass();
  backup.balances = await balances(original);
  await afterTheBackup();
  original.balances = await balances(original);
});

after(async () => {
  await encoder?.stop();
  await Promise.all([original?.stop(), restored?.stop()]);
  await Promise.all([stripe?.close(), mailbox?.close(), bucket?.close(), target?.close()]);
  rmSync(folder, { recursive: true, force: true });
});

// --- Refusals ---

/** The configuration of one node that never starts. */
async function newConfig(name) {
  const [peer, broker, http, rtmp] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const config = join(folder, name, 'weir.conf');
  const line = `a id=7 peer=${peer} broker=${broker} http=${http} rtmp=${rtmp}`;
  mkdirSync(join(folder, name));
  writeFileSync(config, `node.data = ${join(folder, name, 'data')}\ncluster.node = ${line}\n`);
  return config;
}

async function refused(pattern, config, ...more) {
  const { code, err } = await backup.run(...backup.restoreArgs(config, ...more));
  assert.match(err, pattern);
  assert.notEqual(code, 0);
}

test('a restore leaves the folder and the addresses of the original alone', async () => {
  const [node] = original.nodes;
  const text = readFileSync(node.config, 'utf8');
  await refused(/has the data of a node/, node.config);
  assert.equal(readFileSync(node.config, 'utf8'), text);

  const config = join(folder, 'same.conf');
  writeFileSync(config, `node.data = ${join(folder, 'same')}\n`);
  await refused(/a node runs at 127.0.0.1:\d+, an address of the original/, config);
  assert.ok(!existsSync(join(folder, 'same')));
  await assert.rejects(original.cli('restore', '--finish'), /was not restored/);
});

test('a new configuration beside the original gets its own data folder', async () => {
  const config = join(folder, 'beside', 'weir.conf');
  await refused(/an address of the original.*--port/, config);
  const { code, err } = await backup.run(...backup.restoreArgs(config, '--config-only'));
  assert.equal(code, 0, err);
  assert.ok(readFileSync(config, 'utf8').includes(`node.data = "${folder}/beside/data"`));
});

test('wrong times and names are refused with their cause', async () => {
  const config = await newConfig('wrong');
  await refused(/'noon-ish' is no time/, config, '--time', 'noon-ish');
  await refused(/is too early; the backup covers/, config, '--time', '3 days ago');
  await refused(/is in the future/, config, '--time', '2999-01-01 12:00');
  await refused(/need --time/, config, '--exempt', 'oops');
  await refused(/--exempt vera: no user/, config, '--time', time.toISOString(), '--exempt', 'vera');
});

test('an unreadable file is named, and the restore continues once it is repaired', async () => {
  const config = await newConfig('damaged');
  const file = filesIn(backup.target).find(
    (f) => f.includes(video.live.broadcast) && /m4s/.test(f),
  );
  const whole = readFileSync(file);
  rmSync(file);
  mkdirSync(file);
  await refused(new RegExp(`${basename(file)} can't be read.*--skip-unreadable-media`), config);
  assert.match((await backup.run('node', '--config', config)).err, /restore .*was interrupted/);

  rmSync(file, { recursive: true });
  writeFileSync(file, whole);
  const { code, err } = await backup.run(...backup.restoreArgs(config));
  assert.match(err, /continuing the interrupted restore\n(.*\n)*restoring \w+-0: \d+ MiB read/);
  assert.equal(code, 0, err);
  assert.match(await backup.must(...backup.restoreArgs(config)), /has the site as of/);
});

// --- The backup's end ---

const get = (path) => restored.admin('GET', path);
const broadcasts = async () => (await get(`${MARA}/broadcasts`)).broadcasts;

async function history() {
  const { items } = await inRoom(restored, mara.owner, 'history', { before: 2 ** 40, limit: 100 });
  return items.filter((item) => item.type === 'message').map((item) => item.text);
}

test('the end of the backup needs no bucket, and the live broadcast ends', async () => {
  keys.setup = (await original.cli('user', 'setup-code')).trim();
  await original.stop();
  rmSync(join(folder, 'stripe.key'));
  rmSync(join(folder, 'stripe.signing'));
  const { fault } = bucket;
  bucket.fault = () => 404;
  restored = await backup.restore({ nodes: 1, args: ['--bucket-lost'] });

  assert.equal((await get(MARA)).title, 'Later');
  assert.ok((await history()).includes('undone'));
  const [newest] = await broadcasts();
  assert.deepEqual([newest.broadcast, newest.live], [video.live.broadcast, false]);
  assert.ok((await probe(restored.nodes[0].http + newest.playlist)).video.times.length > 0);
  await kept(
    restored,
    video.cut.samples.filter(({ from }) => from > 3),
  );
  await restored.cli('replay', '--verify');
  await restored.stop();
  bucket.fault = fault;
});

// --- An earlier time ---

const logIn = async (name, password) =>
  (await new Person(restored).ask('POST', '/api/login', { name, password })).status;

let quiet;
const effects = () => ({ ...outside, mails: mailbox.mails.length, stripe: stripe.traffic.length });

test('with --time, later additions are undone', async () => {
  quiet = effects();
  const exempt = ['--exempt', `@Oops, ${video.mistake.broadcast.toUpperCase()}`];
  const args = ['--time', time.toISOString().replace('T', ' '), ...exempt];
  restored = await backup.restore({ nodes: 2, args, secret: 'another secret than before' });
  for (const person of Object.values(people)) person.cluster = restored;

  assert.equal((await get(MARA)).title, 'Then');
  assert.equal((await get(`${MARA}/storage`)).clips, true);
  assert.ok(!(await history()).includes('undone'));
  assert.ok((await history()).includes('kept'));
  assert.ok(!(await broadcasts()).some(({ broadcast }) => broadcast === video.live.broadcast));
  // The new password has replaced her log-in, after that time.
  assert.equal((await people.vera.ask('GET', '/api/me')).status, 401);
  await people.vera.must('POST', '/api/login', { name: 'vera', password: NEW_PASSWORD });
  assert.equal((await people.vera.must('GET', '/api/me')).email, 'vera@example.org');
  assert.ok((await inRoom(restored, mara.owner, 'send', { text: 'new' })).offset > lastOffset);
});

test('later erasures and removals of rights stay', async () => {
  assert.ok(!(await history()).includes('regretted'));
  assert.equal((await inRoom(restored, people.troll, 'send', { text: 'hi' })).code, 'banned');
  assert.equal((await inRoom(restored, people.mod, 'send', { text: 'hi' })).type, 'ack');
  const roles = (await get(`${MARA}/roles`)).roles.filter(({ role }) => role !== 'owner');
  assert.deepEqual(
    roles.map(({ user, role }) => [user, role]),
    [['oops', 'vip']],
  );
  assert.deepEqual([await logIn('vera', PASSWORD), await logIn('vera', NEW_PASSWORD)], [401, 200]);
  assert.equal(await logIn('gone', PASSWORD), 401);
  const { relays } = await restored.admin('GET', '/api/admin/relays');
  assert.deepEqual(
    relays.map(({ name }) => name),
    ['kept'],
  );

  const erased = [
    { path: 'the picture', bytes: video.face },
    ...video.deleted.samples,
    ...video.cut.samples.filter(({ to }) => to < 2.1),
  ];
  assert.deepEqual(stored(restored.dir, erased), []);
  await kept(
    restored,
    video.cut.samples.filter(({ from }) => from > 3),
  );
});

test('users of the log keep their passwords and their newest rights', async () => {
  const listed = await restored.cli('access', 'list');
  assert.equal(listed, 'user  reader\nallow reader read --topic notes\n');
  writeFileSync(join(folder, 'password'), keys.reader);
  const login = ['--login', 'reader', '--password-file', join(folder, 'password')];
  assert.match(await restored.cli('log', 'topics', ...login), /^notes .*\n$/);
});

test('the setup code of the original does not work', async () => {
  assert.notEqual((await restored.cli('user', 'setup-code')).trim(), keys.setup);
  const body = JSON.stringify({ name: 'late', password: PASSWORD, setup_code: keys.setup });
  const answer = await fetch(`${restored.nodes[0].http}/api/signup`, { method: 'POST', body });
  assert.match((await answer.json()).message, /wrong setup code/);
});

test('exempt deletions are undone', async () => {
  assert.equal(await logIn('oops', PASSWORD), 200);
  assert.equal((await get('/api/channels/oops')).title, 'Precious');
  assert.deepEqual(
    (await broadcasts()).map(({ broadcast }) => broadcast),
    [video.mistake.broadcast, video.cut.broadcast],
  );
  await kept(restored, video.mistake.samples);
  await stream(restored.nodes[0], keys.oops, 2, SMALL_VIDEO).done;
  assert.equal((await get('/api/channels/oops/broadcasts')).broadcasts.length, 1);
});

test('the ledger is complete, later names stay taken, and the log verifies', async () => {
  assert.deepEqual(await balances(restored), backup.balances);
  assert.deepEqual(restored.summary.reserved_users, ['late']);
  assert.equal(await logIn('late', PASSWORD), 401);
  await assert.rejects(restored.user('late'), /409/);
  const channel = { name: 'late', owner: 'vera' };
  await assert.rejects(restored.admin('POST', '/api/admin/channels', channel), /409/);
  await restored.cli('replay', '--verify');
  await restored.cli('ledger', 'verify');
});

// --- The hold ---

/** The command fails while a partition changes its leader. */
const statusText = (...more) =>
  until('the status', () => restored.cli('cluster', 'status', ...more));

test('the hold is shown, and nothing is written outside', async (t) => {
  assert.match(await statusText(), /^ON HOLD: .*weir restore --finish/);
  const status = JSON.parse(await statusText('--json'));
  assert.deepEqual([status.restore.stage, status.restore.time_ms], ['held', time.getTime()]);

  await restored.admin('PUT', '/api/admin/users/vera/role', { role: 'operator' });
  const browser = await launch();
  t.after(() => browser.close());
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  await logInAs(context, people.vera, restored.nodes[0]);
  const page = await context.newPage();
  await page.goto(`${restored.nodes[0].https}/-/admin`);
  await page.getByRole('alert').getByText('weir restore --finish').waitFor();
  const confirmed = await people.vera.ask('POST', '/api/admin/restore', { stage: 'confirmed' });
  assert.equal(confirmed.status, 403);

  await Member.join(restored, 'newcomer', { email: 'newcomer@example.org' });
  assert.equal((await people.vera.order('mara', 'tip', { minor: 100 })).error, 'restore_held');
  assert.equal(await stripe.send(stripe.history[0], restored.nodes[0]), 503);
  const server = `rtmp://127.0.0.1:${target.address().port}/app`;
  await restored.admin('POST', `${MARA}/restream`, { server, key: 'key' });
  encoder = stream(restored.nodes[0], keys.new, 60, { ...SMALL_VIDEO, burst: 2 });
  const problem = async () => (await get(`${MARA}/restream`)).targets[0].problem;
  await until('the held target', async () => (await problem()) === 'held');

  const elsewhere = join(folder, 'second-backup');
  await assert.rejects(restored.cli('backup', 'run', elsewhere, '--once'), /is on hold/);
  assert.ok(!existsSync(elsewhere));
  await assert.rejects(restored.cli('https', 'live.example.test'), /is on hold/);
  assert.deepEqual(effects(), quiet);
});

test('--finish books the missed payments, also at the second try, and ends the hold', async () => {
  stripe.intercept = () => [500, {}];
  await assert.rejects(restored.cli('restore', '--finish'), /are not all booked/);
  assert.match(await statusText(), /^UNFINISHED/);
  stripe.intercept = () => undefined;
  await restored.cli('restore', '--finish');
  assert.deepEqual(await balances(restored), original.balances);
  await assert.rejects(restored.user('unknown'), /409/, 'nobody inherits the tip');
  assert.doesNotMatch(await statusText(), /HOLD|UNFINISHED/);

  await until('the plan of a later user ends', () => people.late.plan.ended_at);
  await until('the restream', () => outside.restreams > quiet.restreams);
  const inBucket = () => stored(join(folder, 'bucket'), video.mistake.samples).length;
  await until('the move', () => inBucket() === video.mistake.samples.length);
  await mailbox.code('newcomer@example.org', 'verify');
  const recipients = mailbox.mails.slice(quiet.mails).flatMap(({ to }) => to);
  assert.deepEqual(recipients, ['newcomer@example.org'], 'no mail is sent again');
});
