// An import in the web app survives closed tabs, killed nodes and damaged files.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { inspect, launch, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { signUpReady } from '../lib/people.mjs';
import { MIB, padded } from '../uploads/upload.mjs';
import { clubAt, CONFIG } from './club.mjs';
import { damage, media, peertube, takeout } from './exports.mjs';
import { distinctVideos } from './importer.mjs';

let site, cluster;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 3, { https: true });
  await signUpReady(cluster);
  site = { cluster, browser: await launch() };
});
after(async () => {
  await site?.browser.close();
  await cluster?.stop();
});

/** The second video needs two requests. */
function sample() {
  const videos = distinctVideos(4);
  videos[1].bytes = padded(media('mp4', '-i testsrc=s=160x90:r=5 -t 2 -pix_fmt yuv420p'), 9 * MIB);
  const playlists = [{ title: 'Backwards', videos: videos.map(({ id }) => id).reverse() }];
  return { videos, playlists };
}

/** Resolves when the first video and the first piece of the second are stored. */
async function startHeld(importer, zip) {
  const held = await importer.hold((offset) => offset > 0);
  await importer.choose(zip);
  await importer.start();
  await held();
  return importer;
}

async function restart(node) {
  node.start();
  await cluster.settled();
}

const ENDINGS = {
  'a closed tab': ['closed', (page) => page.close()],
  'kill -9 of the page’s node': [
    'killed',
    async (page) => {
      await cluster.nodes[0].kill();
      await page.close();
      await restart(cluster.nodes[0]);
    },
  ],
};

for (const [ending, [name, end]] of Object.entries(ENDINGS)) {
  test(`after ${ending}, a second run completes it, and a third sends no video`, async (t) => {
    const club = await clubAt(t, site, name, 'peertube');
    const contents = sample();
    const zip = peertube(club.dir, contents);
    await end((await startHeld(await club.open(), zip)).page);

    const second = await club.open();
    await second.run(zip);
    assert.equal(second.offsets[0], 8 * MIB);
    await second.publish();
    await club.has(contents);

    const third = await club.open();
    assert.match(await third.run(zip), /^Imported: 0 · Already there: 4/);
    assert.deepEqual(third.offsets, []);
    assert.equal(await third.button(/^Publish|^Create/).count(), 0);
    await club.has(contents);
  });
}

test('a run continues on another screen without the page’s node; publishing waits', async (t) => {
  const club = await clubAt(t, site, 'patient', 'peertube');
  const contents = sample();
  const importer = await club.open();
  const { page } = importer;
  await page.locator('html[data-prepared]').waitFor();
  const [victim] = cluster.nodes;
  let killed;
  await page.route('**/uploads/*', async (route) => {
    if (route.request().headers()['upload-offset'] > 0) await (killed ??= victim.kill());
    await route.fallback();
  });
  await importer.choose(peertube(club.dir, contents));
  await importer.start();
  await openPage(page, 'storage');
  const isDone = async () => (await club.get('/broadcasts?personal=1')).broadcasts.length === 4;
  await until('all videos', isDone, importer.limitMs);
  await openPage(page, 'import');
  assert.match(await importer.result(), /^Imported: 4/);
  await importer.button(/^Publish \d/).click();
  await page.getByText('Publishing needs the server').waitFor();
  await restart(victim);
  await importer.result(/Published/);
  await club.has(contents);
});

test('a later export finds its renamed collection, and leaves the owner’s alone', async (t) => {
  const club = await clubAt(t, site, 'later', 'takeout');
  const videos = distinctVideos(2);
  const importOf = async (some) => {
    const playlists = [{ title: 'Tours', videos: some.map(({ id }) => id).reverse() }];
    const importer = await club.open();
    await importer.run(takeout(club.dir, { videos: some, playlists }));
    await importer.publish();
  };
  const contents = async () => {
    const { collections } = await club.get('/collections?personal=1');
    return collections.map(({ title, videos: count }) => `${title}: ${count}`).join(', ');
  };
  await club.owner.must('POST', `${club.path}/collections`, { title: 'Tours' });
  await importOf(videos.slice(0, 1));
  await until('both collections', async () => (await contents()) === 'Tours: 0, Tours: 1');
  const [, { collection }] = (await club.get('/collections?personal=1')).collections;
  await club.owner.must('PUT', `${club.path}/collections/${collection}`, { title: 'Trips' });
  await importOf(videos);
  await until('the added video', async () => (await contents()) === 'Tours: 0, Trips: 2');
});

/** A headless browser has no screen to keep on. */
function countWakeLocks() {
  globalThis.wakeLocks = 0;
  navigator.wakeLock.request = async () => {
    globalThis.wakeLocks++;
    return { release: async () => globalThis.wakeLocks-- };
  };
}

test('a run keeps the device awake and shows among the uploads, until it is stopped', async (t) => {
  const club = await clubAt(t, site, 'awake', 'peertube');
  const importer = await club.open();
  const { page } = importer;
  const locksAre = (count) => page.waitForFunction((n) => globalThis.wakeLocks === n, count);
  await page.evaluate(countWakeLocks);
  await startHeld(importer, peertube(club.dir, sample()));
  await locksAre(1);
  await inspect(page, 'import-progress');
  await openPage(page, 'videos');
  await page.locator('.upload-queue').getByText('Uploading: 8').waitFor();
  await openPage(page, 'import');
  await importer.button('Stop').click();
  await locksAre(0);
  await openPage(page, 'videos');
  await page.locator('.upload-queue').getByText('Incomplete').waitFor();
});

test('damaged files are named, the others arrive, and a repeat sends nothing', async (t) => {
  const club = await clubAt(t, site, 'damaged', 'takeout');
  const videos = distinctVideos(4);
  Object.assign(videos[0], { title: 'Flipped bit' });
  Object.assign(videos[2], { title: 'No video', bytes: randomBytes(5000).fill(0, 0, 2500) });
  const [zip] = takeout(club.dir, { videos });
  damage(zip, 'Flipped bit.mp4');
  const importer = await club.open();
  assert.equal(await importer.run(zip), 'Imported: 2 · Failed: 2');
  for (const name of ['Flipped bit.mp4', 'No video.mp4']) {
    await importer.page
      .getByRole('listitem')
      .filter({ hasText: name })
      .getByText('Failed', { exact: true })
      .waitFor();
  }
  await importer.publish();
  await club.has({ videos: [videos[1], videos[3]] });

  const second = await club.open();
  assert.match(await second.run(zip), /Already there: 2 .* Failed: 2/);
  assert.deepEqual(second.offsets, []);
});
