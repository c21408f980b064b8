// The client library as each site serves it: the ES module, and the npm archive.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, top, until, weir } from '../lib/cluster.mjs';
import { Relay } from '../lib/relay.mjs';
import { compile, install } from './installed.mjs';

const FILES = {
  'weir.js': 'text/javascript; charset=utf-8',
  'weir-client.tgz': 'application/gzip',
};

let cluster, node, relay;
before(async () => {
  cluster = await Cluster.start('', undefined, 1);
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
});
after(() => cluster?.stop());

async function assertServed(server) {
  for (const [name, type] of Object.entries(FILES)) {
    const url = `${server.http}/sdk/${name}`;
    const local = { origin: 'null' }; // of a file
    const answer = await fetch(url, { headers: local });
    assert.equal(answer.status, 200, url);
    assert.equal(answer.headers.get('content-type'), type);
    assert.equal(answer.headers.get('access-control-allow-origin'), '*');
    assert.match(answer.headers.get('cache-control'), /^no-cache/);
    const built = readFileSync(join(top, 'clients/web/dist/sdk', name));
    assert.ok(built.equals(Buffer.from(await answer.arrayBuffer())), url);

    const headers = { ...local, 'if-none-match': answer.headers.get('etag') };
    const again = await fetch(url, { headers, cache: 'force-cache' });
    assert.equal(again.status, 304, url);
    assert.equal(again.headers.get('access-control-allow-origin'), '*');
  }
}

test('nodes and relays serve the library to every origin, and caches revalidate it', async () => {
  for (const server of [node, relay, relay]) await assertServed(server);
  assert.equal((await fetch(`${node.http}/sdk/other.js`)).status, 404);
});

test("npm installs the archive from the site, with Weir's version and its types", async (t) => {
  const folder = await install(t, { source: `${node.inner}/sdk/weir-client.tgz` });
  const installed = join(folder, 'node_modules/weir-client');
  assert.deepEqual(readdirSync(installed).sort(), ['LICENSE', 'README.md', 'dist', 'package.json']);
  const { version, dependencies } = JSON.parse(readFileSync(join(installed, 'package.json')));
  assert.ok(String(execFileSync(weir, ['--version'])).startsWith(`weir ${version}+`), version);
  assert.equal(dependencies, undefined);

  copyFileSync(new URL('typed_program.ts', import.meta.url), join(folder, 'program.ts'));
  const strict = ['--strict', '--exactOptionalPropertyTypes', '--noEmit', '--target', 'ES2022'];
  for (const module of ['NodeNext', 'Preserve'])
    assert.equal(await compile(folder, ...strict, '--module', module, 'program.ts'), '');
});

test('the code that builds both files has no type errors', async () => {
  assert.equal(await compile(join(top, 'clients/web/tools/library')), '');
});

test('a channel with the name sdk keeps its pages, and does not hide the library', async () => {
  await cluster.channel('sdk', 'All about kits');
  for (const server of [node, relay]) {
    const text = async (path) => (await server.get(path)).text();
    for (const path of ['/sdk', '/sdk/'])
      await until(path, async () => /<title>[^<]*sdk/.test(await text(path)));
    assert.match(await text('/sdk/feed.atom'), /<feed/);
    await assertServed(server);
  }
  await cluster.admin('PUT', '/api/admin/channels/sdk/suspension', {});
  for (const server of [node, relay]) await assertServed(server);
});

test('a private site serves the library without a log-in', async () => {
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  for (const server of [node, relay]) {
    await until('closed lists', async () => !(await fetch(`${server.http}/api/streams`)).ok);
    await assertServed(server);
  }
});
