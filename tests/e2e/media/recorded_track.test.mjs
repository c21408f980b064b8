// The owner chooses the recorded and the restreamed audio track. Each track has its own tone.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, openAs, playerState } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { offers, pitch, recording } from '../lib/media.mjs';
import { statusOf, studio } from '../lib/recording.mjs';
import { replay } from '../lib/replay.mjs';
import { setTiming } from '../lib/time/timing.mjs';

const MUSIC = 330;
const VOICE = 880;

let cluster, node, ports;
before(async () => {
  setTiming({ LIVE_AUDIO: 1000 });
  ports = await freePorts(3);
  const hosts = ports.map((port) => `127.0.0.1:${port}`).join(' ');
  cluster = await Cluster.start(`restream.hosts = ${hosts}`, undefined, 1);
  [node] = cluster.nodes;
});
after(() => cluster?.stop());

const text = async (path) => (await node.get(path)).text();
const tone = (path) => pitch(node.http + path);
const trackUris = (master) => [...master.matchAll(/TYPE=AUDIO.*URI="([^"]+)"/g)].map((m) => m[1]);

async function missingTrack(name) {
  const health = JSON.stringify(await cluster.admin('GET', `/api/channels/${name}/health`));
  return /"audio_track","level":"warn","value":(\d)/.exec(health)?.[1];
}

/** The tone that a new target gets. */
async function restreamed(channel, port) {
  const server = `rtmp://127.0.0.1:${port}/live`;
  const file = join(cluster.dir, `${port}.flv`);
  const args = `-nostdin -listen 1 -i ${server}/key -t 3 -c copy`;
  const target = new Child('ffmpeg', [...args.split(' '), file]);
  await channel.must('POST', '/restream', { server, key: 'key' });
  await target.ended;
  return pitch(file);
}

async function start(t, name, settings, recorded = 'multitrack') {
  const channel = await studio(cluster, name);
  await channel.must('PUT', '/settings', settings);
  const encoder = replay(recorded, node, channel.key);
  t.after(() => encoder.disconnect());
  return { channel, encoder };
}

async function onlyLiveViewersHearMusic(t) {
  const { channel, encoder } = await start(t, 'chosen', { recorded_track: '2' });
  await offers(node, 'chosen', ['split/source', 'split/track1']);
  const master = await text('/hls/chosen/master.m3u8');
  assert.deepEqual(trackUris(master), ['audiolive.m3u8', 'audio1.m3u8']);
  assert.match(master, /DEFAULT=YES.*audiolive/);
  assert.deepEqual(
    await Promise.all([
      tone('/hls/chosen/master.m3u8'),
      tone('/hls/chosen/master.m3u8?profile=tv'),
      tone('/hls/chosen/audio1.m3u8'),
      restreamed(channel, ports[0]),
    ]),
    [MUSIC, MUSIC, VOICE, VOICE],
  );
  assert.equal(await missingTrack('chosen'), undefined);
  const { broadcast: id } = await channel.live(8);
  const [segment] = (await mediaPlaylist(node, '/hls/chosen/audiolive.m3u8')).parsed.segments;
  assert.equal(await statusOf(node, `/hls/chosen/${segment.uri}`), 200);
  await encoder.stop();

  const vod = await recording(node, 'chosen');
  await channel.must('PUT', '/settings', { recorded_track: '' });
  const clip = await channel.must('POST', '/clips', {
    broadcast: id,
    from_ms: 0,
    to_ms: 6000,
    title: 'A clip',
  });
  const masters = [vod.playlist, `${vod.playlist}?profile=tv`, clip.playlist];
  const file = clip.playlist.replace('master.m3u8', 'video.mp4');
  for (const path of [...masters, vod.of('track1'), file, await channel.exported(id)]) {
    assert.equal(await tone(path), VOICE, path);
  }
  for (const path of masters) assert.doesNotMatch(await text(path), /audiolive|audio1/);
  assert.equal(await statusOf(node, vod.of('audiolive')), 404);
  assert.equal(await statusOf(node, clip.playlist.replace('master', 'audiolive')), 404);
  await until(
    'the end of the live audio',
    async () => (await statusOf(node, `/hls/chosen/${segment.uri}`)) === 410,
  );
}

async function targetsHaveTheirOwnTrack(t) {
  const { channel } = await start(t, 'target', { restream_track: '2' });
  await offers(node, 'target', ['split/source', 'split/track1']);
  assert.deepEqual(trackUris(await text('/hls/target/master.m3u8')), ['audio.m3u8', 'audio1.m3u8']);
  assert.equal(await tone('/hls/target/source.m3u8'), MUSIC);
  assert.equal(await restreamed(channel, ports[1]), VOICE);
}

async function firstTrackStandsIn(t) {
  const { channel, encoder } = await start(t, 'absent', { recorded_track: '3' });
  assert.equal(await until('the advice', () => missingTrack('absent')), '3');
  assert.equal(await restreamed(channel, ports[2]), MUSIC);
  await encoder.stop();
  assert.equal(await tone((await recording(node, 'absent')).of('source')), MUSIC);
}

async function liveViewersKeepTheirAudio(t) {
  const { channel, encoder } = await start(t, 'backup', { recorded_track: '2' });
  await channel.live(4);
  await encoder.disconnect();
  const args = `-v error -nostdin -re -f lavfi -i testsrc2=size=320x180:rate=15 -re -f lavfi
    -i sine=550:sample_rate=48000 -c:v libx264 -preset ultrafast -g 30 -c:a aac -f flv`;
  const other = new Child('ffmpeg', [...args.split(/\s+/), `${node.rtmp}/${channel.key}`]);
  t.after(() => other.kill('SIGKILL'));
  assert.equal(await until('the advice', () => missingTrack('backup')), '2');
  await until('its tone', async () => (await tone('/hls/backup/audiolive.m3u8')) === 550);
}

test('audio tracks', { concurrency: true }, (t) =>
  Promise.all([
    t.test('only live viewers hear the first track', onlyLiveViewersHearMusic),
    t.test('restream targets can have a track of their own', targetsHaveTheirOwnTrack),
    t.test('the first track stands in for a missing one, with advice', firstTrackStandsIn),
    t.test(
      'live viewers hear an encoder with one track that takes over',
      liveViewersKeepTheirAudio,
    ),
  ]),
);

test('the owner chooses in the web app, whose player then loads the live track', async (t) => {
  const channel = await studio(cluster, 'webapp');
  const browser = await launch();
  const page = await openAs(t, browser, node, channel.owner, '/-/go-live/webapp/settings');
  t.after(() => browser.close());
  const select = page.getByRole('combobox', { name: 'Recorded track' });
  await select.selectOption({ label: 'Track 2' });
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  const tracks = async () => (await channel.must('GET', '/stream-settings')).audio_tracks;
  await until('the setting', async () => (await tracks()).recorded === 2);
  assert.deepEqual(await tracks(), { recorded: 2, restreamed: 2, restream_follows: true });

  const encoder = replay('multitrack', node, channel.key);
  t.after(() => encoder.disconnect());
  await offers(node, 'webapp', ['split/source', 'split/track1']);
  await Promise.all([
    page.waitForResponse(/audiolive\/(part|seg)/),
    page.goto(`${node.http}/webapp`),
  ]);
  await until('pictures', async () => (await playerState(page)).frames > 30);
  assert.equal(await page.locator('video').getAttribute('data-mode'), 'hls');
});

test('the command sets and shows the tracks, and refuses other values', async () => {
  await cluster.channel('values');
  await cluster.cli('channel', 'set', 'values', 'recorded_track', '2');
  assert.match(
    await cluster.cli('channel', 'settings', 'values'),
    /recorded track +2\nrestream track +2/,
  );
  for (const value of ['0', '9', '22', 'vod']) {
    await assert.rejects(
      cluster.cli('channel', 'set', 'values', 'restream_track', value),
      /a track from 1 to 8/,
    );
  }
});
