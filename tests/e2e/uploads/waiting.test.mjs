// The web app and the command wait for a limit that passes by itself.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { CONVERSION_MS, H264, makeFile, PICTURE, TUS, uploader } from './upload.mjs';

const OPEN_MAX = 20;

let cluster, buffer;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 1, {
    direct: 'its subject is the clients',
  });
  buffer = await makeFile(cluster.dir, 'a.mp4', `${PICTURE} -t 1 ${H264}`);
});
after(() => cluster?.stop());

/** A channel that has all the unfinished uploads that it may have. */
async function fullChannel(name) {
  const channel = await uploader(cluster, name);
  const ids = [];
  while (ids.length < OPEN_MAX) ids.push(await channel.create(1));
  return { ...channel, cancelOne: () => channel.request('DELETE', ids.pop(), TUS) };
}

test('files that are chosen together wait, and arrive in order', async (t) => {
  const mara = await fullChannel('mara');
  const browser = await launch();
  const page = await openAs(t, browser, cluster.nodes[0], mara.owner, '/-/go-live');
  t.after(() => browser.close());
  const refusals = [
    { status: 429, json: { error: 'rate_limited' } },
    { status: 403, json: { error: 'too_many_uploads' } },
  ];
  await page.route(`**${mara.path}`, (route) => {
    const refusal = route.request().method() === 'POST' && refusals.pop();
    return refusal ? route.fulfill(refusal) : route.continue();
  });
  await openPage(page, 'videos');
  const files = [1, 2, 3, 4].map((n) => ({ name: `Part ${n}.mp4`, mimeType: 'video/mp4', buffer }));
  await page.getByLabel('Choose files').setInputFiles(files);
  await page.setViewportSize({ width: 390, height: 900 });
  const waiting = page.getByRole('listitem').filter({ hasText: 'Waiting until other uploads' });
  await waiting.scrollIntoViewIfNeeded();
  await inspect(page, 'upload-waiting-390');
  await waiting.getByRole('button', { name: 'Cancel' }).click();
  assert.equal(refusals.length, 2, 'waiting uses up no rate');
  await mara.cancelOne();
  const links = page.getByRole('link', { name: /^Part \d/ });
  await until('all drafts', async () => (await links.count()) === 3, CONVERSION_MS, 500);
  assert.deepEqual(await links.allInnerTexts(), ['Part 4', 'Part 3', 'Part 2']);

  refusals.push({ status: 403, json: { error: 'quota' } });
  await page.getByLabel('Choose files').setInputFiles(files[0]);
  await page.use('Try again');
  await page.getByRole('link', { name: 'Part 1' }).waitFor({ timeout: CONVERSION_MS });
});

test('the command waits, but not for abandoned uploads', async () => {
  const teo = await fullChannel('teo');
  const words = ['recording', 'upload', 'teo', join(cluster.dir, 'a.mp4'), '--no-wait'];
  await assert.rejects(cluster.cli(...words, '--timeout', '2000'), /waiting[^]*20 unfinished/);
  const command = cluster.run(cluster.nodes[0], ...words);
  assert.match(String(await once(command.child.stderr, 'data')), /^waiting/);
  await teo.cancelOne();
  assert.match((await command).stdout, /^recording \w+ of teo/);
});

test("many uploads leave the user's other changes possible", async () => {
  const noor = await fullChannel('noor');
  for (let n = OPEN_MAX; n < 200; n++) {
    assert.equal((await noor.request('POST', '', { ...TUS, 'upload-length': 1 })).status, 403);
  }
  await noor.must('PUT', '/audience', { audience: 'invited' });
});
