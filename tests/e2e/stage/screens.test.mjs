// The stage's screens in each state: their texts, the keyboard, both widths, Arabic, and axe.
// WEIR_SHOTS names a folder for screenshots.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, openPage, playerState, pressControl } from '../lib/browser.mjs';
import { Cluster, freePorts, top, until } from '../lib/cluster.mjs';
import { recording } from '../lib/media.mjs';
import { join } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';
import { launchWithDevices, shows, storesMore } from '../studio/studio.mjs';
import * as stage from './pages.mjs';
import { CONFIG, hostOf, pageOf, streamer } from './people.mjs';

const SIZES = [
  { width: 390, height: 844 },
  { width: 1440, height: 900 },
];
const TAB_STOPS_MAX = 80;
const LONG_NAME = 'W'.repeat(32);
const PARTS = '.host-box, .desk-speakers, .appearances';

const site = {};
before(async () => {
  site.cluster = await Cluster.start(CONFIG, undefined, 1, { whip: true });
  site.browser = await launchWithDevices();
});
after(async () => {
  await site.browser?.close();
  await site.cluster?.stop();
});

/** Runs in the page. */
function tooWide() {
  return [...document.querySelectorAll('html, dialog, .box, .note, .btn, .speaker')]
    .filter((frame) => frame.scrollWidth > frame.clientWidth + 1)
    .map((frame) => `${frame.localName}.${frame.className} ${frame.innerText.slice(0, 40)}`);
}

/** Runs in the page. */
const devicesAreOff = () => window.tracks.every((track) => track.readyState === 'ended');

async function looksRight(page, name) {
  for (const size of SIZES) {
    await page.setViewportSize(size);
    await page.evaluate(
      (parts) => document.querySelector(parts)?.scrollIntoView({ block: 'center' }),
      PARTS,
    );
    await inspect(page, `${name}-${size.width}`);
    assert.deepEqual(await page.evaluate(tooWide), [], `${name} at ${size.width} px`);
  }
}

const hasFocus = (locator) => locator.evaluate((element) => element === document.activeElement);
const getsFocus = (locator) => until(`the focus on ${locator}`, () => hasFocus(locator));

/** Reaches the element with Tab alone. */
async function tabTo(page, locator) {
  await locator.waitFor();
  for (let stops = 0; !(await hasFocus(locator)); stops++) {
    assert.ok(stops < TAB_STOPS_MAX, `Tab does not reach ${locator}`);
    await page.keyboard.press('Tab');
  }
}

async function use(page, name) {
  await tabTo(page, stage.button(page, name));
  await page.keyboard.press('Enter');
}

/** An open stage with a link, made with the API. */
async function stageOf(name) {
  const owner = await streamer(site.cluster, name);
  const must = (method, path, body) =>
    owner.must(method, `/api/channels/${name}/stage${path}`, body);
  await must('PATCH', '', { open: true });
  const { id, url } = await must('POST', '/links', {});
  const knock = async (speaker) => {
    const body = JSON.stringify({ link: url.split('#')[1], name: speaker });
    const headers = { 'Content-Type': 'application/json' };
    const path = `/api/channels/${name}/stage/speakers`;
    const answer = await site.cluster.nodes[0].fetch(path, { method: 'POST', headers, body });
    assert.equal(answer.status, 201);
    return answer.json();
  };
  return { owner, must, knock, id, url };
}

async function putOnAir(must, { id }) {
  for (const state of ['backstage', 'on_air']) await must('PATCH', `/speakers/${id}`, { state });
}

async function startEncoder(t, owner) {
  const { stream_key: key } = await owner.must('POST', `/api/channels/${owner.name}/key`);
  const url = `${site.cluster.nodes[0].rtmp}/${key}`;
  const encoder = publish(url, undefined, 'testsrc2=size=192x108:rate=15');
  t.after(() => encoder.stop());
  return encoder;
}

test('a host and a speaker need only the keyboard, and keep the focus', async (t) => {
  const { host } = await hostOf(t, site, 'mara');
  await use(host, 'Open the stage');
  await getsFocus(stage.button(host, 'Close the stage'));
  await use(host, 'Invite');
  await use(host, 'Create a link');
  const url = await host.getByLabel('Link for anyone', { exact: true }).inputValue();
  await looksRight(host, 'links');
  await host.keyboard.press('Escape');
  await getsFocus(stage.button(host, 'Invite'));

  const ana = await pageOf(t, site, 'Ana');
  await ana.goto(url);
  await stage.says(ana, 'mara invites you to the stage');
  await ana.getByText('you are broadcast and recorded. Channels: mara.').waitFor();
  await looksRight(ana, 'invitation');
  await use(ana, 'Camera and microphone');
  await until(
    'a level',
    async () => (await ana.getByRole('meter').getAttribute('aria-valuenow')) > 0,
  );
  await tabTo(ana, ana.getByLabel('Your name'));
  await ana.keyboard.type('Ana\n');
  await stage.says(ana, 'You are waiting');
  await getsFocus(ana.getByRole('heading', { level: 1 }));

  await use(host, 'Admit');
  await getsFocus(stage.button(host, 'Put on air'));
  await stage.says(ana, 'You are backstage');
  await use(ana, 'Turn camera off');
  await getsFocus(stage.button(ana, 'Turn camera on'));
  await host.locator('.speaker [aria-disabled=false]').waitFor();
  await host.keyboard.press('Enter');
  await getsFocus(stage.button(host, 'Move backstage'));
  await stage.says(ana, 'You are on air');
  await use(ana, 'Turn camera on');
  await stage.sees(host, 'Ana');
  await use(host, 'Mute Ana');
  await getsFocus(stage.button(host, 'Unmute Ana'));
  await ana.getByRole('alert').getByText('has muted you').waitFor();
  await looksRight(host, 'host');
  await looksRight(ana, 'on-air');

  await use(host, 'Remove Ana');
  await getsFocus(stage.boxOf(host).getByRole('heading'));
  await stage.says(ana, 'You were removed from the stage.');
  await getsFocus(ana.getByRole('heading', { level: 1 }));
  await looksRight(ana, 'removed');
  await use(host, 'For OBS');
  await host.getByText('Turn off desktop audio in OBS').waitFor();
  await host.getByLabel('Seat 3', { exact: true }).waitFor();
  await looksRight(host, 'obs');
});

test('a full stage fits during a show, in Arabic', async (t) => {
  const textsOf = (topic) =>
    JSON.parse(readFileSync(`${top}/clients/web/texts/ar/${topic}.arb`, 'utf8'));
  const texts = { ...textsOf('stage'), ...textsOf('studio') };
  const { owner, must, knock, url } = await stageOf('layla');
  const host = await pageOf(t, site, 'host', { account: owner, locale: 'ar' });
  await host.goto(`${site.cluster.nodes[0].http}/-/go-live/layla`);
  for (const key of ['stageJoinTalk', 'studioSources.camera', 'studioStart']) {
    await stage.button(host, texts[key]).click();
  }
  const account = await streamer(site.cluster, 'sami');
  const sami = await pageOf(t, site, 'Ana', { account, locale: 'ar' });
  await sami.goto(url);
  await stage.button(sami, texts.stageBothDevices).click();
  await sami.getByRole('meter').waitFor();
  await stage.button(sami, texts.stageAskToJoin).click();
  await stage.says(sami, texts['stageYouAre.waiting']);
  const admit = ({ id }) => must('PATCH', `/speakers/${id}`, { state: 'backstage' });
  const own = await admit((await must('GET', '')).speakers[0]);
  const long = await admit(await knock(LONG_NAME));
  await admit(await knock('ليلى الصغيرة'));
  await knock('<b>Ben');
  await must('PATCH', `/speakers/${own.id}`, { state: 'on_air', may_broadcast: true });
  await must('PATCH', `/speakers/${long.id}`, { muted: true });
  await must('PATCH', '', { layout: 'focus' });
  await host.getByLabel(texts.stageFeatured).waitFor();
  await host.locator('.show').getByText('<b>Ben', { exact: true }).waitFor();
  await stage.sees(sami, 'layla');
  await sami.locator('.co-stream').waitFor();
  assert.equal(await sami.locator('html').getAttribute('dir'), 'rtl');
  await looksRight(host, 'show-ar');
  await looksRight(sami, 'co-stream-ar');
});

test('a link says why it can not be used', async (t) => {
  const { must, id, url } = await stageOf('teo');
  const page = await pageOf(t, site, 'Ana');
  const response = await page.goto(url.slice(0, -4));
  assert.match(response.headers()['x-robots-tag'], /noindex/);
  await page.getByText('This link is incomplete').waitFor();
  await looksRight(page, 'bad-link');
  await must('PATCH', '', { open: false });
  await page.goto(`${url}.`);
  await page.getByText('The stage is not open.').waitFor();
  await must('PATCH', '', { open: true });
  await page.getByLabel('Your name').fill('Ana');
  await stage.button(page, 'Ask to join').click();
  await page.getByText('Turn on your microphone first.').waitFor();
  await stage.button(page, 'Camera and microphone').click();
  await page.getByRole('meter').waitFor();
  await must('DELETE', `/links/${id}`);
  await page.getByText('has expired or was revoked').waitFor();
  assert.ok(await page.evaluate(devicesAreOff));
});

test('a person who waits learns whether they were removed, or their link revoked', async (t) => {
  const { must, id, url } = await stageOf('sven');
  const page = await pageOf(t, site, 'Ana');
  await stage.joinByLink(page, url, 'Ana', 'Microphone only');
  const [speaker] = (await must('GET', '')).speakers;
  await must('DELETE', `/speakers/${speaker.id}`);
  await stage.says(page, 'You were removed from the stage.');
  await stage.button(page, 'Back to the invitation').click();
  await stage.joinByLink(page, url, 'Ana', 'Microphone only');
  await must('DELETE', `/links/${id}`);
  await stage.says(page, 'Your link was revoked or has expired.');
  assert.ok(await page.evaluate(devicesAreOff));
  await looksRight(page, 'revoked');
});

test('a speaker who was removed while away learns that, and can ask again', async (t) => {
  const { must, url } = await stageOf('hugo');
  const first = await pageOf(t, site, 'Ana');
  await stage.joinByLink(first, url, 'Ana', 'Microphone only');
  const page = await first.context().newPage();
  await first.close();
  const [speaker] = (await must('GET', '')).speakers;
  await must('DELETE', `/speakers/${speaker.id}`);
  await page.goto(url);
  await stage.button(page, 'Continue here').click();
  await page.getByText('You no longer have a place on this stage.').waitFor();
  await stage.says(page, 'hugo invites you to the stage');
});

test('a link works with %23 in place of its #', async (t) => {
  const { url } = await stageOf('pia');
  const ana = await pageOf(t, site, 'Ana');
  await stage.joinByLink(ana, `${url.replace('#', '%23')}?from=messenger`, 'Ana');
  assert.equal(ana.url(), url);
  await ana.reload();
  await stage.says(ana, 'You are waiting');
});

test('a seat’s source is accessible while empty, on air and ended', async (t) => {
  const { must, url } = await stageOf('vera');
  const source = await pageOf(t, site, 'host');
  await source.goto((await must('GET', '/sources')).sources[0].url);
  await stage.says(source, 'Seat 1');
  await looksRight(source, 'source-empty');
  await stage.joinByLink(await pageOf(t, site, 'Ana'), url, 'Ana');
  await putOnAir(must, (await must('GET', '')).speakers[0]);
  await source.locator('video').waitFor();
  await looksRight(source, 'source-on-air');
  await must('POST', '/sources/reset');
  await stage.says(source, 'This key is wrong or has ended.');
  await looksRight(source, 'source-ended');
});

test('a recording’s list of appearances is accessible, also with a long name', async (t) => {
  const [node] = site.cluster.nodes;
  const { owner, must, knock } = await stageOf('yuki');
  const encoder = await startEncoder(t, owner);
  await storesMore(node, 'yuki', 0);
  for (const name of [LONG_NAME, 'ليلى الصغيرة']) await putOnAir(must, await knock(name));
  await storesMore(node, 'yuki', 1);
  await must('PATCH', '', { open: false });
  await encoder.stop();
  const { broadcast } = await recording(node, 'yuki');
  const page = await pageOf(t, site, 'host', { account: owner });
  await page.goto(`${node.http}/yuki/vod/${broadcast}`);
  const list = page.getByRole('region', { name: 'Speakers in this video' });
  await list.getByRole('listitem').nth(1).waitFor();
  await looksRight(page, 'appearances');
});

/** Runs in the page. */
function denyCamera() {
  const ask = navigator.mediaDevices.getUserMedia;
  navigator.mediaDevices.getUserMedia = (wanted) =>
    wanted.video ? Promise.reject(new DOMException('', 'NotAllowedError')) : ask(wanted);
}

test('a speaker whose camera is blocked talks, and keeps place and mute in a reload', async (t) => {
  const { must, url } = await stageOf('ines');
  const page = await pageOf(t, site, 'Ana');
  await page.addInitScript(denyCamera);
  await page.goto(url);
  await stage.button(page, 'Camera and microphone').click();
  await page.getByRole('alert').getByText('The camera is blocked').waitFor();
  await stage.joinByLink(page, url, 'Ana', 'Microphone only');
  const [{ id }] = (await must('GET', '')).speakers;
  await must('PATCH', `/speakers/${id}`, { state: 'backstage' });
  await stage.button(page, 'Mute').click();
  await page.reload();
  await stage.says(page, 'You are backstage');
  await stage.button(page, 'Unmute').waitFor();
  const tracks = () => window.tracks.map(({ kind, enabled }) => ({ kind, enabled }));
  assert.deepEqual(await page.evaluate(tracks), [{ kind: 'audio', enabled: false }]);

  const other = await page.context().newPage();
  await other.goto(url);
  await stage.says(other, 'Welcome back');
  await other.reload();
  await stage.says(other, 'Welcome back');
  await stage.button(other, 'Continue here').click();
  await stage.says(other, 'You are backstage');
  await other.getByText('Turn on your microphone first.').waitFor();
  await stage.says(page, 'The talk continues in another tab or browser.');
  await stage.button(page, 'Continue here').click();
  await stage.says(page, 'You are backstage');
  await stage.button(page, 'Leave the stage').click();
  await stage.says(page, 'You have left the stage.');
  await until('an empty stage', async () => (await must('GET', '')).speakers.length === 0);
});

test('the host’s talk and mute outlast the studio and the screen', async (t) => {
  const { host } = await hostOf(t, site, 'rita');
  await stage.openCamera(host);
  await stage.openStage(host);
  const ana = await pageOf(t, site, 'Ana');
  const url = await stage.createLink(host);
  await host.getByRole('switch', { name: 'Music mode' }).click();
  await host.getByText('Wear headphones').waitFor();
  await stage.button(host, 'Mute').click();
  await openPage(host, 'schedule');
  await stage.joinByLink(ana, url, 'Ana');
  await host.getByText('Ana is waiting to join your stage.').waitFor();
  await host.getByRole('link', { name: 'In the talk · To the studio' }).click();
  await stage.button(host, 'Admit').click({ clickCount: 2, delay: 300 });
  await host.locator('.speaker[data-state=backstage] [aria-disabled=false]').waitFor();
  await ana.getByRole('listitem', { name: 'rita' }).getByText('Muted').waitFor();
  await stage.button(stage.boxOf(host), 'Unmute').click();
  await stage.hears(ana, 'rita');

  const second = await host.context().newPage();
  await second.goto(host.url());
  await second.getByText('This page is not in the talk').waitFor();
  const asks = second.waitForEvent('dialog').then((question) => question.dismiss());
  await Promise.all([asks, stage.button(second, 'Join the talk').click()]);
  await second.close();
  await stage.closeStage(host);
  assert.ok(await host.evaluate(devicesAreOff));
});

test('the desk mutes, reports and removes speakers, and a chatter’s card invites', async (t) => {
  const { owner, must, knock } = await stageOf('noor');
  const { id } = await knock('Ana');
  await must('PATCH', `/speakers/${id}`, { state: 'backstage' });
  const deskOf = async (account) => {
    const page = await pageOf(t, site, 'host', { account });
    await page.goto(`${site.cluster.nodes[0].http}/-/moderate/noor`);
    await chatLoaded(page);
    return page;
  };
  const moderator = await join(site.cluster, 'kofi');
  await owner.must('PUT', '/api/channels/noor/roles/kofi', { role: 'moderator' });
  const desk = await deskOf(moderator);
  await stage.mute(desk, 'Ana');
  await looksRight(desk, 'desk');
  await stage.button(desk, 'Report: Ana').click();
  await desk.getByLabel('What is wrong here?').fill('Insults');
  await stage.button(desk.getByRole('dialog'), 'Send').click();
  await desk.getByText('Reported to the staff').waitFor();
  const [report] = (await site.cluster.admin('GET', '/api/admin/reports')).reports;
  assert.deepEqual([report.speaker, report.text], [id, 'Ana']);
  await stage.remove(desk, 'Ana');
  await getsFocus(stage.boxOf(desk).getByRole('heading'));
  await desk.reload();
  await desk.getByText(`Removed from the stage (speaker ID ${id})`).waitFor();

  const ownDesk = await deskOf(owner);
  await ownDesk.locator('input[name=user]').first().fill('kofi');
  await ownDesk.keyboard.press('Enter');
  await stage.button(ownDesk, 'Invite to the stage').click();
  await ownDesk.getByText('kofi is invited.').waitFor();
  const [{ user, url }] = (await must('GET', '/links')).links;
  assert.equal(user, 'kofi');
  const stranger = await pageOf(t, site, 'Ana');
  await stranger.goto(url);
  await stage.button(stranger, 'Microphone only').click();
  await stranger.getByRole('meter').waitFor();
  await stranger.getByLabel('Your name').fill('Kofi');
  await stage.button(stranger, 'Ask to join').click();
  await stranger.getByText('This link is for one account.').waitFor();
});

/** Runs in the page. It sends the talk to a port of the node's address on which nothing listens. */
function misdirect(closedPort) {
  const { parse } = JSON;
  JSON.parse = (text) => {
    const message = parse(text);
    if (message?.type !== 'stage') return message;
    return {
      ...message,
      candidates: message.candidates.map((one) => ({ ...one, port: closedPort })),
    };
  };
}

test('a port that a speaker can not reach is named to the speaker and the host', async (t) => {
  const [closedPort] = await freePorts(1);
  const { host } = await hostOf(t, site, 'omar');
  await stage.openStage(host);
  const ana = await pageOf(t, site, 'Ana');
  await ana.addInitScript(misdirect, closedPort);
  await stage.joinByLink(ana, await stage.createLink(host), 'Ana', 'Microphone only');
  await stage.admit(host, 'Ana');
  await ana.getByRole('alert').getByText(`Port ${closedPort} of`).waitFor();
  await stage.rowOf(host, 'Ana').getByText(`port ${site.cluster.nodes[0].ports.rtmps}`).waitFor();
});

/** During a show, a closed stage has only its button for opening it. */
async function invitesDuringShow(host) {
  await host.locator('.show').waitFor();
  for (const size of SIZES) {
    await host.setViewportSize(size);
    await stage.openStage(host);
    assert.match(await stage.createLink(host), /\/-\/stage\/\w+#./);
    assert.equal((await stage.sourceUrls(host)).length, 3);
    await stage.closeStage(host);
  }
}

test('a host who is live from the studio opens a stage, and gets its links', async (t) => {
  const { host } = await hostOf(t, site, 'tara');
  await stage.goLive(host);
  await invitesDuringShow(host);
  await storesMore(site.cluster.nodes[0], 'tara', 1);
  await shows(host, 'On air');
});

test('a host who is live from OBS opens a stage, and has a silent player', async (t) => {
  const { host, owner } = await hostOf(t, site, 'lena');
  await startEncoder(t, owner);
  await until('a picture', async () => (await playerState(host)).frames > 0);
  await invitesDuringShow(host);
  await stage.openStage(host);
  await pressControl(host, 'Unmute (m)');
  await host.getByText('The player stays silent').waitFor();
  assert.ok(await host.locator('.player video').evaluate((video) => video.muted));
});
