// A browser without the encoders of WebCodecs broadcasts with WHIP.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { plays } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import {
  CONFIG,
  endBroadcast,
  goLive,
  launchWithDevices,
  openLoggedIn,
  shows,
  smallDevices,
  storesMore,
} from './studio.mjs';

const SCRIPTS = [
  smallDevices,
  'delete window.AudioEncoder; delete window.MediaStreamTrackProcessor',
];
const site = {};
before(async () => {
  site.cluster = await Cluster.start(`${CONFIG}accounts.signup = open`, undefined, 3, {
    whip: true,
  });
  site.browser = await launchWithDevices();
});
after(async () => {
  await site.browser?.close();
  await site.cluster?.stop();
});

test('a log-out ends a broadcast with WHIP', async (t) => {
  const { page, owner } = await openLoggedIn(t, site, 'teo', SCRIPTS);
  await goLive(page);
  await storesMore(site.cluster.nodes[0], 'teo', 0);
  await owner.must('POST', '/api/logout', {});
  await shows(page, 'Your session has ended');
});

test('a broadcast with WHIP is watched, and continues when its node dies', async (t) => {
  const [first, second] = site.cluster.nodes;
  const { page, owner } = await openLoggedIn(t, site, 'mara', SCRIPTS);
  await goLive(page);
  await storesMore(second, 'mara', 1);
  assert.equal((await owner.must('GET', '/api/channels/mara/health')).protocol, 'whip');
  assert.match(first.logTail(200), /publish_started channel=mara/);
  await first.kill();
  await storesMore(second, 'mara', 3);
  await plays(site.browser, second, '/mara');
  const { video, audio } = await probe(await endBroadcast(page, second, 'mara'));
  assert.deepEqual([video.codec_name, audio.codec_name], ['h264', 'opus']);
  assert.equal((await second.json('/api/channels/mara/broadcasts')).broadcasts.length, 1);
});
