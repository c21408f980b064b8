// A dead webhook is disabled, and its owner is told. One that fails for a while loses nothing.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { restartAll } from '../lib/homes.mjs';
import { format4Program } from '../lib/released.mjs';
import { Backup } from '../lib/restore.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { Receiver } from '../site/receiver.mjs';
import { openInboxes } from './inboxes.mjs';

let cluster, receiver, inboxes, browser, config, mara, discord, witness, backup, earlier;
let fans = 0;

before(async () => {
  [receiver, inboxes, browser] = await Promise.all([Receiver.open(), openInboxes(), launch()]);
  config = `${inboxes.config}\nwebhooks.hosts = ${receiver.host}`;
  cluster = await Cluster.start(config, undefined, 3, { https: true });
  mara = await streamer('mara');
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  receiver?.close();
  await inboxes?.close();
});

async function streamer(name, site = cluster) {
  const member = await inboxes.join(site, name);
  await member.must('POST', '/api/channels', {});
  await knownEverywhere(site, name);
  return member;
}

async function add(owner, format, status, { body, at = receiver, path } = {}) {
  const post = (...args) => until('the newest rules', () => owner.cluster.admin('POST', ...args));
  const hook = await at.register(post, path ?? `/api/channels/${owner.name}/webhooks`, { format });
  return Object.assign(hook, { answer: () => status, body });
}

async function follow({ name, cluster: site }) {
  const { token } = await account(site, `fan${fans++}`);
  const request = { method: 'PUT', headers: { Authorization: `Bearer ${token}` } };
  const ask = () => site.nodes[0].fetch(`/api/channels/${name}/follow`, request);
  await until('a follow', async () => (await ask()).ok);
}

async function causeOf({ path }, site = cluster) {
  const { webhooks } = await site.admin('GET', path.replace(/\/\w+$/, ''));
  return webhooks.find(({ id }) => path.endsWith(id)).disabled?.cause;
}

const listOf = ({ path }, site = cluster) => site.admin('GET', `${path}/deliveries`);

test('a final response disables a webhook, stops its queue, and is announced', async () => {
  const boss = await inboxes.join(cluster, 'boss');
  await cluster.admin('PUT', '/api/admin/users/boss/role', { role: 'operator' });
  discord = await add(mara, 'discord', 500);
  witness = await add(mara, 'json', 404);
  const slack = await add(mara, 'slack', 403, { body: 'invalid_token' });
  const ofSite = await add(boss, 'json', 410, { path: '/api/admin/webhooks' });
  backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  earlier = new Date();
  for (let i = 0; i < 3; i++) await follow(mara);
  await until('a queue', async () => (await listOf(discord)).pending === 3);
  Object.assign(discord, { requests: [], answer: () => 404 });
  witness.answer = () => 200;
  await witness.waitForMessages(3);
  await until('an empty queue', async () => (await listOf(discord)).pending === 0);
  for (const hook of [discord, slack, ofSite]) {
    assert.deepEqual([await causeOf(hook), hook.requests.length], ['gone', 1]);
  }
  assert.match(discord.requests[0].headers['user-agent'], /^DiscordBot \(http\S+, \d\S+\)$/);
  assert.equal((await mara.ask('POST', `${discord.path}/test`)).error, 'webhook_disabled');
  assert.equal((await mara.ask('POST', `${ofSite.path}/enable`)).status, 403);
  for (const [member, path, count] of [
    [mara, '/-/go-live/mara/webhooks', 2],
    [boss, '/-/admin/webhooks', 1],
  ]) {
    await until('the mails', () => member.mailsWith(path).length === count);
    assert.equal((await until('the push', () => member.pushes[0])).url, path);
  }
});

test('it stays disabled after a crash of each node, and in a restore', async (t) => {
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGKILL')));
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  await follow(mara);
  await witness.waitForMessages(4);
  assert.deepEqual([(await listOf(discord)).deliveries.length, discord.requests.length], [3, 1]);
  await backup.pass();
  const args = ['--time', earlier.toISOString()];
  const restored = await backup.restore({ nodes: 1, args });
  t.after(() => restored.stop());
  assert.equal(await causeOf(discord, restored), 'gone');
});

test('the owner sees the cause, and enables it for later events', async (t) => {
  const open = (options) =>
    openAs(t, browser, cluster.nodes[0], mara, '/-/go-live/mara/webhooks', options);
  const phone = await open({ viewport: { width: 390, height: 844 }, locale: 'de-DE' });
  await phone.getByText('Erneut senden').first().waitFor();
  await inspect(phone, 'disabled-phone');
  const page = await open();
  const card = page.getByRole('article').first();
  await card.getByText(/^Disabled .* HTTP 404/).waitFor();
  await inspect(page, 'disabled');
  Object.assign(discord, { requests: [], answer: () => 200 });
  await card.getByRole('button', { name: 'Enable again' }).click();
  await card.getByRole('button', { name: 'Send a test' }).waitFor();
  await follow(mara);
  assert.deepEqual(
    await discord.waitForMessages(1).then(([m]) => m.content),
    `fan${fans - 1} follows mara`,
  );
});

test("Discord's exhausted bucket gets no request", async () => {
  const noor = await streamer('noor');
  const hook = await add(noor, 'discord');
  let resetMs = 0;
  hook.headers = { 'X-RateLimit-Remaining': '0', 'X-RateLimit-Reset-After': '1.250' };
  hook.answer = () => {
    if (Date.now() < resetMs) return 429;
    resetMs = Date.now() + 1200;
    return 200;
  };
  for (let i = 0; i < 3; i++) await follow(noor);
  await hook.waitForMessages(3);
  assert.equal(hook.requests.length, 3);
});

test('429 delays the next request, and disables nothing', async () => {
  const rita = await streamer('rita');
  const hooks = [
    await add(rita, 'discord', 429, { body: '{"retry_after":2.5,"global":true}' }),
    Object.assign(await add(rita, 'slack', 429), { headers: { 'Retry-After': '3' } }),
  ];
  for (const hook of hooks) hook.answer = (n) => (n === 1 ? 429 : 200);
  await follow(rita);
  for (const hook of hooks) {
    await until('the second request', () => hook.requests.length === 2);
    assert.ok(hook.requests[1].at - hook.requests[0].at >= 2500);
    assert.equal(await causeOf(hook), undefined);
  }
});

test('days of failures disable it, and days without a connection lose nothing', async (t) => {
  const far = await Receiver.open();
  t.after(() => far.close());
  const site = await Cluster.start(`${config}, ${far.host}`, undefined, 1);
  t.after(() => site.stop());
  const olga = await streamer('olga', site);
  const [broken, cutOff] = [
    await add(olga, 'json', 404),
    await add(olga, 'discord', 200, { at: far }),
  ];
  far.close();
  for (let i = 0; i < 3; i++) await follow(olga);
  const oldest = async () => (await listOf(cutOff, site)).deliveries[2];
  await until('a failure', async () => (await oldest()).attempts > 0);
  await restartAll(site, { env: fakeClock({ FAKETIME: '+4d' }) });
  await until('the mail', () => olga.mailsWith('has failed for several days').length === 1);
  await until('a later failure', async () => (await oldest()).tried_ms > Date.now());
  assert.deepEqual(
    [await causeOf(broken, site), await causeOf(cutOff, site)],
    ['failing', undefined],
  );
  far.server.listen(far.port, '127.0.0.1');
  await until('all events', () => cutOff.requests.length === 3, 120_000);
});

test('it works before the upgrade is finalized, and survives a rollback', async (t) => {
  const prepare = (node) => (node.program = format4Program());
  const site = await Cluster.start(config, undefined, 1, { prepare });
  t.after(() => site.stop());
  const restartWith = (program) => {
    site.nodes[0].program = program;
    return restartAll(site, {});
  };
  const pia = await streamer('pia', site);
  const hook = await add(pia, 'discord', 401);
  await restartWith(weir);
  await site.admin('POST', `${hook.path}/test`);
  await until('the mail', () => pia.mailsWith('was disabled').length === 1);
  await restartWith(format4Program());
  assert.equal((await listOf(hook, site)).deliveries.length, 1);
  await restartWith(weir);
  assert.equal(await causeOf(hook, site), 'gone');
});
