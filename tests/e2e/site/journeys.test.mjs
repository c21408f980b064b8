// Two sites from their first minute, each on three nodes and a relay. After the start, people use
// only the page and an encoder. A node is killed during each broadcast.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import {
  chatLoaded,
  launch,
  openAs,
  openPage,
  playerState,
  WAIT_LIMIT_MS,
} from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { picture } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';
import { openStripe } from '../accounts/stripe_site.mjs';

const PASSWORD = 'nine yellow ferries';
const SCHOOL = 'Harbour School';
const LESSON = 'Fractions, part one';
const SHOW = 'Backstage evening';
const PICTURE = 'testsrc2=size=320x180:rate=15';

let browser;
before(async () => (browser = await launch()));
after(() => browser?.close());

/** All that needs a shell. One address leads to all nodes. */
async function install(t, config = '') {
  const lines = [UNCHECKED, 'media.ladder = none', 'limits.request_ms_per_address = 0', config];
  const prepare = (node) => appendFileSync(node.config, `site.url = ${node.cluster.site}\n`);
  const cluster = await Cluster.start(lines.join('\n'), undefined, 3, { prepare });
  t.after(() => cluster.stop());
  const relay = await Relay.start(cluster, { https: true });
  const { setup_code: setupCode } = await cluster.admin('GET', '/api/admin/setup');
  return { cluster, relay, setupCode, front: { http: cluster.site } };
}

const visit = (t, place, path = '/', options) =>
  openAs(t, browser, place, undefined, path, options);
const button = (scope, name) => scope.getByRole('button', { name, exact: true });
const follow = (page, name) => page.getByRole('link', { name }).first().click();

async function chooseInMenu(page, name) {
  await page.use('Your menu');
  await page.locator('.menu').getByRole('link', { name }).click();
}

/** Saves the page of this field, and waits for the node's consent. */
async function save(field) {
  const stored = field.page().waitForResponse((r) => r.request().method() !== 'GET' && r.ok());
  await button(field.page(), 'Save').click();
  await stored;
  await field.page().locator('button[aria-busy=true]').waitFor({ state: 'detached' });
}

async function enterAccount(page, name) {
  await page.locator('[name=name]').fill(name);
  await page.getByLabel('Password').fill(PASSWORD);
}

async function signUp(page, name) {
  await follow(page, 'Create an account');
  await page.getByRole('heading', { name: 'Create an account' }).waitFor();
  await enterAccount(page, name);
  await page.use('Sign up');
  await button(page, 'Your menu').waitFor();
}

async function becomeOperator(t, site, name, purpose) {
  const page = await visit(t, site.front);
  await page.locator('a[href="/-/setup"]').click();
  await page.getByLabel('Setup code').fill(site.setupCode);
  await page.getByRole('radio', { name: purpose }).check();
  await enterAccount(page, name);
  await page.use('Sign up');
  await page.getByRole('heading', { name: 'First steps' }).waitFor();
  return page;
}

/** Copies server and key into an encoder. Returns a node that does not receive the stream. */
async function goLive(t, page, cluster) {
  const server = await page.getByLabel('Server', { exact: true }).inputValue();
  const key = await page.getByLabel('Stream key', { exact: true }).inputValue();
  const encoder = publish(`${server}/${key}`, undefined, PICTURE);
  t.after(() => encoder.stop());
  await page.getByText('You are live').waitFor();
  return cluster.nodes.find((node) => new URL(node.rtmp).port !== new URL(server).port);
}

/** A new player counts from zero again. */
async function playsOn(page) {
  let least = Infinity;
  await until(
    'more pictures',
    async () => {
      const { frames } = await playerState(page);
      least = Math.min(least, frames);
      return frames > least + 30;
    },
    WAIT_LIMIT_MS,
  );
}

async function say(writer, reader, text) {
  await chatLoaded(writer);
  await writer.getByLabel('Message', { exact: true }).fill(text);
  await writer.keyboard.press('Enter');
  await reader.locator('.message', { hasText: text }).waitFor();
}

async function brandSchool(page) {
  await follow(page, 'Give the site a name and a look');
  const name = page.getByLabel('Name of the site');
  await name.fill(SCHOOL);
  await page.getByLabel('Colour', { exact: true }).fill('#7a3cc4');
  await save(name);
  const logo = { name: 'logo.png', mimeType: 'image/png', buffer: picture(1) };
  await page.getByLabel('Choose an image').first().setInputFiles(logo);
  await save(name);
  await page.locator('.logo img[src*="/api/site/logo"]').waitFor();
  await follow(page, 'Next step');
  for (const title of ['Terms', 'Privacy']) {
    const text = page.getByRole('textbox', { name: title });
    await text.fill(`## ${title} of the school\n\nLessons stay **in the class**.`);
    await save(text);
  }
}

/** The browser's zone is UTC. Returns the event's address. */
async function scheduleLesson(page) {
  await chooseInMenu(page, 'Studio');
  await openPage(page, 'schedule');
  await page.use('Add an event');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Title').fill(LESSON);
  const start = new Date(Date.now() + 20 * 60_000).toISOString().slice(0, 16);
  await dialog.getByLabel('Start').fill(start);
  await dialog.getByLabel('Time zone').selectOption('UTC');
  await button(dialog, 'Save').click();
  return page.getByRole('link', { name: LESSON }).getAttribute('href');
}

async function joinSchool(t, site, invitation) {
  const page = await visit(t, site.front, invitation.slice(site.front.http.length));
  await page.getByLabel('I have read and accept').check();
  await enterAccount(page, 'teo');
  await page.use('Sign up');
  await button(page, 'Your menu').waitFor();
  return page;
}

test('a school sets up a private, branded site, and gives a scheduled lesson', async (t) => {
  const site = await install(t);
  const teacher = await becomeOperator(t, site, 'ada', 'School or club');
  await brandSchool(teacher);
  await openPage(teacher, 'invitations');
  await teacher.use('Invite somebody');
  const invitation = await teacher.getByLabel('Link for one person', { exact: true }).inputValue();
  const lesson = await scheduleLesson(teacher);

  const stranger = await visit(t, site.relay, lesson);
  await stranger.getByRole('heading', { name: 'This channel is not public' }).waitFor();
  await stranger.getByRole('link', { name: `${SCHOOL}: ` }).click();
  await stranger.getByText('Log in to see its channels.').waitFor();
  await follow(stranger, 'Terms');
  await stranger.getByRole('heading', { name: 'Terms of the school' }).waitFor();
  await stranger.close();

  const pupil = await joinSchool(t, site, invitation);
  await follow(pupil, 'Channels');
  await pupil.locator('#main a[href="/ada"]').first().click();
  await follow(pupil, LESSON);
  await pupil.getByRole('timer').waitFor();
  await pupil.use('Remind me');
  await pupil.getByRole('button', { name: 'Remind me', pressed: true }).waitFor();

  await openPage(teacher, 'studio');
  await teacher.use('Create a stream key');
  const victim = await goLive(t, teacher, site.cluster);
  await playsOn(pupil); // the countdown gives way to the lesson
  await victim.kill();
  await say(pupil, teacher, 'Is a half more than a third?');
  await playsOn(pupil);
  await pupil.reload();
  await playsOn(pupil);
  assert.match(await pupil.title(), new RegExp(SCHOOL));
});

async function openChannel(t, site, name) {
  const page = await visit(t, site.front, '/-/login');
  await signUp(page, name);
  await chooseInMenu(page, 'Studio');
  await page.use('Create your channel');
  await page.getByText('You have no stream key yet').waitFor();
  await page.use('Create a stream key');
  await page.getByLabel('Stream key', { exact: true }).waitFor();
  await page.getByLabel('Title').fill(SHOW);
  await save(page.getByLabel('Title'));
  return page;
}

async function trustRelay(page) {
  await openPage(page, 'relays');
  await page.use('Trust the relay');
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Reason').fill('Our own machine');
  await button(dialog, 'Trust the relay').click();
  await page.getByText('Trusted: it carries protected channels.').waitFor();
}

/** Returns a function that tells whether the relay has sent video to the page. */
function watchRelay(page, relay) {
  let hasSent = false;
  const isVideo = (url) => url.replace(/^ws/, 'http').startsWith(`${relay.http}/hls/`);
  page.on('response', (r) => (hasSent ||= r.ok() && isVideo(r.url())));
  page.on('websocket', (s) => s.once('framereceived', () => (hasSent ||= isVideo(s.url()))));
  return () => hasSent;
}

async function subscribe(page, stripe, cluster) {
  await page.use('Watch for €5.00 a month');
  await button(page, 'Pay').click();
  await page.waitForURL((url) => url.origin !== stripe.url);
  await stripe.deliver(cluster.nodes, 1);
}

test('a streamer gives a broadcast for subscribers', async (t) => {
  const { stripe, config } = await openStripe(t);
  const site = await install(t, config);
  const operator = await becomeOperator(t, site, 'ada', 'Community');
  await trustRelay(operator);
  await operator.close();

  const streamer = await openChannel(t, site, 'mara');
  await openPage(streamer, 'audience');
  const audience = streamer.getByLabel('Limit live streams to');
  await audience.selectOption('subscribers');
  await save(audience);
  await openPage(streamer, 'studio');
  const victim = await goLive(t, streamer, site.cluster);

  const fan = await visit(t, site.front, '/mara', { viewport: { width: 390, height: 844 } });
  await fan.getByText('Live streams are for subscribers').waitFor();
  assert.ok(!(await fan.content()).includes(SHOW));
  await fan.locator('#main').getByRole('link', { name: 'Log in' }).click();
  await signUp(fan, 'vera');
  const isRelayed = watchRelay(fan, site.relay);
  await subscribe(fan, stripe, site.cluster);
  await until('video from the relay', isRelayed);
  await playsOn(fan);
  await victim.kill();
  await say(fan, streamer, 'Worth every cent');
  await playsOn(fan);

  await openPage(streamer, 'supporters');
  await streamer.getByRole('region', { name: 'Subscribers' }).getByText('vera').waitFor();
});
