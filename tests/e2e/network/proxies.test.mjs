// The example configurations of nginx and Caddy, from deploy/: viewers get the page, playlists,
// parts and chat through them.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, top, until } from '../lib/cluster.mjs';
import { liveReady, masterPlaylist, mediaPlaylist } from '../lib/hls.mjs';
import { publish } from '../lib/stream.mjs';

/** The file from deploy/, with this cluster's node for all three, and another port. */
function example(name, node, port) {
  return readFileSync(join(top, 'deploy', name), 'utf8')
    .replaceAll(/10\.0\.0\.\d:8080/g, `127.0.0.1:${node.ports.http}`)
    .replace('listen 80;', `listen 127.0.0.1:${port};`)
    .replace(/^:80 /m, `http://127.0.0.1:${port} `);
}

function nginx(dir, node, port) {
  writeFileSync(join(dir, 'weir.conf'), example('nginx.conf', node, port));
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((p) => `${p}_temp_path ${dir}/${p};`)
    .join(' ');
  writeFileSync(
    join(dir, 'nginx.conf'),
    `daemon off; pid ${dir}/pid; error_log stderr; events {}\n` +
      `http { access_log off; ${paths} include ${dir}/weir.conf; }\n`,
  );
  return new Child('nginx', ['-p', dir, '-e', 'stderr', '-c', join(dir, 'nginx.conf')], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
}

function caddy(dir, node, port) {
  writeFileSync(
    join(dir, 'Caddyfile'),
    `{\n\tadmin off\n\tauto_https off\n}\n${example('Caddyfile', node, port)}`,
  );
  return new Child('caddy', ['run', '--adapter', 'caddyfile', '--config', join(dir, 'Caddyfile')], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, HOME: dir, XDG_DATA_HOME: dir, XDG_CONFIG_HOME: dir },
  });
}

test('viewers reach a node through nginx and through Caddy', { timeout: 120_000 }, async (t) => {
  const cluster = await Cluster.start('media.rung_height = 0', undefined, 1, {
    direct: 'it starts its own proxies',
    plain: 'only then is /internal/ on the port that they forward to',
  });
  const [n1] = cluster.nodes;
  const alice = await cluster.channel('alice');
  const encoder = publish(`${n1.rtmp}/${alice.key}`);
  const proxies = [];
  try {
    await until('the stream is live', () => liveReady(n1, 'alice'));
    const plain = await fetch(`${n1.http}/chat`);
    assert.equal(plain.status, 426);
    assert.match(await plain.text(), /proxy.*Upgrade.*Connection/s);
    for (const [name, start] of Object.entries({ nginx, caddy })) {
      await t.test(name, async () => {
        const [port] = await freePorts(1);
        const dir = join(cluster.dir, name);
        mkdirSync(dir);
        proxies.push(start(dir, n1, port));
        const http = `http://127.0.0.1:${port}`;
        const seen = Object.create(n1, { http: { value: http } });
        await until('the proxy answers', async () => (await fetch(`${http}/healthz`)).ok);
        assert.match(await (await seen.get('/alice')).text(), /<html/i);
        const [rendition] = await masterPlaylist(seen, '/hls/alice/master.m3u8');
        const { text, last } = await mediaPlaylist(seen, `/hls/alice/${rendition}`);
        const [, part] = /#EXT-X-PART:.*URI="([^"]+)"/.exec(text);
        assert.ok(
          (
            await (
              await seen.get(new URL(part, `${http}/hls/alice/${rendition}`).pathname)
            ).arrayBuffer()
          ).byteLength > 0,
        );
        assert.ok(
          (await mediaPlaylist(seen, `/hls/alice/${rendition}?_HLS_msn=${last + 1}`)).last > last,
          'a blocking reload',
        );
        for (const path of ['/internal/views', '/metrics']) {
          assert.equal((await fetch(http + path)).status, 404, path);
        }
        assert.equal((await fetch(`${http}/api/admin/users`)).status, 401, 'for operators');
        const chat = await Chat.open(`ws://127.0.0.1:${port}/chat`, {
          token: alice.owner.token,
          room: 'alice',
        });
        assert.equal((await chat.ask('send', { text: `through ${name}` })).type, 'ack');
        await chat.close();
      });
    }
  } finally {
    for (const p of proxies) p.kill('SIGTERM');
    await encoder.stop();
    await cluster.stop();
  }
});
