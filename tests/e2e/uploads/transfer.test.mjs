// tus at homes, other nodes and relays, and failures during an upload or its conversion.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:http2';
import { getPriority } from 'node:os';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { Upload } from 'tus-js-client';
import { Cluster, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { nonHomeOf } from '../lib/homes.mjs';
import { probe } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import {
  CONVERSION_MS,
  filesOf,
  H264,
  makeFile,
  MIB,
  padded,
  PICTURE,
  PIECE,
  SOUND,
  TUS,
  uploader,
} from './upload.mjs';

let cluster, mara, small, file, ways;

before(async () => {
  const config = `${SMALL}media.ladder = 160p audio\nupload.max_mib = 500`;
  const configOf = (name) => (name === 'f1' ? 'node.home = no' : '');
  cluster = await Cluster.start(config, undefined, 3, { fronts: 1, configOf });
  mara = await uploader(cluster, 'mara');
  const relay = await Relay.start(cluster);
  ways = {
    home: cluster.nodes[0].inner,
    other: (await nonHomeOf(cluster, 'mara')).inner,
    relay: relay.http,
  };
  small = await makeFile(cluster.dir, 'small.mp4', `${PICTURE} -t 2 ${H264}`);
  file = padded(small, 11 * MIB);
});
after(() => cluster.stop());

/** An open PATCH. Without `length`, it has none. */
function openPatch(who, protocol, at, id, offset, length) {
  const path = `${who.path}/${id}`;
  const headers = {
    ...who.login,
    ...PIECE,
    'upload-offset': offset,
    ...(length && { 'content-length': length }),
  };
  const session = protocol === 'HTTP/2' && connect(at);
  const body = session
    ? session.request({ ':method': 'PATCH', ':path': path, ...headers })
    : request(at + path, { method: 'PATCH', headers });
  const close = () => (session || body).destroy();
  const status = once(body, 'response')
    .then(
      ([a]) => a.statusCode ?? a[':status'],
      () => 0,
    )
    .finally(close);
  const write = (bytes) => new Promise((done) => body.write(bytes, done));
  body.on('error', () => {});
  return { write, end: () => body.end(), status, close };
}

function storedBytes(id) {
  const offsetOf = (path) => parseInt(basename(path).split('-')[2]);
  const pieces = new Map(filesOf(cluster, id).map((path) => [offsetOf(path), readFileSync(path)]));
  return Buffer.concat([...pieces].sort(([a], [b]) => a - b).map(([, bytes]) => bytes));
}

async function restart(node) {
  node.start();
  await cluster.ready();
}

test('the routes follow tus, and need the right of an editor', async () => {
  const status = async (...words) => (await mara.request(...words)).status;
  const { headers: offer } = await mara.request('OPTIONS', '', {}, { at: ways.relay });
  assert.equal(offer.get('tus-extension'), 'creation,expiration,termination');
  assert.equal(offer.get('tus-max-size'), String(500 * MIB));
  assert.equal(await status('POST', '', { 'upload-length': 5 }), 412);
  for (const length of ['', '-1', '0', '1e3'])
    assert.equal(await status('POST', '', { ...TUS, 'upload-length': length }), 400);
  assert.equal(await status('POST', '', { ...TUS, 'upload-length': 500 * MIB + 1 }), 413);
  const creation = {
    ...TUS,
    'upload-length': 5,
    'upload-metadata': `filename ${btoa('a.b.mov')},flag`,
  };
  assert.equal(await status('POST', '', { ...creation, 'upload-metadata': 'title ?' }), 400);
  const created = await mara.request('POST', '', creation);
  const { upload: id, title } = await created.json();
  assert.deepEqual([created.headers.get('location'), title], [`${mara.path}/${id}`, 'a.b']);
  assert.ok(Date.parse(created.headers.get('upload-expires')) > Date.now());
  const { headers } = await mara.request('HEAD', id, TUS);
  for (const [name, value] of Object.entries(creation))
    assert.equal(headers.get(name), String(value));

  assert.equal((await mara.patch(id, 1, 'a')).status, 409);
  assert.equal((await mara.patch(id, 0, 'abcdef')).status, 400);
  assert.equal(await status('PATCH', id, { ...TUS, 'upload-offset': 0 }, { body: 'a' }), 415);
  const stranger = {
    ...PIECE,
    ...creation,
    'upload-offset': 0,
    authorization: `Bearer ${(await account(cluster, 'eve')).token}`,
  };
  assert.equal(await status('POST', '', stranger), 403);
  assert.equal(await status('PATCH', id, stranger, { body: 'a' }), 403);
  for (const method of ['HEAD', 'DELETE']) assert.equal(await status(method, id, stranger), 403);
  const race = await Promise.all(cluster.nodes.map((n) => mara.patch(id, 0, 'ab', n.inner)));
  assert.deepEqual(race.map((answer) => answer.status).sort(), [204, 409, 409]);
  assert.equal(await mara.offset(id), 2);
  await until('one piece', () => new Set(filesOf(cluster, id).map((f) => basename(f))).size === 1);

  await Upload.terminate(`${ways.other}${mara.path}/${id}`, { headers: mara.login });
  assert.equal(await status('HEAD', id, TUS), 404);
  await until('the erasure', () => filesOf(cluster, id).length === 0);
});

for (const way of ['home', 'other', 'relay']) {
  test(`one PATCH may hold the whole file: ${way}`, async () => {
    const options = { at: ways[way], retryDelays: null, overridePatchMethod: way === 'relay' };
    assert.equal((await mara.ended(await mara.send(file, options))).state, 'done');
  });

  for (const protocol of ['HTTP/1.1', 'HTTP/2']) {
    test(`a broken PATCH keeps its bytes: ${way}, ${protocol}`, async () => {
      const [id, sent] = [await mara.create(file.length + 1), 3 * MIB + 7];
      const broken = openPatch(mara, protocol, ways[way], id, 0, file.length);
      await broken.write(file.subarray(0, sent));
      await until('the first piece', () => mara.offset(id));
      broken.close();
      await until('all bytes', async () => (await mara.offset(id, ways[way])) === sent);
      const early = openPatch(mara, protocol, ways[way], id, 0, file.length);
      void early.write(file.subarray(0, sent));
      assert.equal(await early.status, 409);
      const rest = openPatch(mara, protocol, ways[way], id, sent);
      await rest.write(file.subarray(sent));
      rest.end();
      assert.equal(await rest.status, 204);
      assert.ok(storedBytes(id).equals(file));
      await mara.request('DELETE', id, TUS);
    });
  }
}

test('requests without a log-in leave places for uploads', async (t) => {
  const id = await mara.create(file.length);
  const stranger = { path: mara.path };
  for (const at of [ways.relay, ...cluster.nodes.map((n) => n.inner)]) {
    const all = Array.from({ length: 9 }, () => openPatch(stranger, 'HTTP/2', at, id, 0));
    t.after(() => all.forEach((patch) => patch.close()));
    assert.equal(await Promise.race(all.map((patch) => patch.status)), 401);
  }
  for (const [i, protocol] of ['HTTP/1.1', 'HTTP/2'].entries()) {
    const patch = openPatch(mara, protocol, ways.relay, id, i * 5 * MIB);
    await patch.write(file.subarray(i * 5 * MIB, (i + 1) * 5 * MIB));
    patch.end();
    assert.equal(await patch.status, 204);
  }
  assert.ok(storedBytes(id).equals(file.subarray(0, 10 * MIB)));
  await mara.request('DELETE', id, TUS);
});

test('memory does not grow with the file', async (t) => {
  const servers = [...cluster.nodes, ...cluster.fronts, ...cluster.relays];
  const peaks = () =>
    servers.map(
      ({ process }) => /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${process.pid}/status`))[1] >> 10,
    );
  const [id, first] = [await mara.create(500 * MIB), peaks()];
  const patch = openPatch(mara, 'HTTP/2', ways.relay, id, 0);
  for (let i = 0; i < 400; i++) await patch.write(file.subarray(0, MIB));
  patch.end();
  assert.equal(await patch.status, 204);
  const growth = peaks().map((mib, i) => mib - first[i]);
  t.diagnostic(`400 MiB raise the peaks by ${growth.join(', ')} MiB`);
  assert.ok(Math.max(...growth) < 100);
  await mara.request('DELETE', id, TUS);
});

test('an upload continues at another node after kill -9', async () => {
  const [n1, n2] = cluster.nodes;
  const id = await mara.create(file.length);
  await openPatch(mara, 'HTTP/1.1', n2.inner, id, 0, file.length).write(file.subarray(0, 5 * MIB));
  await until('two pieces', async () => (await mara.offset(id)) >= 4 * MIB);
  await n2.kill();
  assert.ok((await until('an offset', () => mara.offset(id))) >= 4 * MIB);
  await mara.send(file, {
    uploadUrl: `${n1.inner}${mara.path}/${id}`,
    retryDelays: Array(60).fill(1000),
  });
  assert.equal((await probe((await mara.published(id)).of('source'))).video.times.length, 20);
  await restart(n2);
});

test('the command continues after its own end, and after that of its node', async () => {
  const [, n2] = cluster.nodes;
  const path = join(cluster.dir, 'large.mp4');
  writeFileSync(path, padded(small, 100 * MIB));
  const run = () => cluster.run(n2, 'recording', 'upload', 'mara', path, '--json');
  const find = async () =>
    (await mara.must('GET', '/uploads')).uploads.find((u) => u.title === 'large' && u.offset > 0);
  const first = run();
  const { upload: id } = await until('a piece', find, undefined, 5);
  first.child.kill();
  await assert.rejects(first);
  const [offset, second] = [await mara.offset(id), run()];
  await until('more', async () => (await mara.offset(id)) > offset + 2 * MIB, undefined, 5);
  await n2.kill();
  const { upload, state } = JSON.parse((await second).stdout);
  assert.deepEqual([upload, state], [id, 'done']);
  await restart(n2);
});

for (const [kind, codec] of Object.entries({ copied: H264, encoded: '-c:v mpeg4 -bf 2' })) {
  test(`a conversion continues at its last segment after kill -9: ${kind}`, async () => {
    const words = `-f lavfi -i testsrc2=size=176x176:rate=5 ${SOUND} -t 120 ${codec} -c:a mp2`;
    const id = await mara.send(await makeFile(cluster.dir, 'long.mkv', words));
    const pattern = new RegExp(`upload=${id} segment=(\\d+) pid=(\\d+)`, 'g');
    const runs = () =>
      cluster.nodes.flatMap((node) =>
        [...readFileSync(node.log, 'utf8').matchAll(pattern)].map(([, msn, pid]) => ({
          node,
          msn: Number(msn),
          pid: Number(pid),
        })),
      );
    await until(
      'some segments',
      () => filesOf(cluster, id).some((path) => path.endsWith('-6.m4s')),
      CONVERSION_MS,
      2,
    );
    const [{ node, pid }] = runs();
    assert.equal(getPriority(pid), 19);
    assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /Seccomp:\s+2/);
    await (kind === 'copied' ? node.kill() : process.kill(pid, 'SIGKILL'));
    await mara.ended(id, cluster.nodes.find((n) => n !== node).inner);
    assert.ok(runs().some(({ msn }) => msn >= 6));
    if (kind === 'copied') await restart(node);
    const one = await mara.published(id);
    for (const rendition of ['source', '160p']) {
      const { video, audio } = await probe(one.of(rendition));
      const isEven = ({ times }, step) =>
        times.every((time, i) => Math.abs(time - times[0] - i * step) < 0.002);
      assert.equal(video.times.length, 600);
      assert.ok(isEven(video, 0.2) && isEven(audio, 1024 / 48000), rendition);
    }
  });
}

test('the deletion of an account erases its uploads', async () => {
  const teo = await uploader(cluster, 'teo');
  const id = await teo.create(MIB);
  assert.equal((await teo.patch(id, 0, 'abc')).status, 204);
  await cluster.admin('DELETE', '/api/admin/users/teo', { channels: true });
  await until('the erasure', () => filesOf(cluster, id).length === 0);
});

test('a slow upload never expires; an abandoned one frees disk and quota', async (t) => {
  const site = await Cluster.start(
    `${SMALL}upload.keep_ms = 15000\nmedia.quota_mib = 30`,
    undefined,
    1,
  );
  t.after(() => site.stop());
  const ida = await uploader(site, 'ida');
  const [slow, abandoned] = [await ida.create(file.length), await ida.create(file.length)];
  await ida.patch(abandoned, 0, small);
  assert.equal(
    (await ida.request('POST', '', { ...TUS, 'upload-length': file.length })).status,
    413,
  );
  const patch = openPatch(ida, 'HTTP/1.1', site.nodes[0].inner, slow, 0, file.length);
  let sent = 0;
  await until('the expiry', async () => {
    await patch.write(file.subarray(sent, (sent += 1000)));
    return filesOf(site, abandoned).length === 0;
  });
  assert.equal((await ida.request('HEAD', abandoned, TUS)).status, 404);
  await ida.create(file.length);
  await patch.write(file.subarray(sent));
  assert.equal(await patch.status, 204);
  assert.equal((await ida.ended(slow)).state, 'done');
});

test('a full or failing disk acknowledges nothing, and loses nothing', async (t) => {
  let disk;
  const prepare = ({ dir }) => (disk = Disk.make(join(dir, 'disk'), join(dir, 'data/store'), 256));
  const site = await Cluster.start(SMALL, undefined, 1, { prepare });
  t.after(() => site.stop(() => disk.close()));
  const ida = await uploader(site, 'ida');
  const bytes = padded(small, 2 * MIB);
  const [first, second] = [await ida.create(bytes.length), await ida.create(50 * MIB)];
  await ida.patch(first, 0, bytes.subarray(0, MIB));
  const filler = join(disk.at, 'filler');
  assert.throws(() => execFileSync('fallocate', ['-l', '256M', filler], { stdio: 'ignore' }));
  const rest = async () => (await ida.patch(first, MIB, bytes.subarray(MIB))).status;
  assert.equal(await rest(), 507);
  assert.equal(await ida.offset(first), MIB);
  rmSync(filler);
  await until('space', async () => (await rest()) === 204);
  assert.equal((await ida.ended(first)).state, 'done');

  disk.fail(); // blocks that were used before still work
  let [offset, answer] = [0];
  while ((answer = await ida.patch(second, offset, bytes)).ok) offset += bytes.length;
  assert.ok(answer.status >= 500 && answer.status !== 507, String(answer.status));
  assert.equal(await ida.offset(second), offset);
});
