// The caches of deploy/cdn/ in front of a node, as stand-ins for a CDN.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, top, until } from '../lib/cluster.mjs';
import { liveReady, mediaPlaylist } from '../lib/hls.mjs';
import { publish } from '../lib/stream.mjs';

const VIEWERS = 20;

let cluster, node, bob;

function example(name) {
  const text = readFileSync(join(top, 'deploy/cdn', name), 'utf8');
  return text.replaceAll(/10\.0\.0\.\d:8080/g, `127.0.0.1:${node.ports.http}`);
}

const caches = {
  nginx: {
    start(dir, port) {
      const site = example('nginx.conf')
        .replace('listen 80;', `listen 127.0.0.1:${port};`)
        .replace('/var/lib/nginx/weir', join(dir, 'cache'));
      const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
      const paths = folders.map((name) => `${name}_temp_path ${dir}/${name};`).join('\n');
      const main = `daemon off; master_process off; pid ${dir}/pid; error_log stderr; events {}`;
      writeFileSync(join(dir, 'conf'), `${main}\nhttp { access_log off;\n${paths}\n${site}}\n`);
      return new Child('nginx', ['-p', dir, '-e', 'stderr', '-c', join(dir, 'conf')]);
    },
    purge: (dir) => {
      rmSync(join(dir, 'cache'), { recursive: true });
      mkdirSync(join(dir, 'cache'));
    },
  },
  varnish: {
    start(dir, port) {
      // A slow machine must not make the only node look sick.
      const rules = example('varnish.vcl').replace('.window = 3;', '.window = 60;');
      writeFileSync(join(dir, 'vcl'), rules);
      const places = ['-n', join(dir, 'work'), '-f', join(dir, 'vcl'), '-a', `127.0.0.1:${port}`];
      const small = ['-s', 'malloc,32m', '-p', 'thread_pool_min=50', '-p', 'vsl_space=1m'];
      return new Child('varnishd', ['-F', '-j', 'none', '-T', 'none', ...places, ...small]);
    },
    purge: (_dir, http) =>
      new Promise((done, fail) => {
        const ban = request(`${http}/hls/varnish/`, { method: 'BAN' }, (a) => done(a.resume()));
        ban.on('error', fail).end();
      }),
  },
};

const bytesOf = async (server, path) => Buffer.from(await (await server.get(path)).arrayBuffer());
const byAll = (ask) => Promise.all(Array.from({ length: VIEWERS }, ask));

/** A node that is no home of the channel forwards the request. */
async function servedByNode() {
  const own = await node.metric('weir_edge_media_total');
  return own + (await node.metric('weir_homes_forwarded_total'));
}

/** The path of the newest complete segment. */
async function newestSegment(playlist) {
  const { uris } = await mediaPlaylist(node, playlist);
  return new URL(uris.at(-1), node.http + playlist).pathname;
}

describe('a CDN', { timeout: 240_000 }, () => {
  before(async () => {
    const direct = 'it starts its own proxies';
    const plain = 'only then is /internal/ on the port that they forward to';
    cluster = await Cluster.start('media.rung_height = 0', undefined, 1, { direct, plain });
    [node] = cluster.nodes;
    bob = await cluster.user('bob');
  });

  after(() => cluster?.stop());

  for (const [name, cache] of Object.entries(caches)) {
    test(name, async (t) => {
      const [port] = await freePorts(1);
      const dir = join(cluster.dir, name);
      mkdirSync(dir);
      const child = cache.start(dir, port);
      t.after(() => child.kill('SIGTERM'));
      const http = `http://127.0.0.1:${port}`;
      const cdn = Object.create(node, { http: { value: http } });
      const channel = await cluster.channel(name);
      const playlist = `/hls/${name}/source.m3u8`;
      const encoder = publish(`${node.rtmp}/${channel.key}`);
      t.after(() => encoder.stop());
      await until('the stream is live', () => liveReady(node, name));
      await until('the cache answers', async () => (await fetch(`${http}/healthz`)).ok);

      // Viewers with different cookies share one request.
      const segment = await newestSegment(playlist);
      const served = await servedByNode();
      const copies = await byAll(async (_, i) => {
        const answer = await cdn.fetch(segment, { headers: { Cookie: `weir_session=${i}` } });
        return Buffer.from(await answer.arrayBuffer());
      });
      assert.equal(await servedByNode(), served + 1);
      const original = await bytesOf(node, segment);
      assert.ok(copies.every((copy) => copy.equals(original)));

      // Each blocking reload has its own answer, and the plain playlist moves on.
      const { last } = await mediaPlaylist(node, playlist);
      for (const msn of [last + 1, last + 2]) {
        const lists = await byAll(() => mediaPlaylist(cdn, `${playlist}?_HLS_msn=${msn}`));
        assert.ok(lists.every((list) => list.last >= msn));
      }
      const seen = (await mediaPlaylist(cdn, playlist)).last;
      await until('a newer playlist', async () => (await mediaPlaylist(cdn, playlist)).last > seen);

      for (const user of [channel.owner, bob]) {
        const headers = { Authorization: `OAuth ${user.token}` };
        const answer = await cdn.fetch('/oauth2/validate', { headers });
        assert.equal((await answer.json()).login, user.name);
      }
      assert.match(await (await cdn.get(`/${name}`)).text(), /<html/i);
      for (const path of ['/internal/views', '/metrics']) {
        assert.equal((await fetch(http + path)).status, 404, path);
      }
      const chat = await Chat.open(`ws://127.0.0.1:${port}/chat`, { ...bob, room: name });
      assert.equal((await chat.send(`through ${name}`)).type, 'ack');
      await chat.close();

      // A suspension reaches playlists by itself, and segments with the purge.
      await cluster.cli('channel', 'suspend', name, '--reason', 'a test');
      await until('no playlist', async () => (await cdn.fetch(playlist)).status === 404);
      assert.ok((await bytesOf(cdn, segment)).equals(original));
      await cache.purge(dir, http);
      assert.equal((await cdn.fetch(segment)).status, 404);
    });
  }
});
