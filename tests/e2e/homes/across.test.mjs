// What spans channels in a divided cluster: payments, lists, totals, exports, deletions and the
// events that rooms get. All requests go to a node that is no home.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { allNodes, homesOf, homesSettled, kill, viewsDropped } from '../lib/homes.mjs';
import { Member, PASSWORD } from '../lib/members.mjs';
import { Mailbox } from '../lib/people.mjs';
import { FakeStripe } from '../lib/stripe.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ FORMER_HOME: 1000 });

const PUBLIC_URL = 'https://n1.example.org';
const folder = mkdtempSync(join(tmpdir(), 'weir-homes-'));
let cluster, stripe, mailbox, survivor, vera, otto, ann;
// Channels with their owners. Only `kept` has the survivor among its homes. It sends no mail.
let kept, lost;

async function streamerAt(isAtSurvivor) {
  for (let i = 0; ; i++) {
    const name = `${isAtSurvivor ? 'kept' : 'lost'}${i}`;
    const homes = await homesOf(cluster, name);
    if (homes.includes(survivor) === isAtSurvivor) {
      return Object.assign(await Member.streamer(cluster, name), { homes });
    }
  }
}

before(async () => {
  let turn = 0;
  const random = () => (turn++ * 0.618) % 1;
  stripe = new FakeStripe({ key: 'sk_live_weir', signing: 'whsec_weir', random });
  await stripe.open((await freePorts(1))[0]);
  writeFileSync(join(folder, 'key'), stripe.key);
  writeFileSync(join(folder, 'signing'), stripe.signing);
  const [mailPort] = await freePorts(1);
  mailbox = await Mailbox.open(mailPort);
  const config = `accounts.signup = open
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
chat.rate_ms = 0
limits.request_ms_per_address = 0
log.topic = ledger partitions=8
homes.lost_ms = 1h
payments.provider = stripe
payments.prices = eur 500 1000 2500
payments.url = ${stripe.url}
payments.key = ${join(folder, 'key')}
payments.signing = ${join(folder, 'signing')}`;
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  const prepare = (node) => {
    if (node.name !== 'n1') return;
    node.public = PUBLIC_URL;
    node.cluster.rewrite(node, node.cluster.extraConfig);
  };
  cluster = await Cluster.start(config, undefined, 1, { fronts: 4, configOf, prepare });
  await viewsDropped(cluster.nodes[0]);
  const mailHomes = await homesOf(cluster, 'mail');
  survivor = cluster.fronts.find((front) => !mailHomes.includes(front));
  [kept, lost] = [await streamerAt(true), await streamerAt(false)];
  [vera, otto] = [await Member.join(cluster, 'vera'), await Member.join(cluster, 'otto')];
});
after(async () => {
  await cluster?.stop();
  await stripe?.close();
  await mailbox?.close();
  rmSync(folder, { recursive: true });
});

/** Returns Stripe's subscription or charge. Its events are not delivered yet. */
async function pay(member, channel, order = {}) {
  const begun = await member.order(channel.name, order.minor ? 'tip' : 'subscribe', order);
  assert.ok(begun.location, begun.message);
  return stripe.pay(stripe.sessions[begun.location.split('/').at(-1)]);
}

async function received() {
  const { other_currencies: others } = await cluster.admin('GET', '/api/admin/ledger/balances');
  return others.eur['provider:stripe'];
}

async function inPagesOfOne(query) {
  const all = [];
  for (let after = ''; after !== null;) {
    const page = await cluster.admin('GET', `/api/admin/subs?limit=1&after=${after}${query}`);
    all.push(...page.subs.map(({ channel, user }) => `${channel}/${user}`));
    after = page.next;
  }
  return all.sort();
}

const channelsOf = (list) => list.map(({ channel }) => channel).sort();
const plans = {};

test('payments at any node count once, and are found by user and in the totals', async (t) => {
  const room = await lost.chat(t, lost.name, lost.homes[0]);
  const both = [kept.name, lost.name];
  for (const member of [vera, otto]) {
    plans[member.name] = [await pay(member, kept), await pay(member, lost)];
  }
  stripe.refund(await pay(vera, lost, { minor: 700 }), 300);
  await stripe.deliver(allNodes(cluster));
  await room.sees('notice', { user: 'otto' });

  assert.equal(await received(), 4 * 500 + 700 - 300);
  let entries = 0;
  for (let i = 0; i < 8; i++) {
    entries += (await cluster.admin('GET', `/api/admin/ledger/entries?partition=${i}`)).entries
      .length;
  }
  assert.deepEqual(await cluster.admin('GET', '/api/admin/ledger/check'), {
    balanced: true,
    entries,
  });

  const all = both.flatMap((channel) => [`${channel}/otto`, `${channel}/vera`]);
  assert.deepEqual(await inPagesOfOne(''), all);
  assert.deepEqual(await inPagesOfOne('&user=vera'), [all[1], all[3]]);
  assert.deepEqual(await inPagesOfOne(`&channel=${lost.name}`), all.slice(2));
  const own = async (query) =>
    (await vera.must('GET', `/api/me/subscriptions${query}`)).subscriptions;
  assert.deepEqual(channelsOf(await own('')), both);
  assert.deepEqual(channelsOf(await own(`?channel=${lost.name}`)), [lost.name]);

  await lost.must('PUT', `/api/channels/${lost.name}/bans/vera`, {});
  await lost.must('PUT', `/api/channels/${lost.name}/goal`, { title: 'A boat', minor: 900 });
  const exported = await vera.must('GET', '/api/me/export');
  assert.deepEqual(channelsOf(exported.subscriptions), both);
  assert.deepEqual(channelsOf(exported.payments), [...both, lost.name]);
  assert.deepEqual(channelsOf(exported.bans), [lost.name]);
  const { channel_data: data } = await lost.must('GET', '/api/me/export');
  assert.equal(data[lost.name].goal.title, 'A boat');
});

test('a buyer returns to the node that has forwarded the order', async () => {
  const { location } = await otto.order(kept.name, 'tip', { minor: 100 });
  const session = stripe.sessions[location.split('/').at(-1)];
  assert.equal(new URL(session.success_url).origin, PUBLIC_URL);
});

test('a raid and a shared ban reach a room of other homes', async (t) => {
  const target = await lost.chat(t, lost.name, lost.homes[0]);
  const both = kept.homes.find((home) => lost.homes.includes(home));
  const room = await kept.chat(t, kept.name, both);
  await room.must('raid', { channel: lost.name });
  await target.sees('raided', { channel: kept.name });

  await target.must('set', { setting: 'share_bans', value: 1 });
  // This node reads the setting from its own view.
  await until('the setting', () => room.must('ban_list', { channel: lost.name, on: true }));
  const tip = {
    method: 'POST',
    headers: { authorization: `Bearer ${vera.token}` },
    body: JSON.stringify({ key: randomUUID(), minor: 500 }),
  };
  await until('the refusal', async () => {
    const answer = await fetch(`${survivor.inner}/api/channels/${kept.name}/tip`, tip);
    return (await answer.json()).error === 'banned';
  });
});

test('a shared ban of other homes keeps gifts and notices from a user', async (t) => {
  ann = await Member.join(cluster, 'ann');
  const ben = await Member.join(cluster, 'ben');
  const path = `/api/channels/${kept.name}`;
  const give = async (order) => {
    const headers = { authorization: `Bearer ${kept.token}` };
    const body = JSON.stringify({ key: randomUUID(), ...order });
    const answer = await fetch(`${survivor.inner}${path}/subscribe`, {
      method: 'POST',
      headers,
      body,
    });
    return answer.json();
  };
  const room = await kept.chat(t, kept.name, survivor);
  for (const member of [ann, ben]) {
    await (await member.chat(t, kept.name, survivor)).must('send', { text: 'hello' });
  }
  assert.ok((await give({ count: 2 })).location);
  await lost.must('PUT', `/api/channels/${lost.name}/bans/ben`, {});
  assert.equal((await give({ to: 'ben' })).error, 'to');
  assert.equal((await give({ count: 2 })).error, 'room');

  // The bridge keeps their order, so the first one would have arrived.
  for (const user of ['ben', 'ann']) {
    await cluster.admin('POST', '/api/admin/subs', { channel: kept.name, user, key: user });
  }
  await room.sees('notice', { user: 'ann' });
  assert.ok(!room.received.some(({ type, user }) => type === 'notice' && user === 'ben'));
});

test('a home sees a revocation or a suspension at once', async () => {
  const [away] = cluster.nodes;
  const path = `/api/me/subscriptions/${kept.name}`;
  const status = (token) =>
    until('an answer', async () => {
      const headers = { authorization: `Bearer ${token}` };
      const answer = await fetch(away.inner + path, { method: 'PUT', headers, body: '{}' });
      return answer.status < 500 && answer.status;
    });
  const [cleo, dan] = [await Member.join(cluster, 'cleo'), await Member.join(cluster, 'dan')];
  assert.deepEqual([await status(cleo.token), await status(dan.token)], [400, 400]);
  await cleo.must('POST', '/api/logout');
  await cluster.admin('PUT', '/api/admin/users/dan/suspension', {});
  assert.deepEqual([await status(cleo.token), await status(dan.token)], [401, 401]);
});

test('a user can export 20 times an hour', async () => {
  const eve = await Member.join(cluster, 'eve');
  const isRefused = async () => (await eve.ask('GET', '/api/me/export')).error === 'rate_limited';
  let n = 0;
  while (n <= 20 && !(await isRefused())) n++;
  assert.ok(n > 0 && n <= 20, `${n} exports`);
});

test('without the homes of a partition, the rest works, and nothing is lost', async (t) => {
  await pay(otto, lost, { minor: 1100 });
  const [tipEvent] = stripe.events;
  for (const home of lost.homes) await kill(cluster, home);

  assert.equal(await stripe.send(tipEvent, cluster.nodes[0]), 503);
  await vera.must('POST', '/api/login', { name: 'vera', password: PASSWORD });
  assert.equal((await vera.must('GET', '/api/me')).user, 'vera');
  const { subscriptions, incomplete } = await until("the survivor's part", async () => {
    const list = await vera.must('GET', '/api/me/subscriptions');
    return list.subscriptions.length > 0 && list;
  });
  assert.deepEqual([channelsOf(subscriptions), incomplete], [[kept.name], true]);
  // Only the homes of a user's own channels are asked.
  const list = await ann.must('GET', '/api/me/subscriptions');
  assert.deepEqual([channelsOf(list.subscriptions), list.incomplete], [[kept.name], undefined]);
  await ann.must('POST', '/api/me/email', { email: 'ann@example.org', password: PASSWORD });
  await until('the mail', () => mailbox.mails.some(({ to }) => to.includes('ann@example.org')));
  const unreached = /no home of partition \d+ answers/;
  await assert.rejects(cluster.adminOnce('GET', '/api/admin/ledger/balances'), unreached);
  for (const name of ['subs', 'payments', 'trash/broadcasts']) {
    await assert.rejects(cluster.adminOnce('GET', `/api/admin/${name}`), unreached);
    assert.equal((await cluster.admin('GET', `/api/admin/${name}?partial=1`)).incomplete, true);
  }
  await assert.rejects(cluster.cli('sub', 'list'), unreached);
  const { token } = await vera.must('POST', '/api/me/tokens', { scopes: ['account'] });
  for (const path of ['/api/me/subscriptions', '/api/me/payments']) {
    const headers = { authorization: `Bearer ${token}` };
    assert.match(await (await cluster.nodes[0].fetch(path, { headers })).text(), unreached);
  }
  await assert.rejects(ann.must('GET', '/api/me/export'), unreached);
  await assert.rejects(cluster.adminOnce('DELETE', '/api/admin/users/vera'), unreached);
  const room = await kept.chat(t, kept.name, survivor);
  await otto.must('PUT', `/api/channels/${kept.name}/follow`);
  await room.sees('follow', { user: 'otto' });
  // A channel gets a follower whose own homes are down.
  assert.equal((await lost.must('PUT', `/api/channels/${kept.name}/follow`)).followers, 2);
  await assert.rejects(lost.must('GET', '/api/me/follows'), unreached);

  for (const home of lost.homes) home.start();
  for (const home of lost.homes) await until(`${home.name} ready`, () => home.get('/readyz'));
  await homesSettled(cluster);
  const follows = await until('the follows', async () => {
    const answer = await lost.must('GET', '/api/me/follows');
    return answer.follows.length > 0 && answer.follows;
  });
  assert.deepEqual(channelsOf(follows), [kept.name]);
  await stripe.deliver(cluster.nodes);
  assert.equal(await received(), 4 * 500 + 700 - 300 + 1100);
});

test('a suspension stops the plans in all partitions, and a deletion ends them', async () => {
  await cluster.admin('PUT', '/api/admin/users/otto/suspension', {});
  await vera.must('DELETE', '/api/me', { password: PASSWORD });
  await until('stopped plans', () => plans.otto.every((plan) => plan.cancel_at_period_end));
  await until('ended plans', () => plans.vera.every((plan) => plan.status === 'canceled'));

  await lost.must('DELETE', '/api/me', { password: PASSWORD, channels: true });
  await until("the channel's plans", () => plans.otto[1].status === 'canceled');
  assert.equal(plans.otto[0].status, 'active');

  const reuse = () => cluster.admin('POST', '/api/admin/users', { name: 'vera', reuse: true });
  await until('the name for another person', reuse);
  assert.deepEqual(await inPagesOfOne('&user=vera'), []);
});
