// Uploads with details and a source: through the API, the command and the client library.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { H264, makeFile, PICTURE, TUS, uploader } from './upload.mjs';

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

test('the list has pages', async () => {
  const { imports } = await mara.must('GET', '/imports');
  const first = await mara.must('GET', '/imports?limit=1');
  const rest = await mara.must('GET', `/imports?after=${encodeURIComponent(first.next)}`);
  assert.ok(imports.length > 1);
  assert.deepEqual([...first.imports, ...rest.imports], imports);
});

test('imported videos have higher rates than others', async () => {
  const teo = await uploader(cluster, 'teo');
  const { upload } = await teo.must('POST', '/imports', creation('test:rates'));
  const statusOf = async (id) =>
    (await teo.ask('PUT', `/broadcasts/${id}/thumbnail`, Buffer.from('no image'))).status;
  const other = await teo.create(1);
  for (let n = 0; n < PICTURES_AN_HOUR; n++) assert.equal(await statusOf(other), 404);
  assert.equal(await statusOf(other), 429);
  assert.equal(await statusOf(upload), 404, 'it is not converted yet');
  for (let n = 0; n < 300; n++) {
    const { error } = await teo.ask('POST', '/imports', creation(`test:${n}`));
    assert.notEqual(error, 'rate_limited');
  }
});

test('the command takes details, continues, and then skips', async () => {
  const chapters = join(cluster.dir, 'chapters.txt');
  writeFileSync(chapters, `\ufeff${DETAILS.chapters.join('\r\n')}\r\n`);
  const upload = async (source, ...more) =>
    (
      await cluster.run(
        cluster.nodes[0],
        'recording',
        'upload',
        'mara',
        path,
        '--source',
        source,
        ...more,
      )
    ).stdout;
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
  const json = JSON.parse(await upload('test:command', '--json'));
  assert.deepEqual([json.upload, json.skipped], [id, true]);

  const begun = await create('test:begun');
  await mara.patch(begun, 0, film.subarray(0, 100));
  assert.match(await upload('test:begun'), new RegExp(`^recording ${begun} of mara is a draft`));
  await create('test:other', { length: 5 });
  await assert.rejects(upload('test:other'), { code: 1, stderr: /has another length/ });
  await assert.rejects(upload('test:date', '--date', 'May'), { code: 1, stderr: /date: expected/ });
});

test('the client library takes details, and sends a source once', async (t) => {
  const module = await (await cluster.nodes[0].get('/sdk/weir.js')).text();
  const { Site } = await import(`data:text/javascript,${encodeURIComponent(module)}`);
  const site = new Site({ url: cluster.nodes[0].http, token: mara.owner.token });
  t.after(() => site.close());
  const options = { ...DETAILS, source: 'test:library' };
  const id = await site.upload('mara', new Blob([film]), options);
  assert.deepEqual(await detailsOf(id), GIVEN);
  assert.equal(await site.upload('mara', new Blob(['another file']), options), id);

  const begun = await create('test:continued');
  await mara.patch(begun, 0, film.subarray(0, 100));
  assert.equal(await site.upload('mara', new Blob([film]), { source: 'test:continued' }), begun);
  assert.equal((await mara.ended(begun)).state, 'done');
});
