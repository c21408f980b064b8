import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import {
  damage,
  media,
  takeout,
  takeoutFiles,
  writeZip,
} from '../../../../tests/e2e/import/exports.mjs';
import { bytesOf, chosen, codes, fromDisk, read, readFiles, readFolder } from './reading.mjs';
import { scratch, stub, video } from './reading.mjs';

const MIB = 1 << 20;
const ENTRY = 'PK\x01\x02';
const FILM = randomBytes(2 * MIB + 17).fill(7, 0, MIB / 2);
const zipOf = (files, flags) => writeZip(join(scratch, 'some.zip'), files, flags);
const onlyFile = async (zip) => (await readFiles([zip])).videos[0].file;

/** Changes the directory's last entry. */
function edited(path, edit) {
  const bytes = fs.readFileSync(path);
  edit(bytes.subarray(bytes.lastIndexOf(ENTRY, undefined, 'latin1')), bytes);
  return chosen('some.zip', bytes);
}

for (const flags of [[], ['-0'], ['-fz'], ['-fd']]) {
  test(`pieces: any order of reading gives the entry's bytes (zip ${flags})`, async () => {
    const pieces = read.openPieces(await onlyFile(fromDisk(zipOf([['a.mp4', FILM]], flags))));
    const ranges = [
      [MIB, MIB + 5],
      [MIB + 2, 2 * MIB],
      [3, 900_000],
      [2 * MIB, 3 * MIB],
      [2 * MIB + 1, FILM.length],
    ];
    for (const [from, to] of ranges) {
      assert.ok((await bytesOf(await pieces.read(from, to))).equals(FILM.subarray(from, to)));
    }
    pieces.close();
    await assert.rejects(pieces.read(0, 1), { code: 'unreadable' });
  });
}

test('pieces: a damaged entry never gives its last byte, also after resuming', async () => {
  for (const flags of [[], ['-0']]) {
    const path = zipOf([['a.mp4', FILM]], flags);
    damage(path, 'a.mp4');
    const pieces = read.openPieces(await onlyFile(fromDisk(path)));
    await assert.rejects(pieces.read(2 * MIB, FILM.length), { code: 'damaged' });
    assert.equal(pieces.error.code, 'damaged');
  }
});

test('pieces: a large entry is read only as far as it is asked for', async () => {
  const zip = fromDisk(zipOf([['a.mp4', randomBytes(16 * MIB)]], ['-0']));
  const pieces = read.openPieces(await onlyFile(zip));
  const slice = zip.slice.bind(zip);
  let taken = 0;
  zip.slice = (from, to) => ((taken += to - from), slice(from, to));
  await pieces.read(0, MIB);
  await new Promise((done) => setTimeout(done, 100));
  assert.ok(taken < 6 * MIB, `${taken} bytes`);
  const running = pieces.read(15 * MIB, 16 * MIB);
  pieces.close();
  await assert.rejects(running, { code: 'unreadable' });
});

for (const flags of [[], ['-0']]) {
  test(`pieces: what was read is released at once (zip ${flags})`, async () => {
    const zip = fromDisk(zipOf([['a.mp4', randomBytes(12 * MIB).fill(7, 0, MIB)]], flags));
    const file = await onlyFile(zip);
    const seen = [];
    const note = (bytes) => (seen.push(bytes), bytes);
    const slice = zip.slice.bind(zip);
    zip.slice = (from, to) => ({ arrayBuffer: () => slice(from, to).arrayBuffer().then(note) });
    async function* content() {
      for await (const chunk of file.content()) yield note(chunk);
    }
    const heldBytes = () => seen.reduce((sum, bytes) => sum + bytes.byteLength, 0);
    const pieces = read.openPieces({ ...file, content });
    for (let at = 0; at < file.size; at += MIB) {
      assert.equal((await pieces.read(at, at + MIB)).size, MIB);
      assert.ok(heldBytes() < 6 * MIB, `${heldBytes()} bytes at ${at}`);
    }
    pieces.close();
    assert.ok(heldBytes() < MIB, `${heldBytes()} bytes`);
  });
}

test('pieces: skipping bytes also provokes collections, and survives a refusal', async (t) => {
  const file = await onlyFile(fromDisk(zipOf([['a.mp4', randomBytes(18 * MIB)]], ['-0'])));
  const { ArrayBuffer } = globalThis;
  t.after(() => Object.assign(globalThis, { ArrayBuffer }));
  let ballasts = 0;
  globalThis.ArrayBuffer = new Proxy(ArrayBuffer, {
    construct(real, [length]) {
      if (length < 64 * MIB) return new real(length);
      ballasts++;
      throw new RangeError('no memory');
    },
  });
  assert.equal((await read.openPieces(file).read(17 * MIB, file.size)).size, MIB);
  assert.ok(ballasts >= 2, `${ballasts} times`);
});

test('pieces: a wrong checksum alone makes an entry damaged', async () => {
  for (const flags of [[], ['-0']]) {
    const zip = edited(zipOf([['a.mp4', FILM]], flags), (entry) => (entry[16] ^= 1));
    await assert.rejects(read.readWhole(await onlyFile(zip)), { code: 'damaged' });
  }
});

test('pieces: a file that was removed is not called damaged', async () => {
  const zip = fromDisk(zipOf([['a.mp4', FILM]]));
  const file = await onlyFile(zip);
  const gone = Object.assign(new Error('gone'), { name: 'NotReadableError' });
  zip.slice = () => ({ arrayBuffer: () => Promise.reject(gone) });
  await assert.rejects(read.readWhole(file), { code: 'unreadable' });
});

test('zip: what expands too far is refused before it is unpacked', async () => {
  const path = zipOf([['a.mp4', Buffer.alloc(4 * MIB)]]);
  const claiming = (bytes) => edited(path, (entry) => entry.writeUInt32LE(bytes, 24));
  const whole = await readFiles([claiming(1024 * MIB)]);
  assert.deepEqual(whole.problems, [{ code: 'expands', file: 'some.zip' }]);
  assert.deepEqual(codes((await readFiles([claiming(100 * MIB)])).videos[0]), ['expands']);
  const modest = edited(path, (entry, all) => {
    entry.writeUInt32LE(1000, 24);
    all.writeUInt32LE(1000, 22);
  });
  await assert.rejects(read.readWhole(await onlyFile(modest)), { code: 'damaged' });
});

test('limits: too many files, and a table that is too large or too long', async () => {
  const many = Array(read.LIMITS.entries + 1).fill(chosen('a.mp4', 'x'));
  assert.deepEqual(codes(await readFiles(many)), ['too_many_files']);
  const large = Object.defineProperty(chosen('videos.csv', ''), 'size', { value: 65 * MIB });
  assert.deepEqual(codes(await readFiles([large])), ['too_large']);
  assert.deepEqual(codes(await readFolder([['a.csv', 'a,b\n'.repeat(100_002)]])), ['too_large']);
});

test('limits: values are counted before they are parsed', async () => {
  const many = read.LIMITS.values + 1;
  const files = [
    ['a.csv', ','.repeat(many)],
    ['a.info.json', `[${'0,'.repeat(many)}0]`],
    ['videos.json', `{"videos":[${'{},'.repeat(read.LIMITS.rows)}{}]}`],
  ];
  assert.deepEqual(codes(await readFolder(files)), ['too_large', 'too_large', 'too_large']);
  const comments = `Comment ID,Text\nUgy8MpwGU7GFL0QkZpV4AaABAg,"${','.repeat(many)}"`;
  assert.deepEqual(codes(await readFolder([['comments.csv', comments]])), ['nothing_found']);
});

test('zip: entries that share their data count in full', async () => {
  const bytes = fs.readFileSync(zipOf([['a.mp4', Buffer.alloc(4 * MIB)]]));
  const at = bytes.lastIndexOf(ENTRY, undefined, 'latin1');
  const [entry, end] = [bytes.subarray(at, -22), bytes.subarray(-22)];
  for (const field of [8, 10]) end.writeUInt16LE(100, field);
  end.writeUInt32LE(100 * entry.length, 12);
  const bomb = Buffer.concat([bytes.subarray(0, at), ...Array(100).fill(entry), end]);
  assert.deepEqual(codes(await readFiles([chosen('bomb.zip', bomb)])), ['expands']);
});

test('zip: one inside another is named', async () => {
  const inner = fs.readFileSync(zipOf([['a.mp4', 'x']]));
  const { problems } = await readFiles([fromDisk(zipOf([['inner.zip', inner]]))]);
  assert.deepEqual(problems, [{ code: 'not_zip', file: 'inner.zip' }]);
});

test('zip: names in Shift JIS', async () => {
  const bytes = fs.readFileSync(zipOf([['NAMEXY.mp4', 'x']])).toString('latin1');
  const zip = Buffer.from(bytes.replaceAll('NAMEXY', '\x89\xef\x82\xcc\x95\x5c'), 'latin1');
  assert.equal((await onlyFile(chosen('some.zip', zip))).name, '会の表.mp4');
});

test('zip: each file that can not be read is named', async () => {
  const files = [['a.mp4', FILM.subarray(0, 9000)]];
  const ofVideo = async (zip) => codes((await readFiles([zip])).videos[0]);
  assert.deepEqual(await ofVideo(fromDisk(zipOf(files, ['-P', 'secret']))), ['encrypted']);
  for (const method of Object.values({ deflate64: 9, lzma: 14 })) {
    const zip = edited(zipOf(files), (entry) => entry.writeUInt16LE(method, 10));
    assert.deepEqual(await ofVideo(zip), ['compression']);
  }
  assert.deepEqual(await ofVideo(chosen('empty.mp4', '')), ['damaged']);
  const whole = fs.readFileSync(zipOf(files));
  const { problems, videos } = await readFiles([
    chosen('cut.zip', whole.subarray(0, -30)),
    chosen('takeout.tgz', gzipSync('x')),
    chosen('renamed.zip', gzipSync('x')),
    chosen('good.zip', whole),
  ]);
  assert.deepEqual(problems, [
    { code: 'damaged', file: 'cut.zip' },
    { code: 'not_zip', file: 'takeout.tgz' },
    { code: 'not_zip', file: 'renamed.zip' },
  ]);
  assert.equal(videos.length, 1);
  assert.deepEqual(codes(await readFolder([['notes.txt', 'x']])), ['nothing_found']);
});

test('zip: a browser that can not inflate reads stored entries and folders', async (t) => {
  const { DecompressionStream } = globalThis;
  t.after(() => Object.assign(globalThis, { DecompressionStream }));
  globalThis.DecompressionStream = undefined;
  const files = takeoutFiles({ videos: [video(0, 'Talk')] });
  const { problems } = await readFiles([fromDisk(zipOf(files))]);
  assert.deepEqual(problems, [{ code: 'old_browser', file: 'some.zip' }]);
  const stored = await readFiles([fromDisk(zipOf(files, ['-0']))]);
  for (const archive of [stored, await readFolder(files)]) {
    assert.deepEqual([archive.videos[0].file.name, archive.problems], ['Talk.mp4', []]);
  }
});

test('zip: names of macOS and Windows, without the flag for UTF-8', async () => {
  const files = takeoutFiles({ videos: [video(0, 'Grüße'), video(1, 'Käse')] });
  files[0][0] = files[0][0].normalize('NFD');
  files[1][0] = files[1][0].replace('ä', '~').replaceAll('/', '\\');
  files.push([`__MACOSX/${files[0][0]}`, 'fork'], ['Takeout/._videos.csv', '\0\x05']);
  const bytes = fs.readFileSync(zipOf(files)).toString('latin1');
  const zip = bytes
    .replaceAll('K~se.mp4', 'K\x84se.mp4')
    .replace(new RegExp(`(${ENTRY}.{5}).`, 'gs'), '$1\0');
  const archive = await readFiles([chosen('some.zip', Buffer.from(zip, 'latin1'))]);
  assert.deepEqual(
    archive.videos.map(({ file }) => file.name),
    ['Grüße.mp4', 'Käse.mp4'],
  );
  assert.deepEqual([archive.looseFiles, archive.problems], [[], []]);
});

test('parts: a missing one is named, and one that is there twice counts once', async () => {
  const videos = ['A', 'B', 'C'].map((title, i) => video(i, title));
  const parts = takeout(scratch, { videos, parts: 3 }).map(fromDisk);
  assert.deepEqual((await readFiles([parts[0], parts[2]])).problems, [
    { code: 'missing_part', file: parts[1].name },
  ]);
  const early = await readFiles(parts.slice(0, 2));
  assert.deepEqual([codes(early), early.videos, early.looseFiles.length], [['no_table'], [], 2]);

  const again = chosen(parts[0].name.replace('.zip', ' (1).zip'), parts[0]);
  const unpacked = takeoutFiles({ videos }).map(([path, content]) => chosen(`x/${path}`, content));
  const single = chosen('B-002.mp4', videos[1].bytes);
  for (const files of [
    [again, ...parts],
    [...unpacked, ...parts],
    [parts[0], single, parts[2]],
  ]) {
    const archive = await readFiles(files);
    assert.equal(archive.videos.filter(({ file }) => file).length, 3);
    assert.deepEqual([archive.looseFiles, archive.problems], [[], []]);
  }
});

test('durations: each container tells two videos with one title apart', async () => {
  const videos = [video(0, 'Talk', { seconds: 9 }), video(1, 'Talk', { seconds: 3 })];
  const table = takeoutFiles({ videos }).slice(2);
  for (const extension of ['mp4', 'mkv', 'avi', 'wmv']) {
    const film = media(extension, '-i color=s=16x16:r=5 -t 3 -c:v mpeg4');
    const archive = await readFiles([fromDisk(zipOf([[`Talk.${extension}`, film], ...table]))]);
    assert.deepEqual(
      archive.videos.map(({ file }) => file?.durationMs),
      [undefined, 3000],
      extension,
    );
  }
});

test('durations: beyond a total, only those at the start of an entry are read', async (t) => {
  const frames = Buffer.alloc(2 * MIB).fill('\0\x20\0\0mdat', 0, 8);
  const videos = [
    video(0, 'Late', { bytes: Buffer.concat([frames, stub('', 50)]) }),
    video(1, 'Early', { bytes: Buffer.concat([stub('', 50), frames]) }),
  ];
  const zip = fromDisk(zipOf(takeoutFiles({ videos })));
  const problemsOf = async () => (await readFiles([zip])).videos.map(codes);
  assert.deepEqual(await problemsOf(), [['other_duration'], ['other_duration']]);
  const { measuredBytes } = read.LIMITS;
  t.after(() => Object.assign(read.LIMITS, { measuredBytes }));
  read.LIMITS.measuredBytes = MIB;
  assert.deepEqual(await problemsOf(), [[], ['other_duration']]);
});

test('opening can be stopped', async () => {
  const stop = new AbortController();
  const options = { signal: stop.signal, onProgress: () => stop.abort() };
  await assert.rejects(read.openExport([chosen('a.csv', 'x')], options), { name: 'AbortError' });
});
