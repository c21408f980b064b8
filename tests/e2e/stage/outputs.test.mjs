// The other ways from a stage to viewers: a source in OBS, and a speaker's own channel.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { recording } from '../lib/media.mjs';
import { launchWithDevices } from '../studio/studio.mjs';
import * as stage from './pages.mjs';
import { CONFIG, hostOf, pageOf, streamer } from './people.mjs';
import { PEOPLE, pixelsOf, Scenes } from './signals.mjs';

const site = {};
before(async () => {
  site.cluster = await Cluster.start(CONFIG, undefined, 1, { whip: true });
  site.browser = await launchWithDevices();
});
after(async () => {
  await site.browser?.close();
  await site.cluster?.stop();
});

/** Runs in the page. The talk's audio elements are outside the document. */
function collectPlayers() {
  const { play } = HTMLMediaElement.prototype;
  window.players = new Set();
  window.connections = 0;
  window.RTCPeerConnection = class extends RTCPeerConnection {
    number = ++window.connections;
  };
  HTMLMediaElement.prototype.play = function () {
    window.players.add(this);
    return play.call(this);
  };
}

/** Runs in the page: the strongest frequency that it plays, to 100 Hz, and a pixel of its video. */
async function output() {
  const players = [...window.players, ...document.querySelectorAll('video')];
  const audible = players.filter((p) => p.srcObject && !p.muted && !p.paused);
  const context = new AudioContext();
  const analyser = new AnalyserNode(context);
  for (const { srcObject } of audible) context.createMediaStreamSource(srcObject).connect(analyser);
  await new Promise((done) => setTimeout(done, 300));
  const levels = new Uint8Array(analyser.frequencyBinCount);
  analyser.getByteFrequencyData(levels);
  const hz = (levels.indexOf(Math.max(...levels)) * context.sampleRate) / analyser.fftSize;
  await context.close();
  const video = document.querySelector('video');
  const pen = new OffscreenCanvas(1, 1).getContext('2d');
  if (video) pen.drawImage(video, 0, 0, 1, 1);
  const pixel = [...pen.getImageData(0, 0, 1, 1).data.slice(0, 3)];
  return { hz: 100 * Math.round(hz / 100), hasVideo: video !== null, pixel };
}

const plays = (source, name, hz = PEOPLE[name].hz) =>
  until(`${name} at ${hz} Hz in the source`, async () => {
    const found = await source.evaluate(output);
    return found.hz === hz && pixelsOf(found.pixel, PEOPLE[name].colour) === 1;
  });

const isEmpty = (source) =>
  until('an empty source', async () => {
    const { hz, hasVideo } = await source.evaluate(output);
    return hz === 0 && !hasVideo;
  });

async function openSource(t, url) {
  const source = await openAs(t, site.browser, site.cluster.nodes[0], undefined, '/healthz');
  await source.context().grantPermissions(['microphone']); // else WebRTC needs a route
  await source.addInitScript(collectPlayers);
  await source.goto(url);
  await stage.says(source, 'Seat 1');
  return source;
}

test('a source plays its seat while that is on air, also after a reload', async (t) => {
  const { host } = await hostOf(t, site, 'mara');
  const source = await openSource(t, (await stage.sourceUrls(host))[0]);
  const backgrounds = await source.evaluate(() =>
    [...document.querySelectorAll('html, body, main')].map(
      (element) => getComputedStyle(element).backgroundColor,
    ),
  );
  assert.deepEqual(new Set(backgrounds), new Set(['rgba(0, 0, 0, 0)']));
  assert.equal(await source.locator('a, button, header').count(), 0);

  await stage.openStage(host);
  const url = await stage.createLink(host);
  const ana = await pageOf(t, site, 'Ana');
  await stage.joinByLink(ana, url, 'Ana');
  await stage.admit(host, 'Ana');
  await stage.hears(host, 'Ana');
  await stage.hears(ana, 'mara');
  assert.deepEqual(await host.evaluate(() => window.tracks.map(({ kind }) => kind)), ['audio']);
  assert.equal(await source.evaluate(() => window.connections), 0);
  await stage.putOnAir(host, 'Ana');
  await plays(source, 'Ana');

  await ana.reload();
  await stage.says(ana, 'You are on air');
  await ana.getByRole('meter').waitFor();
  await ana.evaluate(() => (window.tone.frequency.value = 900));
  await plays(source, 'Ana', 900);
  await stage.mute(host, 'Ana');
  await plays(source, 'Ana', 0);

  await stage.button(ana, 'Leave the stage').click();
  await isEmpty(source);
  await stage.rowOf(host, 'Ana').waitFor({ state: 'detached' });
  const ben = await pageOf(t, site, 'Ben');
  await stage.joinByLink(ben, url, 'Ben');
  await stage.admit(host, 'Ben');
  await stage.putOnAir(host, 'Ben');
  await plays(source, 'Ben');

  await stage.button(host, 'For OBS').click();
  await stage.button(host, 'Replace the URLs').click();
  await isEmpty(source);
});

test('a speaker broadcasts the stage, for as long as the host consents', async (t) => {
  const [node] = site.cluster.nodes;
  const { host } = await hostOf(t, site, 'noor');
  const account = await streamer(site.cluster, 'ana');
  await stage.openCamera(host);
  await stage.openStage(host);
  const ana = await pageOf(t, site, 'Ana', { account });
  await stage.joinByLink(ana, await stage.createLink(host, 'ana'), 'Ana');
  await stage.admit(host, 'Ana');
  await stage.hears(ana, 'noor');
  await stage.sees(ana, 'noor');
  const start = stage.button(ana, 'Start the broadcast');
  assert.equal(await start.count(), 0);

  const consent = stage.rowOf(host, 'Ana').getByRole('switch');
  await consent.click();
  await start.click();
  await ana.getByText('Channels: noor, ana.').waitFor();
  await stage.rowOf(host, 'Ana').getByText('Broadcasts on ana').waitFor();
  await ana.locator('.co-stream').getByText('On air').waitFor();
  const scenes = new Scenes(ana, 'Ana', node, 'ana');
  await scenes.record('backstage', { heard: [], seen: [] });
  await stage.putOnAir(host, 'Ana');
  await stage.says(ana, 'You are on air');
  await scenes.record('on air', { heard: ['host'], seen: ['host'] });

  await consent.click();
  await ana.getByText('Channels: noor.').waitFor();
  await scenes.check(t, node.http + (await recording(node, 'ana')).of('source'));
  await stage.hears(host, 'Ana');
});
