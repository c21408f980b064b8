// Each state of an account or a channel, against each kind of its background work.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { CONVERSION_MS, H264, makeFile, PICTURE, uploader } from '../uploads/upload.mjs';

/** The requests that begin and end a state. A channel's state applies to both of the account. */
const STATES = {
  'suspended user': ['PUT users/*/suspension', 'DELETE users/*/suspension'],
  'suspended channel': ['PUT channels/*/suspension', 'DELETE channels/*/suspension'],
  'channel in the trash': ['DELETE channels/*', 'POST trash/channels/*/restore'],
  'deleted user': ['DELETE users/*'],
};

let cluster, node, camera, short, long;
let aheadS = 0;
const restreams = new Set();
const target = createServer((socket) => {
  restreams.add(socket.resume());
  socket.on('error', () => {}).on('close', () => restreams.delete(socket));
});

function advanceClock(dir, seconds) {
  aheadS += seconds;
  writeFileSync(join(dir, 'clock.new'), `+${aheadS}`);
  renameSync(join(dir, 'clock.new'), join(dir, 'clock'));
}

before(async () => {
  await once(target.listen(0, '127.0.0.1').unref(), 'listening');
  const config = `${SMALL}media.ladder = none\npull.hosts = 127.0.0.1
restream.hosts = 127.0.0.1:${target.address().port}`;
  const prepare = (one) => {
    advanceClock(one.cluster.dir, 0);
    one.env = fakeClock({
      FAKETIME_TIMESTAMP_FILE: join(one.cluster.dir, 'clock'),
      FAKETIME_CACHE_DURATION: '1',
    });
  };
  cluster = await Cluster.start(config, undefined, 1, { prepare, direct: 'it shifts the clock' });
  [node] = cluster.nodes;
  camera = await Camera.start(footage(1));
  short = await makeFile(cluster.dir, 'short.mp4', `${PICTURE} -t 4 ${H264}`);
  long = await makeFile(
    cluster.dir,
    'long.mkv',
    `-f lavfi -i color=s=320x180:r=1/600 -t 82800 ${H264}`,
  );
});
after(() => cluster.stop());

const logged = (pattern) => [...readFileSync(node.log, 'utf8').matchAll(new RegExp(pattern, 'g'))];
const converts = ({ owner }) =>
  logged(`upload_converting channel=${owner.name} .* pid=(\\d+)`).some(([, pid]) =>
    existsSync(`/proc/${pid}`),
  );

const KINDS = {
  conversion: { start: (own) => own.send(long), runs: converts },
  camera: {
    start: (own) => own.second.must('PUT', '/pull', { address: camera.url }),
    runs: () => camera.sockets.size > 0,
  },
  rerun: {
    start(own) {
      const start = new Date().toISOString().slice(0, 16);
      const event = { title: 'Again', start, zone: 'UTC', minutes: 600, loop: true };
      return own.must('POST', '/schedule', { ...event, recordings: [own.recording] });
    },
    runs: ({ owner }) => logged(`publish_(\\w+) channel=${owner.name} `).at(-1)?.[1] === 'started',
  },
  restream: {
    start: (own) =>
      own.must('POST', '/restream', {
        server: `rtmp://127.0.0.1:${target.address().port}/app`,
        key: 'k',
      }),
    runs: () => restreams.size > 0,
  },
};

async function allKinds(own, run) {
  for (const [name, kind] of Object.entries(KINDS)) {
    await until(`the ${name} ${run ? 'runs' : 'stops'}`, () => kind.runs(own) === run);
  }
}

async function change(request, name) {
  const [method, path] = request.split(' ');
  for (const each of path.includes('channels') ? [name, `${name}2`] : [name]) {
    await cluster.admin(method, `/api/admin/${path.replace('*', each)}`, { channels: true });
  }
}

async function record(own) {
  return (await own.published(await own.send(short))).broadcast;
}

let mara, other;
/** Exports are short, so each state gets a queue of them. */
const EXPORTS = 4;
const unexported = [];
const countExports = () => logged('recording_export channel=mara .* error=""').length;

test("an account's long files don't hold up a short one of another", async () => {
  [mara, other] = [await uploader(cluster, 'mara'), await uploader(cluster, 'other')];
  await cluster.create('/api/admin/channels', { name: 'mara2', owner: 'mara' });
  mara.second = await studio(cluster, 'mara2', mara.owner);
  mara.recording = await record(mara);
  for (let i = 0; i < 3 * EXPORTS; i++) unexported.push(await record(mara));
  await mara.send(long);
  for (const kind of Object.values(KINDS)) await kind.start(mara);
  await allKinds(mara, true);
  await record(other);
});

test('a long file yields when all places are taken, and then continues', async () => {
  const id = await other.send(long);
  await until('the second place', () => converts(other));
  await record(await uploader(cluster, 'third'));
  assert.notEqual(logged('upload_paused').length, 0);
  await until('both long files', () => converts(mara) && converts(other), CONVERSION_MS);
  await other.request('DELETE', id);
});

for (const [state, [begin, end]] of Object.entries(STATES)) {
  test(`the work of a ${state} stops${end ? ', and resumes afterwards' : ''}`, async () => {
    const paths = unexported.splice(0, EXPORTS).map((id) => `/broadcasts/${id}/export`);
    await Promise.all(paths.map((path) => mara.must('POST', path)));
    await change(begin, 'mara');
    const exported = countExports();
    await allKinds(mara, false);
    if (!end) return;

    advanceClock(cluster.dir, 61); // encoders are refused for a minute
    await other.exported(await record(other));
    assert.ok(countExports() <= exported + 1, 'only a running export may have finished');
    for (const [name, kind] of Object.entries(KINDS)) assert.ok(!kind.runs(mara), name);

    await change(end, 'mara');
    await allKinds(mara, true);
    for (const path of paths) {
      await until('an export', async () => (await mara.ask('GET', path)).state === 'done');
    }
  });
}
