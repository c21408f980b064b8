// What the node writes into the page for others: previews, first data, oEmbed, feeds and who may frame it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { PROXY_ADDRESS } from '../lib/nginx.mjs';
import { publish } from '../lib/stream.mjs';

const TITLE = '</title><script>document.title = "run"</script> ]]> & "quoted" 🎮 שלום \u202e\ufffe';
const PAGE = `<!doctype html><html lang="en"><head><title>static</title><!--weir:head-->
<script type="module" src="/assets/app.js"></script></head>
<body><noscript><!--weir:body--></noscript><p id="shown"></p></body></html>`;
const SCRIPT = `const state = document.getElementById('weir-state');
document.getElementById('shown').textContent = state ? JSON.parse(state.textContent).channel.title : 'none';`;

let cluster, nodes, browser, encoder, river;
before(async () => {
  cluster = await Cluster.start('', undefined, 3, {
    prepare(node) {
      const web = join(node.dir, 'web');
      mkdirSync(join(web, 'assets'), { recursive: true });
      writeFileSync(join(web, 'index.html'), PAGE);
      writeFileSync(join(web, 'assets/app.js'), SCRIPT);
      writeFileSync(join(web, 'sw.js'), '');
      // Only the last node has no public name.
      const own = readFileSync(node.config, 'utf8').replace(
        /^node\.web = .*$/m,
        `node.web = ${web}`,
      );
      writeFileSync(
        node.config,
        node.name === 'n3' ? own.replace(` public=${node.public}`, '') : own,
      );
    },
  });
  ({ nodes } = cluster);
  river = await cluster.channel('river', TITLE);
  encoder = publish(`${nodes[0].rtmp}/${river.key}`);
  browser = await launch();
  for (const n of nodes)
    await until(`a picture on ${n.name}`, async () => (await liveReady(n, 'river'))?.thumbnail);
});
after(async () => {
  await encoder?.stop();
  await browser?.close();
  await cluster?.stop();
});

/** A request as a proxy forwards it, with its own Host, which fetch does not allow. */
const ask = (node, path, headers = {}) =>
  new Promise((done, fail) => {
    get(node.inner + path, { headers, localAddress: PROXY_ADDRESS }, async (res) => {
      const text = (await res.toArray()).join('');
      done({ status: res.statusCode, headers: res.headers, text });
    }).on('error', fail);
  });

/** An XML document as nested arrays [name, attributes, text, children], by a strict parser. */
function parseXml(text) {
  const program = `import json, sys, xml.etree.ElementTree as e
def tree(n): return [n.tag.split('}')[-1], n.attrib, n.text or '', [tree(c) for c in n]]
print(json.dumps(tree(e.fromstring(sys.stdin.buffer.read()))))`;
  return JSON.parse(execFileSync('python3', ['-c', program], { input: text }));
}
const child = (element, name) => element[3].find((c) => c[0] === name);
const children = (element, name) => element[3].filter((c) => c[0] === name);
const shownTitle = TITLE.replace('\ufffe', ''); // XML can't have it

test('each node describes the channel in the page, and scripts find its data there', async () => {
  const page = await browser.newPage();
  const problems = [];
  page.on('pageerror', (e) => problems.push(e.message));
  page.on(
    'console',
    (m) => m.text().includes('Content Security Policy') && problems.push(m.text()),
  );
  for (const n of nodes.slice(0, 2)) {
    await page.goto(`${n.http}/river`);
    await page.locator('#shown', { hasText: 'quoted' }).waitFor();
    const found = await page.evaluate(() => ({
      title: document.title,
      state: JSON.parse(document.getElementById('weir-state').textContent),
      meta: Object.fromEntries(
        [...document.querySelectorAll('meta')].map((m) => [
          m.getAttribute('property') ?? m.name,
          m.content,
        ]),
      ),
      links: Object.fromEntries(
        [...document.querySelectorAll('link')].map((l) => [l.type || l.rel, l.href]),
      ),
      scripts: document.scripts.length,
    }));
    assert.equal(found.title, `${shownTitle} - river · Weir`);
    assert.equal(found.scripts, 2);
    assert.equal(found.meta['og:title'], `${shownTitle} - river`);
    assert.equal(found.meta['og:url'], `${n.http}/river`);
    assert.equal(found.links.canonical, `${n.http}/river`);
    assert.equal((await fetch(found.meta['og:image'])).headers.get('content-type'), 'image/jpeg');
    assert.equal((await fetch(found.meta['og:video'])).status, 200);
    assert.deepEqual(found.state.channel, await n.json('/api/channels/river'));
    const listed = await liveReady(n, 'river');
    assert.deepEqual(Object.keys(found.state.stream), Object.keys(listed));
    assert.equal(found.state.stream.broadcast, listed.broadcast);
    const embed = await (await fetch(found.links['application/json+oembed'])).json();
    assert.match(embed.html, new RegExp(`^<iframe src="${n.http}/embed/river\\?autoplay=0" `));
    assert.equal(
      parseXml(await (await fetch(found.links['application/atom+xml'])).text())[0],
      'feed',
    );
  }
  assert.deepEqual(problems, []);
  await page.close();
});

test('without scripts the page has text and links', async () => {
  const context = await browser.newContext({ javaScriptEnabled: false });
  const page = await context.newPage();
  await page.goto(`${nodes[1].http}/`);
  await page.getByRole('link', { name: 'river' }).click();
  await page.getByRole('heading', { name: 'quoted' }).waitFor();
  const playlist = await page.getByRole('link', { name: 'Playlist' }).getAttribute('href');
  assert.match(await (await nodes[1].get(playlist)).text(), /^#EXTM3U/);
  await context.close();
});

test('addresses have a status', async () => {
  for (const n of nodes) {
    for (const path of [
      '/',
      '/river',
      '/embed/river',
      '/dock/river',
      '/-/search',
      '/category/24/7%20caf%C3%A9',
    ]) {
      assert.equal((await ask(n, path)).status, 200, path);
    }
    for (const path of ['/lake', '/embed/lake', '/river/vod/0000000000000001', '/river/x']) {
      const answer = await ask(n, path);
      assert.equal(answer.status, 404, path);
      assert.match(answer.text, /<title>Not found/);
    }
  }
});

test('links use the configured name, else that of the request', async () => {
  const link = async (node, headers) =>
    /rel="canonical" href="([^"]*)"/.exec((await ask(node, '/river', headers)).text)[1];
  assert.equal(await link(nodes[0], { host: 'forged.example' }), `${nodes[0].public}/river`);
  assert.equal(await link(nodes[2], { host: 'a.example' }), 'http://a.example/river');
  assert.equal(
    await link(nodes[2], { host: 'b.example', 'x-forwarded-proto': 'https' }),
    'https://b.example/river',
  );
  assert.equal(await link(nodes[2], { host: '"><script>' }), `${nodes[2].inner}/river`);
});

test('other sites may frame the player only', async () => {
  const other = createServer((req, res) =>
    res
      .setHeader('content-type', 'text/html')
      .end(
        ['/embed/river', '/river']
          .map((path) => `<iframe src="${nodes[0].http}${path}"></iframe>`)
          .join(''),
      ),
  );
  await new Promise((ready) => other.listen(0, '127.0.0.1', ready));
  const page = await browser.newPage();
  // The name differs from that of the node: another site.
  await page.goto(`http://localhost:${other.address().port}/`);
  await page.frameLocator('iframe >> nth=0').locator('#shown', { hasText: 'quoted' }).waitFor();
  assert.equal(await page.frameLocator('iframe >> nth=1').locator('#shown').count(), 0);
  await page.close();
  other.closeAllConnections();
  await new Promise((closed) => other.close(closed));
  const worker = await ask(nodes[0], '/sw.js');
  assert.match(worker.headers['content-type'], /^text\/javascript/);
  assert.equal(worker.headers['cache-control'], 'no-cache, max-age=0');
  assert.match(
    (await ask(nodes[0], '/')).headers['content-security-policy'],
    /manifest-src 'self'/,
  );
});

test('feeds and oEmbed are well-formed, and equal on all nodes', async () => {
  const { broadcast } = await liveReady(nodes[0], 'river');
  const feeds = async () =>
    Promise.all(nodes.map(async (n) => parseXml((await ask(n, '/river/feed.atom')).text)));
  const idOf = (feed) => child(children(feed, 'entry')[0], 'id')[2];
  const [first, ...others] = await feeds();
  assert.equal(child(first, 'title')[2], shownTitle);
  for (const feed of others) {
    assert.equal(child(feed, 'id')[2], child(first, 'id')[2]);
    assert.equal(idOf(feed), idOf(first));
  }
  await encoder.stop();
  await until('the end', async () => !(await liveReady(nodes[0], 'river')));
  const [ended] = await feeds();
  const [entry] = children(ended, 'entry');
  assert.equal(idOf(ended), idOf(first));
  assert.ok(child(entry, 'updated')[2] > child(entry, 'published')[2]);
  const [, link] = child(entry, 'link');
  assert.equal(link.href, `${nodes[0].http}/river/vod/${broadcast}`);
  assert.equal((await fetch(link.href)).status, 200);
  assert.equal((await fetch(child(entry, 'thumbnail')[1].url)).status, 200);
  const xml = parseXml(
    (await ask(nodes[0], `/api/oembed?format=xml&url=${encodeURIComponent(link.href)}`)).text,
  );
  assert.match(
    child(xml, 'html')[2],
    new RegExp(`^<iframe src="${nodes[0].http}/embed/river/${broadcast}\\?autoplay=0" `),
  );
  const { headers } = await ask(nodes[0], '/river/feed.atom');
  assert.equal(
    (await ask(nodes[0], '/river/feed.atom', { 'if-none-match': headers.etag })).status,
    304,
  );
});
