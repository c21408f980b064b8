// Uploads with details and a source: through the API, the command and the client library.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { account } from '../lib/room.mjs';
import { H264, makeFile, MIB, PICTURE, TUS, TWO_TRACKS, uploader } from './upload.mjs';

const FILE_TAGS = `;FFMETADATA1
title=Tag
date=20190412
description=How we bent\\
the ribs.
[CHAPTER]
TIMEBASE=1/1
START=0
END=2
title=From the file
`;
const DETAILS = {
  title: 'Canoes, part 3',
  description: 'Given, "with"\ntwo lines',
  date: '2011-02-03T04:05:06Z',
  chapters: ['0:00 Wood', '0:02 Steam', '9:00 After the end'],
};
const PICTURES_AN_HOUR = 240;
const VIDEO_EDITS = 240;

let cluster, mara, film, path;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 3);
  mara = await uploader(cluster, 'mara');
  writeFileSync(join(cluster.dir, 'tags'), FILE_TAGS);
  await makeFile(cluster.dir, 'cover.jpg', `${PICTURE} -frames:v 1`);
  const cover = '-attach cover.jpg -metadata:s:t mimetype=image/jpeg';
  const words = `${PICTURE} -i tags -map_metadata 1 -t 4 ${H264} ${cover}`;
  film = await makeFile(cluster.dir, 'film.mkv', words);
  path = join(cluster.dir, 'film.mkv');
});
after(() => cluster?.stop());

const creation = (source, more) => ({ length: film.length, source, ...more });
const create = async (source, more) =>
  (await mara.must('POST', '/imports', creation(source, more))).upload;
const importOf = async (source) =>
  (await mara.must('GET', '/imports')).imports.find((one) => one.source === source);

async function complete(id, from = 0) {
  assert.equal((await mara.patch(id, from, film.subarray(from))).status, 204);
  assert.equal((await mara.ended(id)).state, 'done');
  return id;
}

async function detailsOf(id) {
  const { title, description, date_ms, has_own_thumbnail } = await mara.published(id);
  const { chapters } = await mara.must('GET', `/broadcasts/${id}/timeline`);
  const titles = chapters.sort((a, b) => a.at_ms - b.at_ms).map((chapter) => chapter.title);
  return { title, description, date_ms, has_own_thumbnail, chapters: titles };
}

const GIVEN = {
  title: DETAILS.title,
  description: DETAILS.description,
  date_ms: Date.parse(DETAILS.date),
  has_own_thumbnail: true,
  chapters: ['Wood', 'Steam'],
};

test("a file's description and cover are kept", async () => {
  const id = await mara.send(film);
  assert.deepEqual(await detailsOf(id), {
    title: 'Tag',
    description: 'How we bent\nthe ribs.',
    date_ms: Date.parse('2019-04-12T12:00:00Z'),
    has_own_thumbnail: true,
    chapters: ['From the file'],
  });
  const typeOfThumbnail = async () =>
    (await cluster.nodes[0].get(`/hls/mara/${id}/thumb.jpg`)).headers.get('content-type');
  await until('the cover', async () => (await typeOfThumbnail()) === 'image/webp');
});

test("given details win over the file's, and the export has the source", async () => {
  const id = await complete(await create('test:details', DETAILS));
  assert.deepEqual(await detailsOf(id), GIVEN);
  const exported = await (await mara.owner.api('GET', '/api/me/export')).text();
  assert.match(exported, /"source": ?"test:details"/);
});

test('invalid details create nothing, and strangers learn nothing', async () => {
  const invalid = [
    { source: 'with blank' },
    { title: 'a'.repeat(141) },
    { description: 'a'.repeat(5001) },
    { date: '2011-02-30' },
    { chapters: ['Wood'] },
    {
      chapters: Array.from(
        { length: 59 },
        (_, n) => `0:${n < 10 ? 0 : ''}${n} ${'語'.repeat(140)}`,
      ),
    },
    { pending: ['other'] },
    { pending: ['audience'], source: undefined },
  ];
  for (const fields of invalid) {
    const { status, field } = await mara.ask('POST', '/imports', creation('test:invalid', fields));
    assert.deepEqual([status, field], [400, Object.keys(fields)[0]]);
  }
  assert.equal(await importOf('test:invalid'), undefined);
  const stranger = await account(cluster, 'stranger');
  for (const request of [
    ['GET', '/imports', undefined],
    ['POST', '/imports', creation('test:details')],
    ['DELETE', '/imports/pending', { broadcasts: [], steps: [] }],
  ]) {
    assert.equal((await mara.ask(...request, stranger)).status, 403);
  }
});

test('parallel requests create one upload, which outlasts a crash', async () => {
  const post = async (_, n) => {
    const response = await fetch(`${cluster.nodes[n % 3].inner}/api/channels/mara/imports`, {
      method: 'POST',
      headers: { ...mara.login, 'content-type': 'application/json' },
      body: JSON.stringify(creation('test:once', DETAILS)),
    });
    return { status: response.status, ...(await response.json()) };
  };
  const answers = await Promise.all(Array.from({ length: 80 }, post));
  const created = answers.filter(({ status }) => status === 201);
  assert.equal(created.length, 1);
  const id = created[0].upload;
  for (const { status, existing } of answers.filter((answer) => answer !== created[0])) {
    assert.deepEqual([status, existing.broadcast], [409, id]);
  }
  assert.equal((await mara.patch(id, 0, film.subarray(0, 100))).status, 204);
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGKILL')));
  cluster.nodes.forEach((node) => node.start());
  await cluster.settled();
  assert.deepEqual(await importOf('test:once'), {
    source: 'test:once',
    broadcast: id,
    state: 'receiving',
    length: film.length,
    offset: 100,
    draft: true,
    pending: [],
  });
  assert.deepEqual(await detailsOf(await complete(id, 100)), GIVEN);
});

test('a source follows its video until that is erased', async () => {
  const source = 'test:life';
  await mara.request('DELETE', await create(source), TUS);
  const damaged = await create(source, { length: 9 });
  await mara.patch(damaged, 0, 'not video');
  const refused = await mara.ended(damaged);
  assert.deepEqual([refused.state, refused.source], ['refused', source]);

  const id = await complete(await create(source, { pending: ['captions', 'audience'] }));
  const broadcasts = [id];
  await mara.must('DELETE', '/imports/pending', { broadcasts, steps: ['captions'] });
  const expected = { source, broadcast: id, state: 'done', draft: true, pending: ['audience'] };
  assert.deepEqual(await importOf(source), expected);
  await mara.published(id);
  await mara.must('POST', '/bulk/trash', { broadcasts });
  const { error, existing } = await mara.ask('POST', '/imports', creation(source));
  assert.equal(error, 'source_exists');
  assert.deepEqual(existing, { ...expected, state: 'trashed', draft: false });
  await mara.must('POST', '/bulk/delete', { broadcasts });
  assert.equal(await importOf(source), undefined);
  await mara.request('DELETE', await create(source), TUS);
});

test('another conversion of the original keeps the given details', async () => {
  const file = await makeFile(cluster.dir, 'two.mkv', TWO_TRACKS);
  const id = await create('test:tracks', { ...DETAILS, length: file.length });
  await mara.patch(id, 0, file);
  await mara.ended(id);
  const again = await mara.must('POST', `/uploads/${id}/original`, { audio_track: 2 });
  const { description, date_ms, chapters } = await detailsOf(again.upload);
  assert.deepEqual(
    [description, date_ms, chapters],
    [GIVEN.description, GIVEN.date_ms, GIVEN.chapters],
  );
});

test("a quota is exact, although the account's other channels count while it is far", async () => {
  const setQuota = (quota_mib) =>
    cluster.admin('PUT', '/api/admin/channels/spare/storage', { quota_mib });
  await cluster.create('/api/admin/channels', { name: 'spare', owner: 'mara' });
  const post = (length) => mara.owner.api('POST', '/api/channels/spare/imports', { length });
  await setQuota(1);
  assert.equal((await post(MIB)).status, 201);
  assert.equal((await post(1)).status, 413);
  await setQuota(2048);
  assert.equal((await post(MIB)).status, 201);
  assert.equal((await (await post(2047 * MIB)).json()).error, 'quota');
});

test('the list has pages', async () => {
  const { imports } = await mara.must('GET', '/imports');
  const first = await mara.must('GET', '/imports?limit=1');
  const rest = await mara.must('GET', `/imports?after=${encodeURIComponent(first.next)}`);
  assert.ok(imports.length > 1);
  assert.deepEqual([...first.imports, ...rest.imports], imports);
});

test('imported videos have higher rates than others', async () => {
  const teo = await uploader(cluster, 'teo');
  const imported = await teo.must('POST', '/imports', creation('test:rates'));
  const other = await teo.create(1);
  const setImage = async (id) =>
    (await teo.ask('PUT', `/broadcasts/${id}/thumbnail`, Buffer.from('no image'))).status;
  for (let n = 0; n < PICTURES_AN_HOUR; n++) assert.equal(await setImage(other), 404);
  assert.equal(await setImage(other), 429);
  assert.equal(await setImage(imported.upload), 404, 'it is not converted yet');

  const { collection } = await teo.must('POST', '/collections', { title: 'All' });
  const add = async (...broadcasts) =>
    (await teo.ask('POST', `/collections/${collection}/videos`, { broadcasts })).status;
  for (let n = 1; n < VIDEO_EDITS; n++) assert.equal(await add(other), 200);
  assert.equal(await add(imported.upload, other), 429);
  assert.equal(await add(imported.upload), 200);
});

test("an import's images leave a place for other ones", async () => {
  const large = '-f lavfi -i testsrc2=size=1920x1080 -frames:v 1';
  const body = await makeFile(cluster.dir, 'large.png', large);
  const imported = await complete(await create('test:places'));
  const { upload: other } = await mara.ended(await mara.send(film));
  const put = async (id) => {
    const url = `${cluster.nodes[0].inner}/api/channels/mara/broadcasts/${id}/thumbnail`;
    return (await fetch(url, { method: 'PUT', headers: mara.login, body })).status;
  };
  const crowd = [imported, imported, imported].map(put);
  await Promise.race(crowd);
  assert.equal(await put(other), 200);
  assert.ok((await Promise.all(crowd)).includes(200));
});

// Each request takes a random one of 16 shares, so the first refusal comes after about 3,600.
test('new imports have a rate, and repeats pass it', async () => {
  const ida = await uploader(cluster, 'ida');
  const post = (n) => ida.ask('POST', '/imports', creation(`test:${n}`));
  await post(0);
  let sent = 1;
  let refusal;
  const postUntilRefused = async () => {
    while (!refusal && sent < 4100) {
      const answer = await post(sent++);
      if (answer.status === 429) refusal = answer;
    }
  };
  await Promise.all(Array.from({ length: 32 }, postUntilRefused));
  assert.match(refusal?.message, /at most 4000 imported videos an hour/);
  assert.ok(refusal.retry_ms > 0 && sent > 2700, `after ${sent}`);
  assert.equal((await post(0)).error, 'source_exists');
});

const command = (source, ...more) =>
  cluster.run(cluster.nodes[0], 'recording', 'upload', 'mara', path, '--source', source, ...more);
const upload = async (...words) => (await command(...words)).stdout;

function saved(name, content) {
  writeFileSync(join(cluster.dir, name), content);
  return join(cluster.dir, name);
}

test('the command takes details, continues, and then skips', async () => {
  const chapters = saved('chapters.txt', `\ufeff${DETAILS.chapters.join('\r\n')}\r\n`);
  const { title, description, date } = DETAILS;
  const flags = ['--title', title, '--description', description, '--date', date];
  const [, id] = /^recording (\w{16}) of mara is a draft/.exec(
    await upload('test:command', ...flags, '--chapters', chapters),
  );
  assert.equal(
    await upload('test:command', '--title', 'Another'),
    `skipped test:command: it is already recording ${id} of mara\n`,
  );
  assert.deepEqual(await detailsOf(id), GIVEN);
  assert.deepEqual((await importOf('test:command')).pending, ['collections', 'audience']);
  const json = JSON.parse(await upload('test:command', '--json'));
  assert.deepEqual([json.upload, json.skipped], [id, true]);

  const begun = await create('test:begun');
  await mara.patch(begun, 0, film.subarray(0, 100));
  assert.match(await upload('test:begun'), new RegExp(`^recording ${begun} of mara is a draft`));
  await create('test:other', { length: 5 });
  await assert.rejects(upload('test:other'), { code: 1, stderr: /has another length/ });
  await assert.rejects(upload('test:date', '--date', 'May'), { code: 1, stderr: /date: expected/ });
});

test('the command reads texts as editors save them', async () => {
  const text = 'Grüße aus Köln,\nschöne Kanus';
  const windows = (lines) => `${lines.replaceAll('\n', '\r\n')}\r\n`;
  const utf16 = (lines) => Buffer.from(`\ufeff${windows(lines)}`, 'utf16le');
  const encodings = {
    utf16,
    utf16be: (lines) => utf16(lines).swap16(),
    latin1: (lines) => Buffer.from(windows(lines), 'latin1'),
  };
  for (const [name, encode] of Object.entries(encodings)) {
    const description = ['--description-file', saved('description', encode(text))];
    const chapters = ['--chapters', saved('chapters', encode('0:00 Öl\n \n0:02 - Größe'))];
    const { stdout, stderr } = await command(`test:${name}`, ...description, ...chapters);
    const details = await detailsOf(stdout.split(' ')[1]);
    assert.deepEqual([details.description, details.chapters], [text, ['Öl', 'Größe']], name);
    assert.equal(stderr.includes('is not Unicode'), name === 'latin1');
  }
  for (const [flag, content, stderr] of [
    ['--description-file', '{\\rtf1 Canoes}', /is no plain text/],
    ['--description-file', film.subarray(0, 2000), /is no plain text/],
    ['--chapters', '0:00 Wood\r\n\r\nSteam 0:02', /entry 3 must look like/],
  ]) {
    await assert.rejects(upload('test:texts', flag, saved('text', content)), { code: 1, stderr });
  }
});

test('the commands read dates as people type them', async (t) => {
  const { upload: id } = JSON.parse(await upload('test:dates', '--date', '20110203', '--json'));
  const storedMs = async () => (await mara.must('GET', `/broadcasts/${id}`)).date_ms;
  assert.equal(await storedMs(), Date.parse('2011-02-03T12:00:00Z'));
  const setDate = (typed) => cluster.cli('recording', 'date', 'mara', id, typed);
  const zone = process.env.TZ;
  process.env.TZ = 'CET-1';
  t.after(() => (zone === undefined ? delete process.env.TZ : (process.env.TZ = zone)));
  const meanings = {
    '1998-07-31T12:00:00Z': ['1998/7/31', '31.07.1998', '7/31/1998', '31/07/1998', '31 Jul 1998'],
    '1965-04-04T12:00:00Z': ['April 4, 1965', '4/4/1965', ' 1965-04-04\r', '1965年4月4日'],
    '2019-04-12T20:15:00Z': [
      '1555100100',
      '2019-04-12T20:15:00.123Z',
      '2019-04-12 22:15 +02:00',
      '2019-04-12 20:15:00 UTC',
      '12.4.2019, 21:15',
      'April 12, 2019 9:15 PM',
    ],
  };
  for (const [meaning, forms] of Object.entries(meanings)) {
    for (const typed of forms) {
      await setDate('');
      await setDate(typed);
      assert.equal(await storedMs(), Date.parse(meaning), typed);
    }
  }
  await assert.rejects(setDate('04/05/2019'), { code: 2, stderr: /could be the month/ });
  for (const typed of ['30.02.2019', '30.02.2019 10:00', '31.07.98', '2019-04-12 noon']) {
    await assert.rejects(setDate(typed), { code: 1, stderr: /date: expected/ }, typed);
  }
});

test('a repeated command sets a missing thumbnail, but not a removed one', async () => {
  await makeFile(cluster.dir, 'own.webp', `${PICTURE} -frames:v 1`);
  const withImage = (image) => upload('test:image', '--thumbnail', image, '--json');
  const failure = await withImage(saved('bad.jpg', 'no image')).catch((error) => error);
  assert.match(failure.stderr, /JPEG.*\n.*bad.jpg has not become the thumbnail/);
  const video = `/broadcasts/${JSON.parse(failure.stdout).upload}`;
  assert.ok(!(await mara.must('GET', video)).has_own_thumbnail, 'the cover is left out');
  const hasImageAfterRepeat = async () => {
    assert.equal(JSON.parse(await withImage(join(cluster.dir, 'own.webp'))).skipped, true);
    return (await mara.must('GET', video)).has_own_thumbnail === true;
  };
  assert.equal(await hasImageAfterRepeat(), true);
  await mara.must('DELETE', `${video}/thumbnail`);
  assert.equal(await hasImageAfterRepeat(), false);
  await assert.rejects(upload('test:image', '--thumbnail', path, '--no-wait'), { code: 2 });
});

test('the client library takes details, and sends a source once', async (t) => {
  const module = await (await cluster.nodes[0].get('/sdk/weir.js')).text();
  const { Site } = await import(`data:text/javascript,${encodeURIComponent(module)}`);
  const site = new Site({ url: cluster.nodes[0].http, token: mara.owner.token });
  t.after(() => site.close());
  const options = { ...DETAILS, source: 'test:library' };
  const id = await site.upload('mara', new Blob([film]), options);
  assert.deepEqual(await detailsOf(id), GIVEN);
  const onExisting = t.mock.fn();
  assert.equal(await site.upload('mara', new Blob(['other']), { ...options, onExisting }), id);
  assert.equal(onExisting.mock.calls[0].arguments[0].state, 'done');

  const begun = await create('test:continued');
  await mara.patch(begun, 0, film.subarray(0, 100));
  assert.equal(await site.upload('mara', new Blob([film]), { source: 'test:continued' }), begun);
  assert.equal((await mara.ended(begun)).state, 'done');
});

test('sources are restored from a backup, and erased with their channel', async (t) => {
  const id = await complete(await create('test:backup', { ...DETAILS, pending: ['audience'] }));
  const known = await importOf('test:backup');
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const restored = await backup.restore({ nodes: 1 });
  t.after(() => restored.stop());
  const repeat = await restored.admin('GET', '/api/channels/mara/imports');
  assert.deepEqual(
    repeat.imports.find((one) => one.broadcast === id),
    known,
  );
  const again = ['recording', 'upload', 'mara', path, '--source', 'test:backup'];
  assert.match(await restored.cli(...again), new RegExp(`^skipped .* ${id}`));

  const tables = ['recording_sources', 'source_index', 'upload_states', 'upload_results'];
  const isStored = async () => (await cluster.cli('views', 'dump', ...tables)).includes('mara');
  assert.ok(await isStored());
  await cluster.cli('channel', 'delete', 'mara', '--now');
  await until('the erasure', async () => !(await isStored()));
});
