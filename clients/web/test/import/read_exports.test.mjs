import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import * as make from '../../../../tests/e2e/import/exports.mjs';
import { chosen, codes, fromDisk, read, readFiles, readFolder, scratch } from './reading.mjs';
import { stub, video } from './reading.mjs';

const videos = make.sampleVideos(6).map((v) => ({ ...v, bytes: stub(v.id, v.seconds) }));
const order = [videos[4], videos[0], videos[2]];
const playlists = [
  { title: 'Best: of', description: 'Some', videos: order.map(({ id }) => id) },
  { title: 'Mine', privacy: 'private', videos: [videos[0].id] },
];

const EXPORTS = {
  takeout: () => readFiles(make.takeout(scratch, { videos, playlists, parts: 3 }).map(fromDisk)),
  peertube: () => readFiles([fromDisk(make.peertube(scratch, { videos, playlists }))]),
  ytdlp: () => readFolder(make.ytdlpFiles({ videos, playlists })),
};

for (const [kind, readIt] of Object.entries(EXPORTS)) {
  test(`${kind}: videos and playlists keep their details`, async () => {
    const archive = await readIt();
    const internal = kind === 'peertube' ? 'users' : 'private';
    const privacies = ['public', 'public', 'unlisted', 'private', internal, 'private'];
    const found = archive.videos.filter(({ file }) => file);
    assert.deepEqual([archive.kinds, found.length, archive.looseFiles], [[kind], 6, []]);
    assert.deepEqual(codes(archive), kind === 'ytdlp' ? ['unfinished'] : []);
    for (const [i, given] of videos.entries()) {
      const { source, title, description, dateMs, chapters, privacy, problems } = found[i];
      assert.deepEqual([source, privacy, problems], [make.sourceOf(kind, given), privacies[i], []]);
      assert.deepEqual([title, description], [given.title, given.description]);
      assert.deepEqual([dateMs, chapters], [Date.parse(given.date), given.chapters]);
      assert.ok((await (await read.readWhole(found[i].file)).text()).endsWith(given.id));
      if (kind === 'takeout') continue;
      assert.match((await read.readWhole(found[i].thumbnail)).type, /^image\//);
      const [{ language, file }] = found[i].captions;
      assert.deepEqual({ [language]: await (await read.readWhole(file)).text() }, given.captions);
    }
    const named = (title) => archive.collections.find((collection) => collection.title === title);
    assert.deepEqual(
      named('Best: of').videos,
      order.map((given) => make.sourceOf(kind, given)),
    );
    assert.deepEqual([archive.collections.length, named('Mine').privacy], [2, 'private']);
    for (const secret of make.SECRETS) assert.ok(!JSON.stringify(archive).includes(secret));
  });
}

test('peertube: live streams, missing files, and links', async () => {
  const archive = await readFolder(
    make.peertubeFiles({ videos: [video(0, 'A')], withFiles: false }),
  );
  assert.deepEqual(codes(archive), ['no_video_files']);
  assert.deepEqual(archive.videos.map(codes), [['no_file'], ['live']]);

  const [uuid, short] = ['9c9de5e8-0a1e-484a-b099-e80766180a6d', 'kkGMgK9ZtnKfYAgnEtQxbv'];
  const url = `https://tube.example.org/videos/watch/${uuid}`;
  const { videos: both } = await readFolder([
    ['peertube/videos.json', JSON.stringify({ videos: [{ uuid, url, privacy: 9 }] })],
    ['a.info.json', JSON.stringify({ id: short, extractor: 'PeerTube' })],
  ]);
  assert.deepEqual(
    both.map((v) => [v.source, v.privacy, v.oldUrls]),
    [[`peertube:${uuid}`, 'unknown', [`https://tube.example.org/w/${short}`, url]]],
  );
});

const info = (name, fields) => [`${name}.info.json`, JSON.stringify(fields)];

test('yt-dlp: other sites, unfinished downloads, and files that were moved', async () => {
  const twitch = { extractor: 'twitch:vod', ext: 'mp4', upload_date: '20190412' };
  const page = (path) => ({
    id: 'film',
    extractor: 'generic',
    webpage_url: `https://a.org/${path}`,
  });
  const archive = await readFolder([
    info('data/A [v1]', {
      ...twitch,
      id: 'v1',
      title: 'A',
      playlist_id: 'mara',
      uploader_id: 'mara',
    }),
    ['Short [v1].mkv', 'x'],
    ...['en.vtt', 'en.srt', 'en-orig.vtt', 'de-DE-x7Qz_1.vtt', 'fr.ass', 'rechat.json'].map(
      (end) => [`data/A [v1].${end}`, 'x'],
    ),
    info('B [v2]', { ...twitch, id: 'v2', availability: 'subscriber_only' }),
    ['B [v2].f137.mp4', 'x'],
    ['B [v2].f140.m4a.part', 'x'],
    ['C [v3].info.json', '{"id": "v3", "tit'],
    ['C [v3].mp4', 'x'],
    info('one/film', page('1/film')),
    info('two/film', page('2/film')),
  ]);
  const [b, a, ...pages] = archive.videos;
  assert.deepEqual(
    [a.source, a.file.name, a.privacy, a.dateMs, a.captions.map((track) => track.language)],
    ['twitch:v1', 'Short [v1].mkv', 'unknown', Date.UTC(2019, 3, 12, 12), ['en', 'de-DE']],
  );
  assert.deepEqual([codes(a), codes(b), b.privacy], [['no_captions'], ['unfinished'], 'private']);
  assert.deepEqual([pages.length, archive.collections], [2, []]);
  assert.deepEqual(archive.problems[0], { code: 'damaged', file: 'C [v3].info.json' });
  assert.deepEqual(
    archive.looseFiles.map(({ name }) => name),
    ['C [v3].mp4'],
  );
});

test('a video in two exports is one, with the stricter privacy', async () => {
  const archive = await readFolder([
    ...make.takeoutFiles({ videos: [{ ...videos[0], privacy: 'private' }] }),
    ...make.ytdlpFiles({ videos: [videos[0]] }),
  ]);
  assert.deepEqual(
    archive.videos.map((v) => [v.privacy, v.captions.length]),
    [['private', 1]],
  );
  assert.deepEqual(archive.looseFiles, []);
});

test('yt-dlp without videos adds thumbnails and captions to Takeout', async () => {
  const sideFiles = make.ytdlpFiles({ videos }).filter(([path]) => !path.includes('.mp4'));
  const archive = await readFolder([...make.takeoutFiles({ videos }), ...sideFiles]);
  assert.equal(archive.videos.filter((v) => v.file && v.thumbnail && v.captions[0]).length, 6);
  assert.deepEqual([archive.problems, archive.videos.flatMap(codes)], [[], []]);
});

test('details are fitted to the limits of a node, and that is reported', async () => {
  const fields = {
    id: 'ä b',
    extractor: 'vimeo',
    title: `a\tb\ud800${'🎉'.repeat(200)}`,
    description: `\0x\r\n${'🎉'.repeat(5000)}`,
    timestamp: 1e12,
    webpage_url: 'javascript:alert(1)',
    chapters: Array.from({ length: 300 }, (_, i) => ({ start_time: 250 - i })),
  };
  const [found] = (await readFolder([info('a', fields), ['a.mp4', 'x']])).videos;
  assert.match(found.source, /^vimeo:[\da-f]{16}$/);
  assert.equal(found.title, `a b\uFFFD${'🎉'.repeat(135)}…`);
  assert.equal(found.description, `x\n${'🎉'.repeat(4997)}…`);
  assert.deepEqual([found.chapters.length, found.chapters[0].at_ms, found.oldUrls], [200, 0, []]);
  assert.deepEqual(codes(found), ['shortened', 'shortened', 'shortened', 'bad_date']);
});

test('plain files are videos without details, whose sources never change', async () => {
  const archive = await readFolder([
    ['x/Stream.mp4', 'x'],
    ['x/1/00001.MTS', 'a'],
    ['x/2/00001.MTS', 'b'],
  ]);
  assert.deepEqual([archive.kinds, archive.videos.length], [[], 3]);
  const { source, title, privacy } = archive.videos[2];
  assert.deepEqual([source, title, privacy], ['file:902d294cc68e6b0a', 'Stream', 'unknown']);
});

test('the source of a plain file depends on its content, and not on its folder', async () => {
  const sourcesOf = async (...files) => (await readFolder(files)).videos.map((v) => v.source);
  const first = await sourcesOf(['card/M.mp4', 'a']);
  assert.deepEqual(await sourcesOf(['x/M.mp4', 'a'], ['x/backup/M.mp4', 'a']), first);
  assert.notDeepEqual(await sourcesOf(['card/M.mp4', 'b']), first);
});

test('yt-dlp: a file without the id in its name must have the duration', async () => {
  const fields = { id: 'abc', extractor: 'youtube', availability: 'public', duration: 60 };
  const found = async (name, seconds) => {
    const archive = await readFolder([info(name, fields), [`${name}.mp4`, stub('', seconds)]]);
    return [archive.videos[0].file?.name, codes(archive.videos[0])];
  };
  assert.deepEqual(await found('Talk', 3600), [undefined, ['other_duration']]);
  assert.deepEqual(await found('Talk', 60), ['Talk.mp4', []]);
  assert.deepEqual(await found('Talk [abc]', 3600), ['Talk [abc].mp4', []]);
});

test('each export reads the same as a folder, as a ZIP file, and as one in a folder', async () => {
  const brief = ({ videos, collections }) => [
    videos.map((v) => [v.source, v.privacy, v.file?.name, v.thumbnail?.name, codes(v)]),
    collections,
  ];
  for (const filesOf of [make.takeoutFiles, make.peertubeFiles, make.ytdlpFiles]) {
    const files = filesOf({ videos, playlists });
    const zip = fromDisk(make.writeZip(`${scratch}/any.zip`, files));
    const folder = await readFolder(files.map(([path, content]) => [`Export/${path}`, content]));
    assert.equal(folder.videos.filter(({ file }) => file).length, 6);
    assert.deepEqual(brief(await readFiles([zip])), brief(folder));
    assert.deepEqual(brief(await readFolder([['Downloads/any.zip', zip]])), brief(folder));
  }
});

test('randomly damaged exports never throw, and show nothing private', async () => {
  const below = (n) => Math.floor(Math.random() * n); // load.mjs seeds it
  const contents = { videos, playlists };
  const zip = [['a.zip', fs.readFileSync(make.takeout(scratch, contents)[0])]];
  const kinds = [
    zip,
    ...[make.takeoutFiles, make.peertubeFiles, make.ytdlpFiles].map((f) => f(contents)),
  ];
  const hidden = videos.filter(({ privacy }) => !['public', 'unlisted'].includes(privacy));
  const scraps = ['"', ',', '\n', '\0', 'null', '[]', '{}', '\xff', ';', ''];
  for (let round = 0; round < 200; round++) {
    const files = kinds[round % kinds.length].map(([path, content]) => {
      if (!/\.(csv|json|zip)$/.test(path)) return chosen(path, content);
      const text = Buffer.from(content).toString('latin1');
      const [at, scrap] = [below(text.length), scraps[below(scraps.length)]];
      const end = at + (path === 'a.zip' ? scrap.length : below(9));
      return chosen(path, Buffer.from(text.slice(0, at) + scrap + text.slice(end), 'latin1'));
    });
    for (const { title, privacy, file } of (await readFiles(files)).videos) {
      assert.match(title, /^\P{Cc}{1,140}$/u);
      if (!file || !['public', 'unlisted'].includes(privacy)) continue;
      const text = await read.readWhole(file).then(
        (blob) => blob.text(),
        (error) => error.code.toString(),
      );
      assert.ok(!hidden.some(({ id }) => text.endsWith(id)), `round ${round}: ${title}`);
    }
  }
});
