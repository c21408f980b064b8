// Both searches of the web app show where a video has the words, and lead to that moment.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, playerState, pressOn } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { council, MINUTES, PHONE } from './council.mjs';

const SEARCHES = { site: '/-/search', channel: '/town/videos' };
let cluster, node, browser, id;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
  const town = await council(cluster, 'town');
  id = await town.film('Council meeting');
  await town.must('PUT', `/broadcasts/${id}/chapters`, { chapters: ['0:00', '1:20 Playground'] });
  await town.caption(id, 'en', MINUTES);
  const found = (path) => node.json(`${path}?q=playground&passages=1`);
  await until('the indexes', async () => {
    const site = await found('/api/search');
    const own = await found('/api/channels/town/broadcasts');
    return site.spoken.length > 0 && site.broadcasts.length > 0 && own.broadcasts.length > 0;
  });
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

for (const [name, path] of Object.entries(SEARCHES)) {
  test(`the search of the ${name} marks the words, and opens the transcript there`, async (t) => {
    const page = await openAs(t, browser, node, undefined, `${path}?q=playground`);
    const passages = page.locator('.passages a');
    await passages.nth(1).waitFor();
    assert.equal(await page.locator('main .card').count(), 1);
    assert.deepEqual(await passages.locator('mark').allTextContents(), [
      'Playground',
      'playground',
    ]);
    assert.equal(await passages.first().getAttribute('href'), `/town/vod/${id}?t=80`);
    await inspect(page, `passages-${name}`);
    await page.setViewportSize(PHONE.viewport);
    await inspect(page, `passages-${name}-phone`);
    await pressOn(passages.nth(1));
    await page.locator('.cue-list [aria-current=true]', { hasText: 'playground' }).waitFor();
    await until('the moment', async () => (await playerState(page)).time >= 87);

    await page.goto(`${node.http}${path}?q=allotments`);
    await passages.getByText('<b>allotments</b>').waitFor();
  });
}

test('a search says when it has not read all captions', async (t) => {
  const page = await openAs(t, browser, node, undefined, '/-/channels');
  const answerWith = async (path, fields, text) => {
    await page.route(/passages=1/, async (route) => {
      const { pathname, search } = new URL(route.request().url());
      await route.fulfill({ json: { ...(await node.json(pathname + search)), ...fields } });
    });
    await page.goto(`${node.http}${path}?q=harbour`);
    await page.getByText(text).waitFor();
  };
  await answerWith(SEARCHES.site, { captions: 'none' }, 'Captions were not searched');
  await answerWith(SEARCHES.site, { captions: 'some' }, 'may match too');
  await answerWith(SEARCHES.channel, { incomplete: true }, 'Some entries may be missing');
});
