// The home screen and watch positions in a browser, on a public site with a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, playerState } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';
import { PageRecording } from '../relay/page_recording.mjs';
import { PHONE, Site } from './site.mjs';

let site, ann, club, school, first, second, lesson;
before(async () => (site = await Site.start()));
after(async () => {
  await lesson?.stop();
  await site?.stop();
});

const shelf = (page, name) => page.getByRole('region', { name, exact: true });
const link = (scope, name) => scope.getByRole('link', { name, exact: true });
const fits = (page) => page.evaluate(() => document.documentElement.scrollWidth <= innerWidth);

async function headings(page) {
  await shelf(page, 'New videos').waitFor();
  return (await page.locator('#main h2').allInnerTexts()).join(', ');
}

/** Resolves with the position, once the video plays. */
async function playing(page) {
  await page.waitForFunction(() => document.querySelector('.stage video')?.played.length > 0);
  const { time } = await playerState(page);
  await until('progress', async () => (await playerState(page)).time > time + 1);
  return time;
}

async function watch(page, id, seconds) {
  await page.goto(new URL(`/club/vod/${id}?t=${seconds}`, page.url()).href);
  await playing(page);
}

async function inspectTranslated(t, person, path, name, selector) {
  for (const options of [{ locale: 'de' }, { locale: 'ar', ...PHONE }]) {
    const viewport = { width: options.viewport?.width ?? 1440, height: person ? 1800 : 700 };
    const page = await site.open(t, person, path, { ...options, viewport });
    await page.locator(selector).first().waitFor();
    await inspect(page, `${name}-${options.locale}`);
    assert.ok(await fits(page));
    await page.close();
  }
}

test('an empty site says in one line that nobody is live', async (t) => {
  const page = await site.open(t, undefined, '/', PHONE);
  assert.ok((await page.locator('.nobody-live').boundingBox()).height < 32);
  await inspectTranslated(t, undefined, '/', 'home-empty', '.nobody-live');
});

test('a visitor gets public events and videos, and each video keeps its position', async (t) => {
  ann = await site.user('ann');
  club = await site.channel('club');
  school = await site.channel('school');
  await school.must('PUT', '/audience', { audience: 'invited', guests: ['ann'] });
  await school.must('POST', '', { title: 'Fractions', category: 'Maths' });
  const film = await site.film(200);
  [first, second] = [await club.add('Part 1', film), await club.add('Part 2', film)];
  await school.add('Homework', await site.film());
  const start = new Date(Date.now() + 86_400_000).toISOString().slice(0, 16);
  await club.must('POST', '/schedule', { title: 'Open day', start, zone: 'UTC' });
  await school.must('POST', '/schedule', { title: 'Exam', start, zone: 'UTC', weekly: true });

  const page = await site.open(t, undefined, '/');
  await watch(page, first, 100);
  await watch(page, second, 20);
  await page.locator('a.logo').click();
  assert.equal(await headings(page), 'Coming up, Continue watching, Channels, New videos');
  assert.doesNotMatch(await page.locator('#main').innerText(), /school|Exam|Homework/);
  await link(shelf(page, 'Continue watching'), 'Part 1').click();
  assert.ok((await playing(page)) >= 100);
});

test('a user continues on another device, and leaves nothing on a shared one', async (t) => {
  const scopes = ['session'];
  const { token } = await site.cluster.create('/api/admin/users/ann/tokens', { scopes });
  const shared = await site.open(t, { ...ann, token }, '/');
  await watch(shared, second, 20);
  await watch(shared, first, 100);
  await shared.use('Your menu');
  await shared.use('Log out');
  assert.equal(await headings(shared), 'Coming up, Channels, New videos');
  const stored = await shared.evaluate(() => JSON.stringify(localStorage));
  assert.ok(!stored.includes(first) && !stored.includes(second), stored);

  const phone = await site.open(t, ann, '/', { ...PHONE, node: site.nodes[1] });
  const unfinished = shelf(phone, 'Continue watching');
  await phone.use('Remove Part 2');
  await link(unfinished, 'Part 2').waitFor({ state: 'detached' });
  await phone.reload();
  await unfinished.waitFor();
  assert.deepEqual(await unfinished.locator('h3').allInnerTexts(), ['Part 1']);
  await link(unfinished, 'Part 1').click();
  assert.ok((await playing(phone)) >= 100);
});

test('an open home screen asks no node, and still shows a lesson that begins', async (t) => {
  const page = await site.open(t, ann, '/healthz');
  const serverOf = ({ origin }) => (origin === site.relay.http ? 'relay' : 'node');
  const recording = await PageRecording.start(page, 'school', serverOf);
  const asked = (server) => recording.requests.filter((r) => r.to === server).map((r) => r.what);
  const stepUntil = (what, check) =>
    until(what, () => recording.step(15).then(check), 60_000, 1000);
  const expectOnlyRelay = async () => {
    await recording.step(15);
    recording.requests = [];
    const forwarded = await site.relay.metric('weir_relay_forwarded_total');
    for (let i = 0; i < 8; i++) await recording.step(15);
    assert.deepEqual(
      asked('node').filter((what, i, all) => all.indexOf(what) < i),
      [],
    );
    assert.equal(await site.relay.metric('weir_relay_forwarded_total'), forwarded);
  };
  await page.goto(site.nodes[0].http);
  await link(shelf(page, 'Coming up'), 'Exam').waitFor();
  await link(shelf(page, 'New videos'), 'Homework').waitFor();
  await recording.pause();
  await stepUntil('the signal', () => asked('relay').some((what) => what.includes('/signal')));
  await expectOnlyRelay();

  const url = `${site.nodes[2].rtmp}/${school.key}`;
  lesson = publish(url, undefined, 'testsrc2=size=160x90:rate=15');
  await stepUntil('the lesson', () => link(shelf(page, 'Live for you'), 'Fractions').count());
  const order = 'Live for you, Coming up, Continue watching, Your channels, New videos';
  assert.equal(await headings(page), order);
  await expectOnlyRelay();
});

test('a guest refuses a channel for all devices, undoes that, and accepts it', async (t) => {
  const page = await site.open(t, ann, '/-/channels', PHONE);
  const invitations = shelf(page, 'Invitations');
  await invitations.locator('.live').waitFor();
  await inspect(page, 'invitations');
  assert.ok(await fits(page));
  await page.getByRole('button', { name: 'Refuse school' }).tap();
  await invitations.waitFor({ state: 'detached' });
  await shelf(page, 'Refused').waitFor();
  await inspect(page, 'refused-channel');
  const other = await site.open(t, ann, '/');
  await shelf(other, 'New videos').waitFor();
  assert.doesNotMatch(await other.locator('#app').textContent(), /school|Fractions|Exam|Homework/);
  await page.use('Undo: school');
  await page.use('Refuse everything from school');
  await page.use('Undo: Everything from school');
  await page.use('Accept school');
  await shelf(page, 'Your channels').locator('.live').waitFor();
});

test('a channel that release 0.5 has hidden in the browser becomes a refusal', async (t) => {
  const page = await site.open(t, ann, '/healthz');
  await page.evaluate(() => localStorage.setItem('weir.hidden_channels.ann', 'club'));
  await page.goto(site.nodes[0].http);
  await page.waitForFunction(() => localStorage.getItem('weir.hidden_channels.ann') === null);
  await page.goto(`${site.nodes[0].http}/-/channels`);
  await page.use('Undo: club');
  await shelf(page, 'Refused').waitFor({ state: 'detached' });
});

test('the lists of channels and of a category have the lesson too', async (t) => {
  await inspectTranslated(t, ann, '/', 'home', '.card .live');
  await inspectTranslated(t, ann, '/-/channels', 'channels', '.directory .live');
  await inspectTranslated(t, ann, '/category/Maths', 'category', '.card a[href="/school"]');
  await inspectTranslated(t, undefined, '/category/Maths', 'category-empty', '.nobody-live');
});

test('a finished video leads to its sequel, and new videos have pages', async (t) => {
  const { collection } = await club.must('POST', '/collections', { title: 'Parts' });
  await club.must('POST', `/collections/${collection}/videos`, { broadcasts: [first, second] });
  const page = await site.open(t, undefined, '/');
  await watch(page, first, 190);
  await page.route('**/api/videos?*', (route) =>
    route.continue({ url: route.request().url().replace('limit=12', 'limit=1') }),
  );
  await page.locator('a.logo').click();
  await page.use('Show more');
  await link(shelf(page, 'New videos'), 'Part 1').waitFor();
  const titles = await shelf(page, 'Continue watching').locator('h3').allInnerTexts();
  assert.deepEqual(titles, ['Part 2']);
  await page.use('Remove Part 2');
  await page.reload();
  assert.equal(await headings(page), 'Coming up, Channels, New videos');
});

test('a user removes a finished video from the history, clears it, and turns it off', async (t) => {
  const bob = await site.user('bob');
  const headers = { authorization: `Bearer ${bob.token}` };
  const saved = async () => (await site.nodes[0].fetch('/api/me/positions', { headers })).json();
  const gone = 'f'.repeat(16);
  const finish = async (id) => {
    const body = JSON.stringify({ channel: 'club', position_ms: 9000, duration_ms: 9000 });
    const request = { method: 'PUT', headers, body };
    assert.ok((await site.nodes[0].fetch(`/api/me/positions/${id}`, request)).ok);
  };
  for (const id of [first, second, gone]) await finish(id);
  await inspectTranslated(t, bob, '/-/account/history', 'history', '.list a');
  const page = await site.open(t, bob, '/-/account/history');
  const confirm = (name) => page.getByRole('dialog').getByRole('button', { name }).click();
  await page.getByText('This video is not available').waitFor();
  await page.use('Remove Part 1 from your history');
  await link(page, 'Part 1').waitFor({ state: 'detached' });
  assert.equal((await saved()).positions.length, 2);
  await page.use('Clear history');
  await confirm('Clear history');
  await page.getByText('Your history is empty.').waitFor();
  assert.deepEqual((await saved()).positions, []);

  await finish(first);
  await page.reload();
  await link(page, 'Part 1').waitFor();
  await page.getByRole('switch').click();
  await confirm('Clear and turn off');
  await page.getByText('Your history is empty.').waitFor();
  await watch(page, second, 20);
  await page.locator('a.logo').click();
  assert.doesNotMatch(await headings(page), /Continue watching/);
  assert.ok(!(await page.evaluate(() => JSON.stringify(localStorage))).includes(second));
  assert.deepEqual(await saved(), { positions: [], enabled: false, keep_days: 0 });
});
