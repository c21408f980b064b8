// What the review of an import selects, and what it says about storage.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { fileOf, videoOf, videosUpTo } from './videos.mjs';

const MODULES = ['review/rows.ts', 'review/room.ts', 'review/row_texts.ts', 'result/report.ts'];
const modules = await load(MODULES.map((name) => `import/${name}`));
const { rowsOf, totalsOf, needsAttention, roomNotes, entriesOf, reportOf } = modules;
const { lackingText, remarksOf, visibilityText } = modules;

globalThis.document = { documentElement: { lang: 'en' } };

const MIB = 2 ** 20;
const NO_LIMITS = { bytes: 0, retain_days: 0, retain_mib: 0, quota_mib: 0, cluster_retain_days: 0 };

function rows(videos, { loose = [], known = {}, ticks = {}, oldChannel = '', uploads } = {}) {
  const selection = { ticks: new Map(Object.entries(ticks)), oldChannel };
  const reading = { archive: { videos }, loose, choices: {} };
  return rowsOf(reading, new Map(Object.entries(known)), selection, uploads);
}

const selectedIn = (all) => all.filter((row) => row.isSelected).map((row) => row.video.source);

test('videos without a file, in the trash or of another channel are not selected', () => {
  const lacking = { file: undefined, problems: [{ code: 'ambiguous' }] };
  const videos = [videoOf(0), videoOf(1, lacking), videoOf(2, lacking), videoOf(3), videoOf(4)];
  const known = { 'v:2': { state: 'done' }, 'v:3': { state: 'trashed' } };
  const ticks = { 'v:1': true, 'v:4': false };
  const all = rows(videos, { loose: [videoOf(9)], known, ticks });
  assert.deepEqual(selectedIn(all), ['v:0', 'v:2']);
  assert.deepEqual(all.map(needsAttention), [false, true, false, false, false, true]);
  const channels = [videoOf(0, { channel: 'a' }), videoOf(1, { channel: 'b' })];
  assert.deepEqual(selectedIn(rows(channels, { oldChannel: 'b' })), ['v:1']);
});

test('a video that is missing among published ones needs attention', () => {
  const videos = [0, 1, 2].map((n) => videoOf(n, { dateMs: n }));
  const all = rows(videos, { known: { 'v:1': { state: 'done', draft: false } } });
  assert.deepEqual(all.map(needsAttention), [true, false, false]);
});

test('older videos are missing among imported ones, or are drafts among published ones', () => {
  const videos = [0, 1, 2].map((n) => videoOf(n, { dateMs: n }));
  const draft = { state: 'done', draft: true };
  const olderWith = (known) => rows(videos, { known }).map((row) => row.isOlder);
  assert.deepEqual(olderWith({ 'v:1': draft, 'v:2': draft }), [true, false, false]);
  assert.deepEqual(olderWith({ 'v:1': draft, 'v:2': { ...draft, draft: false } }), [
    true,
    true,
    false,
  ]);
});

test('a refused video is not taken for a deleted one', () => {
  const videos = [0, 1].map((n) => videoOf(n, { dateMs: n }));
  const uploads = [{ source: 'v:0', length: videos[0].file.size, reason: 'damaged', message: 'x' }];
  const [row] = rows(videos, { known: { 'v:1': { state: 'done', draft: false } }, uploads });
  assert.deepEqual([row.isGap, row.isOlder, needsAttention(row)], [false, false, true]);
  assert.equal(remarksOf(row).length, 1);
});

test('the review promises only an audience that publishing will set', () => {
  const textWith = (known) => visibilityText(rows([videoOf(0)], { known: { 'v:0': known } })[0]);
  const draft = { state: 'done', draft: true, pending: [] };
  assert.equal(textWith(undefined), 'Everybody');
  assert.equal(textWith({ ...draft, pending: ['audience'] }), 'Everybody');
  assert.equal(textWith(draft), 'Draft');
  assert.match(textWith({ ...draft, draft: false, audience: 'unlisted' }), /^Published · .* link/);
  assert.equal(textWith({ ...draft, state: 'trashed', draft: false }), 'In the trash');
});

test('one note counts the videos without a file, and a candidate is no stray', () => {
  const loose = videoOf(9);
  const ambiguous = videoOf(0, { file: undefined, candidates: [loose.file] });
  const all = rows([ambiguous, videoOf(1, { file: undefined })], { loose: [loose] });
  assert.match(lackingText(all, ['takeout']), /^2 videos have no file.* other ZIP files/);
  assert.doesNotMatch(lackingText(all, ['ytdlp']), /ZIP/);
  assert.equal(lackingText(rows([videoOf(0)]), ['takeout']), undefined);
  assert.match(remarksOf(all[2])[0], /may belong to a video/);
});

test('the report names the export’s own problems', () => {
  const [, row] = reportOf([], String, [{ code: 'damaged', file: 'videos.csv', detail: '7' }]);
  assert.deepEqual(row, ['', '', '', '', '', 'videos.csv: Entry 7 is damaged, and is skipped.']);
});

test('only what the channel lacks needs storage', () => {
  const known = { 'v:0': { state: 'done' }, 'v:1': { state: 'receiving' } };
  const totals = totalsOf(rows(videosUpTo(5000, { file: fileOf('a', 'xx') }), { known }));
  assert.deepEqual(totals, { videos: 4999, bytes: 9998, newBytes: 9996, largest: 2, existing: 1 });
});

test('each limit that would refuse or delete videos gives a warning', () => {
  const totals = { videos: 2, newBytes: 600 * MIB, largest: 400 * MIB };
  const warnings = (channel, more) =>
    roomNotes({ channel: { ...NO_LIMITS, ...channel }, maxBytes: 500 * MIB, ...more }, totals)
      .filter((note) => note.isWarning)
      .map((note) => note.text)
      .join();
  assert.equal(warnings({}), '');
  assert.equal(warnings({ quota_mib: 700, cluster_retain_gib: 1 }), '');
  assert.match(warnings({ quota_mib: 900, retain_mib: 700, bytes: 200 * MIB }), /Only 500 MiB/);
  assert.match(warnings({}, { account: { bytes: 0, budget_bytes: MIB } }), /Only 1 MiB/);
  assert.match(warnings({}, { maxBytes: 300 * MIB }), /limit of 300 MiB/);
  assert.match(warnings({ retain_days: 90, cluster_retain_days: 30 }), /only for 30 days/);
  assert.match(warnings({ cluster_retain_gib: 1, bytes: 500 * MIB }), /at most 1,024 MiB/);
});

test('the report has each old URL, also of videos that were left out', () => {
  const videos = [
    videoOf(0, { oldUrls: ['a', 'b'] }),
    videoOf(1, { file: undefined, oldUrls: [], problems: [{ code: 'no_file' }] }),
  ];
  const known = { 'v:0': { state: 'done', broadcast: '7', draft: false } };
  const skipped = rows(videos, { known, ticks: { 'v:0': false } });
  assert.deepEqual(reportOf(entriesOf([], skipped), (id) => `new/${id}`).slice(1), [
    ['', '', 'Video 1', 'v:1', 'skipped', 'Its file was not found.'],
    ['a', 'new/7', 'Video 0', 'v:0', 'published', ''],
    ['b', 'new/7', 'Video 0', 'v:0', 'published', ''],
  ]);
});
