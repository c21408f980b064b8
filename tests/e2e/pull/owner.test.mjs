// A camera's life in a cluster: the page, the command, other inputs, a dead node, and its secrets.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, plays } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { makeClip, send } from '../lib/inputs.mjs';
import { signUpReady } from '../lib/people.mjs';
import { join as signUp } from '../lib/site.mjs';
import { Camera, footage } from './camera.mjs';
import { Source, startSite } from './sources.mjs';

const SECRET = 'swordfish';
const PASSWORD = `${SECRET}#@:+`;
let cluster, alice, camera, source, address;

const holder = async () => {
  const { node } = await source.becomes('live');
  return [...cluster.nodes, ...cluster.fronts].find((n) => n.name === node);
};
const disconnected = () => until('no connection', () => camera.sockets.size === 0);

before(async () => {
  cluster = await startSite(3);
  camera = await Camera.start(footage(1), { algorithm: 'MD5', password: PASSWORD });
  address = `${camera.urlWith(PASSWORD)}/${SECRET}?token=${SECRET}`;
  await signUpReady(cluster);
  alice = await signUp(cluster, 'alice');
  await alice.must('POST', '/api/channels', {});
  source = Object.assign(new Source(), { cluster, name: 'alice', node: cluster.nodes[0] });
});
after(() => cluster?.stop());

test('the page sets a camera, shows why it fails, and plays it', async (t) => {
  const browser = await launch();
  const [, token] = alice.cookie.split('=');
  const page = await openAs(
    t,
    browser,
    source.node,
    { name: 'alice', token },
    '/-/go-live/alice/source',
  );
  t.after(() => browser.close());
  const box = page.getByRole('region', { name: 'Camera or other source' });
  const enter = async (text, outcome) => {
    await box.getByLabel(/source URL/i).fill(text);
    await page.use('Connect');
    await box.getByText(outcome).waitFor();
  };
  await enter('camera', /begins with rtsp/);
  await enter(camera.url, /refused the log-in/);
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    await inspect(page, `source-${width}`);
  }
  await enter(address, /^Live\.$/);
  await plays(browser, source.node, '/alice');
  await page.use('Pause');
  await box.getByText('Paused.').waitFor();
  await disconnected();
  await source.recording();
});

test('the command resumes and shows it, and bad input changes nothing', async () => {
  const pull = (...args) => cluster.cli('channel', 'pull', 'alice', ...args);
  await pull('--resume');
  const { name } = await holder();
  for (const args of [
    [`x${address}`],
    [address, '--remove'],
    [address, address],
    ['--pause', '--resume'],
  ]) {
    await assert.rejects(pull(...args), (e) => e.stderr !== '' && !e.stderr.includes(SECRET));
  }
  assert.equal(await pull(), `server   ${camera.origin}\nstate    live\nnode     ${name}\n`);
  const bob = await signUp(cluster, 'bob');
  await assert.rejects(bob.must('GET', '/api/channels/alice/pull'), /403/);
  await assert.rejects(bob.must('PUT', '/api/channels/alice/pull', { address }), /403/);
  await assert.rejects(bob.must('DELETE', '/api/channels/alice/pull'), /403/);
});

test('an encoder outranks the camera, which returns afterwards', async () => {
  const { stream_key: key } = await source.ask('POST', {}, 'key');
  const encoder = send(await makeClip(join(cluster.dir, 'clip.mp4')), `${source.node.rtmp}/${key}`);
  await source.becomes('standby');
  encoder.kill('SIGTERM');
  await source.becomes('live');
});

test('the end of the broadcast disconnects it until streaming is allowed again', async () => {
  await alice.must('POST', '/api/channels/alice/end');
  await source.becomes('held');
  await disconnected();
  await alice.must('DELETE', '/api/channels/alice/hold');
  await source.becomes('live');
});

test('a password with #@:+ and tokens are in no answer, export, file or argument', async () => {
  const answers = JSON.stringify([
    await source.ask('GET'),
    await source.ask('GET', undefined, 'health'),
    await alice.must('GET', '/api/me/export'),
  ]);
  assert.ok(answers.includes(`"source_server":"${camera.origin}"`) && !answers.includes(SECRET));
  const filesWith = (text) => String(spawnSync('grep', ['-rlF', text, cluster.dir]).stdout);
  assert.notEqual(filesWith(camera.origin), '', 'the search works');
  assert.equal(filesWith(SECRET), '');
  const children = String(spawnSync('pgrep', ['-a', '-P', (await holder()).process.pid]).stdout);
  const [, pid] = /^(\d+) weir pull$/m.exec(children);
  assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /NoNewPrivs:\s1\nSeccomp:\s2/);
});

test('another node continues the broadcast after kill -9, and after an orderly stop', async () => {
  await source.grows(2);
  const [{ broadcast }] = await source.broadcasts();
  for (const signal of ['SIGKILL', 'SIGTERM']) {
    const dead = await holder();
    source.node = cluster.nodes.find((n) => n !== dead);
    await dead.kill(signal);
    assert.notEqual(await holder(), dead);
    await source.grows(2);
    assert.equal((await source.broadcasts())[0].broadcast, broadcast);
    assert.equal(camera.sockets.size, 1);
    dead.start();
    await cluster.ready();
  }
});

test('a new owner does not get the camera, and a suspended channel does not fetch it', async () => {
  await source.ask('PUT', { paused: true });
  const other = await Source.set(cluster, address);
  await other.becomes('live');
  await cluster.cli('channel', 'suspend', other.name, '--reason', 'a test');
  await other.becomes('suspended');
  await disconnected();
  await cluster.admin('POST', `/api/admin/channels/${other.name}`, { owner: 'bob' });
  assert.equal((await other.ask('GET')).source, null);
});

test('it is erased with the account', async () => {
  await alice.must('DELETE', '/api/me', { channels: true, password: 'correct horse' });
  await until('no source', async () => (await source.ask('GET')).source === null);
});
