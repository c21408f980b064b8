// A node's HTTP for browsers and load balancers: the page's policy, delta updates, readiness.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { publish } from '../lib/stream.mjs';

let cluster, browser, channel;
before(async () => {
  cluster = await Cluster.start();
  channel = await cluster.channel('river');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** Opens a page that plays `path`; records what its policy blocks and which playlists it loads. */
async function watch(node, path) {
  const page = await browser.newPage();
  const seen = { page, playlists: [] };
  page.on('request', (r) => r.url().includes('.m3u8') && seen.playlists.push(r.url()));
  await page.addInitScript(() => {
    window.weirBlocked = [];
    document.addEventListener('securitypolicyviolation', (e) =>
      window.weirBlocked.push(`${e.violatedDirective} ${e.blockedURI}`),
    );
  });
  const answer = await page.goto(node.http + path);
  assert.match(answer.headers()['content-security-policy'], /script-src 'self'/);
  await until(`${path} plays`, async () => (await playerState(page)).frames > 15);
  return seen;
}

test('the policy of the page blocks none of its requests, and a live broadcast uses delta updates', async () => {
  const encoder = publish(`${cluster.nodes[0].rtmp}/${channel.key}`);
  const { broadcast } = await until('live', () => liveReady(cluster.nodes[0], 'river'));
  // A cache that may serve stale answers would always keep viewers one playlist behind.
  const playlist = await cluster.nodes[0].get('/hls/river/source.m3u8');
  assert.match(playlist.headers.get('cache-control'), /stale-while-revalidate=0/);
  const live = await watch(cluster.nodes[0], '/river');
  assert.deepEqual(await live.page.evaluate(() => window.weirBlocked), []);
  // The policy exists to block foreign scripts.
  await live.page.evaluate(() => {
    const s = document.createElement('script');
    s.src = 'data:text/javascript,window.weirForeign=1';
    document.head.append(s);
  });
  await until('a foreign script is blocked', () =>
    live.page.evaluate(() => window.weirBlocked.length > 0),
  );
  assert.equal(await live.page.evaluate(() => window.weirForeign), undefined);
  await live.page.close();

  const past = await watch(cluster.nodes[1], `/river/vod/${broadcast}`);
  await until('a delta update', () => past.playlists.some((u) => u.includes('_HLS_skip=YES')));
  assert.deepEqual(await past.page.evaluate(() => window.weirBlocked), []);
  await past.page.close();
  await encoder.stop();
});

test('a node that is cut off from the others is alive but not ready', async () => {
  const [node, ...others] = cluster.nodes;
  const status = async (path) =>
    (await fetch(node.http + path, { signal: AbortSignal.timeout(15_000) })).status;
  await until('ready', async () => (await status('/readyz')) === 200);
  for (const n of others) n.process.kill('SIGSTOP');
  try {
    await until('not ready', async () => (await status('/readyz')) === 503);
    assert.match(await (await fetch(`${node.http}/readyz`)).text(), /cut off/);
    assert.equal(await status('/healthz'), 200);
  } finally {
    for (const n of others) n.process.kill('SIGCONT');
  }
  await until('ready again', async () => (await status('/readyz')) === 200);
});
