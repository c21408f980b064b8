// A restart of a site's only node, under a stand-in for systemd.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { liveReady, mediaPlaylist } from '../lib/hls.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ VIDEO_AT_START: 60_000 });

function underManager(node) {
  node.machine = { wrapper: ['python3', join(top, 'tests/e2e/live/service_manager.py')] };
}

/** The last value that the manager has printed. */
function managerState(node, name) {
  const values = readFileSync(node.log, 'utf8').matchAll(RegExp(`manager: ${name} (\\w+)`, 'g'));
  return [...values].at(-1)?.[1];
}

const stores = (node, n) => until(`${n} sockets`, () => managerState(node, 'stored') === `${n}`);
const startAgain = (node) => node.process.kill('SIGUSR1');

async function end(node, signal) {
  process.kill(Number(managerState(node, 'running')), signal);
  await until('its end', () => managerState(node, 'running') === 'none');
}

async function accepts(node, port) {
  const socket = connect(port, node.address);
  const [result] = await Promise.allSettled([once(socket, 'connect')]);
  socket.destroy();
  return result.status === 'fulfilled';
}

/** Resolves once the request is sent, on a connection of its own. */
async function ask(node, path) {
  const request = get(node.inner + path, { agent: false });
  const response = once(request, 'response').then(([answer]) => answer.resume());
  await once(request, 'finish');
  return { response };
}

async function startSite(t, config = '') {
  const options = { prepare: underManager };
  const cluster = await Cluster.start(`media.ladder = none\n${config}`, undefined, 1, options);
  t.after(() => cluster.stop());
  return { cluster, node: cluster.nodes[0] };
}

async function goLive(t, node, key) {
  node.clip ??= await makeClip(join(node.cluster.dir, 'clip.mp4'));
  const encoder = send(node.clip, `${node.rtmp}/${key}`);
  t.after(() => encoder.kill('SIGKILL'));
  await until('the stream', () => liveReady(node, 'mara'));
  return encoder;
}

test('requests and encoders wait for the next process', async (t) => {
  const { cluster, node } = await startSite(t, 'media.grace_ms = 120000');
  const { key } = await cluster.channel('mara');
  const encoder = await goLive(t, node, key);
  await stores(node, 2);
  encoder.kill('SIGKILL');
  await until('the loss', () => readFileSync(node.log, 'utf8').includes('transcode_ended'));
  const { last, parsed } = await mediaPlaylist(node, '/hls/mara/source.m3u8');
  const segment = `/hls/mara/${parsed.segments[0].uri}`;

  await t.test('a planned stop makes a waiting player repeat its request', async () => {
    const path = `/hls/mara/source.m3u8?_HLS_msn=${last + 1}`;
    const blocked = () => node.metric('weir_edge_blocked_total');
    const before = await blocked();
    const { response } = await ask(node, path);
    await until('the wait', async () => (await blocked()) > before);
    await end(node, 'SIGTERM');
    const { statusCode, headers } = await response;
    assert.deepEqual([statusCode, headers.location], [307, path]);
  });

  async function servesWaitingRequests() {
    assert.ok(await accepts(node, node.ports.rtmp));
    const paths = [segment, '/hls/mara/source.m3u8', '/hls/mara/master.m3u8'];
    const sent = await Promise.all(paths.map((path) => ask(node, path)));
    startAgain(node);
    await until('the start', () => node.healthy());
    await goLive(t, node, key);
    for (const [i, { response }] of sent.entries()) {
      assert.equal((await response).statusCode, 200, paths[i]);
    }
  }

  await t.test('after that stop', servesWaitingRequests);
  await end(node, 'SIGKILL');
  await t.test('after a crash', servesWaitingRequests);
});

test('a changed address takes effect, and a start that fails gives up the ports', async (t) => {
  const { node } = await startSite(t);
  await stores(node, 2);
  await end(node, 'SIGKILL');
  const config = readFileSync(node.config, 'utf8');
  appendFileSync(node.config, `\nlisten.http = 0.0.0.0:${node.ports.http}\n`);
  startAgain(node);
  await until('the start', () => node.healthy());
  assert.ok(await accepts({ address: '127.0.0.2' }, node.ports.http));

  await end(node, 'SIGTERM');
  writeFileSync(node.config, `${config}\nno.such = option\n`);
  startAgain(node);
  await stores(node, 0);
  await until('the refusal', async () => !(await accepts(node, node.ports.http)));
});

test('serving processes get their sockets back', async (t) => {
  const { node } = await startSite(t, 'relay.processes = 2');
  await stores(node, 3);
  await end(node, 'SIGKILL');
  const { response } = await ask(node, '/healthz');
  startAgain(node);
  assert.ok((await response).statusCode);
  await until('the start', () => node.healthy());
});

test('a node of a cluster keeps no port, so that clients move to another one', async (t) => {
  const cluster = await Cluster.start('', undefined, 3, { prepare: underManager });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  await goLive(t, node, (await cluster.channel('mara')).key);
  await end(node, 'SIGKILL');
  assert.equal(await accepts(node, node.ports.http), false);
});
