// TLS between nodes: encrypted traffic, access by strangers, and renewed certificates.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, unlinkSync } from 'node:fs';
import { request } from 'node:https';
import { createConnection } from 'node:net';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { launch, plays } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady, mediaPlaylist } from '../lib/hls.mjs';
import { allNodes } from '../lib/homes.mjs';
import { publish } from '../lib/stream.mjs';

const INTERNAL = [
  '/internal/views',
  '/internal/store/0000000000000000/a',
  '/internal/transcode/load',
  '/internal/transcode/stream/river',
];

let cluster, browser, channel;
before(async () => {
  cluster = await Cluster.start('media.grace_ms = 4000');
  channel = await cluster.channel('river');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** A request to the listener for nodes: returns its status; rejects when TLS fails. */
function ask(node, path, options, method = 'GET') {
  return new Promise((done, fail) => {
    const r = request(
      {
        host: '127.0.0.1',
        port: node.ports.internal,
        path,
        method,
        agent: false,
        headers: { 'X-Weir-Secret': cluster.secret },
        ...options,
      },
      (answer) => {
        answer.resume();
        answer.once('end', () => done(answer.statusCode));
      },
    );
    r.once('error', fail);
    r.end();
  });
}

/** The fingerprint of the certificate on a port. */
function shown(port) {
  return new Promise((done, fail) => {
    const s = connect({ host: '127.0.0.1', port, ...cluster.clientCertificate() }, () => {
      done(s.getPeerCertificate().fingerprint256);
      s.destroy();
    });
    s.once('error', fail);
  });
}

/** A counter, summed over all nodes. */
async function metric(name) {
  const texts = await Promise.all(
    allNodes(cluster).map(async (n) => (await n.get('/metrics')).text()),
  );
  return texts.reduce(
    (sum, text) => sum + Number(text.match(new RegExp(`^${name} (\\d+)`, 'm'))?.[1] ?? 0),
    0,
  );
}

test('a broadcast plays on each node, and its parts are encrypted between nodes', async () => {
  const encoder = publish(`${cluster.nodes[1].rtmp}/${channel.key}`);
  for (const n of cluster.nodes) {
    await until(`live on ${n.name}`, () => liveReady(n, 'river'));
    await plays(browser, n, '/river');
    // Instant mode fetches no parts.
    for (const uri of (await mediaPlaylist(n, '/hls/river/source.m3u8')).uris) {
      const segment = await fetch(new URL(uri, `${n.http}/hls/river/`));
      assert.equal(segment.status, 200);
      await segment.arrayBuffer();
    }
  }
  assert.ok(
    (await metric('weir_store_remote_gets_total')) > 0,
    'no part was fetched from another node',
  );
  await encoder.stop();
});

test('handshakes that never begin give way to new ones', async (t) => {
  const [node] = cluster.nodes;
  const held = [];
  t.after(() => held.forEach((socket) => socket.destroy()));
  const evicted = 'weir_connections_evicted_total{port="tls"}';
  await until('an eviction', async () => {
    for (let i = 0; i < 100; i++) {
      held.push(createConnection(node.ports.internal, '127.0.0.1').on('error', () => {}));
      await once(held.at(-1), 'connect');
    }
    return (await metric(evicted)) > 0;
  });
  assert.equal(await ask(node, '/internal/views', cluster.clientCertificate()), 200);
});

test('internal requests are refused on the public port, with or without the secret', async () => {
  for (const n of cluster.nodes) {
    for (const path of INTERNAL) {
      for (const method of ['GET', 'PUT']) {
        for (const headers of [{}, { 'X-Weir-Secret': cluster.secret }]) {
          const answer = await fetch(n.inner + path, {
            method,
            headers,
            ...(method === 'PUT' && { body: 'x' }),
          });
          assert.ok(
            [404, 405].includes(answer.status),
            `${method} ${path} on ${n.name}: ${answer.status}`,
          );
        }
      }
    }
  }
});

test('the listener for nodes refuses plain connections, strangers, and a member without the secret', async () => {
  const [n] = cluster.nodes;
  await assert.rejects(
    fetch(`http://127.0.0.1:${n.ports.internal}/internal/views`, {
      headers: { 'X-Weir-Secret': cluster.secret },
    }),
  );
  await assert.rejects(
    ask(n, '/internal/views', { ca: cluster.clientCertificate().ca }),
    /certificate|hang up|reset/i,
  );
  assert.equal(await ask(n, '/internal/views', cluster.clientCertificate()), 200);
  assert.equal(
    await ask(n, '/internal/views', { ...cluster.clientCertificate(), headers: {} }),
    401,
  );
  assert.equal(await ask(n, '/api/streams', cluster.clientCertificate()), 404);
});

test('commands with the secret use it', async () => {
  assert.match(await cluster.cli('user', 'create', 'anna'), /anna/);
  const { different } = JSON.parse(await cluster.cli('replay', '--verify', '--json'));
  assert.equal(different, 0);
});

test('renewed certificates are used after SIGHUP, and streams continue', async () => {
  const [n] = cluster.nodes;
  const ports = [n.ports.internal, n.ports.broker, n.ports.peer];
  const old = await Promise.all(ports.map(shown));
  assert.equal(new Set(old).size, 1);
  const encoder = publish(`${cluster.nodes[0].rtmp}/${channel.key}`);
  await until('live again', () => liveReady(n, 'river'));
  for (const what of ['cert', 'key']) unlinkSync(cluster.pem(what, n.name));
  await cluster.certificates();
  n.process.kill('SIGHUP');
  await until('new certificates', async () =>
    (await Promise.all(ports.map(shown))).every((s) => s !== old[0]),
  );
  await plays(browser, cluster.nodes[2], '/river');
  // Unreadable files change nothing.
  unlinkSync(cluster.pem('cert', n.name));
  n.process.kill('SIGHUP');
  await until(
    'the failure is logged',
    () => (readFileSync(n.log, 'utf8').match(/tls_reload_failed/g) ?? []).length === 2,
  );
  assert.notEqual((await Promise.all(ports.map(shown)))[0], old[0]);
  assert.equal(n.ended, undefined);
  await encoder.stop();
});
