// The only disk fills, at last to its final byte. Streams play, and people are warned.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch, openAs } from '../lib/browser.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { HlsViewer } from '../lib/faults/clients.mjs';
import { now } from '../lib/faults/losses.mjs';
import { Network, ROUTER_ADDRESS } from '../lib/faults/network.mjs';
import { Mailbox, signUpReady } from '../lib/people.mjs';
import { join as signUp } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';

const LOW_MIB = 1500;
const FULL_MIB = 500;

let network, cluster, node, mails, browser, owner, key, encoder;

function leaveFree(mib) {
  const file = join(node.machine.disk, 'other');
  const { bavail, bsize } = statfsSync(node.machine.disk);
  execFileSync('fallocate', ['-l', String(bavail * bsize - mib * 2 ** 20), `${file}-${mib}`]);
}

const mailsAbout = (subject) => mails.mails.filter(({ text }) => text.includes(subject));
const mailed = (subject) => until(subject, () => mailsAbout(subject).length > 0);
const broadcasts = async () => (await node.json('/api/channels/mara/broadcasts')).broadcasts;

async function plays(seconds) {
  const from = now();
  const viewer = new HlsViewer(`${node.http}/hls/mara/source`);
  await until('live video', () => viewer.received(from) >= seconds).finally(() => viewer.stop());
}

async function endStream() {
  await encoder.stop();
  await until('the end', async () => !(await broadcasts()).some(({ live }) => live));
}

before(async () => {
  network = new Network();
  network.usesExt4 = true;
  const [port] = await freePorts(1);
  mails = await Mailbox.open(port, { host: ROUTER_ADDRESS });
  const config = [
    'accounts.signup = open',
    `mail.server = smtp://${ROUTER_ADDRESS}:${port}`,
    'mail.from = weir@example.org',
    'media.ladder = none',
    'media.grace_ms = 3000',
    'tls.plain = yes',
  ];
  const options = { network, https: true, plain: 'one node', direct: 'only the disk matters' };
  cluster = await Cluster.start(config.join('\n'), undefined, 1, options);
  [node] = cluster.nodes;
  await signUpReady(cluster);
  owner = await signUp(cluster, 'mara', 'mara@example.org');
  owner.token = owner.cookie.split('=')[1];
  await owner.must('POST', '/api/verify', { code: await mails.code('mara@example.org', 'verify') });
  await cluster.admin('PUT', '/api/admin/users/mara/role', { role: 'operator' });
  await owner.must('POST', '/api/channels', { title: 'Regatta' });
  key = (await owner.must('POST', '/api/channels/mara/key')).stream_key;
  browser = await launch();
});
after(async () => {
  await encoder?.stop();
  node?.machine.healDisk();
  await Promise.all([browser?.close(), cluster?.stop(), mails?.close()]);
  network?.remove();
});

test('the operator and the owner are warned before recording stops', async () => {
  leaveFree(LOW_MIB);
  encoder = publish(`${node.rtmp}/${key}`);
  await plays(4);
  await until('recorded video', () => node.metric('weir_transcode_parts_total'));
  await mailed('The disk of node n1 is nearly full');
  await mailed('The recording of mara will stop soon');
  const { recording } = await owner.must('GET', '/api/channels/mara/health');
  assert.equal(recording.state, 'low_space');
});

test('a stream plays unrecorded, and the web app says why', async (t) => {
  leaveFree(FULL_MIB);
  await mailed('The disk of node n1 is full');
  await mailed('mara is not being recorded');
  await plays(4);
  const page = await openAs(t, browser, node, owner, '/-/go-live/mara');
  await page.getByText('Video is not being recorded. The server’s disk is full.').waitFor();
  await endStream();

  const [{ broadcast }] = await broadcasts();
  await page.goto(`${node.http}/mara/vod/${broadcast}`);
  await page.getByText(/Not recorded \d+:\d\d–\d+:\d\d/).waitFor();
  await page.locator('.marks .unrecorded').first().waitFor({ state: 'attached' });
  assert.equal(mailsAbout('is nearly full\r').length, 1);
});

test('streams start and end on a disk without a free byte', async () => {
  await node.machine.exhaustDisk();
  await until('the reserve to be used', () => node.logTail(1000).includes('disk_reserve_used'));
  for (let i = 0; i < 2; i++) {
    encoder = publish(`${node.rtmp}/${key}`);
    await until('the start', async () => (await broadcasts()).some(({ live }) => live));
    await plays(3);
    await endStream();
  }
});
