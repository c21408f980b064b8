import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csv, takeoutFiles } from '../../../../tests/e2e/import/exports.mjs';
import { codes, idInFile, read, readFolder, stub, video } from './reading.mjs';

const CHANNEL = 'UCweirTestChannel0000000';
const DATE = '2019-03-14T05:06:00+00:00';
const TEXT = 'Größe, "Maß"; mehr\nund mehr';
const FILES = [
  ['Videos/Grüße.mp4', stub('vid00000000', 93)],
  ['Videos/Other.mp4', stub('vid00000001', 5)],
];
const ENGLISH =
  'Video ID,Approx duration (ms),Video category,Video description (original),Channel ID,Tag 1,' +
  'Video title (original),Privacy,Video state,Video create timestamp,Video publish timestamp';

function rows(privacies = ['Public', 'Private'], date = DATE) {
  const created = '2018-01-02T03:04:05+00:00';
  return [
    [
      'vid00000000',
      93000,
      'People',
      TEXT,
      CHANNEL,
      'public',
      'Grüße',
      privacies[0],
      'Ok',
      created,
      date,
    ],
    [
      'vid00000001',
      5000,
      'People',
      '',
      CHANNEL,
      'public',
      'Other',
      privacies[1],
      'Ok',
      created,
      '',
    ],
  ];
}

const readTable = (content, choices) => readFolder([...FILES, ['m/t.csv', content]], choices);

function assertUsual({ videos, problems }, name) {
  const brief = (v) => [v.title, v.description, v.privacy, v.dateMs, v.durationMs, v.file?.name];
  const expected = [
    ['Other', '', 'private', Date.UTC(2018, 0, 2, 3, 4, 5), 5000, 'Other.mp4'],
    ['Grüße', TEXT, 'public', Date.parse(DATE), 93000, 'Grüße.mp4'],
  ];
  assert.deepEqual([videos.map(brief), problems], [expected, []], name);
}

test('takeout: a table that was saved again reads the same', async () => {
  const text = csv(ENGLISH, rows());
  const joined = (separator) =>
    [ENGLISH.split(','), ...rows()]
      .map((row) => row.map((cell) => `"${String(cell).replaceAll('"', '""')}"`).join(separator))
      .join('\r\n');
  const variants = {
    text,
    bom: `\uFEFF${text}`,
    crlf: text.replaceAll('\n', '\r\n'),
    cr: text.replaceAll('\n', '\r'),
    semicolons: `sep=;\n${joined(';')}\n;;;;\n`,
    utf16: Buffer.from(`\uFEFF${joined('\t')}`, 'utf16le'),
    utf16be: Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
    windows: Buffer.from(text, 'latin1'),
    titled: `My videos,2019\n\n${text.replace(ENGLISH, ENGLISH.toUpperCase())}`,
    reversed: csv(
      ENGLISH.split(',').reverse().join(),
      rows().map((row) => row.reverse()),
    ),
    grouped: text.replace('93000', '93.000').replace(',5000', ',"5,000.00"'),
    units: text.replace('93000', '９３０００ ms'),
    scientific: text.replace('93000', '"9,3E+04"'),
    clock: text.replace('93000', '0:01:33'),
    spelled: text.replace('93000', '1 minute 33 seconds'),
    serial: text.replace(DATE, '43538.2125'),
    american: text.replace(DATE, '3/14/2019 5:06 AM'),
  };
  for (const [name, content] of Object.entries(variants))
    assertUsual(await readTable(content), name);
});

test('takeout: the older table of videos', async () => {
  const header =
    'Video Id,Channel Id,Title,Status,Visibility,Time Created,Time Published,Duration,' +
    'Description,Category,View Count';
  const utc = (date) => date.replace('T', ' ').replace('+00:00', ' UTC');
  const old = rows().map(([id, ms, , text, , , title, privacy, , created, date]) => {
    const times = [utc(created), utc(date), `${ms / 1000} seconds`];
    return [id, CHANNEL, title, 'processed', privacy, ...times, text, 'Music', 3000];
  });
  assertUsual(await readTable(csv(header, old)));
});

test('takeout: a table in Shift JIS', async () => {
  const table = csv('Video ID,Video Title,Privacy', [
    ['vid00000000', '\x89\xef\x82\xcc\x95\x5c', '\x94\xf1\x8c\xf6\x8a\x4a'],
  ]);
  const { videos } = await readFolder([
    ['会の表.mp4', 'x'],
    ['t.csv', Buffer.from(table, 'latin1')],
  ]);
  const [{ title, privacy, file }] = videos;
  assert.deepEqual([title, privacy, file.name], ['会の表', 'private', '会の表.mp4']);
});

test('takeout: a stray quote costs only its own row', async () => {
  for (const description of ['', 'with, comma']) {
    const videos = [0, 1, 2, 3].map((i) => video(i, `T${i}`, { description }));
    videos[1].description = 'STRAY';
    const files = takeoutFiles({ videos });
    files[4][1] = files[4][1].replace('STRAY', '"plain');
    const archive = await readFolder(files);
    const found = archive.videos.map((v) => [v.file.name, v.description]);
    assert.deepEqual(
      found,
      [0, 2, 3].map((i) => [`T${i}.mp4`, description]),
    );
    assert.deepEqual(archive.problems, [{ code: 'damaged', file: files[4][0], detail: '3' }]);
  }
});

test('takeout: an unknown word for an audience does not yield to another export', async () => {
  const table = (word) => csv(ENGLISH, rows([word, 'Private']));
  const files = [...FILES, ['a.csv', table('Public')], ['b.csv', table('Súkromné')]];
  assert.equal((await readFolder(files)).videos[1].privacy, 'private');
});

test('takeout: translated headers and values', async () => {
  const languages = [
    [
      'ID de vídeo,Duración aproximada (ms),Categoría del vídeo,Descripción del vídeo (original),' +
        'ID de canal,Etiqueta 1,Título del vídeo (original),Privacidad,Estado del vídeo,' +
        'Marca de tiempo de creación del vídeo,Marca de tiempo de publicación del vídeo',
      ['Público', 'Privado'],
    ],
    [
      "ID vidéo,Durée approximative (ms),Catégorie,Description de la vidéo (d'origine)," +
        "ID de la chaîne,Tag 1,Titre de la vidéo (d'origine),Confidentialité,État," +
        'Création,Publication',
      ['Publique', 'Privée'],
    ],
    [
      '動画 ID,おおよその長さ（ミリ秒）,カテゴリ,動画の説明（オリジナル）,チャンネル ID,タグ 1,' +
        '動画のタイトル（オリジナル）,プライバシー,状態,作成タイムスタンプ,公開タイムスタンプ',
      ['公開', '非公開'],
    ],
    ['Aa,Bb,Cc,Dd (xx),Ee,Ff 1,Gg (xx),Hh,Ii,Jj,Kk', ['Public', 'Private']],
  ];
  for (const [header, words] of languages)
    assertUsual(await readTable(csv(header, rows(words))), header);
});

test('takeout: the owner is asked about unknown columns, words and dates', async () => {
  const table = csv(
    'Aa,Bb,Cc,Dd,Ee,Ff 1,Gg,Hh,Ii,Jj,Kk',
    rows(['Avalik', 'Salajane'], '03/04/2019'),
  );
  const first = await readTable(table);
  assert.deepEqual(codes(first), ['columns', 'date_order']);
  assert.deepEqual(first.problems[0], { code: 'columns', file: 'm/t.csv', detail: 'privacy' });
  assert.ok(first.videos.every(({ privacy }) => privacy === 'unknown'));

  const choices = { columns: { [first.tables[0].id]: { privacy: 7 } }, dateOrder: 'dmy' };
  assert.deepEqual((await readTable(table, choices)).problems, [
    { code: 'unknown_privacy', detail: 'Avalik' },
    { code: 'unknown_privacy', detail: 'Salajane' },
  ]);
  const { videos } = await readTable(table, { ...choices, privacy: { Avalik: 'public' } });
  assert.deepEqual([videos[0].privacy, videos[1].privacy], ['private', 'public']);
  assert.equal(videos[1].dateMs, Date.UTC(2019, 3, 3, 12));
});

test('dates: as spreadsheets write them', () => {
  const same = [
    '2019-03-14T15:06:00.000123456Z',
    '2019-03-14 17:06:00+02:00',
    '2019/3/14 15:06',
    '14.03.19 15:06',
    '14/03/2019, 15:06:00 UTC',
    '3/14/19 3:06\u202fPM',
    'Thu, 14 Mar 2019 15:06:00 GMT',
    '14. März 2019 15:06',
    '2019年3月14日 15:06',
    '43538,629166667',
  ];
  for (const text of same) assert.equal(read.parseDate(text), Date.UTC(2019, 2, 14, 15, 6), text);
  for (const text of ['03/04/2019', '2019-02-30', '#####', '14.03.2019 25:00', '']) {
    assert.equal(read.parseDate(text), undefined, text);
  }
  for (const text of ['20190314', '14.03.2019', '43538']) {
    assert.equal(read.parseDate(text), Date.UTC(2019, 2, 14, 12), text);
  }
  assert.equal(read.orderOf(['03/04/2019', '03/14/2019']), 'mdy');
});

test('takeout: other tables and products add no videos', async () => {
  const root = 'Takeout/YouTube and YouTube Music';
  const id = 'vid00000000';
  const archive = await readFolder([
    ...takeoutFiles({ videos: [video(0, 'Talk')] }),
    [`${root}/video metadata/video recordings.csv`, `Video ID\n${id}\n`],
    [
      `${root}/video metadata/video texts.csv`,
      csv('Video ID,Video Description Text Segments 1,Video Title Text Segments 1', [
        [id, 'Hi', 'Talk'],
      ]),
    ],
    [
      `${root}/music/songs.csv`,
      'Video ID,Song Title,Album Title,Artist Name 1\nsong0000000,Talk,A,B',
    ],
    [
      `${root}/channels/channel.csv`,
      `Channel ID,Channel Title,Channel Visibility\n${CHANNEL},A,Public`,
    ],
    [
      `${root}/comments/comments.csv`,
      csv('Comment ID,Channel ID,Comment Create Timestamp,Price,Video ID,Comment Text', [
        ['Ugy8MpwGU7GFL0QkZpV4AaABAg', CHANNEL, DATE, 0, 'other000000', 'Talk'],
      ]),
    ],
    ['Takeout/Google Photos/Talk.mp4', 'family'],
  ]);
  assert.deepEqual(
    archive.videos.map((v) => [v.description, v.file.path]),
    [['Hi', `${root}/videos/Talk.mp4`]],
  );
  assert.deepEqual([archive.collections, archive.looseFiles, archive.problems], [[], [], []]);
});

/** For each video: true if it has its own file, else its problem. Another's file fails. */
async function outcomes(videos, edit = (files) => files, choices = {}) {
  const archive = await readFolder(edit(takeoutFiles({ videos })), choices);
  const results = [];
  for (const found of archive.videos) {
    if (found.file) assert.equal(`youtube:${await idInFile(found)}`, found.source, found.title);
    results.push(found.file ? true : codes(found).join());
  }
  return results;
}

const titled = (...titles) => titles.map((title, i) => video(i, title));
const LONG = 'The annual general meeting of the canoe club of Upper Weir';

test('match: replaced characters, cut names and numbers in titles', async () => {
  const titles = [
    'Q&A: why?',
    'Q&A: why',
    'Part',
    'Part(1)',
    'Part 1',
    '🎉',
    LONG,
    'v1.2',
    '日本語/1',
  ];
  assert.ok((await outcomes(titled(...titles))).every((result) => result === true));
});

test('match: equal names need different durations', async () => {
  const lasting = (titles, seconds) => titles.map((t, i) => video(i, t, { seconds: seconds[i] }));
  for (const titles of [
    ['Talk', 'Talk'],
    ['Talk?', 'Talk:'],
    [`${LONG} 1`, `${LONG} 2`],
  ]) {
    assert.deepEqual(await outcomes(lasting(titles, [10, 10])), ['ambiguous', 'ambiguous']);
    assert.deepEqual(await outcomes(lasting(titles, [20, 10])), [true, true]);
    assert.deepEqual(await outcomes(lasting(titles, [2, 3])), [true, true]);
    const withoutFirst = (files) => files.slice(1);
    assert.deepEqual(await outcomes(lasting(titles, [9, 9]), withoutFirst), [
      'ambiguous',
      'ambiguous',
    ]);
    assert.deepEqual(await outcomes(lasting(titles, [20, 9]), withoutFirst), ['no_file', true]);
  }
});

test('match: punctuation does not decide while a file is missing', async () => {
  const dropped = (files) => [['Talk.mp4', files[1][1]], ...files.slice(2)];
  assert.deepEqual(await outcomes(titled('Talk', 'Talk!'), dropped), ['ambiguous', 'ambiguous']);
});

test('match: a row without an id keeps its file from a namesake', async () => {
  const videos = [video(0, 'Talk', { id: '#NAME?', privacy: 'private' }), ...titled('Talk', 'B')];
  const withoutSecond = (files) => files.filter((_, i) => i !== 1);
  assert.deepEqual(await outcomes(videos, withoutSecond), ['ambiguous', true]);
});

test('match: a file whose row is missing does not go to a namesake', async () => {
  const secret = stub('secret00000', 50);
  const videos = [video(0, 'Talk', { bytes: secret }), video(1, 'B')];
  assert.deepEqual(await outcomes(videos), ['other_duration', true]);

  const files = takeoutFiles({ videos });
  const [{ source, candidates }] = (await readFolder(files)).videos;
  const [chosen] = (await readFolder(files, { pairs: { [source]: candidates[0].id } })).videos;
  assert.deepEqual([chosen.file.name, chosen.problems], ['Talk.mp4', []]);
});

test('match: a pair that no duration proves is marked if rows are missing', async () => {
  const unreadable = (i, privacy) => video(i, `T${i}`, { privacy, bytes: 'no header' });
  const files = takeoutFiles({ videos: [unreadable(0, 'public'), unreadable(1, 'private')] });
  const problemsOf = async (all) => (await readFolder(all)).videos.map(codes);
  assert.deepEqual(await problemsOf(files), [[], []]);
  assert.deepEqual(await problemsOf([...files, ['Stray.mp4', 'x']]), [['unverified'], []]);
});

test('match: if most durations of a table are off, its pairs stay and are marked', async () => {
  const videos = [0, 1, 2].map((i) => video(i, `T${i}`, { bytes: stub('', 2) }));
  for (const found of (await readFolder(takeoutFiles({ videos }))).videos) {
    assert.deepEqual([found.file.name, codes(found)], [`${found.title}.mp4`, ['unverified']]);
    assert.deepEqual([found.statedMs, found.durationMs], [10_000, 2000]);
  }
});

test('match: the longer file of a trimmed private video does not go to a namesake', async () => {
  const trimmed = { privacy: 'private', seconds: 50, bytes: stub('vid00000001', 61) };
  const videos = [video(0, 'Talk', { seconds: 60 }), video(1, 'Talk', trimmed)];
  assert.deepEqual(await outcomes(videos, (files) => files.slice(1)), ['ambiguous', 'ambiguous']);
});

test('match: the owner pairs files, and no file serves two videos', async () => {
  const files = takeoutFiles({ videos: titled('Talk', 'Talk', 'Other') });
  const { videos, looseFiles } = await readFolder(files);
  assert.deepEqual([videos[0].candidates, looseFiles.length], [looseFiles, 2]);
  const pairs = { [videos[0].source]: looseFiles[0].id, [videos[1].source]: videos[2].file.id };
  const paired = await readFolder(files, { pairs });
  assert.deepEqual(
    paired.videos.map((v) => [v.file?.name, codes(v)]),
    [
      [looseFiles[0].name, []],
      ['Other.mp4', []],
      [undefined, ['no_file']],
    ],
  );
});

test('match: whatever the titles and missing files, no video gets another file', async () => {
  const pick = (list) => list[Math.floor(Math.random() * list.length)]; // load.mjs seeds it
  const starts = ['Talk', 'talk', 'Q&A', 'Q/A', '🎉', '!!', LONG, LONG.slice(0, 45), '会議'];
  const ends = ['', '', '?', '!', '(1)', ' (1)', ' 1', '1', '-002', ' 10', '(2)'];
  let matched = 0;
  for (let round = 0; round < 200; round++) {
    const few = [pick(starts), pick(starts)];
    const videos = Array.from({ length: 6 }, (_, i) =>
      video(i, pick(few) + pick(ends), { seconds: pick([10, 10, 11, 30, 60]) }),
    );
    for (const v of videos) v.bytes = stub(v.id, pick([0, v.seconds, v.seconds, v.seconds - 0.7]));
    const lose = (files) => files.filter((_, i) => i >= videos.length || Math.random() > 0.2);
    const results = await outcomes(videos, lose).catch((error) => {
      throw new Error(videos.map((v) => `${v.title} ${v.seconds}`).join('\n'), { cause: error });
    });
    matched += results.filter((result) => result === true).length;
  }
  assert.ok(matched > 450, `${matched} of 1200`);
});

test('playlists: a problem counts the foreign videos', async () => {
  const videos = [video(0, 'A')];
  const playlists = [{ title: 'Mixed', videos: [videos[0].id, 'foreign0000'] }];
  const { problems } = await readFolder(takeoutFiles({ videos, playlists }));
  assert.deepEqual(problems, [{ code: 'foreign_videos', file: 'Mixed', detail: '1' }]);
});

test('playlists: their order, privacy, cut names and foreign videos', async () => {
  const videos = titled('A', 'B', 'C');
  const [a, b, c] = videos.map(({ id }) => id);
  const playlists = [
    { title: "Kids' films - 2019", description: 'All', videos: [c, 'foreign0000', a, c] },
    { title: "Kids' films", privacy: 'private', videos: [b] },
    { title: LONG.slice(0, 43), privacy: 'unlisted', videos: [a] },
    { title: `x${LONG} 1`, videos: [a] },
    { title: `x${LONG} 2`, privacy: 'private', videos: [b] },
    { title: 'Liked', videos: ['foreign0000'] },
  ];
  for (const language of ['en', 'de']) {
    const archive = await readFolder(takeoutFiles({ videos, playlists, language }));
    const brief = (p) => [p.title, p.description, p.privacy, p.videos.join(), p.foreign];
    assert.deepEqual(archive.collections.slice(0, 3).map(brief), [
      ["Kids' films - 2019", 'All', 'public', `youtube:${c},youtube:${a}`, 1],
      ["Kids' films", '', 'private', `youtube:${b}`, 0],
      [LONG.slice(0, 43), '', 'unlisted', `youtube:${a}`, 0],
    ]);
    assert.deepEqual(
      archive.collections.slice(3).map((p) => p.privacy),
      ['unknown', 'unknown'],
    );
    assert.deepEqual(codes(archive), [
      'ambiguous_playlist',
      'ambiguous_playlist',
      'foreign_videos',
    ]);
  }
});

test('playlists: columns that were moved or added', async () => {
  const archive = await readFolder([
    ...takeoutFiles({ videos: titled('A') }),
    ['p/lists.csv', 'Playlist Visibility;Playlist Title;Playlist ID\nPublic;Best;PL0123456789AB'],
    ['p/Best-videos.csv', `Note,Video ID,Added\ngood,vid00000000,${DATE}`],
  ]);
  const [{ title, privacy, videos }] = archive.collections;
  assert.deepEqual([title, privacy, videos], ['Best', 'public', ['youtube:vid00000000']]);
  assert.deepEqual([archive.videos.length, archive.problems], [1, []]);
});

test('playlists: the word for videos before or after the title', async () => {
  for (const name of ['Best videos', 'Videos in Best', 'Vídeos da playlist Best', 'Bestの動画']) {
    const { collections } = await readFolder([
      ...takeoutFiles({ videos: titled('A') }),
      ['p/lists.csv', 'Playlist ID,Playlist Title,Playlist Visibility\nPL0123456789AB,Best,Public'],
      [`p/${name}.csv`, `Video ID,Added\nvid00000000,${DATE}`],
    ]);
    assert.deepEqual([collections[0].title, collections[0].privacy], ['Best', 'public'], name);
  }
});

test('playlists: the older layout, with the videos below the playlist', async () => {
  const old =
    'Playlist Id,Channel Id,Time Created,Title,Description,Visibility\n' +
    `PL0123456789ABCDEF,${CHANNEL},2019-01-01 10:00:00 UTC,Old,,Public\n\n` +
    'Video Id,Time Added\nvid00000000,2019-01-01 10:00:00 UTC\n';
  const { collections } = await readFolder([
    ...takeoutFiles({ videos: titled('A') }),
    ['Old.csv', old],
    ['Uploads from A.csv', old.replace('PL0', 'UU0')],
  ]);
  assert.deepEqual(
    collections.map((p) => [p.title, p.privacy, p.videos]),
    [['Old', 'public', ['youtube:vid00000000']]],
  );
});

test('chapters: lines of the description', async () => {
  const cases = [
    [
      'Join at 10:30.\n0:00 Intro\n(1:05) - Part 2: Oars\n1:00:00 End\n0:30 a link',
      '0 Intro|65 Part 2: Oars|3600 End',
    ],
    ['▶ 00:00 – 01:00 A\n2. 01:00 B\n23:00:00 too late', '0 A|60 B'],
    ['Intro - 0:00\nPsalm 23 4:10', '0 Intro|250 Psalm 23'],
    ['9:30 Service\n11:00 Coffee', ''],
  ];
  for (const [description, expected] of cases) {
    const videos = [video(0, 'A', { description, seconds: 4000 })];
    const [{ chapters }] = (await readFolder(takeoutFiles({ videos }))).videos;
    assert.equal(chapters.map((c) => `${c.at_ms / 1000} ${c.title}`).join('|'), expected);
  }
});
