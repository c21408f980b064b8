// Who may watch, in a browser, on three nodes and a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs, playerState, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, knownEverywhere } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const PHONE = { viewport: { width: 390, height: 800 } };
let cluster, relay, browser, encoder, owner, pupil;

before(async () => {
  cluster = await Cluster.start('media.ladder = none', undefined, 3, { direct: 'nodes and relay' });
  browser = await launch();
  relay = await Relay.start(cluster);
  owner = await account(cluster, 'mara');
  pupil = await account(cluster, 'teo');
  await cluster.admin('POST', '/api/admin/channels', { name: 'mara', owner: 'mara' });
  await knownEverywhere(cluster, 'mara');
  const { stream_key: key } = await cluster.admin('POST', '/api/admin/channels/mara/key');
  encoder = publish(`${cluster.nodes[0].rtmp}/${key}`, undefined, 'testsrc2=size=320x180:rate=15');
  await until('the stream', () => liveReady(cluster.nodes[0], 'mara'));
});
after(async () => {
  await browser?.close();
  await encoder?.stop();
  await cluster?.stop();
});

async function playsOn(page) {
  const { frames } = await playerState(page);
  await until('more pictures', async () => (await playerState(page)).frames > frames + 45);
}

async function choose(choice) {
  assert.equal((await owner.api('PUT', '/api/channels/mara/audience', choice)).status, 200);
}

const refusal = (page) => page.getByRole('heading', { name: 'This channel is not public' });

test('a password locks a viewer out, lets them in, and is remembered', async (t) => {
  const page = await openAs(t, browser, relay, undefined, '/mara', PHONE);
  await playsOn(page);
  const studio = await openAs(t, browser, cluster.nodes[0], owner, '/-/go-live/mara/audience');
  const choice = studio.getByLabel('Who may watch');
  await choice.selectOption('password');
  await studio.getByLabel('Password of the channel').fill('open sesame');
  await studio.use('Save');
  await refusal(page).waitFor();
  await inspect(studio, 'audience-settings');
  await studio.close();
  await inspect(page, 'audience-password');

  await page.getByLabel('Password of the channel').fill('open barley');
  await page.use('Watch');
  await page.getByText('This is not the right password.').waitFor();
  await page.getByLabel('Password of the channel').fill('open sesame');
  await page.use('Watch');
  await playsOn(page);
  await chatLoaded(page);
  await page.reload();
  await playsOn(page);
});

test('a signed address plays in the embedded player until the owner ends it', async (t) => {
  await choose({ audience: 'invited' });
  const { ticket } = await (await owner.api('POST', '/api/channels/mara/addresses', {})).json();
  const page = await openAs(
    t,
    browser,
    cluster.nodes[1],
    undefined,
    `/embed/mara?ticket=${ticket}`,
  );
  await playsOn(page);
  await until('instant mode', () => cluster.nodes[1].metric('weir_edge_instant_viewers'));
  await owner.api('DELETE', '/api/channels/mara/addresses');
  await refusal(page).waitFor();
});

test('the alerts go on after a private test, with and without a signed address', async (t) => {
  await choose({ audience: 'public' });
  const chooseLive = async (audience) => {
    const path = '/api/channels/mara/audience/live';
    assert.equal((await owner.api('PUT', path, { audience, running: true })).status, 200);
  };
  await chooseLive('invited');
  const { ticket } = await (await owner.api('POST', '/api/channels/mara/addresses', {})).json();
  const open = (query) =>
    openAs(t, browser, cluster.nodes[0], undefined, `/-/alerts/mara?seconds=600${query}`);
  const hasJoined = (page) =>
    page.waitForFunction(() => localStorage.getItem('weir.alerts.mara') !== null);
  const pages = [await open(''), await open(`&ticket=${ticket}`)];
  await hasJoined(pages[1]);
  await chooseLive('public');
  await hasJoined(pages[0]);
  assert.equal((await pupil.api('PUT', '/api/channels/mara/follow')).status, 200);
  for (const page of pages) await page.locator('.alert', { hasText: 'teo' }).waitFor();
});

test('a private site asks a visitor to log in, and lists its channels for a user', async (t) => {
  await choose({ audience: 'public' });
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  t.after(() => cluster.admin('PUT', '/api/admin/audience', { private: false }));
  const visitor = await openAs(t, browser, cluster.nodes[0], undefined, '/');
  await visitor.getByText('Log in to see its channels.').waitFor();
  const page = await openAs(t, browser, cluster.nodes[0], pupil, '/');
  await page.locator('a[href="/mara"]').first().click();
  await playsOn(page);
});

test("a private site's refusal does not replace that of a channel", async (t) => {
  await choose({ audience: 'password', password: 'open sesame' });
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  t.after(() => cluster.admin('PUT', '/api/admin/audience', { private: false }));
  const visitor = await openAs(t, browser, cluster.nodes[0], undefined, '/mara');
  const field = visitor.getByLabel('Password of the channel');
  await field.pressSequentially('open sesame', { delay: 200 });
  await field.press('Enter');
  await visitor.getByText(/log in first/i).waitFor();
  assert.equal(await field.inputValue(), 'open sesame');
});

test('a subscriber watches through the death of the node, until a refund', async (t) => {
  await choose({ audience: 'subscribers' });
  const page = await openAs(t, browser, cluster.nodes[2], pupil, '/mara');
  await page.getByText('It needs the subscription “Tier 1” or a higher one.').waitFor();
  await cluster.admin('POST', '/api/admin/subs', { user: 'teo', channel: 'mara', key: 'month' });
  await playsOn(page);
  await chatLoaded(page);
  await cluster.nodes[2].kill();
  await playsOn(page);
  const refund = { channel: 'mara', of: 'month', key: 'back' };
  await until('the refund', () => cluster.admin('POST', '/api/admin/subs/refund', refund));
  const began = Date.now();
  await refusal(page).waitFor();
  t.diagnostic(`the player was gone ${Date.now() - began} ms after the refund`);
});

/** The page asks for a live broadcast both by its id and as the channel's stream. */
async function refusingTimelineFirst(page, node, protect) {
  const json = await node.json('/api/streams?channel=mara');
  const headers = { 'access-control-allow-origin': '*' };
  await page.route(/\/api\/streams\?/, (route) => route.fulfill({ json, headers }));
  const isRefusal = (answer) => answer.url().endsWith('/timeline') && answer.status() === 403;
  await Promise.all([page.waitForResponse(isRefusal), protect()]);
  await page.waitForResponse(isRefusal);
  await page.unrouteAll({ behavior: 'wait' });
}

test('a streamer tests privately, and then shares the recording with a password', async (t) => {
  const [node] = cluster.nodes;
  await choose({ audience: 'public' });
  const page = await openAs(t, browser, node, undefined, '/mara');
  await playsOn(page);
  const studio = await openAs(t, browser, node, owner, '/-/go-live/mara/audience');
  const live = studio.getByLabel('Limit live streams to');
  const save = (field) => pressOn(field.locator('xpath=ancestor::form').getByRole('button').last());
  await live.selectOption('team');
  await refusingTimelineFirst(page, node, () => studio.use('Save'));
  await page.getByText('Broadcasts are not public at the moment').waitFor();
  await inspect(page, 'audience-live');
  await playsOn(await openAs(t, browser, node, owner, '/mara'));

  await live.selectOption('public');
  await studio.use('Save');
  await studio.getByText('The new audience could watch it from its start.').waitFor();
  await encoder.stop();
  await studio.goto(`${node.http}/-/go-live/mara/broadcasts`);
  await studio.getByRole('link', { name: 'Edit', exact: true }).click();
  await studio.getByRole('button', { name: 'Audience' }).click();
  const choice = studio.getByRole('dialog').getByLabel('Who may watch');
  await choice.selectOption('password');
  await studio.getByLabel('Password of the broadcast').fill('for the class');
  await inspect(studio, 'audience-recording');
  await save(choice);
  await studio.use('Confirm');
  await studio.getByText('People with the password').and(studio.locator('p')).waitFor();

  await page.goto(node.http + (await studio.locator('a[href*="/vod/"]').getAttribute('href')));
  await page.getByLabel('Password of the broadcast').fill('for the class');
  await page.use('Watch');
  await playsOn(page);
});

async function chooseForRecording(audience) {
  const list = await (await owner.api('GET', '/api/channels/mara/broadcasts?personal=1')).json();
  const [{ broadcast }] = list.broadcasts;
  const answer = await owner.api('PUT', `/api/channels/mara/audience/${broadcast}`, { audience });
  assert.equal(answer.status, 200);
  return broadcast;
}

test('a page stops a public recording that becomes protected', async (t) => {
  const broadcast = await chooseForRecording('public');
  const path = `/api/channels/mara/broadcasts/${broadcast}`;
  await until('the relay', async () => (await relay.fetch(path)).ok);
  const page = await openAs(t, browser, relay, undefined, `/mara/vod/${broadcast}`);
  await playsOn(page);
  await page.route('**/chat?*', (route) => route.abort()); // the replay would notice it too
  await chooseForRecording('users');
  const began = Date.now();
  await page.getByRole('heading', { name: 'This recording is not public' }).waitFor();
  t.diagnostic(`the player was gone after ${Date.now() - began} ms`);
  assert.equal(await page.locator('video').count(), 0);
});

test('a node without a quorum serves no protected video, until it has one again', async () => {
  const [node, other] = cluster.nodes;
  const broadcast = await chooseForRecording('users');
  const { ticket } = await (
    await owner.api('POST', '/api/channels/mara/ticket', { broadcast })
  ).json();
  const answers = (status) => async () =>
    (await node.fetch(`/hls/~${ticket}/mara/vod/${broadcast}.m3u8`)).status === status;
  await until('the video', answers(200));
  await other.kill();
  await until('a refusal', answers(503));
  await other.start();
  await until('the video again', answers(200));
});
