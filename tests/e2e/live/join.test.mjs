// An encoder that returns with the same encoding continues every live playlist.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { makeFilm, sendFilm } from '../lib/faults/encoder.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { workerOf } from '../lib/media.mjs';
import { bytesOf, SMALL } from '../lib/recording.mjs';

const CONFIG = `${SMALL}media.ladder = 144p30 audio
media.encode = always
media.grace_ms = 120000
media.window_segments = 40`;
const NAMES = ['source', '144p', 'audio'];

function* boxes(bytes, type) {
  for (let at = 0; at < bytes.length; at += bytes.readUInt32BE(at)) {
    if (bytes.toString('latin1', at + 4, at + 8) === type) {
      yield bytes.subarray(at + 8, at + bytes.readUInt32BE(at));
    }
  }
}

/** The decode times of each track in each fragment. */
function* runs(segment) {
  for (const moof of boxes(segment, 'moof')) {
    for (const traf of boxes(moof, 'traf')) {
      const [[tfhd], [tfdt], [trun]] = ['tfhd', 'tfdt', 'trun'].map((type) => boxes(traf, type));
      const start = Number(tfdt.readBigUInt64BE(4));
      const sampleSize = (trun.length - 12) / trun.readUInt32BE(4);
      let end = start;
      for (let at = 12; at < trun.length; at += sampleSize) end += trun.readUInt32BE(at);
      yield { track: tfhd.readUInt32BE(4), start, end };
    }
  }
}

async function assertContinuous(node, name) {
  const { text, uris } = await mediaPlaylist(node, `/hls/river/${name}.m3u8`);
  assert.doesNotMatch(text, /DISCONTINUITY\n|DISCONTINUITY-SEQUENCE:[^0]|GAP/);
  assert.equal(text.match(/#EXT-X-MAP/g).length, 1, text);
  const ends = new Map();
  for (const uri of uris) {
    for (const { track, start, end } of runs(await bytesOf(node, `/hls/river/${uri}`))) {
      assert.equal(start, ends.get(track) ?? start, `track ${track} of ${uri}`);
      ends.set(track, end);
    }
  }
  assert.equal(ends.size, name === 'audio' ? 1 : 2);
}

test('joins', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 3, { direct: 'restarts' });
  t.after(() => cluster.stop());
  const { key } = await cluster.channel('river');
  const film = makeFilm(join(cluster.dir, 'film.flv'));
  let [input] = cluster.nodes;
  let encoder = sendFilm(film, `${input.rtmp}/${key}`);
  t.after(() => encoder.kill('SIGKILL'));

  const newest = async (name) => (await mediaPlaylist(input, `/hls/river/${name}.m3u8`)).last;
  for (const name of NAMES) await until(name, async () => (await newest(name)) > 1);

  async function reconnect(file) {
    const { epoch } = workerOf(cluster, 'river');
    await until('a new session', () => {
      const hasEnded = (encoder.process.exitCode ?? encoder.process.signalCode) !== null;
      if (hasEnded) encoder = sendFilm(file, `${input.rtmp}/${key}`);
      return workerOf(cluster, 'river').epoch > epoch;
    });
    const last = await until('the playlist', () => newest('source'));
    for (const name of NAMES) await until(name, async () => (await newest(name)) > last + 1);
  }

  await t.test('after a reconnect', async () => {
    encoder.kill('SIGKILL');
    await reconnect(film);
    for (const name of NAMES) await assertContinuous(input, name);
  });

  await t.test("after the death of the encoder's node", async () => {
    await input.kill('SIGKILL');
    encoder.kill('SIGKILL');
    input = cluster.nodes[1];
    await reconnect(film);
    for (const name of NAMES) await assertContinuous(input, name);
  });

  await t.test('but not with another encoding', async () => {
    const larger = makeFilm(join(cluster.dir, 'larger.flv'), { size: '480x270' });
    encoder.kill('SIGKILL');
    await reconnect(larger);
    for (const name of NAMES) {
      const { text } = await mediaPlaylist(input, `/hls/river/${name}.m3u8`);
      assert.equal(text.match(/DISCONTINUITY\n/g)?.length, 1, text);
    }
  });
});
