// The cluster secret and accounts.key change one node at a time, while the site is in use.
import assert from 'node:assert/strict';
import { createECDH, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Backup } from '../lib/backup.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { SMALL } from '../lib/recording.mjs';
import { totp, TOTP_STEP_MS } from '../lib/totp.mjs';

const SITE = `${SMALL}accounts.signup = open
restream.hosts = 127.0.0.1:9
push.hosts = 127.0.0.1:9`;
const [SECRET, KEY_1, KEY_2] = [1, 2, 3].map(() => randomBytes(18).toString('hex'));
const direct = 'nodes restart often';

let cluster, n1, ann, factor, recoveryCodes, pushKey;
let users = 0;
before(async () => {
  cluster = await Cluster.start(SITE, undefined, 3, { direct, https: true });
  [n1] = cluster.nodes;
  ann = await Member.join(cluster, 'ann', { email: 'ann@example.org' });
  await ann.must('POST', '/api/channels', {});
  await ann.must('POST', '/api/channels/ann/restream', {
    server: 'rtmp://127.0.0.1:9/app',
    key: 'the-key',
  });
  const browser = createECDH('prime256v1');
  await ann.must('POST', '/api/me/push', {
    endpoint: 'https://127.0.0.1:9/1',
    p256dh: browser.generateKeys('base64url'),
    auth: randomBytes(16).toString('base64url'),
  });
  pushKey = (await ann.must('GET', '/api/me/notifications')).push_key;
  ({ secret: factor } = await ann.must('POST', '/api/me/factor', { password: PASSWORD }));
  const code = totp(factor, Date.now());
  ({ recovery_codes: recoveryCodes } = await ann.must('POST', '/api/me/factor/confirm', { code }));
});
after(() => cluster?.stop());

const ready = (node) => until(`${node.name} is ready`, () => node.get('/readyz'));
const keys = (...args) =>
  cluster
    .run(n1, 'cluster', 'keys', '--json', ...args)
    .catch((failure) => failure)
    .then(({ stdout }) => JSON.parse(stdout));
const logIn = (code) =>
  new Member(cluster).must('POST', '/api/login', { name: 'ann', password: PASSWORD, code });
const resetCode = async (name) =>
  /code=(.*)/.exec((await cluster.admin('POST', `/api/admin/users/${name}/reset`, {})).link)[1];
const reset = (code) =>
  new Member(cluster).ask('POST', '/api/reset/confirm', { code, password: `${PASSWORD}!` });
const withPass = (node, pass) =>
  node.fetch('/api/me', { headers: { Authorization: `Bearer ${pass}` } });

async function restart(node, lines) {
  await node.kill('SIGTERM');
  cluster.rewrite(node, [SITE, ...lines].join('\n'));
  node.start();
}

/** A restarted node changes leaders, and meanwhile every node may answer 503. */
function read(node, path) {
  return until(path, async () => {
    const answer = await ann.askOf(node, 'GET', path);
    return answer.status !== 503 && answer;
  });
}

/** What `node` encrypts now, every node can read; and every node can read the older data. */
async function checkData(node) {
  const name = `user${++users}`;
  await until('the user', () =>
    cluster.run(node, 'user', 'create', name).catch(({ stderr }) => /exists|taken/.test(stderr)),
  );
  const server = `rtmp://127.0.0.1:9/${name}`;
  const added = await until('a target', async () => {
    const answer = await ann.askOf(node, 'POST', '/api/channels/ann/restream', {
      server,
      key: 'k',
    });
    return answer.status < 300 && answer;
  });
  for (const other of cluster.nodes) {
    assert.equal((await read(other, '/api/me')).email, 'ann@example.org');
    const notifications = await read(other, '/api/me/notifications');
    assert.deepEqual([notifications.push_key, notifications.devices.length], [pushKey, 1]);
    await until('the targets', async () => {
      const { targets } = await ann.askOf(other, 'GET', '/api/channels/ann/restream');
      return targets.some((t) => t.id === added.id) && targets.every((t) => t.server);
    });
  }
  const { targets } = await read(node, '/api/channels/ann/restream');
  for (const { id } of targets.filter((t) => t.server.includes('user'))) {
    await ann.must('DELETE', `/api/channels/ann/restream/${id}`);
  }
}

async function roll(lines, afterEach = () => {}) {
  for (const node of cluster.nodes) {
    await restart(node, lines);
    await ready(node);
    await checkData(node);
    await afterEach(node);
  }
}

test('the secret changes node by node, and the data that it encrypts follows', async () => {
  const old = cluster.secret;
  const [links, { pass }] = [[], await ann.must('POST', '/api/me/pass')];
  for (const name of ['early', 'late']) {
    await cluster.user(name);
    links.push(await resetCode(name));
  }
  await keys('--wait');
  await roll([`cluster.other_secret = ${SECRET}`]);
  cluster.secret = SECRET;
  await roll([`cluster.other_secret = ${old}`], async (node) => {
    for (const other of cluster.nodes) assert.equal((await withPass(other, pass)).status, 200);
    if (node === n1) assert.equal((await keys()).removable, false);
  });
  assert.equal((await keys('--wait')).removable, true);
  assert.equal((await reset(links[0])).status, 200);

  await Promise.all(cluster.nodes.map((node) => restart(node, [])));
  for (const node of cluster.nodes) await ready(node);
  await checkData(n1);
  await logIn(recoveryCodes[0]);
  assert.equal((await withPass(n1, pass)).status, 401);
  assert.equal((await reset(links[1])).status, 400);
  const refused = await n1.fetch('/api/admin/nodes', { headers: { 'X-Weir-Secret': old } });
  assert.equal(refused.status, 401);
});

test('accounts.key is set, and changed node by node', async () => {
  await Promise.all(cluster.nodes.map((node) => restart(node, [`accounts.key = ${KEY_1}`])));
  assert.equal((await keys('--wait')).removable, true);
  await roll([`accounts.key = ${KEY_2}`, `accounts.old_key = ${KEY_1}`], async (node) => {
    if (node === n1) {
      const { reason } = await until('the end of the start', async () => {
        const report = await keys();
        return !/is starting/.test(report.reason) && report;
      });
      assert.match(reason, /when all nodes have it/);
    }
  });
  assert.equal((await keys('--wait')).removable, true);
  await restart(n1, [`accounts.key = ${KEY_2}`]);
  await ready(n1);
  await checkData(n1);
  const login = { name: 'ann', password: PASSWORD };
  for (const code of [totp(factor, Date.now() + TOTP_STEP_MS), recoveryCodes[1]]) {
    await until('the log-in at n1', async () => {
      const answer = await new Member(cluster).askOf(n1, 'POST', '/api/login', { ...login, code });
      return answer.status === 200;
    });
  }
});

test('a backup that has only the earlier key is not called restorable', async () => {
  const backup = new Backup(cluster, join(cluster.dir, 'backup'));
  await backup.keygen();
  await new Backup(cluster, backup.target, { WEIR_ACCOUNTS_KEY: KEY_1 }).once();
  const { code, err } = await backup.attempt('verify', '--key', backup.key);
  assert.match(err, /no key of the backup's configuration decrypts/);
  assert.equal(code, 1);
  await backup.once();
  await backup.verify();
});

test('a node without the API only logs that its key does not fit', async () => {
  await restart(n1, [`accounts.key = ${KEY_1}`, 'node.roles = log edge chat']);
  await until('the warning', () => /key_does_not_fit.*accounts\.old_key/.test(n1.logTail(200)));
  assert.ok(await n1.healthy());
});

test('a node whose key does not fit stops, and a lost key can be given up', async () => {
  await restart(n1, [`accounts.key = ${KEY_1}`]);
  assert.equal((await n1.exited).code, 1);
  const [, id] = /node_failed.*accounts\.old_key.*accounts\.lost_key = (\w+)/.exec(n1.logTail(60));
  const lines = [`accounts.key = ${KEY_1}`, `accounts.lost_key = ${id}`];
  await Promise.all(cluster.nodes.map((node) => restart(node, lines)));
  assert.equal((await keys('--wait')).removable, true);
  assert.notEqual((await ann.must('GET', '/api/me')).email, 'ann@example.org');
});
