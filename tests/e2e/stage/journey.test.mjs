// A host and two speakers, from the link to the recording. Each has a node of their own.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { openAs } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { Network } from '../lib/faults/network.mjs';
import { startFirefox } from '../lib/firefox.mjs';
import { endBroadcast, launchWithDevices } from '../studio/studio.mjs';
import { startOnRouter } from './machines.mjs';
import * as stage from './pages.mjs';
import { CONFIG, hostOf, linkAt, pageOf } from './people.mjs';
import { fakeDevices, PEOPLE, Scenes } from './signals.mjs';

const site = {};
before(async () => {
  // Firefox makes no WebRTC connection to a loopback address, and none without a default route.
  site.network = new Network();
  execFileSync('ip', [
    'route',
    'add',
    'default',
    'via',
    site.network.addMachine('gateway').address,
  ]);
  site.cluster = await startOnRouter(CONFIG, 3);
  site.browser = await launchWithDevices();
});
after(async () => {
  await site.browser?.close();
  await site.cluster?.stop();
  site.network?.remove();
});

/** Runs in the page. */
function press(text) {
  const buttons = [...document.querySelectorAll('button:not([aria-disabled=true])')];
  const found = buttons.find((button) => button.textContent === text);
  if (!found) throw new Error(document.body.innerText);
  found.click();
  return true;
}

/** Without a sound output Firefox runs no AudioContext, so its fake microphone has the tone. */
async function joinInFirefox(t, url, name) {
  const { hz, colour } = PEOPLE[name];
  const browser = await startFirefox({
    'media.navigator.streams.fake': true,
    'media.navigator.permission.disabled': true,
    'media.navigator.audio.fake_frequency': hz,
    'network.dns.localDomains': new URL(url).hostname,
  });
  t.after(() => browser.close());
  const page = await browser.newPage();
  await page.goto(url);
  await page.evaluate(fakeDevices, { colour });
  await until('the devices', () => page.evaluate(press, 'Camera and microphone'));
  await page.waitForSelector('[role=meter]');
  await page.type('[name=name]', name);
  await until('the form', () => page.evaluate(press, 'Ask to join'));
  const heading = () => page.evaluate(() => document.querySelector('h1').textContent);
  return {
    says: (text) => until(text, async () => (await heading()) === text),
    hears: (other) => page.waitForSelector(`li[aria-label=${other}] .speaking:not([hidden])`),
  };
}

async function cutAppearance(t, owner, name) {
  const [node] = site.cluster.nodes;
  const [{ broadcast }] = (await node.json('/api/channels/mara/broadcasts')).broadcasts;
  const { appearances } = await owner.must('GET', '/api/channels/mara/stage/appearances');
  const [part] = appearances.find((appearance) => appearance.name === name).parts;
  const page = await pageOf(t, site, 'host', { account: owner });
  await page.goto(`${node.http}/mara/vod/${broadcast}`);
  await page.getByRole('button', { name: `Cut a part: ${name},` }).click();
  await stage.button(page, 'Cut it everywhere, now').click();
  await page.getByText('It is cut.').waitFor();
  const { cuts } = await node.json(`/api/channels/mara/broadcasts/${broadcast}/timeline`);
  const covers = (cut) => cut.from_ms <= part.from_ms && cut.to_ms >= part.to_ms;
  assert.ok(cuts.some(covers), JSON.stringify({ part, cuts }));
}

async function reportSpeaker(t, name) {
  const viewer = await openAs(t, site.browser, site.cluster.nodes[0], undefined, '/mara');
  await stage.button(viewer, 'Report').click();
  await viewer.getByLabel('Who is it about?').selectOption({ label: name });
  await viewer.getByLabel('What is wrong here?').fill('Insults');
  await stage.button(viewer, 'Send').click();
  await viewer.getByText('Reported to the staff').waitFor();
  await viewer.close();
}

test('the recording has those who are on air, and nobody else', async (t) => {
  const [first, second, third] = site.cluster.nodes;
  const { host, owner } = await hostOf(t, site, 'mara');
  await stage.openStage(host);
  const url = await stage.createLink(host);
  const ana = await pageOf(t, site, 'Ana', { at: 1 });
  await stage.joinByLink(ana, linkAt(second, url), 'Ana');
  await host.getByText('Ana is waiting to join your stage.').waitFor();
  const ben = await joinInFirefox(t, linkAt(third, url), 'Ben');
  await stage.goLive(host);
  for (const name of ['Ana', 'Ben']) {
    await stage.admit(host, name);
    await stage.hears(host, name);
    await stage.sees(host, name);
  }
  await stage.hears(ana, 'mara');
  await stage.hears(ana, 'Ben');
  await ben.hears('mara');
  const scenes = new Scenes(host, 'host', first, 'mara');
  await scenes.record('both backstage', { heard: [], seen: [] });

  await stage.putOnAir(host, 'Ana');
  await stage.says(ana, 'You are on air');
  await scenes.record('Ana on air', { heard: ['Ana'], seen: ['Ana'] });

  await stage.putOnAir(host, 'Ben');
  await ben.says('You are on air');
  await scenes.record('both on air', { heard: ['Ana', 'Ben'], seen: ['Ana', 'Ben'] });

  await stage.mute(host, 'Ana');
  await ana.getByText('has muted you').waitFor();
  await host.getByLabel('Layout').selectOption('focus');
  await host.getByLabel('Shown large').selectOption({ label: 'Ben' });
  await scenes.record('Ana muted', { heard: ['Ben'], seen: ['Ana', 'Ben'], large: 'Ben' });

  await stage.remove(host, 'Ben');
  await ben.says('You were removed from the stage.');
  await stage.button(host, 'Unmute Ana').click();
  await stage.hears(host, 'Ana');
  await scenes.record('Ben removed', { heard: ['Ana'], seen: ['Ana'] });

  await reportSpeaker(t, 'Ana');
  const { speakers } = await owner.must('GET', '/api/channels/mara/stage');
  const { reports } = await site.cluster.admin('GET', '/api/admin/reports');
  assert.equal(reports[0].speaker, speakers[0].id);

  await stage.moveBackstage(host, 'Ana');
  await stage.says(ana, 'You are backstage');
  await scenes.record('Ana backstage again', { heard: [], seen: [] });

  await stage.closeStage(host);
  await stage.says(ana, 'The stage was closed.');
  assert.ok(await ana.evaluate(() => window.tracks.every((track) => track.readyState === 'ended')));
  await scenes.check(t, await endBroadcast(host, first, 'mara'));
  await cutAppearance(t, owner, 'Ben');
});
