// yt-dlp from conda-forge downloads a recording from its page, with its details.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, top } from '../e2e/lib/cluster.mjs';
import { H264, makeFile, PICTURE, SOUND, uploader } from '../e2e/uploads/upload.mjs';
import { importVideo } from '../e2e/videos/archive.mjs';

const YT_DLP = join(top, 'build/yt-dlp/bin/yt-dlp');
const SECONDS = 12;
const FPS = 10; // of PICTURE
const DETAILS = {
  title: 'Canoes & "kayaks", 第3回',
  description: 'How we bent the <ribs>.\nIn Köln.',
  date: '2019-04-12T10:00:00Z',
  chapters: ['0:00 Steam', '0:08 Ribs'],
};
const run = promisify(execFile);

let cluster, club, film;
before(async () => {
  const direct = "yt-dlp can't resolve the tests' public names";
  cluster = await Cluster.start('media.ladder = none', undefined, 1, { direct });
  club = await uploader(cluster, 'club');
  const words = `${PICTURE} ${SOUND} -t ${SECONDS} ${H264} -c:a aac`;
  film = await makeFile(cluster.dir, 'film.mp4', words);
});
after(() => cluster?.stop());

/** Resolves with the path of its files, without their endings. */
async function download(id) {
  const options = '--ignore-config --no-update --no-cache-dir --write-info-json --write-thumbnail';
  const page = `${cluster.nodes[0].http}/club/vod/${id}`;
  const words = [...options.split(' '), '--proxy', '', '--output', '%(id)s.%(ext)s', page];
  await run(YT_DLP, words, { cwd: cluster.dir });
  return join(cluster.dir, id);
}

async function probe(files) {
  const entries = 'format=duration:stream=codec_type,nb_read_frames';
  const words = `-v error -of json -count_frames -show_entries ${entries}`.split(' ');
  const { streams, format } = JSON.parse((await run('ffprobe', [...words, `${files}.mp4`])).stdout);
  return {
    kinds: streams.map((stream) => stream.codec_type).sort(),
    seconds: Math.round(format.duration),
    frames: Number(streams.find((stream) => stream.codec_type === 'video').nb_read_frames),
  };
}

test('it gets the video with its title, date, description, chapters and thumbnail', async (t) => {
  const files = await download(await importVideo(club, film, DETAILS));
  const info = JSON.parse(readFileSync(`${files}.info.json`));
  assert.deepEqual(
    [info.title, info.description, info.timestamp * 1000, info.upload_date],
    [DETAILS.title, DETAILS.description, Date.parse(DETAILS.date), '20190412'],
  );
  assert.deepEqual(
    info.chapters.map(({ start_time, title }) => [start_time, title]),
    [
      [0, 'Steam'],
      [8, 'Ribs'],
    ],
  );
  assert.ok(existsSync(`${files}.jpg`));
  const { kinds, seconds, frames } = await probe(files);
  t.diagnostic(`yt-dlp ${info._version.version} has downloaded ${frames} frames`);
  assert.deepEqual([kinds, seconds, frames], [['audio', 'video'], SECONDS, SECONDS * FPS]);
});

test('it gets all frames outside a cut', async () => {
  const broadcast = await importVideo(club, film, { title: 'Cut' });
  await club.must('POST', '/cut', { broadcast, from_ms: 2000, to_ms: 6000 });
  const { seconds, frames } = await probe(await download(broadcast));
  assert.deepEqual([seconds, frames], [SECONDS - 4, (SECONDS - 4) * FPS]);
});

test('it gets no draft', async () => {
  const id = await importVideo(club, film, { title: 'Draft' }, null);
  await assert.rejects(download(id), /Unsupported URL/);
});
