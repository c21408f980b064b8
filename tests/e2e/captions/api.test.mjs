// Cues and files on three nodes and a relay.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { Backup } from '../lib/restore.mjs';
import { captionStudio, firstDate, liveBroadcast, subtitles } from './studio.mjs';

const SRT =
  '2\r\n0:00:15,0 --> 0:00:16,0\r\nEnde\r\n\r\n1\r\n0:00:01,0 --> 0:00:03,0\r\n<i>Grüße</i>\r\n';
let cluster, node, relay, mara, film, tracks;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none\nmedia.grace_ms = 3000`);
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
  mara = await captionStudio(cluster, 'mara');
  film = await mara.record(20, { size: '64x36' });
  tracks = `/broadcasts/${film.broadcast}/captions`;
});
after(() => cluster?.stop());

const serves = (server, master, language, text) =>
  until(text, async () => (await subtitles(server, master, language)).includes(text));

async function watchCues(t, server, channel) {
  const viewer = watchInstant(instantUrl(server, channel, 'source'));
  t.after(() => viewer.socket.terminate());
  await until('a picture', () => viewer.chunks.length > 0);
  viewer.gets = (pattern) =>
    until(`${pattern}`, () => viewer.texts.some(({ text }) => pattern.test(text)));
  return viewer;
}

test('a token for captions can do nothing else, and only in its channels', async () => {
  assert.equal((await mara.send('POST', '/cut', '{"seconds":1}')).status, 403);
  assert.equal((await mara.send('POST', '/key', '{}')).status, 403);
  assert.equal((await mara.post({ text: 'a' })).error, 'not_live');
  const stranger = await captionStudio(cluster, 'stranger');
  const chat = await cluster.create('/api/admin/users/mara/tokens', { scopes: ['chat'] });
  for (const { token } of [stranger, chat]) {
    const headers = { authorization: `Bearer ${token}` };
    for (const [method, path] of [
      ['POST', '/captions'],
      ['PUT', `${tracks}/de`],
      ['GET', `${tracks}/de`],
    ]) {
      assert.equal(
        (await node.fetch(`/api/channels/mara${path}`, { method, headers })).status,
        403,
      );
    }
  }
});

test('a file replaces its track, and a bad one leaves it', async () => {
  const long = `0:05 --> 0:06\n${'long '.repeat(150)}\n\n1:00 --> 1:30:00\n${'x'.repeat(900)}`;
  const inPieces = await mara.send('PUT', `${tracks}/DE`, Buffer.from(long, 'utf16le'));
  assert.deepEqual(inPieces, {
    status: 200,
    language: 'de',
    encoding: 'utf-16le',
    cues: 1,
    skipped: 89,
  });
  await serves(relay, film.playlist, 'de', 'long');
  const file = join(cluster.dir, 'film.srt');
  const set = (...more) => cluster.cli('captions', 'set', 'mara', film.broadcast, ...more, file);
  writeFileSync(file, SRT, 'latin1');
  assert.match(await set('de'), /2 cues, read as windows-1252\n.*\nGrüße/);
  assert.match(await set('pt_BR', '--encoding', 'ISO-8859-15'), /pt-br.*ISO-8859-15/);
  await assert.rejects(set('de', '--encoding', 'nothing'), /nothing is unknown/);
  await assert.rejects(set('German'), /a tag such as/);
  writeFileSync(file, SRT.replace('0:00:03', 'x'));
  assert.match(await set('pt-BR'), /1 cue, .*\nskipped line 6: expected times/);
  writeFileSync(file, SRT.replaceAll('> 0', '> x'));
  await assert.rejects(set('de'), /line 2: expected times/);
  const damaged = ['x', 'y', 'z'].map((end, i) => `\n\n${i + 3}\n0:00:05,000 --> ${end}\nLost`);
  writeFileSync(file, SRT.trimEnd() + damaged.join(''));
  await assert.rejects(set('de'), /expected times.*; 3 cues are invalid and only 2 valid/);
  const shifted = await mara.send('PUT', `${tracks}/de`, SRT.replaceAll('0:00:', '1:00:'));
  assert.match(shifted.message, /starts at 1:00:01/);
  await cluster.cli('captions', 'delete', 'mara', film.broadcast, 'pt-BR');
  assert.match(await cluster.cli('captions', 'list', 'mara', film.broadcast), /^de +2 cues\s*$/);
  await serves(relay, film.playlist, 'de', 'Grüße');
  assert.doesNotMatch(await subtitles(relay, film.playlist, 'de'), /long/);
});

test('a relay keeps recorded text, and a file purges no video', async (t) => {
  const encoder = stream(node, mara.key, 120, { burst: 0, size: '64x36' });
  t.after(() => encoder.stop());
  await until('the stream', async () => (await relay.fetch('/hls/mara/master.m3u8')).ok);
  await watchCues(t, relay, 'mara');
  const path = `/hls/mara/${film.broadcast}/text-de/seg-1.vtt`;
  await until('an old answer', async () => (await relay.get(path)).headers.get('age') > 1);
  for (const word of ['Hallo', 'Grüße']) {
    await mara.send('PUT', `${tracks}/de`, SRT.replace('Grüße', word));
    await serves(relay, film.playlist, 'de', word);
  }
  assert.equal(await relay.metric('weir_relay_instant_purges_total'), 0);
});

test('ffmpeg reads the captions, and still reads the video', async () => {
  const run = async (words) => {
    const ffmpeg = new Child('ffmpeg', `-v error ${words} -`.split(' '));
    assert.equal((await ffmpeg.ended).code, 0, ffmpeg.err);
    return ffmpeg.out;
  };
  const url = relay.http + film.playlist;
  const srt = await run(`-copyts -i ${url.replace('.m3u8', '/text-de.m3u8')} -f srt`);
  assert.deepEqual(srt.match(/Grüße|Ende/g), ['Grüße', 'Ende']);
  const frames = await run(`-copyts -i ${url} -map 0:v -c copy -f framecrc`);
  const videoStart = /^0, +(\d+)/m.exec(frames)[1] / /tb 0: 1\/(\d+)/.exec(frames)[1];
  const cueStart = /(\d+,\d+) -->/.exec(srt)[1].replace(',', '.');
  assert.equal((cueStart - videoStart).toFixed(1), '1.0');
});

test('a restore brings them back, also with more partitions', async (t) => {
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const restored = await backup.restore({ nodes: 1, args: ['--partitions', '2'] });
  t.after(() => restored.stop());
  await serves(restored.nodes[0], film.playlist, 'de', 'Grüße');
});

test('cuts, exports, the trash and clips cover cues', async () => {
  const range = (from, to) => ({ broadcast: film.broadcast, from_ms: from, to_ms: to });
  const clip = await mara.must('POST', '/clips', { ...range(12_500, 18_000), title: 'End' });
  await mara.must('POST', '/cut', range(2500, 3500));
  await until(
    'the cut',
    async () => !(await subtitles(relay, film.playlist, 'de')).includes('Grüße'),
  );
  const { file } = await mara.send('GET', `${tracks}/de`);
  assert.equal(file, 'WEBVTT\n\n00:00:15.000 --> 00:00:16.000\nEnde\n\n');
  assert.match((await mara.send('GET', `${tracks}/de?times=export`)).file, /00:13.000 -->/);
  const exported = await (await mara.owner.api('GET', '/api/me/export')).json();
  const { revision } = exported.channel_data.mara.captions[0];
  const track = { language: 'de', cues: 1, automatic: false, corrected: false, revision };
  assert.deepEqual(exported.channel_data.mara.captions, [
    { ...track, download: `/api/channels/mara${tracks}/de` },
  ]);
  await mara.must('PUT', `/trash/${film.broadcast}`);
  assert.equal((await mara.send('GET', `${tracks}/de`)).status, 404);
  const { trash } = (await (await mara.owner.api('GET', '/api/me/export')).json()).channel_data
    .mara;
  const download = `${tracks}/de?trash=1`;
  assert.deepEqual(trash[0].captions, [{ ...track, download: `/api/channels/mara${download}` }]);
  assert.equal((await mara.send('GET', download)).file, file);
  const outside = `/hls/mara/${film.broadcast}/text-de/seg-3.vtt`;
  await until('the trash', async () => (await relay.fetch(outside)).status === 410);
  await cluster.cli('broadcast', 'delete', 'mara', film.broadcast);
  await serves(relay, clip.playlist, 'de', 'Ende');
});

test('live cues reach viewers with the right, and outlast a node', async (t) => {
  const noor = await captionStudio(cluster, 'noor');
  const encoder = stream(cluster.nodes[1], noor.key, 120, { burst: 0, size: '64x36' });
  t.after(() => encoder.stop());
  const id = await liveBroadcast(node, 'noor');
  const start = (await firstDate(node, 'noor', id)) + 500;
  const [near, far, silent] = await Promise.all(
    [node, relay, relay].map((at) => watchCues(t, at, 'noor')),
  );
  for (const { socket } of [near, far]) socket.send('cues 1');
  await noor.say({ id: 1, text: 'guess' });
  await noor.say({ id: 1, text: ' <b>a\r\n\r\n--> b', duration_ms: 30_000 });
  await noor.say({ language: 'de', text: 'geheim', start_ms: start, end_ms: start + 500 });
  for (const viewer of [near, far]) await viewer.gets(/^cue \d+ 1 en \d+ \d+\n<b>a\n--> b$/);
  await serves(relay, '/hls/noor/master.m3u8', 'en', '&lt;b&gt;a\n--&gt; b');
  await serves(relay, `/hls/noor/vod/${id}.m3u8`, 'de', 'geheim');
  assert.deepEqual(silent.texts, []);
  await noor.must('POST', '/cut', { from_ms: 0, to_ms: 1000, exact: true });
  assert.equal((await noor.send('GET', `/broadcasts/${id}/captions/de`)).file, 'WEBVTT\n\n');

  for (const [wrong, message] of [
    [{ start_ms: Date.now() / 1000 }, /Unix times in ms/],
    [{ end_ms: Date.now() }, /needs start_ms/],
    [{ duration_ms: 60_001 }, /within 60 s/],
    [{ text: 'x'.repeat(1001) }, /1000 bytes/],
    [{ start: 1 }, /unknown member/],
  ]) {
    assert.match((await noor.post({ text: 'a', ...wrong })).message, message);
  }

  await noor.live(7);
  await noor.must('PUT', '/audience', { audience: 'invited' });
  const headers = { authorization: `Bearer ${noor.token}` };
  for (const name of ['live-en.m3u8', `${id}/live-en/seg-2.vtt`, `${id}/text-en/seg-2.vtt`]) {
    const path = `/hls/noor/${name}`;
    for (const server of [node, relay]) {
      await until(`a refusal of ${name}`, async () => (await server.fetch(path)).status === 403);
    }
    await until(`${name} for the token`, async () => (await node.fetch(path, { headers })).ok);
  }
  await node.kill();
  await until('the cue at another node', async () =>
    (await noor.send('GET', `/broadcasts/${id}/captions/en`)).file.includes('&lt;b&gt;a'),
  );
});
