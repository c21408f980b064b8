// Captions in Weir's page, and in hls.js with its defaults.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openTab, pressControl, pressOn } from '../lib/browser.mjs';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { captionStudio, liveBroadcast, textAt } from './studio.mjs';

const SEGMENT_S = 2;
const size = '64x36';
let cluster, node, browser;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = audio\nmedia.part_ms = 540`, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const cuesOf = (page, list) =>
  page.evaluate(
    (name) =>
      [...document.querySelector('video').textTracks]
        .filter((track) => track.mode === 'showing')
        .flatMap((track) => [...track[name]])
        .map((cue) => ({
          text: cue.getCueAsHTML().textContent,
          from: cue.startTime,
          to: cue.endTime,
        })),
    list,
  );

const shows = (page, text) =>
  until(
    `only "${text}"`,
    async () => (await cuesOf(page, 'activeCues')).map((cue) => cue.text).join('|') === text,
  );

async function choose(page, name) {
  const entry = page.getByRole('menuitemradio', { name, includeHidden: true });
  await entry.waitFor({ state: 'attached' });
  await pressControl(page, 'Captions');
  await pressOn(entry);
}

async function plainPlayer(t, server, url) {
  const page = await openAs(t, browser, server, undefined, '/healthz', { bypassCSP: true });
  await page.evaluate(
    readFileSync(`${top}/clients/web/node_modules/hls.js/dist/hls.min.js`, 'utf8'),
  );
  await page.evaluate((source) => {
    const video = document.body.appendChild(document.createElement('video'));
    const hls = new globalThis.Hls({ subtitlePreference: { lang: 'en' } });
    video.muted = video.autoplay = true;
    globalThis.buffered = [];
    hls.on(globalThis.Hls.Events.FRAG_BUFFERED, (_, { frag, part }) => {
      const time = (part ?? frag).elementaryStreams.audiovideo?.startPTS;
      const start = time - (part?.fragOffset ?? 0);
      if (time !== undefined) globalThis.buffered.push({ msn: frag.sn, start });
    });
    hls.attachMedia(video);
    hls.loadSource(source);
  }, url);
  return page;
}

/** Its pieces follow each other without an overlap. Returns them. */
async function shownOnce(page, text, seconds) {
  const pieces = await until(`all of "${text}"`, async () => {
    const found = (await cuesOf(page, 'cues')).filter((cue) => cue.text === text);
    const shown = found.reduce((sum, { from, to }) => sum + to - from, 0);
    return Math.abs(shown - seconds) < 0.3 && found;
  });
  const overlaps = pieces.slice(1).some(({ from }, i) => from < pieces[i].to - 0.2);
  assert.ok(!overlaps, JSON.stringify(pieces));
  return pieces;
}

const secondsOf = (playlist) =>
  [...playlist.matchAll(/EXTINF:([\d.]+)/g)].reduce((sum, m) => sum + Number(m[1]), 0);

async function newestSegment(path) {
  const lastPart = /[^]*DATE-TIME:(.*)([^]*)#EXT-X-PART:.*part-(\d+)/;
  const [, date, since, msn] = lastPart.exec(await textAt(node, path));
  return { msn: Number(msn), date: Date.parse(date) + Math.round(1000 * secondsOf(since)) };
}

/** Dates a cue after the newest segment's start. Tries again if the stream has moved on meanwhile,
 * because a late cue is shown at another time. */
function sayAhead(channel, path, aheadMs, durationMs) {
  return until('a cue ahead of the stream', async () => {
    const { msn, date } = await newestSegment(path);
    const text = `live ${msn}`;
    await channel.say({ id: text, text, start_ms: date + aheadMs, duration_ms: durationMs });
    return (await newestSegment(path)).msn === msn && { text, msn };
  });
}

/** Where a segment's video begins in a plain player, even if that has skipped it. */
async function startOf(page, msn) {
  const found = await until(`the video from segment ${msn} on`, () =>
    page.evaluate((from) => globalThis.buffered.find((each) => each.msn >= from), msn),
  );
  return found.start - SEGMENT_S * (found.msn - msn);
}

test('a viewer chooses the language, and keeps it in each mode', async (t) => {
  const mara = await captionStudio(cluster, 'mara');
  const encoder = stream(node, mara.key, 180, { burst: 6, size });
  t.after(() => encoder.stop());
  await until('the stream', () => textAt(node, '/hls/mara/master.m3u8'));
  const page = await openAs(t, browser, node, undefined, '/mara');
  const say = (language, text) => mara.say({ id: 'a', language, text, duration_ms: 60_000 });
  await page.locator('video[data-mode=instant]').waitFor();
  await say('en', 'guess');
  await pressControl(page, 'Captions');
  await shows(page, 'guess');
  await say('en', '<i>Tom</i> &amp; Ann');
  await shows(page, '<i>Tom</i> &amp; Ann');
  await say('de', 'Guten Abend');
  await choose(page, 'Deutsch');
  await shows(page, 'Guten Abend');
  await pressControl(page, 'Captions');
  await inspect(page, 'captions-menu');
  await pressControl(page, 'Quality');
  await pressOn(page.getByRole('menuitemcheckbox', { name: 'Lowest latency' }));
  await page.locator('video[data-mode=hls]').waitFor();
  await shows(page, 'Guten Abend');
  await say('fr', 'Bonsoir');
  await choose(page, 'français');
  await shows(page, 'Bonsoir');
  await pressControl(page, 'Quality');
  await pressOn(page.getByRole('menuitemradio', { name: 'Audio only', exact: true }));
  await say('fr', 'Bonsoir à tous');
  await page.locator('.cues', { hasText: 'Bonsoir à tous' }).waitFor();
  await inspect(page, 'captions-sound');
  await page.goto(`${node.http}/embed/mara`);
  await shows(page, 'Bonsoir à tous');
  await choose(page, 'Off');
  await shows(page, '');
});

test('a cue across two segments shows once, on time, also after a reconnect', async (t) => {
  const noor = await captionStudio(cluster, 'noor');
  const first = stream(node, noor.key, 120, { burst: 0, size });
  const id = await liveBroadcast(node, 'noor');
  await noor.live(6);
  await noor.say({ text: '' });
  const relay = await Relay.start(cluster);
  const live = await plainPlayer(t, relay, '/hls/noor/master.m3u8');
  await live.waitForFunction(() => document.querySelector('video').played.length > 0);
  first.kill('SIGKILL');
  const second = stream(node, noor.key, 120, { burst: 0, size: '96x54' }); // a discontinuity
  t.after(() => second.stop());
  const earlier = await until(
    'the reconnect',
    async () =>
      /([^]*)#EXT-X-DISCONTINUITY\n/.exec(await textAt(node, `/hls/noor/vod/${id}/source.m3u8`))[1],
  );
  const cue = await sayAhead(noor, '/hls/noor/source.m3u8', 3000, 4000);
  const shown = await shownOnce(live, cue.text, 4);
  const due = (await startOf(live, cue.msn)) + 3;
  assert.ok(
    shown.length > 1 && Math.abs(shown[0].from - due) < 0.25,
    `${due}: ${JSON.stringify(shown)}`,
  );
  await live.close();

  const at = secondsOf(earlier);
  await noor.live(at + 6);
  await cluster.cli('broadcast', 'end', 'noor');
  const starts = Object.entries({ before: 1, across: at - 1, after: at + 3 });
  const file = starts
    .map(([text, s]) => `${s.toFixed(3)} --> ${(s + 2).toFixed(3)}\n${text}\n`)
    .join('\n');
  assert.equal((await noor.send('PUT', `/broadcasts/${id}/captions/en`, file)).cues, 3);
  const own = await openAs(t, browser, node, undefined, `/noor/vod/${id}`);
  await pressControl(own, 'Captions');
  for (const page of [own, await plainPlayer(t, relay, `/hls/noor/vod/${id}.m3u8`)]) {
    await page.evaluate(() => {
      document.querySelector('video').currentTime = 0;
    });
    let hole = 0; // a reconnect can leave one in the video's timestamps
    for (const [text, start] of starts) {
      const pieces = await shownOnce(page, text, 2);
      assert.equal(pieces.length, text === 'across' ? 2 : 1);
      const off = Math.abs(pieces[0].from - start - hole);
      if (text === 'across') hole = pieces[1].from - pieces[0].to;
      assert.ok(off < 0.25 && hole < 1, `${start}: ${JSON.stringify(pieces)}`);
    }
  }
});

test('an editor adds and deletes a file on the page, and a clip shows it', async (t) => {
  const teo = await captionStudio(cluster, 'teo');
  const encoder = stream(node, teo.key, 60, { burst: 16, size });
  t.after(() => encoder.stop());
  const broadcast = await liveBroadcast(node, 'teo');
  await teo.live(16);
  await cluster.cli('broadcast', 'end', 'teo');
  const page = await openAs(t, browser, node, teo.owner, `/teo/vod/${broadcast}`);
  const add = async (text) => {
    const file = { name: 'a.srt', mimeType: 'text/plain', buffer: Buffer.from(text, 'latin1') };
    await page.getByLabel('File (.vtt or .srt)').setInputFiles(file);
    await page.use('Add');
  };
  await openTab(page, 'Captions');
  await add('1\n0:00 --> 0:50\nCafé\n\n2\n0:11 --> 0:13\nclipped\n\n3\n0:15 --> 0:14\nwrong');
  await page.getByText('read as windows-1252').waitFor();
  await page.getByText('Wrong end time: line 10').waitFor();
  await page.getByText('add it again: Café').waitFor();
  await inspect(page, 'captions-skipped');
  await pressControl(page, 'Captions');
  await shows(page, 'Café');
  await add('1\n0:00 --> soon\nother');
  await page.getByText('Line 2: expected times').waitFor();
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 900 });
    await page.getByText('Line 2').scrollIntoViewIfNeeded();
    await inspect(page, `captions-${width}`);
  }
  const { clip } = await teo.must('POST', '/clips', {
    broadcast,
    from_ms: 8500,
    to_ms: 15_000,
    title: 'A clip',
  });
  const viewer = await openAs(t, browser, node, undefined, `/teo/clip/${clip}`);
  await pressControl(viewer, 'Captions');
  await viewer.evaluate(() => {
    document.querySelector('video').currentTime = 0;
  });
  assert.equal(Math.round((await shownOnce(viewer, 'clipped', 2))[0].from), 3);
  await page.use('Delete: English');
  await pressOn(page.getByRole('dialog').getByRole('button', { name: 'Delete' }));
  await page.getByText('no captions yet').waitFor();
});
