// The proxies of deploy/ send viewers to ready nodes, and to all running ones when none is ready.
// The nodes are stand-ins; cluster/no_quorum tests the same answers of real ones.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { freePorts, top, until } from '../lib/cluster.mjs';

async function standIn(name) {
  const node = { isReady: true };
  const server = createServer(({ url, headers }, response) => {
    if (!node.isReady && url === '/readyz/viewers') response.statusCode = 503;
    if (!node.isReady && headers['weir-if-ready']) response.statusCode = 502;
    response.setHeader('Cache-Control', 'no-store').end(name);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const stop = () => {
    server.close();
    server.closeAllConnections();
  };
  return Object.assign(node, { address: `127.0.0.1:${server.address().port}`, stop });
}

function nginx({ text, dir, file, address }) {
  const site = text
    .replace('listen 80', `listen ${address}`)
    .replace('/var/lib/nginx/weir', join(dir, 'cache'));
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  const paths = folders.map((name) => `${name}_temp_path ${dir}/${name};`).join('\n');
  const main = `daemon off; master_process off; pid ${dir}/pid; error_log stderr; events {}`;
  writeFileSync(file, `${main}\nhttp { access_log off;\n${paths}\n${site}}\n`);
  return new Child('nginx', ['-p', dir, '-e', 'stderr', '-c', file]);
}

const PROXIES = {
  'nginx.conf': nginx,
  'cdn/nginx.conf': nginx,
  Caddyfile({ text, dir, file, address }) {
    const site = text.replace(/^:80 /m, `http://${address} `);
    writeFileSync(file, `{\n\tadmin off\n\tauto_https off\n}\n${site}`);
    const env = { ...process.env, HOME: dir, XDG_DATA_HOME: dir, XDG_CONFIG_HOME: dir };
    return new Child('caddy', ['run', '--adapter', 'caddyfile', '--config', file], { env });
  },
  'haproxy-viewers.cfg'({ text, file, address }) {
    writeFileSync(file, text.replace(/^ +(user|group) .*\n/gm, '').replace(':::80 v4v6', address));
    return new Child('/usr/sbin/haproxy', ['-db', '-n', '100', '-f', file]);
  },
  'cdn/varnish.vcl'({ text, dir, file, address }) {
    writeFileSync(file, text);
    const places = ['-n', join(dir, 'work'), '-f', file, '-a', address];
    const small = ['-s', 'malloc,32m', '-p', 'thread_pool_min=50', '-p', 'vsl_space=1m'];
    return new Child('varnishd', ['-F', '-j', 'none', '-T', 'none', ...places, ...small]);
  },
};

/** Waits until exactly these nodes answer, and no request fails. */
function reaches(address, names) {
  return until(`answers of ${names}`, async () => {
    const seen = new Set();
    for (let i = 0; i < 30; i++) {
      const answer = await fetch(`http://${address}/hls/river/source.m3u8`);
      seen.add(await answer.text());
      assert.equal(answer.status, 200);
    }
    assert.deepEqual([...seen].sort(), names);
    return true;
  });
}

for (const [name, start] of Object.entries(PROXIES)) {
  test(name, async (t) => {
    const nodes = await Promise.all(['n1', 'n2', 'n3'].map(standIn));
    const dir = mkdtempSync(join(tmpdir(), 'weir-balancer-'));
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const shipped = readFileSync(join(top, 'deploy', name), 'utf8');
    const text = shipped.replaceAll(/10\.0\.0\.(\d):8080/g, (_, n) => nodes[n - 1].address);
    assert.doesNotMatch(text, /10\.0\.0\./);
    const proxy = start({ text, dir, file: join(dir, 'config'), address });
    t.after(async () => {
      proxy.kill('SIGTERM');
      await proxy.ended;
      for (const node of nodes) node.stop();
      rmSync(dir, { recursive: true });
    });
    await reaches(address, ['n1', 'n2', 'n3']);
    assert.equal((await fetch(`http://${address}/metrics`)).status, 404);
    nodes[2].isReady = false;
    await reaches(address, ['n1', 'n2']);
    nodes[0].stop();
    nodes[1].stop();
    await reaches(address, ['n3']);
  });
}
