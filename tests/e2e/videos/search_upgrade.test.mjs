// Homes of the directory exchange videos with nodes of 0.4, which get no protected ones. The
// web app works beside such nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openStripe } from '../accounts/stripe_site.mjs';
import { launch, openAs } from '../lib/browser.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { allNodes, homes, homesSettled } from '../lib/homes.mjs';
import { format4Program } from '../lib/released.mjs';
import { account } from '../lib/room.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';
import { expectTexts } from './lists.mjs';

const CARDS = '.card h3';
const ROWS = '.video-table tbody th a';

/** A home of the directory, and a channel that it must fetch. */
async function chooseReader(cluster) {
  const { directory } = await homes(cluster);
  const reader = allNodes(cluster).find(({ name }) => directory.serving.includes(name));
  for (let i = 0; ; i++) {
    const { serving } = await homes(cluster, `club${i}`);
    if (!serving.includes(reader.name)) return { reader, name: `club${i}` };
  }
}

async function useAsViewer(page, name) {
  const visit = (path) => page.goto(new URL(path, page.url()).href);
  for (const path of ['/', '/-/search?q=porcelain', `/${name}`, `/${name}/videos`]) {
    await visit(path);
    await expectTexts(page, CARDS, ['Porcelain']);
    assert.deepEqual(
      await page.locator('#main :is([role=alert], .warn)').allInnerTexts(),
      [],
      path,
    );
  }
  await page.getByRole('link', { name: 'Porcelain' }).click();
  await page.waitForFunction(() => document.querySelector('video')?.played.length > 0);
}

async function sellInBulk(page) {
  await expectTexts(page, ROWS, ['Porcelain']);
  await page.getByLabel('Select the shown videos').check();
  await page.getByRole('button', { name: 'Audience', exact: true }).click();
  await page.locator('dialog [name=audience]').selectOption('subscribers');
  await page.use('Apply to 1 video');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function useWebApp(t, { cluster, reader, name, owner, id }) {
  const browser = await launch();
  t.after(() => browser.close());
  const ann = await account(cluster, 'ann');
  const step = (title, person, path, act) =>
    t.test(title, async (own) => {
      const page = await openAs(own, browser, reader, person, path);
      await act(page);
    });
  await step('a visitor finds the video', undefined, '/', (page) => useAsViewer(page, name));
  await step('a user finds it', ann, '/', (page) => useAsViewer(page, name));
  await step('a bulk action protects it', owner, `/-/go-live/${name}/videos`, sellInBulk);
  await step('its paywall leads to the checkout', ann, `/${name}/vod/${id}`, async (page) => {
    await page.use('Watch for €5.00 a month');
    await page.getByRole('button', { name: 'Pay', exact: true }).waitFor();
  });
}

for (const readerIsNew of [true, false]) {
  test(`only the ${readerIsNew ? 'reader is' : 'homes are'} upgraded`, async (t) => {
    const prepare = (node) => Object.assign(node, { program: format4Program() });
    const options = { fronts: 1, prepare, direct: 'it chooses the nodes' };
    const config = `media.ladder = none\n${(await openStripe(t)).config}`;
    const cluster = await Cluster.start(config, undefined, 3, options);
    t.after(() => cluster.stop());
    const { reader, name } = await chooseReader(cluster);
    const channel = await uploader(cluster, name);
    const film = await makeFile(cluster.dir, 'a.mp4', `-f lavfi -i testsrc2=160x90:5 -t 1 ${H264}`);
    const id = await channel.send(film, { metadata: { title: 'Porcelain' } });
    await channel.ended(id);
    for (const node of allNodes(cluster).filter((n) => (n === reader) === readerIsNew)) {
      await node.kill('SIGTERM');
      node.program = weir;
      node.start();
      await until(`${node.name} ready`, () => node.get('/readyz'));
      await homesSettled(cluster);
    }
    // A suggestion shows what the index has, before any check of the response.
    for (const audience of ['public', 'users', 'public']) {
      await channel.must('PUT', `/audience/${id}`, { audience });
      const meant = audience === 'public' ? 'Porcelain' : null;
      const search = (q) => reader.json(`/api/search?q=${q}`);
      await until(
        `the index for ${audience}`,
        async () => (await search('porcelian')).meant === meant,
      );
      assert.equal((await search('porcelain')).broadcasts.length, meant ? 1 : 0);
    }
    await useWebApp(t, { cluster, reader, name, owner: channel.owner, id });
  });
}
