// A visitor on a phone pays and watches: three nodes, a relay, and stand-ins for Stripe and mail.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, openPage, playerState } from '../lib/browser.mjs';
import { freePorts, until } from '../lib/cluster.mjs';
import { Mailbox } from '../lib/people.mjs';
import { openStripe } from '../accounts/stripe_site.mjs';
import { goLive } from '../studio/controls.mjs';
import { enter, PHONE, Site } from './site.mjs';

const WATCH = 'Watch for €10.00 a month';
const cleanups = [];
let site, stripe, mailbox, club, final;

before(async () => {
  const payments = await openStripe({ after: (cleanup) => cleanups.push(cleanup) });
  const [port] = await freePorts(1);
  stripe = payments.stripe;
  mailbox = await Mailbox.open(port);
  const mail = `mail.server = smtp://127.0.0.1:${port}\nmail.from = weir@example.org`;
  site = await Site.start(`${payments.config}\n${mail}`, { trusted: true });
  club = await site.channel('club');
  const id = await club.add('The final', await site.film(20), { audience: 'subscribers', tier: 2 });
  final = `/club/vod/${id}`;
});
after(async () => {
  await site?.stop();
  await mailbox?.close();
  for (const cleanup of cleanups) await cleanup();
});

const onPhone = (t, person, path) => site.open(t, person, path, { ...PHONE, node: site.relay });
const button = (page, name) => page.getByRole('button', { name, exact: true });
const link = (page, name) => page.locator('#main').getByRole('link', { name });
const plays = (page) => until('video', async () => (await playerState(page)).time > 0.5);
const sessionsOf = (user) =>
  Object.values(stripe.sessions).filter(({ own }) => own.form.client_reference_id === user);

async function pay(page) {
  await button(page, 'Pay').tap();
  await page.getByText('Thank you for your support').waitFor();
  await stripe.deliver(site.nodes, 1);
}

async function save(page) {
  const stored = page.waitForResponse((r) => r.request().method() === 'PUT' && r.ok());
  await button(page, 'Save').click();
  await stored;
  await page.locator('.save-bar:not(.changed) [aria-busy=false]').waitFor();
}

test('the paywall shows a title only after the owner has chosen so', async (t) => {
  const visitor = await onPhone(t, undefined, final);
  await button(visitor, WATCH).waitFor();
  assert.doesNotMatch(await visitor.content(), /The final|thumb\.jpg/);
  await inspect(visitor, 'paywall-plain');

  const studio = await site.open(t, club.owner, '/-/go-live/club/money');
  await studio.getByLabel('Name of tier 2').fill('Season <b>ticket');
  await studio.getByLabel('Description of tier 2').fill('Every match, in full');
  await save(studio);
  await inspect(studio, 'tiers');
  await openPage(studio, 'audience');
  await studio.getByLabel('Show titles and thumbnails').check();
  await save(studio);
});

test('the library and a collection show locked cards', async (t) => {
  const texts = { title: 'Cup', description: 'We won' };
  const { collection } = await club.must('POST', '/collections', texts);
  const broadcasts = [final.split('/').at(-1)];
  await club.must('POST', `/collections/${collection}/videos`, { broadcasts });
  await site.cluster.settled();
  const path = `/club/collection/${collection}`;
  const preview = await (await site.relay.get(path)).text();
  assert.match(preview, /og:title" content="Cup/);
  assert.doesNotMatch(preview, /We won/);
  for (const [name, url] of Object.entries({ library: '/club/videos', collection: path })) {
    const page = await onPhone(t, undefined, url);
    const card = page.locator('.card', { hasText: 'The final' });
    await card.getByText('Season <b>ticket').scrollIntoViewIfNeeded();
    await until('its thumbnail', () => card.locator('img').evaluate((img) => img.naturalWidth));
    await inspect(page, `locked-${name}`);
    await card.getByRole('link').tap();
    await button(page, WATCH).waitFor();
  }
});

test('a visitor finds a video, signs up, pays and watches it', async (t) => {
  const page = await onPhone(t, undefined, '/club/videos');
  await link(page, 'The final').first().tap();
  await page.getByText('It needs the subscription “Season <b>ticket”').waitFor();
  await page.waitForFunction(() => globalThis.document.querySelector('.paywall img')?.naturalWidth);
  await inspect(page, 'paywall');
  await button(page, WATCH).tap();

  await page.getByRole('heading', { name: 'Create an account' }).waitFor();
  await page.locator('[name=email]').fill('vera@example.org');
  await enter(page, 'vera');
  await page.getByRole('heading', { name: 'club, Season' }).waitFor(); // at Stripe
  const [session] = sessionsOf('vera');
  assert.equal(session.own.form.cancel_url, site.relay.http + final);
  assert.equal(session.success_url, `${site.relay.http}${final}?thanks`);
  await button(page, 'Pay').tap();
  await page.getByText('Your payment is being confirmed').waitFor();
  await page.reload();
  await page.getByText('Your payment is being confirmed').waitFor();
  assert.equal(await button(page, WATCH).count(), 0);
  await stripe.deliver(site.nodes, 1);
  await plays(page);
  assert.equal(page.url(), site.relay.http + final);

  const code = await mailbox.code('vera@example.org', 'verify');
  await page.goto(`${site.relay.http}/-/verify?code=${code}`);
  await link(page, 'Back to the video').tap();
  await plays(page);
  assert.equal(sessionsOf('vera').length, 1);
});

async function buyWithLogIn(page, name) {
  await button(page, WATCH).tap();
  await link(page, 'I have an account').tap();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  await enter(page, name);
}

test('a log-in buys nothing for a subscriber, and goes on to pay for another user', async (t) => {
  const known = await onPhone(t, undefined, final);
  await buyWithLogIn(known, 'vera');
  await plays(known);
  assert.equal(sessionsOf('vera').length, 1);

  await site.user('otto');
  const page = await onPhone(t, undefined, `${final}?t=5`);
  await buyWithLogIn(page, 'otto');
  await pay(page);
  await plays(page);
  assert.equal(page.url(), `${site.relay.http}${final}?t=5`);

  await button(page, 'Subscribed').tap();
  await button(page, 'As a gift').tap();
  await button(page, 'Pay €10.00').waitFor();
  await page.getByText('Not included: This video').waitFor();
  await inspect(page, 'gift');
});

test('the chat sells the lowest tier, and the paywall then changes that plan', async (t) => {
  const owner = await site.open(t, club.owner, '/dock/club');
  await owner.locator('.chat.loaded textarea').fill('/subscribers ');
  await owner.keyboard.press('Enter');
  const page = await onPhone(t, undefined, '/club/chat');
  await button(page, 'Subscribe to chat').waitFor();
  for (const name of ['Follow', 'Subscribe', 'Tip']) {
    const size = await button(page, name).evaluate((e) => globalThis.getComputedStyle(e).fontSize);
    assert.ok(parseFloat(size) > 12, name);
  }
  await inspect(page, 'chat-offer');
  await button(page, 'Subscribe to chat').tap();
  await enter(page, 'lena');
  await button(page, 'Pay €5.00 a month').tap();
  await pay(page);
  await button(page, 'Subscribed').waitFor();
  await button(page, 'Subscribe to chat').waitFor({ state: 'detached' });

  await page.goto(site.relay.http + final);
  await button(page, 'Upgrade for €10.00 a month').tap();
  await plays(page);
  await stripe.deliver(site.nodes, 1);
  assert.equal(sessionsOf('lena').length, 1);
  await owner.getByText(/lena subscribes at tier 2.* · Season <b>ticket/).waitFor();
  await page.goto(`${site.relay.http}/-/account/subscriptions`);
  await page.getByText('Season <b>ticket, 1 month').waitFor();
});

test('one purchase admits to a channel and to its stream of a higher tier', async (t) => {
  const studio = await site.open(t, club.owner, '/-/go-live/club/audience');
  await studio.getByLabel('Who may watch').selectOption('subscribers');
  await studio.getByLabel('Limit live streams to').selectOption('subscribers');
  await studio.getByLabel('Lowest tier').nth(1).selectOption({ label: 'Season <b>ticket' });
  await save(studio);
  const early = await onPhone(t, undefined, '/club');
  await button(early, 'Watch for €5.00 a month').waitFor(); // nothing is live yet
  await early.close();
  await openPage(studio, 'studio');
  await goLive(studio);
  await studio.locator('.studio').getByText('open to subscribers of “Season <b>ticket”').waitFor();
  await inspect(studio, 'studio-sentence');

  const page = await onPhone(t, await site.user('finn'), '/club');
  await page.locator('.paywall .live').waitFor();
  await link(page, 'The final').waitFor();
  await button(page, WATCH).tap();
  await pay(page);
  await plays(page);
});
