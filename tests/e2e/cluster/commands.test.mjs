// Every command that the program's help lists, installed as in docs/operating/install.md. The cases
// run in the order of this file, and later ones use what earlier ones have made.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { certificateAt, startAuthority } from '../lib/acme.mjs';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, top, until, weir } from '../lib/cluster.mjs';
import { commands } from '../lib/help.mjs';
import { liveReady } from '../lib/hls.mjs';
import { recording } from '../lib/media.mjs';
import { Person } from '../lib/people.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Machine } from '../lib/setup.mjs';
import { publish } from '../lib/stream.mjs';
import { addDomainCases } from './domain_commands.mjs';
import { addGroupCases } from './group_commands.mjs';
import { addInspectionCases } from './inspection_commands.mjs';
import { addLedgerCases } from './ledger_commands.mjs';
import { checkPartitions } from './partitions_command.mjs';
import { checkPlan } from './plan_command.mjs';
import { addRecordingCases } from './recording_commands.mjs';
import { addSsoCases } from './sso_commands.mjs';
import { addTopicCases } from './topic_commands.mjs';

const CHANNEL = '/api/channels/river';
const PASSWORD = 'correct horse';
const [targetPort] = await freePorts(1);
const TARGET = `rtmp://127.0.0.1:${targetPort}/app`;
const CONFIG = `${SMALL}log.topic = notes partitions=1
accounts.signup = invitation
media.rung_height = 0
homes.divide = no
restream.hosts = 127.0.0.1:${targetPort}`;

let cluster, n1, n4;
let token, encoder, broadcast, targetId;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { https: true });
  [n1] = cluster.nodes;
});
after(async () => {
  await encoder?.stop();
  await cluster?.stop();
});

const covered = [];

/**
 * The case of a command. `check` gets a function that runs the command with further arguments,
 * expects status 0 and returns the output. Its last argument may be { input, wrapper, config }.
 */
function command(name, check) {
  covered.push(name);
  test(`weir ${name}`, { timeout: 180_000 }, async (t) => {
    let runs = 0;
    await check(async (...args) => {
      const options = typeof args.at(-1) === 'object' ? args.pop() : {};
      const { input = '', wrapper = [], config = ['--config', n1.config] } = options;
      const [program, ...rest] = [...wrapper, weir, ...name.split(' '), ...args, ...config];
      const child = new Child(program, rest, { stdio: 'pipe' });
      child.stdin.on('error', () => {}).end(input); // most commands do not read it
      assert.equal((await child.ended).code, 0, child.out + child.err);
      runs++;
      return child.out;
    }, t);
    assert.ok(runs > 0, 'the case has not run its command');
  });
}

const get = (path) => cluster.admin('GET', path);
const lines = (text) => text.trim().split('\n');
const firstWords = (text) => lines(text).map((line) => line.split(' ')[0]);
const members = async () => JSON.parse(await cluster.cli('cluster', 'status', '--json')).nodes;

/** The answer to a request of a new visitor, at the node that the commands ask. */
const visit = (path, body) => new Person(cluster).askOf(n1, 'POST', path, body);

command('node', async (run) => {
  assert.match(await run('--check'), /: good, node n1 of 3$/m);
});

addInspectionCases(command);

command('manual', async (run) => {
  await run(join(cluster.dir, 'man'), { config: [] });
  assert.match(readFileSync(join(cluster.dir, 'man/man1/weir.1'), 'utf8'), /^\.TH WEIR 1 /);
});

command('completion', async (run) => {
  assert.match(await run({ config: [] }), /^complete -F _weir weir$/m);
});

command('plan', (run) => checkPlan(run, cluster));

command('init', async (run, t) => {
  const machine = await Machine.create(t);
  await run('--no-start', { config: machine.options });
  assert.match((await machine.cli(['node', '--check'])).out, /: good, node n1 of 1$/m);
  assert.match(readFileSync(machine.config, 'utf8'), /^media.encode = on_demand$/m);
  assert.match(readFileSync(machine.config, 'utf8'), /^#since 0.6: media.encode_budget = auto$/m);
  const privateMetrics = /^#since 0.5: http.metrics_from = 127.* fc00::\/7$/m;
  assert.match(readFileSync(machine.config, 'utf8'), privateMetrics);
  const historyAge = /^#since 0.6: accounts.watch_history_days = 180$/m;
  assert.match(readFileSync(machine.config, 'utf8'), historyAge);
});

// --- Users ---

command('user create', async (run) => {
  assert.equal(await run('ann', '--display-name', 'ANN'), 'user ann created\n');
  assert.equal(await run('bob'), 'user bob created\n');
  assert.equal((await get('/api/admin/users')).users[0].display_name, 'ANN');
});

command('user list', async (run) => {
  assert.deepEqual(firstWords(await run()), ['ann', 'bob']);
  const config = ['--http', `127.0.0.1:${n1.ports.internal}`, ...cluster.clientOptions()];
  assert.deepEqual(firstWords(await run({ config })), ['ann', 'bob'], 'from another machine');
});

command('user token', async (run) => {
  token = (await run('ann', '--days', '3')).trim();
  const chat = await Chat.open(n1.ws, { token });
  assert.equal((await chat.sees('authed')).user, 'ann');
  await chat.close();

  const scoped = (await run('bob', '--scopes', 'Channel, account')).trim();
  const { tokens } = await get('/api/admin/users/bob/tokens');
  assert.deepEqual(tokens[0].scopes, ['channel', 'account']);
  await cluster.cli('user', 'revoke', 'bob', scoped);
  const mistyped = cluster.cli('user', 'token', 'bob', '--scopes', 'chat,chanel');
  await assert.rejects(mistyped, /'chanel' is no scope/);
});

command('user tokens', async (run) => {
  assert.match(await run('ann'), /^[0-9a-f]+ {2}created [-\d]{10} {2}expires [-\d]{10}\n$/);
});

command('user revoke', async (run) => {
  const other = (await cluster.cli('user', 'token', 'bob')).trim();
  assert.match(await run('bob', other), /^token \w+ of bob revoked$/m);
  await assert.rejects(Chat.open(n1.ws, { token: other }), { code: 'bad_token' });
});

command('user password', async (run) => {
  assert.equal(await run('ann', { input: `${PASSWORD}\n` }), 'password of ann set\n');
  assert.equal((await visit('/api/login', { name: 'ann', password: PASSWORD })).status, 200);
});

command('user reset', async (run) => {
  const link = new URL((await run('bob')).trim());
  assert.equal(link.origin, n1.public);
  assert.equal((await fetch(link)).status, 200);
  await visit('/api/reset/confirm', { code: link.searchParams.get('code'), password: PASSWORD });
  assert.equal((await visit('/api/login', { name: 'bob', password: PASSWORD })).status, 200);
});

command('user setup-link', async (run) => {
  const code = await cluster.cli('user', 'setup-code');
  assert.equal(await run(), `${n1.public}/-/setup#${code}`);
});

command('user setup-code', async (run) => {
  const form = { name: 'boss', password: PASSWORD, setup_code: (await run()).trim() };
  assert.equal((await visit('/api/signup', form)).status, 201);
  const { roles } = await get('/api/admin/roles');
  assert.equal(roles.find(({ user }) => user === 'boss').role, 'operator');
});

command('user role', async (run) => {
  assert.equal(await run('bob', 'staff'), 'bob: staff\n');
  const { roles } = await get('/api/admin/roles');
  assert.equal(roles.find(({ user }) => user === 'bob').role, 'staff');
});

addSsoCases(command, get);

command('user invite', async (run) => {
  const form = { name: 'cleo', password: PASSWORD };
  assert.equal((await visit('/api/signup', form)).status, 403);
  const invitation = (await run()).trim();
  assert.equal((await visit('/api/signup', { ...form, invitation })).status, 201);
});

// --- Channels ---

command('channel create', async (run) => {
  assert.equal(await run('river', '--owner', 'ann', '--title', 'Old'), 'channel river created\n');
  const { owner, title } = await get(CHANNEL);
  assert.deepEqual([owner, title], ['ann', 'Old']);
});

command('channel title', async (run) => {
  assert.equal(await run('river', 'Grüße'), 'channel river: Grüße\n');
  assert.equal((await get(CHANNEL)).title, 'Grüße');
});

command('channel list', async (run) => {
  assert.match(await run(), /^river +owner ann +Grüße\n$/);
});

command('channel ladder', async (run) => {
  assert.match(await run('river', '480p,audio'), /^ladder +480p audio\n$/);
  assert.equal((await get(`${CHANNEL}/stream-settings`)).ladder, '480p audio');
});

command('channel languages', async (run) => {
  assert.match(await run('river', 'en,pt-BR'), /^languages +en pt-BR\n$/);
  assert.equal((await get(`${CHANNEL}/stream-settings`)).languages, 'en pt-BR');
});

command('channel placeholder', async (run) => {
  assert.match(await run('river', 'on'), /^placeholder +on\n$/);
  assert.equal((await get(`${CHANNEL}/stream-settings`)).placeholder, true);
});

command('channel settings', async (run) => {
  const output = await run('river');
  assert.match(output, /^ladder +480p audio\n.*\nplaceholder +on\nlanguages +en pt-BR\n/);
  assert.match(output, /^backup server +rtmps?:\/\/\S+$/m);
});

command('channel set', async (run) => {
  assert.match(await run('river', 'languages', 'de'), /^languages +de$/m);
  assert.equal((await get(`${CHANNEL}/stream-settings`)).languages, 'de');
});

command('channel get', async (run) => {
  const output = await run('river');
  assert.match(output, /^languages +de$/m);
  assert.match(output, /^placeholder +on$/m);
});

command('channel pull', async (run) => {
  assert.equal(await run('river', '--remove'), 'river has no source\n');
});

command('channel restream', async (run) => {
  const output = await run('river', '-', { input: `${TARGET}/secret-key\n` });
  const { targets } = await get(`${CHANNEL}/restream`);
  targetId = targets[0].id;
  assert.deepEqual([output, targets[0].server], [`target ${targetId} added\n`, TARGET]);
});

command('channel targets', async (run) => {
  assert.match(await run('river'), new RegExp(`^${targetId} +\\w+ +${TARGET} *\n$`));
});

command('channel unrestream', async (run) => {
  assert.equal(await run('river', targetId), `target ${targetId} removed\n`);
  assert.deepEqual((await get(`${CHANNEL}/restream`)).targets, []);
});

const stateOf = async (name) => (await get(`/api/admin/channels?name=${name}`)).channels[0].state;
const newest = async () => (await get('/api/admin/actions')).actions[0];

command('user suspend', async (run) => {
  await cluster.channel('spam');
  assert.equal(await run('Spam', '--reason', 'Floods'), 'user Spam suspended\n');
  assert.equal(await stateOf('spam'), 'suspended');
});

command('user creations', async (run) => assert.match(await run(), /create_user +user=ann /));

command('user actions', async (run) => {
  assert.match(lines(await run())[0], /operator +suspend_user +user=spam .* Floods$/);
});

for (const [name, state] of [
  ['user restore', 'active'],
  ['channel suspend', 'suspended'],
  ['channel restore', 'active'],
  ['channel delete', 'deleted'],
]) {
  command(name, async (run) => {
    await run('spam');
    assert.equal(await stateOf('spam'), state);
  });
}

command('relays add', async (run) => {
  const token = await run('Fra-1', '--public', 'Relay.Example.org:443/', '--region', 'eu');
  assert.match(token, /^wr_fra-1_[\w-]{43}\n$/);
});

command('relays list', async (run) => {
  assert.match(lines(await run())[1], /^fra-1 +down +eu +0%( +\S+){3} +https:\S+org +- +no$/);
});

for (const [name, answer, isTrusted] of [
  ['trust', 'is trusted', true],
  ['distrust', 'is not trusted', false],
]) {
  command(`relays ${name}`, async (run) => {
    assert.equal(await run('fra-1'), `relay fra-1 ${answer}\n`);
    assert.equal((await newest()).action, `${name}_relay`);
    const [{ trusted }] = (await get('/api/admin/relays')).relays;
    assert.equal(trusted, isTrusted);
  });
}

for (const [name, answer, isDrained] of [
  ['drain', 'is draining', true],
  ['undrain', 'is not drained', false],
]) {
  command(`relays ${name}`, async (run) => {
    assert.equal(await run('fra-1'), `relay fra-1 ${answer}\n`);
    assert.equal((await newest()).action, `${name}_relay`);
    const [{ drained }] = (await get('/api/admin/relays')).relays;
    assert.equal(drained, isDrained);
  });
}

command('relays revoke', async (run) => {
  assert.equal(await run('FRA-1', '--reason', 'Too far'), 'relay fra-1 revoked\n');
  const { action, target, reason } = await newest();
  assert.deepEqual([action, target, reason], ['revoke_relay', 'fra-1', 'Too far']);
  assert.deepEqual((await get('/api/admin/relays')).relays, []);
});

command('relay', async (run) => {
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const file = join(cluster.dir, 'relay.token');
  const own = (await cluster.cli('relays', 'add', 'own', '--public', url)).trim();
  for (const [path, text, reason] of [
    [file, '\n', /--token-file: .*relay.token is empty/],
    [file, `Save this token:\n${own}\n`, /--token-file: .*relay.token: expected only the token/],
    [`${file}.gone`, own, /--token-file: .*relay.token.gone/],
    [own, own, /--token-file: .*not the token itself/],
  ]) {
    writeFileSync(file, text);
    const child = new Child(weir, ['relay', '--token-file', path], { stdio: 'pipe' });
    assert.equal((await child.ended).code, 2);
    assert.match(child.err, reason);
    assert.ok(!child.err.includes(own));
  }
  writeFileSync(file, `\ufeff"${own}"\r\n`);
  const options = ['--cluster', n1.inner, '--token-file', file, '--http', `127.0.0.1:${port}`];
  const pidFile = join(cluster.dir, 'relay.pid');
  const wrapper = ['sh', '-c', 'echo $$ >"$0" && exec "$@"', pidFile];
  const running = run(...options, '--processes', '1', { wrapper, config: [] });
  const isReady = until('the relay', async () => (await fetch(`${url}/readyz`)).ok);
  await Promise.all([
    running,
    isReady.finally(() => process.kill(Number(readFileSync(pidFile, 'utf8')))),
  ]);
  await cluster.cli('relays', 'revoke', 'own');
});

command('trash list', async (run) => {
  assert.match(await run(), /^spam +\(the channel\) +until 2.* UTC +spam\n$/);
  assert.equal(await run('river'), '');
});

command('trash restore', async (run) => {
  assert.equal(await run('Spam'), 'channel Spam restored\n');
  assert.equal(await stateOf('spam'), 'active');
});

command('trash erase', async (run) => {
  await assert.rejects(cluster.cli('trash', 'erase', 'spam'), { stderr: /not in the trash/ });
  await cluster.cli('channel', 'delete', 'spam');
  await run('spam');
  assert.equal(await stateOf('spam'), 'closed');
  assert.equal(await cluster.cli('channel', 'delete', 'spam', '--now'), 'channel spam deleted\n');
});

for (const [name, action, ...words] of [
  ['user remove-factor', 'remove_factor'],
  ['user disconnect', 'disconnect_sso'],
  ['user remove-picture', 'remove_picture'],
  ['channel remove-emote', 'remove_emote', 'wave'],
  ['user export', 'export_user'],
  ['user delete', 'delete_user'],
  ['user reuse', 'reuse_name'],
]) {
  command(name, async (run) => {
    await run('spam', ...words);
    assert.equal((await newest()).action, action);
  });
}

command('channel owner', async (run) => {
  await run('spam', 'bob');
  assert.equal((await get('/api/admin/channels?name=spam')).channels[0].owner, 'bob');
  assert.equal(await stateOf('spam'), 'active');
});

command('channel key', async (run) => {
  const key = (await run('river')).trim();
  encoder = publish(`${n1.rtmp}/${key}`, undefined, 'testsrc2=size=96x54:rate=30');
  ({ broadcast } = await until('the stream', () => liveReady(n1, 'river')));
});

// --- Chat and money ---

command('chat', async (run) => {
  const reader = await Chat.open(cluster.nodes[2].ws, { room: 'river' });
  await run('river', '--token', token, { input: 'from a terminal\n' });
  await reader.sees('message', { user: 'ann', text: 'from a terminal' });
  await run('river', '--token', token, '--ban', 'cleo', '--reason', 'noise');
  assert.match(await run('river', '--token', token, '--bans'), /^cleo .*: noise$/m);
  await reader.close();
});

command('sub grant', async (run) => {
  const grant = (user, key) => run(user, 'river', '--tier', '2', '--key', key);
  assert.match(await grant('bob', 'order-1'), /^booked: bob to river, tier 2, /);
  assert.match(await grant('bob', 'order-1'), /^booked before with this key: bob/);
  assert.match(await grant('boss', 'order-2'), /^booked: boss/);
});

command('sub refund', async (run) => {
  assert.match(await run('river', 'order-2', '--key', 'back'), /^refund of order-2: booked: boss/);
  const { subs } = await get('/api/admin/subs?user=boss');
  assert.ok(subs[0].expires_ms <= Date.now());
});

command('sub list', async (run) => {
  assert.match(await run('--user', 'bob'), /^river +bob +tier 2 .* months 1 .*\n$/);
  assert.equal(lines(await run('--channel', 'river')).length, 2);
});

addLedgerCases(command);

command('replay', async (run) => {
  assert.match(await run('--verify'), /^[1-9]\d* records folded, .* 3 nodes compared, 0 diff/m);
});

command('views dump', async (run) => {
  assert.match(await run('account_channels'), /\{"channel":"river"\} "\(hidden\)"$/m);
});

command('views schema', async (run) => {
  assert.match(await run({ config: [] }), /"chat_points"/);
});

// --- The log ---

command('log topics', async (run) => {
  assert.match(await run(), /^notes +1 partitions$/m);
});

command('log produce', async (run) => {
  assert.equal(JSON.parse(await run('notes', '--json', { input: 'a\nb\nc\n' })).acked, 3);
});

command('log consume', async (run) => {
  assert.equal(await run('notes', '--group', 'readers', '--count', '2'), 'a\nb\n');
  const config = ['--brokers', `127.0.0.1:${n1.ports.broker}`, ...cluster.clientOptions()];
  assert.equal(await run('notes', { config }), 'a\nb\nc\n', 'from another machine');
});

command('log groups', async (run) => {
  assert.match(await run(), /^readers +0 members$/m);
  assert.match(await run('readers'), /^notes-0 +committed 2 +end 3 +lag 1 /m);
});

command('log transactions', async (run) => {
  assert.deepEqual(JSON.parse(await run('notes', '--json')), []);
});

command('log describe', async (run) => {
  const nodes = [...(await run('notes')).matchAll(/^notes-0 on (\w+) /gm)].map(([, name]) => name);
  assert.deepEqual(nodes.sort(), ['n1', 'n2', 'n3']);
});

command('log verify', async (run) => {
  assert.match(await run(), /all replicas are equal/);
});

command('log scrub', async (run) => {
  const reports = JSON.parse(await run('notes', '--json'));
  const damage = reports.map(({ found, damaged }) => found + damaged);
  assert.deepEqual(damage, [0, 0, 0]);
});

// --- Topics ---

addTopicCases(command, (...words) => cluster.cli(...words));
addGroupCases(command, (...words) => cluster.cli(...words));

// --- Users of the log ---

const asReader = (password) => {
  writeFileSync(join(cluster.dir, 'password'), password);
  const login = ['--login', 'reader', '--password-file', join(cluster.dir, 'password')];
  return cluster.cli('log', 'consume', 'notes', ...login);
};

command('access add', async (run) => {
  await assert.rejects(asReader(await run('reader')), { stderr: /the user has no right on it/ });
  await assert.rejects(cluster.cli('access', 'add', 'reader'), { stderr: /exists already/ });
});

command('access allow', async (run) => {
  assert.equal(await run('reader', 'Read,Write', '--topic', 'no*'), 'reader: allowed\n');
});

command('access password', async (run) => {
  await run('reader', '--new-password-file', '-', { input: `${PASSWORD}\r\n` });
  assert.equal(await asReader(PASSWORD), 'a\nb\nc\n');
});

command('access deny', async (run) => {
  await run('reader', 'read', '--topic', 'notes', '--host', '127.0.0.1');
  await assert.rejects(asReader(PASSWORD), { stderr: /lacks the right read on topic notes/ });
});

command('access revoke', async (run) => {
  assert.equal(await run('reader', 'write'), 'reader: 1 rule removed\n');
});

command('access quota', async (run) => {
  assert.equal(
    await run('reader', '--fetch', '2M', '--produce', '1.5 kB/s'),
    'reader: quota set\n',
  );
});

command('access list', async (run) => {
  assert.deepEqual(lines(await run()), [
    'user  reader --produce 1500 --fetch 2000000',
    'deny  reader read --topic notes --host 127.0.0.1',
    'allow reader read --topic no*',
  ]);
});

command('access remove', async (run) => {
  assert.equal(await run('reader'), 'reader: removed\n');
  assert.equal(await cluster.cli('access', 'list'), '');
});

// --- Broadcasts ---

command('broadcast list', async (run) => {
  assert.match(await run('river'), new RegExp(`^${broadcast} +[-\\d]{10} +[:\\d]+ +live\n$`));
});

command('broadcast end', async (run) => {
  const timeline = `${CHANNEL}/broadcasts/${broadcast}/timeline`;
  await until('enough video for a clip', async () => (await get(timeline)).duration_ms > 8000);
  assert.equal(await run('river'), `broadcast ${broadcast} of river ended\n`);
  await encoder.done;
  assert.equal((await recording(n1, 'river')).broadcast, broadcast);
});

command('broadcast disconnect', async (run) => {
  assert.match(await run('river'), /^encoders disconnected: 0; nodes not reached: \d+\n$/);
});

command('broadcast allow', async (run) => {
  assert.equal(await run('river'), 'river has no hold\n');
});

command('channel remove-clip', async (run) => {
  const made = await until('a clip', () =>
    cluster.admin('POST', `${CHANNEL}/clips`, { title: 'A clip', broadcast }),
  );
  await run('river', made.clip);
  assert.deepEqual((await get(`${CHANNEL}/clips`)).clips, []);
});

command('broadcast cut', async (run) => {
  assert.match(await run('river', broadcast, '0:00-0:01'), /of river: cut 0:00-0:01$/m);
  const { cuts } = await get(`${CHANNEL}/broadcasts/${broadcast}/timeline`);
  assert.deepEqual([cuts.length, cuts[0].from_ms], [1, 0]);
  assert.ok(cuts[0].to_ms >= 1000 && cuts[0].to_ms < 4000, 'one segment is cut');
});

command('broadcast quota', async (run) => {
  assert.match(await run('river', '2G'), /^river stores [1-9]\d* MiB; its quota is 2048 MiB/);
  assert.equal((await get(`${CHANNEL}/storage`)).quota_mib, 2048);
});

command('broadcast preview', async (run) => {
  const none = /^these limits would erase 0 recordings with 0 MiB/;
  assert.match(await run('--days', '1', '--quota', '1G', '--site-gib', '1'), none);
  assert.match(await run('river', '--quota', '1G'), none);
});

command('user storage', async (run) => {
  const { owner } = await get('/api/channels/river');
  assert.match(await run(owner), /^\w+ uses [1-9]\d* MiB of \d+ MiB: video [1-9]/);
});

command('recording upload', async (run) => {
  const out = await run('river', join(top, 'tests/fuzz/corpus/upload_file/h264.mp4'));
  assert.match(await cluster.cli('broadcast', 'list', 'river'), / {2}draft {2}h264$/m);
  await cluster.cli('broadcast', 'delete', 'river', /(\w{16}) of river is a draft/.exec(out)[1]);
});

addRecordingCases(command, () => cluster);

command('captions set', async (run) => {
  const file = join(cluster.dir, 'river.srt');
  writeFileSync(file, '1\n00:00:05,000 --> 00:00:06,000\nHello\n');
  assert.match(await run('river', broadcast, 'en', file), /\b1 cue/);
});

command('captions list', async (run) => {
  assert.match(await run('river', broadcast), /^en +1 cue/);
});

command('captions delete', async (run) => {
  await run('river', broadcast, 'en');
  assert.doesNotMatch(await cluster.cli('captions', 'list', 'river', broadcast), /^en /m);
});

// --- The schedule ---

let event;

command('schedule add', async (run) => {
  [event] = firstWords(await run('river', '2090-03-01T19:00', 'Early'));
  assert.match(JSON.stringify(await get(`${CHANNEL}/schedule/${event}`)), /"Early"/);
});

command('schedule replace', async (run) => {
  assert.match(await run('river', event, '2090-03-01T21:00', 'Late'), /T21:00 .* Late$/m);
});

command('schedule list', async (run) => {
  assert.deepEqual(firstWords(await run('river')), [event]);
});

command('schedule delete', async (run) => {
  await run('river', event);
  assert.doesNotMatch(await cluster.cli('schedule', 'list', 'river'), /Late/);
});

// --- The cluster ---

command('https', async (run, t) => {
  const name = 'live.example.test';
  const { wrapper, options, stop } = await startAuthority(cluster.nodes[2], name);
  t.after(stop);
  assert.match(await run(name, ...options, { wrapper }), /new certificate, used by 3 of 3 nodes/);
  assert.equal((await certificateAt(n1.ports.https, name)).subjectaltname, `DNS:${name}`);
});

command('cluster status', async (run) => {
  const output = await run();
  assert.deepEqual(output.match(/^n\d(?= +\S+ +up )/gm), ['n1', 'n2', 'n3']);
  assert.match(output, /^notes-0 +leader n\d +term \d+ +records 3 /m);
});

command('cluster certs', async (run) => {
  const dir = join(cluster.dir, 'other-tls');
  const read = (name) => new X509Certificate(readFileSync(join(dir, `${name}.pem`)));
  assert.deepEqual(firstWords(await run(dir)), Array(5).fill('created'));
  for (const name of ['n1', 'n2', 'n3', 'client']) {
    assert.ok(read(name).verify(read('ca').publicKey), name);
  }
  const moved = join(cluster.dir, 'moved.conf');
  const text = readFileSync(n1.config, 'utf8');
  writeFileSync(
    moved,
    text.replace(/(n2 id=2 peer=)127.0.0.1/, (_, start) => `${start}127.0.0.9`),
  );
  const key = read('n2').publicKey;
  const outcomes = firstWords(await run(dir, { config: ['--config', moved] }));
  assert.deepEqual(outcomes, ['kept', 'kept', 'replaced', 'kept', 'kept']);
  assert.ok(read('n2').checkIP('127.0.0.9') && read('n2').verify(read('ca').publicKey));
  assert.ok(read('n2').publicKey.equals(key));
});

command('cluster keys', async (run) => {
  assert.match(await run('--wait'), /^n3 .* current\n[^]*can be removed/m);
});

const backupPath = (name) => join(cluster.dir, name);

command('backup keygen', async (run) => {
  await run(backupPath('backup.key'));
  assert.match(readFileSync(backupPath('backup.key'), 'utf8'), /^weir-backup-private-1:/);
});

command('backup run', async (run) => {
  assert.match(await run(backupPath('backup'), '--once'), /^complete up to/);
});

command('backup list', async (run) => {
  assert.match(await run(backupPath('backup')), /^restorable +from/m);
});

command('backup verify', async (run) => {
  const key = ['--key', backupPath('backup.key')];
  assert.match(await run(backupPath('backup'), ...key), /The backup can be restored/);
});

command('restore', async (run) => {
  const config = backupPath('restored.conf');
  const [peer, broker, http, rtmp] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const line = `a id=1 peer=${peer} broker=${broker} http=${http} rtmp=${rtmp}`;
  writeFileSync(config, `node.data = ${backupPath('restored-data')}\ncluster.node = ${line}\n`);
  const key = ['--key', backupPath('backup.key')];
  const output = await run(backupPath('backup'), ...key, { config: ['--config', config] });
  assert.match(output, /has the site as of .*\n.*\nThe backup lacks \d+ media files: .* --media/);
  assert.ok(readFileSync(config, 'utf8').includes(`cluster.secret = ${cluster.secret}\n`));
});

command('cluster add', async (run) => {
  n4 = await cluster.newNode('n4', CONFIG);
  n4.start();
  await until('n4', () => n4.healthy());
  await run('n4', 'id=4', ...n4.addresses(), '--wait');
  assert.equal((await members()).length, 4);
});

command('cluster drain', async (run) => {
  await run('n3', '--wait');
  const replicas = JSON.parse(await cluster.cli('log', 'describe', 'notes', '--json'));
  const nodes = replicas.map(({ node }) => node);
  assert.ok(['n1', 'n2', 'n4'].every((name) => nodes.includes(name)));
});

command('cluster remove', async (run) => {
  await run('n3', '--wait');
  await cluster.nodes[2].kill('SIGTERM');
  const names = (await members()).map(({ name }) => name);
  assert.deepEqual(names.sort(), ['n1', 'n2', 'n4']);
});

command('cluster balance', async (run) => {
  await run('--wait');
  const { partitions } = JSON.parse(await cluster.cli('cluster', 'status', '--json'));
  const leaders = new Set(partitions.map(({ leader }) => leader));
  assert.deepEqual([...leaders].sort(), ['n1', 'n2', 'n4']);
});

command('trash empty', async (run) => {
  assert.equal(await run('river'), 'recordings erased: 0, with 0 MiB\n');
  assert.equal((await get(`${CHANNEL}/broadcasts`)).broadcasts.length, 1);
});

command('broadcast trash', async (run) => {
  assert.match(await run('river', broadcast), /is in the trash until /);
  assert.match(await cluster.cli('trash', 'list', 'river'), new RegExp(`^river +${broadcast} `));
});

command('broadcast delete', async (run) => {
  assert.equal(await run('river', broadcast), `broadcast ${broadcast} of river deleted\n`);
  assert.deepEqual((await get(`${CHANNEL}/broadcasts`)).broadcasts, []);
});

let invitation;

command('cluster homes', async (run) => {
  assert.match(await run(), /^Every node serves every channel. The cluster is not divided: /);
});

command('cluster invite', async (run) => {
  invitation = (await run('--valid', '5m')).trim().split(' ');
  assert.deepEqual(invitation.slice(0, 3), ['weir', 'join', `127.0.0.1:${n1.ports.http}`]);
});

command('join', async (run, t) => {
  const machine = await Machine.create(t, ['https', 'rtmps']);
  const output = await run(...invitation.slice(2), '--no-start', { config: machine.options });
  assert.match(output, /^weir cluster add n5 id=5 /);
  assert.match((await machine.cli(['node', '--check'])).out, /: good, node n5 of 4$/m);
  assert.match(machine.read('weir.conf'), /^log.topic = notes partitions=1$/m);
  assert.equal((await machine.cli(['user', 'list'])).code, 0);
});

command('log dump', async (run) => {
  await n4.kill('SIGTERM');
  const output = await run(join(n4.dir, 'data/log/notes-0'), { config: [] });
  assert.match(output, / offset=0 .* records=\d/);
  assert.match(output, /^[1-9]\d* entries, 0 damaged places$/m);
});

addDomainCases(command);
command('cluster partitions', (run, t) => checkPartitions(cluster, run, t));

command('cluster finalize', async (run) => {
  assert.match(await run(), /^The upgrade is finalized/);
  assert.deepEqual(JSON.parse(await run('--json')), { done: 'finalized' });
});

command('cluster recover', async (run) => {
  for (const node of cluster.nodes) await node.kill('SIGTERM');
  assert.match(await run({ input: 'yes\n' }), /^notes-0 +3 [^]*^Recovered as cluster/m);
});

test('every command of the help has a case', async () => {
  const all = await commands();
  const withoutCase = all.filter((name) => !covered.includes(name));
  assert.deepEqual(withoutCase, []);
  assert.equal(all.length, covered.length, 'the help lacks a command');
});
