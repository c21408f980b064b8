// The studio in Firefox, with its fake devices.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { startFirefox } from '../lib/firefox.mjs';
import { pitch, recording } from '../lib/media.mjs';
import { proxy } from '../lib/proxy.mjs';
import { studio } from '../lib/recording.mjs';
import {
  CONFIG,
  assertEachPictureOnce,
  numberPictures,
  smallDevices,
  storesMore,
} from './studio.mjs';

test('Firefox broadcasts, and loses no picture when its connection breaks', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 1, { direct: 'it has its own proxy' });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const line = await proxy(node);
  const browser = await startFirefox({
    'media.navigator.streams.fake': true,
    'media.navigator.permission.disabled': true,
  });
  t.after(() => Promise.all([browser.close(), line.stop()]));
  const { owner } = await studio(cluster, 'mara');
  const page = await browser.newPage();
  const click = (text) => {
    const found = [
      ...document.querySelectorAll('.studio button:enabled[aria-disabled=false]'),
    ].find((b) => b.textContent === text);
    if (!found) throw new Error(document.querySelector('.studio').innerText);
    found.click();
    return true;
  };
  const press = (text) => until(text, () => page.evaluate(click, text));
  await page.goto(line.http);
  await page.evaluate(
    `document.cookie = 'weir_session=${owner.token}'; document.cookie = 'weir_user=mara'`,
  );
  await page.goto(`${line.http}/-/go-live`);
  for (const script of [smallDevices, numberPictures, 'confirm = () => true; 0'])
    await page.evaluate(script);
  await press('Camera');
  // A warning about the audio appears after 8 s, and the start must not remove it.
  await page.evaluate(() => new Promise((done) => setTimeout(done, 10_000)));
  await press('Start the broadcast');
  await storesMore(node, 'mara', 1);
  const from = await page.evaluate('pictures');
  await until('a stored part', async () => (await page.evaluate('pictures')) > from + 20);
  line.cut();
  await storesMore(node, 'mara', 3);
  await press('End the broadcast');
  const url = node.http + (await recording(node, 'mara')).of('source');
  await assertEachPictureOnce(t, page, url);
  const text = await page.evaluate('document.querySelector(".studio").innerText');
  const isSilent = (await pitch(url, 6)) === 0; // on a machine without a sound output
  t.diagnostic(isSilent ? 'without sound' : 'with sound');
  assert.equal(text.includes('The audio does not start'), isSilent);
});
