// A channel's choice of when its qualities are encoded.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { restartAll } from '../lib/homes.mjs';
import { studio } from '../lib/recording.mjs';

const CONFIG = 'media.ladder = 480p 160p audio\nmedia.encode = on_demand';
let cluster, channel, browser;
before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1);
  channel = await studio(cluster, 'mara');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const shown = async () =>
  /^encode +(.*)/m.exec(await cluster.cli('channel', 'settings', 'mara'))[1];
const put = (encode) => channel.ask('PUT', '/settings', { encode });

async function openChoice(t) {
  const page = await openAs(
    t,
    browser,
    cluster.nodes[0],
    channel.owner,
    '/-/go-live/mara/settings',
  );
  return page.getByLabel('Encode these qualities');
}

test('an owner chooses it', async (t) => {
  assert.equal(await shown(), 'on_demand (default)');
  assert.equal((await put('never')).status, 400);
  await put(' On demand');
  assert.equal(await shown(), 'on_demand');
  await put('default');
  const choice = await openChoice(t);
  assert.equal(await choice.locator(':checked').textContent(), 'Site default: Only while watched');
  await inspect(choice.page(), 'encode');
  await choice.selectOption('always');
  await choice.page().use('Save');
  await until('the change', async () => (await shown()) === 'always');
});

test('operators can keep "always" to themselves', async (t) => {
  await restartAll(cluster, { config: `${CONFIG}\nmedia.owners_always = no` });
  await until('the refusal', async () => (await put('always')).status === 403);
  assert.equal(await shown(), 'on_demand (default)');
  const choice = await openChoice(t);
  assert.equal(await choice.locator('[disabled]').textContent(), 'Always');
  await cluster.cli('channel', 'set', 'mara', 'encode', 'always');
  assert.equal(await shown(), 'always');
});
