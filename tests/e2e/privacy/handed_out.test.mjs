// What the web app hands out and asks on a private site: alerts, the embed code, and publishing.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { OPEN_SITE } from '../lib/members.mjs';
import { Relay } from '../lib/relay.mjs';
import { H264, makeFile, PICTURE, uploader } from '../uploads/upload.mjs';

const PUPIL = { name: 'pupil', password: 'correct horse' };
let cluster, node, relay, browser, mara, film;

before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 1);
  [node] = cluster.nodes;
  [browser, relay] = await Promise.all([launch(), Relay.start(cluster)]);
  mara = await uploader(cluster, 'mara');
  assert.ok((await node.fetch('/api/signup', { method: 'POST', body: JSON.stringify(PUPIL) })).ok);
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  film = await mara.send(await makeFile(cluster.dir, 'film.mp4', `${PICTURE} -t 4 ${H264}`));
  await mara.ended(film);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function read(path) {
  const response = await fetch(`${relay.http}/api/channels/mara${path}`);
  return { status: response.status, ...(await response.json()) };
}

test('publishing names the audience first, and can be cancelled', async (t) => {
  const page = await openAs(t, browser, node, mara.owner, '/-/go-live/mara/broadcasts');
  await page.getByLabel('Select the shown videos').check();
  await page.use('Publish');
  await page.getByText(/Who can watch then: users who are logged in/).waitFor();
  await page.use('Close');
  assert.equal((await mara.must('GET', `/broadcasts/${film}`)).draft, true);
});

test('a pupil logs in from a frame on another site, which gets no ticket', async (t) => {
  await mara.must('PUT', `/audience/${film}`, { audience: 'invited', guests: [PUPIL.name] });
  const html = `<script>got = []; onmessage = (e) => got.push(e.data)</script>
    <iframe src="${node.http}/embed/mara/${film}?muted" width="640" height="360"></iframe>`;
  const school = createServer((_, response) =>
    response.setHeader('content-type', 'text/html').end(html),
  ).listen(0, '127.0.0.2');
  t.after(() => school.close());
  await once(school, 'listening');
  const http = `http://127.0.0.2:${school.address().port}`;
  const page = await openAs(t, browser, { http }, undefined, '/');
  const popUpOf = async (act) => (await Promise.all([page.waitForEvent('popup'), act()]))[0];
  const frame = page.frameLocator('iframe');
  const popUp = await popUpOf(() => frame.getByRole('link', { name: 'Log in' }).click());
  await popUp.locator('[name=name]').fill(PUPIL.name);
  await popUp.locator('[name=password]').fill(PUPIL.password);
  await popUp.locator('form').evaluate((form) => form.requestSubmit());
  const video = frame.locator('video').first();
  const plays = () => until('the video', () => video.evaluate((v) => v.currentTime > 0));
  await plays();
  await page.reload();
  await plays();

  const url = `${node.http}/-/admit-player/mara/${film}`;
  const direct = await popUpOf(() => page.evaluate((to) => void window.open(to), url));
  await direct.getByText('Close this window').waitFor();
  await direct.evaluate(() => window.opener.postMessage('last', '*'));
  await until('the last message', () => page.evaluate(() => window.got.includes('last')));
  assert.deepEqual(await page.evaluate(() => window.got), ['last']);
});

test('the URL of the alerts works under any audience, through a relay', async (t) => {
  const studio = await openAs(t, browser, node, mara.owner, '/-/go-live/mara/alerts');
  const url = new URL(await studio.getByLabel('Link', { exact: true }).inputValue());
  await inspect(studio, 'alerts');
  await mara.must('PUT', '/audience/live', { audience: 'invited', guests: [] });
  await mara.must('DELETE', '/addresses');
  const path = `${url.pathname}${url.search}&seconds=600`;
  const overlay = await openAs(t, browser, relay, undefined, path);
  await until('the overlay', () => overlay.evaluate(() => localStorage['weir.alerts.mara']));
  await studio.use('Send a test alert');
  await overlay.getByText('This is a test alert').waitFor();
});

test('its key opens nothing else, and ends with a new key or owner', async (t) => {
  const keyOf = async (body) => (await mara.must('POST', '/alerts/address', body)).key;
  const ends = (key) => until('403', async () => (await read(`/alerts?key=${key}`)).status === 403);
  const key = await keyOf({});
  assert.equal(await keyOf({}), key);
  const chat = await Chat.open(node.ws, { room: 'mara', token: mara.owner.token });
  t.after(() => chat.close());
  const { offset } = await chat.must('send', { text: 'for the team' });
  await chat.must('delete', { offset });
  await cluster.admin('POST', '/api/admin/subs', { user: PUPIL.name, channel: 'mara', key: 'a' });
  const types = await until('the alert', async () => {
    const { events } = await read(`/alerts?key=${key}&from=${offset}`);
    return events.length > 0 && events.map((event) => event.type);
  });
  assert.deepEqual(types, ['notice']);
  assert.equal((await read(`/access?ticket=${key}`)).status, 403);
  await ends((await mara.must('POST', '/addresses', {})).ticket);

  const renewed = await keyOf({ renew: true });
  await ends(key);
  await until('the new key', async () => (await read(`/alerts?key=${renewed}`)).status === 200);
  await cluster.admin('POST', '/api/admin/channels/mara', { owner: PUPIL.name });
  await ends(renewed);
});

test('the overlay reads a public chat, and goes on when that is for subscribers', async (t) => {
  await cluster.admin('PUT', '/api/admin/audience', { private: false });
  const club = await uploader(cluster, 'club');
  const { key } = await club.must('POST', '/alerts/address', {});
  const overlay = await openAs(t, browser, relay, undefined, '/');
  let joins = 0;
  overlay.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => (joins += Number(payload.includes('"joined"')))),
  );
  await overlay.goto(`${relay.http}/-/alerts/club?key=${key}&seconds=0.1`);
  const shown = () => overlay.evaluate(() => localStorage['weir.alerts.club']);
  const showsSubscriber = async (user) => {
    const previous = await shown();
    await cluster.admin('POST', '/api/admin/subs', { user, channel: 'club', key: user });
    await until(`the alert of ${user}`, async () => (await shown()) !== previous);
  };
  await until('the chat', () => joins > 0);
  await showsSubscriber('mara');
  const polls = overlay.waitForResponse(/\/alerts\?key=/);
  await club.must('PUT', '/audience/live', { audience: 'subscribers' });
  await polls;
  await showsSubscriber(PUPIL.name);
  joins = 0;
  await club.must('PUT', '/audience/live', { audience: 'public' });
  await until('the chat again', () => joins > 0);
});
