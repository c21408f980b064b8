// Money and subscriptions stay with the person, when a name or a channel goes to another one.
// A trial's money ends with the trial, and a deletion that has failed is finished.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { restartAll } from '../lib/homes.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';

let cluster, node, vera;
before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 1);
  [node] = cluster.nodes;
  vera = await Member.join(cluster, 'vera');
});
after(() => cluster?.stop());

const restart = (config) => restartAll(cluster, { config });

const balances = async () =>
  (await cluster.admin('GET', '/api/admin/ledger/balances')).other_currencies.eur;
const earnings = (channel, rest = '') =>
  cluster.admin('GET', `/api/channels/${channel}/earnings${rest}`);
const tip = async (channel, minor) => (await vera.order(channel, 'tip', { minor })).pay();
const payOut = (channel, payout) =>
  cluster.admin('POST', `/api/admin/channels/${channel}/payouts`, { currency: 'eur', ...payout });

test('the former owner of a channel keeps its earnings, and bears their refunds', async () => {
  await Member.streamer(cluster, 'dora');
  await Member.join(cluster, 'nina');
  await tip('dora', 1000);
  await tip('dora', 2000);
  await cluster.cli('sub', 'grant', 'vera', 'dora', '--tier', '1', '--key', 'in-dollars');
  const [first] = (await earnings('dora', '/entries')).entries;
  await cluster.cli('channel', 'owner', 'dora', 'nina');
  assert.deepEqual(await earnings('dora'), { owed: {}, lines: [] });
  assert.equal((await node.json('/api/channels/dora')).subscribers, 1);

  await tip('dora', 100);
  await cluster.cli('sub', 'refund', 'dora', first.key, '--key', 'back');
  assert.equal((await balances())['former:dora:dora'], -1400);
  await assert.rejects(payOut('dora', { minor: 1401, reference: 'a', former: 'dora' }), /409/);
  await payOut('dora', { minor: 1400, reference: 'a', former: 'dora' });
  assert.equal((await earnings('dora')).owed.eur.minor, 70);
  assert.deepEqual(
    (await earnings('dora', '/entries')).entries.map((e) => e.minor),
    [70],
  );
  await cluster.cli('ledger', 'verify');
});

test('a reused name has no subscriptions or earnings of the deleted user', async () => {
  const otto = await Member.streamer(cluster, 'otto');
  await tip('otto', 1000);
  await cluster.cli('sub', 'grant', 'otto', 'dora', '--tier', '1', '--key', 'running');
  await otto.must('DELETE', '/api/me', { channels: true, password: PASSWORD });
  assert.match(await cluster.cli('channel', 'list'), /^otto +owner otto +\[closed\]/m);
  await assert.rejects(cluster.cli('user', 'create', 'otto'), { stderr: /weir user reuse otto/ });
  await cluster.cli('user', 'reuse', 'otto');
  assert.deepEqual((await cluster.admin('GET', '/api/admin/subs?user=otto')).subs, []);
  await cluster.cli('channel', 'owner', 'otto', 'otto');
  assert.deepEqual((await earnings('otto')).owed, {});
  assert.equal((await balances())['former:otto:otto'], -700);
});

test('a wrong password is logged with the address of its client', async () => {
  await new Member(cluster).ask('POST', '/api/login', { name: 'vera', password: 'a wrong one' });
  await until('the line', () =>
    /port=account peer=127\.0\.0\.1:/.test(readFileSync(node.log, 'utf8')),
  );
});

test('with a real provider, nobody is owed the money of the trial', async () => {
  await Member.streamer(cluster, 'mara');
  await tip('mara', 1000);
  await payOut('mara', { minor: 300, reference: 'tried' });
  const secret = join(cluster.dir, 'stripe.key');
  writeFileSync(secret, 'sk_live_weir');
  const [port] = await freePorts(1);
  await restart(`${OPEN_SITE.replace('= test', '= stripe')}
payments.url = http://127.0.0.1:${port}
payments.key = ${secret}
payments.signing = ${secret}`);
  await until('the refunds', async () =>
    Object.values(await balances()).every((minor) => minor === 0),
  );
  assert.equal((await earnings('mara')).owed.eur.minor, 0);
  await cluster.cli('ledger', 'verify');
});

test('a deletion that fails near its end is finished by the nodes', async () => {
  const probe = await Member.join(cluster, 'probe');
  await restart(`${OPEN_SITE}\nlog.free_mib_min = 1048576`);
  await until(
    'a full disk',
    async () =>
      (await probe.ask('PUT', '/api/me/notifications', { live_push: false })).status === 500,
  );
  const users = async () =>
    (await cluster.admin('GET', '/api/admin/users')).users.map((u) => u.name);
  const { status, deleting } = await vera.ask('DELETE', '/api/me', { password: PASSWORD });
  assert.deepEqual({ status, deleting }, { status: 202, deleting: 'vera' });
  assert.ok((await users()).includes('vera'));
  await restart(OPEN_SITE);
  await until('the deletion', async () => !(await users()).includes('vera'));
});
