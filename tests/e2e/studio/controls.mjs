// Operates the studio in Chromium. Benchmarks use this too, so it must not import node:test.
import { launch } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';

export const FAKE_DEVICES = [
  '--use-fake-device-for-media-stream=device-count=2',
  '--use-fake-ui-for-media-stream',
  '--allow-loopback-in-peer-connection',
];
export const launchWithDevices = (program) => launch(program, FAKE_DEVICES);

export const panelOf = (page) => page.locator('.studio');
export const button = (page, name) => panelOf(page).getByRole('button', { name, exact: true });
export const shows = (page, text) => panelOf(page).getByText(text).waitFor();

export async function goLive(page, source = 'Camera') {
  await button(page, source).click();
  await button(page, 'Start the broadcast').click();
  await shows(page, 'On air');
}

/** Waits until so many more segments are stored. */
export async function storesMore(node, name, segments) {
  const newest = async () => {
    const text = await (await node.get(`/hls/${name}/source.m3u8`)).text();
    return Number(/MEDIA-SEQUENCE:(\d+)/.exec(text)[1]) + text.split('#EXTINF').length;
  };
  const from = await until('a playlist', newest);
  await until('more segments', async () => (await newest()) >= from + segments, 120_000, 300);
}
