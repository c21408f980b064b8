// WHIP over ICE-TCP, and a node whose TCP port is taken.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import { pictures } from '../lib/inputs.mjs';
import { pitch, recording } from '../lib/media.mjs';
import { closeWhipLibrary, sendFromPage } from '../lib/whip/senders.mjs';
import { launchWithDevices } from '../studio/controls.mjs';

const CONFIG = 'media.ladder = none\n';
let cluster, node, port, browser;

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1, { whip: true });
  [node] = cluster.nodes;
  port = node.ports.rtmps;
  browser = await launchWithDevices();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  closeWhipLibrary();
});

async function send(t, name, options) {
  const page = await browser.newPage();
  t.after(() => page.close());
  await page.goto(`${node.inner}/healthz`);
  await page.context().grantPermissions(['microphone', 'camera']);
  const sender = await sendFromPage(page, node.whip, (await cluster.channel(name)).key, options);
  const protocol = () =>
    page.evaluate(() => {
      const { iceTransport } = window.whip.peer.getSenders()[0].transport;
      return iceTransport.getSelectedCandidatePair()?.remote.protocol;
    });
  const endVideo = () => page.evaluate(() => window.whip.peer.getSenders()[1].replaceTrack(null));
  return { ...sender, protocol, endVideo };
}

async function listenSilently(t, at) {
  const server = createServer((socket) => socket.on('error', () => socket.destroy()).resume());
  await once(server.listen(at, '127.0.0.1'), 'listening');
  t.after(() => server.close());
}

async function doctor(config = node.config) {
  const child = new Child(weir, ['doctor', 'ports', '--config', config]);
  await child.ended;
  return child.out.replace(/\s+/g, ' ');
}

test('Chromium streams over TCP alone, and its frames are recorded', async (t) => {
  const sender = await send(t, 'blocked', { onlyTcp: true });
  const sent = async (kind) => sender.stats('outbound-rtp', kind);
  await until('200 frames', async () => (await sent('video')).framesSent >= 200);
  assert.equal(await sender.protocol(), 'tcp');
  await sender.endVideo();
  const { packetsSent } = await sent('audio');
  await until('a second more', async () => (await sent('audio')).packetsSent >= packetsSent + 50);
  const { framesSent } = await sent('video');
  assert.equal(await sender.stop(), 200);
  const url = node.http + (await recording(node, 'blocked')).of('source');
  const stored = new Set(await pictures(url)).size;
  t.diagnostic(`${stored} of ${framesSent} pictures`);
  // A frame that the browser repeats for a key frame can look the same, and then counts once.
  assert.ok(stored >= framesSent - 2, `${stored} of ${framesSent} pictures`);
  assert.ok((await pitch(url, 2)) > 0);
  await until('no connection', async () => (await node.metric('weir_whip_tcp_connections')) === 0);
});

test('Chromium prefers UDP, whose candidate is the first', async (t) => {
  const sender = await send(t, 'open');
  const candidates = sender.answer.match(/^a=candidate:.*/gm);
  assert.match(candidates[0], new RegExp(` udp \\d+ 127.0.0.1 ${port} typ host$`));
  assert.match(candidates.at(-1), new RegExp(` tcp \\d+ \\S+ ${port} typ host tcptype passive$`));
  await until('UDP', async () => (await sender.protocol()) === 'udp');
  await sender.stop();
});

test('a connection without an authentic request is closed without a byte', async () => {
  const isClosedAfter = async (data) => {
    const socket = connect(port, '127.0.0.1').on('error', () => socket.destroy());
    socket.resume().write(data, 'latin1');
    await until('its end', () => socket.destroyed);
    assert.equal(socket.bytesRead, 0);
  };
  await Promise.all(['', '\x00\x04\x80abc', 'GET / HTTP/1.1\r\n\r\n'].map(isClosedAfter));
});

test('the doctor tries both protocols, and names a port that swallows packets', async (t) => {
  assert.match(await doctor(), /good ports n1 replies .* whip [\d.:]+, over UDP and TCP/);
  const [silent] = await freePorts(1);
  const udp = createSocket('udp4').bind(silent, '127.0.0.1');
  t.after(() => udp.close());
  await listenSilently(t, silent);
  const config = join(node.dir, 'silent.conf');
  writeFileSync(config, readFileSync(node.config, 'utf8').replace(`:${port}`, `:${silent}`));
  const findings = await doctor(config);
  for (const protocol of ['UDP', 'TCP']) {
    assert.ok(findings.includes(`whip 127.0.0.1:${silent} (${protocol}): no answer`), findings);
  }
});

test('a node starts without TCP if that port is taken, unless whip.tcp is yes', async (t) => {
  await node.kill('SIGTERM');
  await listenSilently(t, port);
  assert.match(await doctor(), /warning ports whip \S+ \(TCP\) is in use by another program/);
  cluster.rewrite(node, `${CONFIG}whip.tcp = yes\n`);
  node.start();
  assert.notEqual((await node.exited).code, 0);
  assert.match(node.logTail(20), /\(TCP\): Address already in use/);

  cluster.rewrite(node, CONFIG);
  node.start();
  await cluster.ready();
  assert.match(readFileSync(node.log, 'utf8'), /warn whip_tcp_failed .*already in use/);
  const sender = await send(t, 'plain');
  assert.doesNotMatch(sender.answer, /tcptype/);
  await until('UDP', async () => (await sender.protocol()) === 'udp');
  assert.match(await doctor(), /warning ports n1: whip \S+ \(TCP\): no answer/);
});
