// The page as each kind of user needs it, at one address for three nodes. A node is killed on the way.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { after, before, test } from 'node:test';
import { clickTool, launch, openPage, playerState, WAIT_LIMIT_MS } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { startFirefox } from '../lib/firefox.mjs';
import { CHANNELS, logInAs, populate } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';

const PASSWORD = 'correct horse battery';
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
let cluster, site, browser, front;

before(async () => {
  cluster = await Cluster.start(
    ['accounts.signup = open', 'limits.request_ms_per_address = 0', 'media.rung_height = 0'].join(
      '\n',
    ),
  );
  front = cluster.site;
  [site, browser] = await Promise.all([populate(cluster), launch()]);
});
after(async () => {
  await site?.stop();
  await browser?.close();
  await cluster?.stop();
});

/** A browser window. Errors of its scripts fail the test. */
async function open(t, { person, ...options } = {}) {
  const context = await browser.newContext({
    viewport: { width: 1300, height: 850 },
    locale: 'en-GB',
    ...options,
  });
  if (person) await logInAs(context, person, { http: front });
  const page = await context.newPage();
  const errors = [];
  page.on('pageerror', (e) => errors.push(e.message));
  t.after(async () => {
    await context.close();
    assert.deepEqual(errors, []);
  });
  return page;
}

async function signUp(page, name) {
  // The log-in screen has the same fields, and stays until this one is loaded.
  await page.getByRole('heading', { name: 'Create an account' }).waitFor();
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(PASSWORD);
  await page.getByRole('button', { name: 'Sign up' }).click();
  const problem = page.locator('.quay [role=alert]');
  await problem.or(page.getByRole('searchbox')).waitFor();
  assert.deepEqual(await problem.allTextContents(), []);
}

const frames = async (page) => (await playerState(page)).frames;

test('a streamer signs up, goes live, changes the title and appoints a moderator, who bans somebody', async (t) => {
  const page = await open(t);
  await page.goto(`${front}/-/signup`);
  await signUp(page, 'rita');
  await page.getByRole('button', { name: 'Create your channel' }).click();
  await page.getByText('Waiting for your stream').waitFor();
  await page.getByText('You have no stream key yet').waitFor();
  await page.getByRole('button', { name: 'Create a stream key' }).click();
  const key = await page.getByLabel('Stream key', { exact: true }).inputValue();
  const encoder = publish(`${cluster.nodes[1].rtmp}/${key}`);
  t.after(async () => {
    // a broadcast that ends later would move the home page of another test
    await cluster.admin('POST', '/api/admin/channels/rita/end', {}).finally(() => encoder.stop());
    for (const node of cluster.nodes)
      await until(
        'the end',
        async () => !(await node.json('/api/streams?channel=rita')).streams.length,
      );
  });
  await page.getByText('You are live').waitFor();
  await page.getByRole('button', { name: 'Title and category' }).click();
  await page.getByLabel('Title', { exact: true }).fill('Rivers <b>& boats</b>');
  await page.getByLabel('Tags').fill('Calm, #rivers');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await openPage(page, 'moderators');
  await page.getByLabel('Name').fill('Guest0');
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByRole('button', { name: 'Add' }).click();
  await page.getByText('Moderator ·').waitFor();

  const moderator = await open(t, { person: site.people.guest0 });
  await moderator.goto(`${front}/-/moderate/rita`);
  const viewer = await open(t, { person: site.people.guest1 });
  await viewer.goto(`${front}/rita`);
  await viewer.getByRole('heading', { name: 'Rivers <b>& boats</b>' }).waitFor();
  await viewer.getByLabel('Message', { exact: true }).fill('buy boats');
  await viewer.keyboard.press('Enter');
  await clickTool(moderator.locator('.message', { hasText: 'buy boats' }), 'Ban');
  await viewer.getByText('guest1 was banned').waitFor();
  await moderator.getByRole('button', { name: 'Undo: guest1 was banned' }).click();
  await viewer.getByText('guest1 may write again').waitFor();
});

test('an operator sees the nodes, handles a report and gives a role', async (t) => {
  await cluster.admin('PUT', '/api/admin/users/layla/role', { role: 'operator' });
  const reader = await open(t, { person: site.people.guest2 });
  await reader.goto(`${front}/mara`);
  await clickTool(reader.locator('.message', { hasText: 'こんばんは' }), 'Report');
  await reader.getByText('Reported to the staff').waitFor();
  const page = await open(t, { person: site.owners.layla });
  await page.goto(`${front}/-/admin`);
  await openPage(page, 'nodes');
  for (const { name } of cluster.nodes) await page.getByRole('heading', { name }).waitFor();
  await page.getByText('There is no backup').waitFor();
  await cluster.admin('PUT', '/internal/backups/00000000000000b1', {
    target: '/mnt/far',
    complete_age_ms: 3 * 3_600_000,
    copied: {},
  });
  await page.getByText('Newest backup: 3 hours ago').waitFor();
  await openPage(page, 'reports');
  await page.getByText('こんばんは').waitFor();
  await page.getByRole('button', { name: 'Done' }).click();
  await page.getByText('No open reports').waitFor();
  await openPage(page, 'users');
  await page.getByLabel('Find a user').fill('guest3');
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByLabel('Role of guest3').selectOption('staff');
  await until('the role', async () =>
    (await cluster.admin('GET', '/api/admin/roles')).roles.some(
      (r) => r.user === 'guest3' && r.role === 'staff',
    ),
  );
});

const SCREENS = [
  '/',
  '/mara',
  '/guest0',
  '/category/Pottery',
  '/-/search?q=mara',
  '/-/channels',
  '/-/login',
  '/-/signup',
  '/-/reset',
  '/-/account',
  '/-/account/security',
  '/-/account/notifications',
  '/-/account/tokens',
  '/-/go-live',
  '/-/go-live/mara/settings',
  '/-/moderate/mara',
  '/-/admin',
  '/-/admin/users',
  '/embed/mara',
  '/dock/mara',
  '/a/b/c',
];

/** What moved visibly without being asked to. */
const watchShifts = () => {
  window.moved = [];
  const name = ({ node, previousRect: from, currentRect: to }) =>
    `${node?.localName ?? node?.nodeName}.${node?.className ?? ''} ${from.x},${from.y} to ${to.x},${to.y}`;
  new PerformanceObserver((list) =>
    list
      .getEntries()
      .filter((e) => e.value > 0.0005)
      .forEach((e) => {
        window.moved.push(...e.sources.map(name));
      }),
  ).observe({ type: 'layout-shift', buffered: true });
};

/** Nothing may move on these screens. */
const STEADY = ['/', '/mara'];

/** The answer to /api/me arrives after the screen has been drawn. */
async function showBeforeLogIn(page, path) {
  const drawn = () =>
    page.evaluate(
      () =>
        new Promise((done) => {
          requestAnimationFrame(() => requestAnimationFrame(done));
        }),
    );
  let release;
  const released = new Promise((done) => {
    release = done;
  });
  await page.route('**/api/me', (route) => released.then(() => route.fallback()));
  await page.goto(front + path);
  await page.locator('#main :is(h1, h2)').first().waitFor({ state: 'attached' });
  await drawn();
  const answered = page.waitForResponse('**/api/me');
  release();
  await (await answered).finished();
  await drawn();
  await page.unroute('**/api/me');
}

for (const [name, options] of Object.entries({
  'on a desktop, dark': { colorScheme: 'dark' },
  'on a phone, light, in Arabic': {
    colorScheme: 'light',
    locale: 'ar',
    viewport: { width: 390, height: 844 },
    hasTouch: true,
    isMobile: true,
  },
})) {
  test(`every screen is accessible and fits: ${name}`, async (t) => {
    const page = await open(t, { person: site.owners.layla, ...options });
    await page.addInitScript(watchShifts);
    for (const path of SCREENS) {
      if (STEADY.includes(path)) await showBeforeLogIn(page, path);
      else await page.goto(front + path);
      await page.locator('#main :is(h1, h2)').first().waitFor({ state: 'attached' });
      await until(`${path} is complete`, () =>
        page.evaluate(() => document.querySelector('[aria-busy=true]') === null),
      );
      await page.evaluate(axe);
      const found = await page.evaluate(async () => ({
        violations: (
          await globalThis.axe.run(document, { resultTypes: ['violations'] })
        ).violations.map((v) => `${v.id}: ${v.nodes[0].html}`),
        isWide: document.documentElement.scrollWidth > innerWidth + 1,
        dir: getComputedStyle(document.body).direction,
        moved: window.moved,
      }));
      assert.deepEqual(
        { path, ...found },
        {
          path,
          violations: [],
          isWide: false,
          dir: options.locale === 'ar' ? 'rtl' : 'ltr',
          moved: STEADY.includes(path) ? [] : found.moved,
        },
      );
    }
  });
}

test('Firefox: home, a channel, its picture and its chat', async (t) => {
  const firefox = await startFirefox();
  t.after(() => firefox.close());
  const page = await firefox.newPage();
  page.setDefaultTimeout(WAIT_LIMIT_MS);
  await page.goto(front);
  await page.waitForSelector('a[href="/layla"]');
  await page.$eval('a[href="/layla"]', (link) => link.click());
  await until('the picture', () =>
    page.evaluate(() => document.querySelector('video')?.currentTime > 1),
  );
  await page.waitForSelector('.chat-status.joined');
});

// It is the last test: while leaders move back to the node, a sign-up may get no certain answer.
test('a viewer finds a channel, watches, signs up, follows and chats while a node is killed', async (t) => {
  const page = await open(t);
  await page.goto(front);
  await page.getByRole('searchbox').fill('lant');
  await page.getByRole('link', { name: 'Lantern Tides category' }).click();
  await page.getByRole('heading', { name: 'Lantern Tides' }).waitFor();
  await page.getByRole('link', { name: CHANNELS[0].title }).click();
  await until('the picture', () => frames(page));
  await page.getByRole('button', { name: 'Follow' }).click(); // needs a log-in, which leads back
  await page.getByRole('link', { name: 'Create an account' }).click();
  const issued = page.waitForResponse((r) => r.url().endsWith('/api/me/pass') && r.ok());
  await signUp(page, 'vera');
  await page.waitForURL('**/mara');
  await page.getByRole('button', { name: 'Following' }).waitFor();
  await issued; // the log-in at other nodes
  for (const node of cluster.nodes)
    await until('the follower', async () => (await node.json('/api/channels/mara')).followers);
  const victim = cluster.nodes[2];
  await victim.kill();
  await page.getByLabel('Message', { exact: true }).fill('still here');
  await page.keyboard.press('Enter');
  await page.locator('.message', { hasText: 'still here' }).waitFor();
  const seen = await frames(page);
  await until('the picture goes on', async () => (await frames(page)) > seen + 20);
  await page.reload();
  await page.getByRole('button', { name: 'Following' }).waitFor();
  victim.start();
  await cluster.settled();
});
