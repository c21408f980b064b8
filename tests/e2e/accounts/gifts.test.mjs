// Who gets a gift, and how gifts and tips are shown: in the room, over IRC, in the alerts, in the
// recent activity and in the export.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch } from '../lib/browser.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { openIrc } from '../lib/irc.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { logInAs } from '../lib/site.mjs';

const DAY_MS = 86_400_000;
let cluster, browser, ircPort, mara, gina, otto;

before(async () => {
  [ircPort] = await freePorts(1);
  const config = `${OPEN_SITE}
limits.request_ms_per_address = 0
listen.irc = 127.0.0.1:${ircPort}`;
  cluster = await Cluster.start(config, undefined, 1);
  mara = await Member.streamer(cluster, 'mara');
  gina = await Member.join(cluster, 'gina');
  otto = await Member.join(cluster, 'otto');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function pay(member, what, order) {
  const begun = await member.order('mara', what, order);
  assert.equal(begun.status, 200, begun.message);
  await begun.pay();
}

async function open(t, path) {
  const context = await browser.newContext({ locale: 'en-GB' });
  t.after(() => context.close());
  await logInAs(context, mara, cluster.nodes[0]);
  const page = await context.newPage();
  await page.goto(cluster.nodes[0].https + path);
  return page;
}

test('gifts to the room skip banned, suspended and deleted users, and are one alert', async (t) => {
  const people = {};
  for (const name of ['ann', 'ben', 'banned', 'suspended', 'deleted']) {
    people[name] = await Member.join(cluster, name);
    assert.equal((await (await people[name].chat(t, 'mara')).send('hello')).type, 'ack');
  }
  const early = await gina.order('mara', 'subscribe', { count: 2 });
  await mara.must('PUT', '/api/channels/mara/bans/banned', {});
  await cluster.admin('PUT', '/api/admin/users/suspended/suspension', {});
  await people.deleted.must('DELETE', '/api/me', { password: PASSWORD });
  assert.equal((await gina.order('mara', 'subscribe', { count: 3 })).error, 'room');

  const irc = openIrc(ircPort, mara.token);
  t.after(() => irc.close());
  irc.say('JOIN #mara');
  await irc.sees(/ROOMSTATE/);
  const page = await open(t, '/-/alerts/mara?seconds=600');
  await until('the overlay', () => page.evaluate(() => localStorage.getItem('weir.alerts.mara')));
  await early.pay();
  await pay(otto, 'tip', { minor: 2000, text: 'for the boat', anonymous: true });
  const { subs } = await cluster.admin('GET', '/api/admin/subs?channel=mara');
  assert.deepEqual(
    subs.map(({ user }) => user),
    ['ann', 'ben'],
  );

  await irc.sees(/tipped/);
  const ids = irc.text.match(/(?<=msg-id=)sub\w+/g);
  assert.deepEqual(ids, ['submysterygift', 'subgift', 'subgift']);
  assert.match(irc.text, /login=gina;msg-id=submysterygift;msg-param-mass-gift-count=2;/);
  const alert = page.locator('.alert');
  assert.equal(await alert.textContent(), 'gina gifted 2 tier 1 subscriptions to the room');
  await page.reload();
  assert.equal(await alert.textContent(), 'Somebody tipped 20.00 EUR: for the boat');
});

test('each gifted month has its tier and its giver', async (t) => {
  const vera = await Member.join(cluster, 'vera');
  const room = await vera.chat(t, 'mara');
  await pay(gina, 'subscribe', { tier: 3, to: 'vera' });
  await pay(otto, 'subscribe', { tier: 1, to: 'vera' });
  const { text, by, tier } = await room.sees('notice', { user: 'vera', months: 2 });
  assert.deepEqual([text, by, tier], ['otto gifted a tier 1 subscription to vera', 'otto', 1]);
  await room.send('thanks');
  assert.equal((await room.sees('message', { text: 'thanks' })).badges[0].tier, 3);
  const [own] = (await vera.must('GET', '/api/me/subscriptions')).subscriptions;
  const days = ({ tier, until_ms: end }) => [tier, (end - own.started_ms) / DAY_MS];
  assert.deepEqual([own.tier, own.by], [3, 'gina']);
  assert.deepEqual(own.tiers.map(days), [
    [3, 30],
    [1, 60],
  ]);
});

test('the recent activity has one entry for each purchase, with who paid', async (t) => {
  const page = await open(t, '/-/go-live');
  const lines = page.locator('.box', { hasText: 'Recent activity' }).locator('bdi');
  await lines.getByText('otto gifted').waitFor(); // the last purchase
  const purchases = (await lines.allTextContents()).filter((line) => !line.includes('banned'));
  assert.deepEqual(purchases.sort(), [
    'Somebody tipped €20.00',
    'gina gifted 2 tier 1 subscriptions to the room',
    'gina gifted a tier 3 subscription to vera',
    'otto gifted a tier 1 subscription to vera',
  ]);
});

test('the export has the tips and gifts that the user has paid', async () => {
  const { payments } = await otto.must('GET', '/api/me/export');
  assert.deepEqual(
    payments.map((p) => [p.kind, p.channel, p.minor, p.text ?? p.to, p.anonymous]),
    [
      ['tip', 'mara', 2000, 'for the boat', true],
      ['payment', 'mara', 499, 'vera', false],
    ],
  );
});

test('the history has no tip, gift or follow of a suspended or deleted user', async (t) => {
  const zoe = await Member.streamer(cluster, 'zoe');
  const room = await zoe.chat(t, 'zoe');
  const [quill, wren] = [await Member.join(cluster, 'quill'), await Member.join(cluster, 'wren')];
  await quill.must('PUT', '/api/channels/zoe/follow');
  await (await quill.order('zoe', 'tip', { minor: 100, text: 'a riddle', anonymous: true })).pay();
  await (await quill.order('zoe', 'subscribe', { tier: 1, to: 'wren' })).pay();
  await room.sees('follow');
  await room.sees('notice', { by: 'quill' });
  const history = async () => {
    const { items } = await room.must('history');
    return JSON.stringify(items);
  };
  assert.match(await history(), /a riddle.*quill gifted/);

  await cluster.admin('PUT', '/api/admin/users/quill/suspension', {});
  assert.doesNotMatch(await history(), /riddle|quill/);
  await cluster.admin('DELETE', '/api/admin/users/quill/suspension', {});
  assert.match(await history(), /a riddle/);
  await quill.must('POST', '/api/login', { name: 'quill', password: PASSWORD });
  await quill.must('DELETE', '/api/me', { password: PASSWORD });
  assert.doesNotMatch(await history(), /riddle|quill/);
  assert.match(await history(), /Somebody gifted a tier 1 subscription to wren/);
  await wren.must('DELETE', '/api/me', { password: PASSWORD });
  assert.doesNotMatch(await history(), /wren/);
});

test('the test provider leads back to a recording, and its tip can be refunded', async () => {
  const page = 'vod/0123456789abcdef';
  const { headers } = await (await otto.order('mara', 'tip', { minor: 321, page })).pay();
  assert.equal(headers.location, `/mara/${page}?thanks`);
  const { payments } = await cluster.admin('GET', '/api/admin/payments?user=otto&channel=mara');
  const { key, provider } = payments.find(({ minor }) => minor === 321);
  const refunded = await cluster.admin('POST', '/api/admin/channels/mara/refunds', { of: key });
  assert.deepEqual([provider, refunded.refunded_minor], ['test', 321]);
});
