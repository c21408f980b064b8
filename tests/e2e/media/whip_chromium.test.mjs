// WHIP from a page of another origin.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { inspect, openAs, plays } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { lossyRelay, pictures } from '../lib/inputs.mjs';
import { offers, pitch, probe, recording } from '../lib/media.mjs';
import { ffmpegInput } from '../lib/names.mjs';
import { Person } from '../lib/people.mjs';
import { bytesOf } from '../lib/recording.mjs';
import { closeWhipLibrary, sendFromPage } from '../lib/whip/senders.mjs';
import { launchWithDevices } from '../studio/controls.mjs';

let cluster, node, browser;

async function send(t, name, options) {
  const page = await browser.newPage();
  t.after(() => page.close());
  await page.goto(`${node.inner}/healthz`);
  // Without the right to use a device, Chromium may send nothing to a loopback address.
  await page.context().grantPermissions(['microphone', 'camera']);
  return sendFromPage(page, node.whip, (await cluster.channel(name)).key, options);
}

function reaches(sender, kind, figure, goal) {
  return until(
    `${goal} ${figure} of ${kind}`,
    async () => (await sender.stats('outbound-rtp', kind))[figure] >= goal,
  );
}

async function pitchOfSide(url, side) {
  const file = join(cluster.dir, `${side}.wav`);
  await promisify(execFile)('ffmpeg', [...ffmpegInput(url), '-af', `pan=mono|c0=${side}`, file]);
  return pitch(file, 2);
}

describe('WHIP from Chromium', () => {
  before(async () => {
    const options = [
      'media.ladder = 144p 240p audio',
      'media.encode = on_demand',
      'media.grace_ms = 120000',
      'accounts.signup = open',
    ].join('\n');
    cluster = await Cluster.start(options, undefined, 1, { whip: true });
    [node] = cluster.nodes;
    browser = await launchWithDevices();
  });
  after(async () => {
    await browser?.close();
    await cluster?.stop();
    closeWhipLibrary();
  });

  it('feedback raises the bit rate, stereo stays stereo, and portrait upright', async (t) => {
    const sender = await send(t, 'phone', { width: 180, height: 320 });
    const startMs = Date.now();
    await reaches(sender, 'video', 'targetBitrate', 1_500_000);
    t.diagnostic(`1.5 Mbit/s after ${Date.now() - startMs} ms`);
    await reaches(sender, 'video', 'keyFramesEncoded', 4);
    assert.match((await sender.stats('transport')).srtpCipher, /GCM/);
    assert.match(sender.offer, /video-orientation/);
    assert.doesNotMatch(sender.answer, /video-orientation/);
    assert.equal(await sender.stop(), 200);
    const url = node.http + (await recording(node, 'phone')).of('source');
    const { video } = await probe(url);
    assert.deepEqual([video.width, video.height], [180, 320]);
    const [left, right] = [await pitchOfSide(url, 'FL'), await pitchOfSide(url, 'FR')];
    assert.ok(right > 1.5 * left && left > 0, `${left} Hz and ${right} Hz`);
  });

  it('a stream that starts small and grows gets its full ladder', async (t) => {
    const sender = await send(t, 'growing', { width: 160, height: 90 });
    await offers(node, 'growing', ['track0', 'audio']);
    await sender.resize({ width: 480, height: 270 });
    await offers(node, 'growing', ['track0', '240p', '144p', 'audio']);
    await sender.close(); // a proper end too
    await recording(node, 'growing');
  });

  it('lesser renditions with AAC are paused until a player requests them', async (t) => {
    const sender = await send(t, 'lazy');
    await reaches(sender, 'video', 'keyFramesEncoded', 7);
    for (const name of ['144p', 'audio']) {
      const text = await until(name, async () => (await node.get(`/hls/lazy/${name}.m3u8`)).text());
      assert.doesNotMatch(text, /MEDIA-SEQUENCE:0\b/);
      const paths = [/MAP:URI="(.*?)"/.exec(text)[1], ...text.match(/^[^#\n].*/gm)];
      const file = join(cluster.dir, `${name}.mp4`);
      for (const path of paths)
        appendFileSync(file, await bytesOf(node, posix.resolve('/hls/lazy', path)));
      const { audio, video = audio } = await probe(file);
      assert.equal(audio.codec_name, 'aac');
      assert.equal(video.keys[0], video.times[0]);
      assert.ok(Math.abs(audio.times[0] - video.times[0]) < 0.5, name);
      assert.ok((await pitch(file, 0)) > 0, name);
    }
    await sender.stop();
  });

  it('the owner finds the address, and viewers see the stream and its recording', async (t) => {
    const erin = new Person(cluster);
    await erin.must('POST', '/api/signup', { name: 'erin', password: 'a long and rare password' });
    await cluster.create('/api/admin/channels', { name: 'lesson', owner: 'erin' });
    const page = await openAs(
      t,
      browser,
      node,
      { name: 'erin', token: erin.cookie.split('=')[1] },
      '/-/go-live',
    );
    await page.getByText('WHIP, for encoders').click();
    assert.equal(await page.getByLabel('WHIP URL', { exact: true }).inputValue(), node.whip);
    for (const width of [390, 1440]) {
      await page.setViewportSize({ width, height: 900 });
      await page.getByLabel('WHIP URL', { exact: true }).scrollIntoViewIfNeeded();
      await inspect(page, `whip-${width}`);
    }
    const sender = await send(t, 'watched');
    await plays(browser, node, '/watched');
    await reaches(sender, 'video', 'keyFramesEncoded', 5);
    await sender.stop();
    await plays(browser, node, `/watched/vod/${(await recording(node, 'watched')).broadcast}`);
  });

  it('lost pictures and sound are sent again', async (t) => {
    const line = await lossyRelay(node.ports.rtmps, 0.05, 20);
    t.after(line.close);
    const sender = await send(t, 'lossy', { line });
    await reaches(sender, 'video', 'retransmittedPacketsSent', 20);
    await reaches(sender, 'audio', 'retransmittedPacketsSent', 20);
    await reaches(sender, 'video', 'framesSent', 300);
    const { framesSent } = await sender.stats('outbound-rtp', 'video');
    await sender.stop();
    const stored = new Set(
      await pictures(node.http + (await recording(node, 'lossy')).of('source')),
    );
    t.diagnostic(`${stored.size} of ${framesSent} pictures`);
    assert.ok(stored.size > framesSent / 2); // without repairs, a tenth would remain
  });
});
