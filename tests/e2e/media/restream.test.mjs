// Stream settings, and restreaming to ffmpeg and to another channel behind TLS.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createServer } from 'node:tls';
import { launch, openPage } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { makeClip, pictures, send } from '../lib/inputs.mjs';
import { signUpReady } from '../lib/people.mjs';
import { join as signUp, logInAs } from '../lib/site.mjs';

const ALICE = '/api/channels/alice';
const SECRET = 'key-of-the-other-platform';
let cluster, alice, key, clip, plainPort, tlsPort, front, mirror;

const targets = async () => (await cluster.admin('GET', `${ALICE}/restream`)).targets;
const add = (server, secret) => cluster.admin('POST', `${ALICE}/restream`, { server, key: secret });
const becomes = ({ id }, what) =>
  until(`target ${what}`, async () =>
    (await targets()).find((t) => t.id === id && [t.state, t.problem].includes(what)),
  );

before(async () => {
  [plainPort, tlsPort] = await freePorts(2);
  const options = [
    'accounts.signup = open',
    'limits.request_ms_per_address = 0',
    'media.ladder = 720p 480p audio',
    'restream.targets_max = 4',
    `restream.hosts = 127.0.0.1:${plainPort} 127.0.0.1:${tlsPort} localhost:${tlsPort}`,
  ];
  const prepare = (node) =>
    node.cluster.rewrite(
      node,
      [...options, `restream.ca = ${join(node.cluster.dir, 'cert.pem')}`].join('\n'),
    );
  cluster = await Cluster.start('', undefined, 3, { prepare });
  const [certPem, keyPem] = ['cert.pem', 'key.pem'].map((name) => join(cluster.dir, name));
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ed25519',
      '-nodes',
      '-subj',
      '/CN=target',
      '-addext',
      'subjectAltName=IP:127.0.0.1',
      '-out',
      certPem,
      '-keyout',
      keyPem,
    ],
    { stdio: 'ignore' },
  );
  front = createServer({ cert: readFileSync(certPem), key: readFileSync(keyPem) }, (outer) => {
    const inner = connect(cluster.nodes[0].ports.rtmp, '127.0.0.1').on('error', () =>
      outer.destroy(),
    );
    outer
      .on('error', () => inner.destroy())
      .pipe(inner)
      .pipe(outer);
  }).listen(tlsPort, '127.0.0.1');
  clip = await makeClip(join(cluster.dir, 'clip.mp4'));
  await signUpReady(cluster);
  alice = await signUp(cluster, 'alice');
  await alice.must('POST', '/api/channels', {});
  ({ stream_key: key } = await until('the channel', () => cluster.admin('POST', `${ALICE}/key`)));
  mirror = await cluster.channel('mirror');
  for (const node of cluster.nodes)
    await until('stream settings', () =>
      cluster.admin('PUT', `${ALICE}/ladder`, { ladder: '' }, node),
    );
  send(clip, `${cluster.nodes[2].rtmp}/${key}`);
});
after(async () => {
  front?.close();
  await cluster?.stop();
});

test('owners choose among the qualities of the cluster; operators set any', async () => {
  assert.equal(
    (await alice.must('PUT', `${ALICE}/ladder`, { ladder: '480P30, audio' })).ladder,
    '480p audio',
  );
  await assert.rejects(alice.must('PUT', `${ALICE}/ladder`, { ladder: '720p60' }), /403/);
  await assert.rejects(alice.must('PUT', `${ALICE}/ladder`, { ladder: 'best' }), /400/);
  await assert.rejects(alice.must('GET', '/api/channels/mirror/restream'), /403/);
  await assert.rejects(cluster.cli('channel', 'ladder', 'nobody', 'all'), /not found/);
  await cluster.cli('channel', 'ladder', 'alice', '1080p60');
  await cluster.cli('channel', 'placeholder', 'alice', 'on');
  for (const node of cluster.nodes) {
    await until(node.name, async () =>
      /^ladder +1080p60\n.*\nplaceholder +on/.test(
        (await cluster.run(node, 'channel', 'settings', 'alice')).stdout,
      ),
    );
  }
  await cluster.cli('channel', 'ladder', 'alice', 'default');
});

test('the page changes the settings, and shows why a target fails', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const context = await browser.newContext();
  await logInAs(context, alice, cluster.nodes[0]);
  const page = await context.newPage();
  await page.goto(`${cluster.nodes[0].https}/-/go-live/alice/settings`);
  await page.getByText('720p').click();
  await page.getByText('Show a placeholder').click();
  await page.getByLabel('Track 1').selectOption({ label: 'English' });
  await page.getByRole('button', { name: 'Add a track' }).click();
  await page.getByLabel('Track 2').selectOption('pt-BR');
  await page.getByRole('button', { name: 'Save' }).click();
  await until('the changes', async () =>
    /^ladder +480p audio\n.*\nplaceholder +off\nlanguages +en pt-BR/.test(
      await cluster.cli('channel', 'settings', 'alice'),
    ),
  );
  await openPage(page, 'restream');
  await page.getByLabel('Server of the platform').fill(`rtmp://127.0.0.1:${plainPort}/app`);
  await page.getByLabel('Stream key of the platform').fill(SECRET);
  await page.getByRole('button', { name: 'Add' }).click();
  await page.getByText('The server can’t be reached.').waitFor();
  await page.getByRole('button', { name: 'Pause' }).click();
  await page.getByText('Paused.').waitFor();
});

test('a target that comes up later gets the pictures unchanged', async () => {
  const [target] = await targets();
  const file = join(cluster.dir, 'received.flv');
  await cluster.admin('PUT', `${ALICE}/restream/${target.id}`, { paused: false });
  await becomes(target, 'retrying');
  await new Child('ffmpeg', [
    '-nostdin',
    '-listen',
    '1',
    '-analyzeduration',
    '500000',
    '-i',
    `${target.server}/${SECRET}`,
    '-t',
    '1.5',
    '-c',
    'copy',
    file,
  ]).ended;
  const [sent, received] = await Promise.all([pictures(clip), pictures(file)]);
  const from = sent.indexOf(received[0]);
  assert.deepEqual(received.slice(0, 30), [...sent, ...sent].slice(from, from + 30));
});

test('a private test ends a restream, and other audiences do not', async () => {
  const choose = (scope, choice) =>
    alice.must('PUT', `${ALICE}/audience${scope}`, { running: true, ...choice });
  const other = await cluster.channel('elsewhere');
  await choose('/live', { audience: 'invited', guests: ['alice'] });
  const target = await add(`rtmps://127.0.0.1:${tlsPort}/live`, other.key);
  await until('the restream', () => liveReady(cluster.nodes[0], 'elsewhere'));
  await choose('/live', { audience: 'invited', guests: [] });
  await becomes(target, 'private_test');
  await until('its end', () =>
    /publish_ended.*channel=elsewhere/.test(readFileSync(cluster.nodes[0].log, 'utf8')),
  );
  await choose('', { audience: 'invited', guests: [] });
  await choose('/live', { audience: 'public' });
  await becomes(target, 'private_test');
  await choose('', { audience: 'public' });
  await becomes(target, 'live');
  await cluster.cli('channel', 'unrestream', 'alice', target.id);
  await until('its removal', async () => (await targets()).length === 1);
});

test('private addresses, wrong certificates and wrong keys are refused', async () => {
  await assert.rejects(add(cluster.nodes[0].rtmp, mirror.key), /private_address/);
  await assert.rejects(add(`rtmps://127.0.0.1:${tlsPort}/live`, key), /own key/);
  const problems = {
    private_address: await add(`rtmps://target.localhost:${tlsPort}/live`, mirror.key), // libcurl resolves it to loopback
    certificate: await add(`rtmps://localhost:${tlsPort}/live`, mirror.key),
    refused: await add(`rtmps://127.0.0.1:${tlsPort}/live`, SECRET),
  };
  await assert.rejects(add(`rtmps://127.0.0.1:${tlsPort}/live`, 'fifth'), /409/);
  for (const [problem, target] of Object.entries(problems)) {
    await becomes(target, problem);
    await cluster.cli('channel', 'unrestream', 'alice', target.id);
  }
});

test('RTMPS continues from another node, and ends with the broadcast', async () => {
  const target = JSON.parse(
    await cluster.cli(
      'channel',
      'restream',
      'alice',
      `rtmps://127.0.0.1:${tlsPort}/live/${mirror.key}`,
      '--json',
    ),
  );
  await until('the mirror', () => liveReady(cluster.nodes[0], 'mirror'));
  await cluster.nodes[2].kill();
  await becomes(target, 'unknown');
  const encoder = send(clip, `${cluster.nodes[1].rtmp}/${key}`);
  await becomes(target, 'live');
  encoder.kill('SIGTERM');
  await until('the end of the mirror', () =>
    /publish_ended.*channel=mirror.*unpublished/.test(readFileSync(cluster.nodes[0].log, 'utf8')),
  );
});

test('a target is offline, not unknown, while the broadcast waits for its encoder', async () => {
  const target = (await targets()).find((t) => t.server.startsWith('rtmps:'));
  const encoder = send(clip, `${cluster.nodes[1].rtmp}/${key}`);
  await becomes(target, 'live');
  encoder.kill('SIGKILL');
  const { state } = await until('the end of the restream', async () =>
    (await targets()).find((t) => t.id === target.id && ['offline', 'unknown'].includes(t.state)),
  );
  assert.equal(state, 'offline');
});

test('keys are in no answer and in no file, and are erased with the account', async () => {
  const answers =
    JSON.stringify(await targets()) + (await cluster.cli('channel', 'targets', 'alice'));
  assert.ok(!answers.includes(SECRET) && !answers.includes(mirror.key));
  const filesWith = async (text) => {
    const grep = new Child('grep', ['-rlF', '-e', text, ...cluster.nodes.map((n) => n.dir)]);
    await grep.ended;
    return grep.out;
  };
  assert.notEqual(await filesWith('mirror'), '', 'the search works');
  assert.deepEqual([await filesWith(SECRET), await filesWith(mirror.key)], ['', '']);
  await alice.must('DELETE', '/api/me', { channels: true, password: 'correct horse' });
  await until('no targets', async () => (await targets()).length === 0);
});
