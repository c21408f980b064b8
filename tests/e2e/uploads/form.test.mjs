// Uploads on the page.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage, plays } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { H264, makeFile, MIB, padded, PICTURE, SOUND, uploader } from './upload.mjs';

let cluster, browser, path;

before(async () => {
  cluster = await Cluster.start(`${SMALL}accounts.signup = open`, undefined, 3, {
    direct: 'it has a proxy of its own',
  });
  browser = await launch();
  path = join(cluster.dir, 'Spring concert.mp4');
  writeFileSync(
    path,
    padded(await makeFile(cluster.dir, 'a.mp4', `${PICTURE} ${SOUND} -t 20 ${H264}`), 12 * MIB),
  );
});
after(async () => {
  await browser.close();
  await cluster.stop();
});

/** It takes bodies of up to 1 MiB, and holds the pieces from `holdsFrom` on. */
async function startProxy(t, node) {
  const proxy = { refusals: 0, offsets: [], holdsFrom: Infinity };
  const server = createServer((from, to) => {
    const { method, headers, url } = from;
    if (headers['content-length'] > MIB) {
      proxy.refusals++;
      to.writeHead(413).end('<h1>Request Entity Too Large</h1>');
    } else if (!(headers['upload-offset'] >= proxy.holdsFrom)) {
      if (method === 'PATCH') proxy.offsets.push(headers['upload-offset'] / MIB);
      const pass = (answer) => answer.pipe(to.writeHead(answer.statusCode, answer.headers));
      from.pipe(
        request(node.inner + url, { method, headers }, pass).on('error', () => to.destroy()),
      );
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  proxy.http = `http://127.0.0.1:${server.address().port}`;
  proxy.close = () => {
    server.close();
    server.closeAllConnections();
  };
  t.after(proxy.close);
  return proxy;
}

const choose = (page, file) => page.getByLabel('Choose files').setInputFiles(file);

test("after a proxy's 413 the page sends smaller pieces, also after a reload", async (t) => {
  const [node] = cluster.nodes;
  const mara = await uploader(cluster, 'mara');
  const proxy = await startProxy(t, node);
  const page = await openAs(t, browser, proxy, mara.owner, '/-/go-live');
  await openPage(page, 'videos');
  await choose(page, { name: 'Minutes.mp4', mimeType: 'video/mp4', buffer: Buffer.from('text') });
  await page.getByText('This is not an MP4, MOV').waitFor();
  proxy.holdsFrom = 5 * MIB;
  await choose(page, path);
  await page.getByText(/Uploading: [56] MiB of 12 MiB/).waitFor();
  await until('five pieces', async () =>
    (await mara.must('GET', '/uploads')).uploads.some((u) => u.offset === 5 * MIB),
  );
  assert.ok(proxy.refusals >= 3);
  await inspect(page, 'upload-1440');

  await page.reload();
  await openPage(page, 'videos');
  await page.getByText('Choose the same file again').waitFor();
  await page.setViewportSize({ width: 390, height: 900 });
  await inspect(page, 'upload-390');
  Object.assign(proxy, { holdsFrom: Infinity, offsets: [] });
  await page.use('Remove');
  await page.getByText('Minutes').waitFor({ state: 'detached' });
  await choose(page, path);
  await page.getByRole('link', { name: 'Spring concert' }).waitFor();
  assert.equal(proxy.offsets[0], 5);
  await inspect(page, 'draft-390');
  await page.getByRole('link', { name: 'Spring concert' }).click();
  await page.locator('.info').getByText('Draft').waitFor();
  assert.equal(await page.getByRole('tab', { name: 'Chat' }).count(), 0);
  await page.goBack();
  await page.getByLabel('Select the shown videos').check();
  await page.use('Publish');
  await page.use('Publish 1 draft');
  const one = await until(
    'the list',
    async () => (await node.json('/api/channels/mara/broadcasts')).broadcasts[0],
  );
  assert.equal(one.title, 'Spring concert');
  await plays(browser, node, `/mara/vod/${one.broadcast}`);
});

test('the page continues at another node, and its user can watch the draft', async (t) => {
  const [n1, n2] = cluster.nodes;
  // Other nodes need the pass of a real log-in.
  const body = JSON.stringify({ name: 'noor', password: 'correct horse' });
  const answer = await n2.fetch('/api/signup', { method: 'POST', body });
  const [, token] = /weir_session=([^;]+)/.exec(answer.headers.get('set-cookie'));
  const noor = { name: 'noor', token };
  await cluster.create('/api/admin/channels', { name: 'noor', owner: 'noor' });
  const page = await openAs(t, browser, n2, noor, '/-/go-live');
  await openPage(page, 'videos');
  await page.route(`${n2.http}/**/uploads/*`, async (route) => {
    if (route.request().headers()['upload-offset'] > 0) await n2.kill();
    await route.continue();
  });
  await choose(page, path);
  const link = await page.getByRole('link', { name: 'Spring concert' }).getAttribute('href');
  await assert.rejects(n2.get('/healthz'));
  const draft = await openAs(t, browser, n1, noor, link);
  await until('the picture', () =>
    draft
      .locator('video')
      .first()
      .evaluate((video) => video.currentTime > 1),
  );
});
