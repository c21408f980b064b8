// Backups and recordings in a bucket with its own authority, another region, Object Lock, empty
// pages and outages. Then a restore from one that has lost files.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import aws4 from 'aws4';
import { makeCertificate } from '../lib/acme.mjs';
import { Backup } from '../lib/backup.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import { filesIn, segments, SMALL, statusOf, studio } from '../lib/recording.mjs';
import { CREDENTIALS, MemoryBucket, refusal } from './memory_bucket.mjs';

const TOKEN = 'a+token/'.repeat(700);
const REGION = 'eu-north-1';
const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-buckets-'));
const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(folder, name));
const env = { ...CREDENTIALS, AWS_SESSION_TOKEN: TOKEN, AWS_CA_BUNDLE: cert };
const children = [];

let backup;
let bucket;
let cluster;
let fault;
let mara;
let recorded;

function run(args, more = {}) {
  children.push(new Child(weir, args, { env: { ...process.env, ...env, ...more } }));
  return children.at(-1);
}

async function attempt(args, more) {
  const child = run(args, more);
  return { ...(await child.ended), out: child.out, err: child.err };
}

const runAlways = () =>
  run(['backup', 'run', backup.target, '--media', '--config', cluster.nodes[0].config]);
const isMedia = (request) => request.verb !== 'LIST' && request.key.startsWith('site/media/');
const videoKeys = () =>
  bucket
    .keys(`site/media/${recorded.broadcast}/`)
    .filter((name) => name.endsWith('.m4s'))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** A fault that answers no request of that kind until so many are open. */
function holdUntilParallel(n, isHeld = isMedia) {
  let open = 0;
  let release;
  const released = new Promise((resolve) => {
    release = resolve;
  });
  return (request) => {
    if (!isHeld(request)) return undefined;
    if (++open >= n) release();
    return released;
  };
}

before(async () => {
  makeCertificate(cert, key);
  bucket = await MemoryBucket.start({ cert: readFileSync(cert), key: readFileSync(key) });
  Object.assign(bucket, { hasObjectLock: true, pageKeys: 5 });
  bucket.fault = (request) => {
    if (request.headers.authorization.includes(`/${REGION}/`)) return fault?.(request);
    return refusal(400, 'AuthorizationHeaderMalformed', { Region: REGION });
  };
  const lines = [
    'media.ladder = none',
    'backup.interval_ms = 100',
    `s3.url = ${bucket.url}`,
    's3.key = node',
    's3.secret = secret',
    `s3.ca = ${cert}`,
    's3.after_ms = 1s',
  ];
  cluster = await Cluster.start(SMALL + lines.join('\n'), undefined, 1);
  backup = new Backup(cluster, `${bucket.url}/site`, env);
  await backup.keygen();
  mara = await studio(cluster, 'mara');
});

afterEach(() => {
  fault = undefined;
  children.splice(0).forEach((child) => child.kill('SIGKILL'));
});

after(async () => {
  bucket?.close();
  await cluster?.stop();
  rmSync(folder, { recursive: true });
});

test('a recording moves to the bucket, past empty pages', async () => {
  fault = ({ verb, key: prefix }) => {
    for (let i = 0; verb === 'LIST' && i < 12; i++) bucket.remove(`${prefix}!${i}`);
  };
  recorded = await mara.record(24, { rate: 20 });
  await until('the move', () => filesIn(join(cluster.nodes[0].dir, 'data/store')).length === 0);
  assert.ok(bucket.keys('weir/').length >= 12);
});

test(
  'a backup is written and verified in parallel, with a signed session token',
  { timeout: 120_000 },
  async () => {
    const holdUploads = holdUntilParallel(10);
    const holdReads = holdUntilParallel(10, (request) => request.key.startsWith('weir/'));
    fault = (request) => holdUploads(request) ?? holdReads(request);
    await backup.once('--media');
    fault = holdUntilParallel(10);
    assert.ok((await backup.verify()).media_files >= 12);
    const { url, headers } = bucket.requests.findLast(isMedia);
    const signed = aws4.sign(
      {
        path: url,
        service: 's3',
        region: REGION,
        headers: { Host: headers.host, 'X-Amz-Date': headers['x-amz-date'] },
      },
      {
        accessKeyId: env.AWS_ACCESS_KEY_ID,
        secretAccessKey: env.AWS_SECRET_ACCESS_KEY,
        sessionToken: TOKEN,
      },
    );
    assert.equal(headers.authorization, signed.headers.Authorization);
    assert.equal(headers['x-amz-security-token'], TOKEN);
  },
);

test('each refusal names its remedy', async () => {
  const list = (more) => attempt(['backup', 'list', backup.target], more);
  assert.match((await list({ AWS_CA_BUNDLE: '' })).err, /certificate.*AWS_CA_BUNDLE/);
  assert.match((await list({ AWS_CA_BUNDLE: `${cert}x` })).err, /pemx can't be read/);
  assert.equal((await list({ AWS_CA_BUNDLE: '', SSL_CERT_FILE: cert })).code, 0);
  for (const [answer, text] of [
    [refusal(400, 'ExpiredToken'), /renew AWS_SESSION_TOKEN/],
    [refusal(301, 'PermanentRedirect', { Endpoint: 'other.test' }), /is at other\.test/],
    [refusal(403, 'RequestTimeTooSkewed'), /clock/],
    [refusal(400, 'InvalidRequest', { Message: 'Its own words.' }), /Its own words/],
  ]) {
    fault = () => answer;
    assert.match((await list()).err, text);
  }
});

test('a command waits while the bucket fails, and a signal ends the wait', async () => {
  const answers = [
    refusal(503, 'SlowDown'),
    refusal(400, 'RequestTimeout'),
    refusal(500, 'InternalError'),
    { status: 429 },
  ];
  fault = () => answers.shift();
  await backup.must('list');
  assert.deepEqual(answers, []);
  let refused = 0;
  fault = () => ++refused && { ...refusal(503, 'SlowDown'), headers: { 'retry-after': '500' } };
  const writer = runAlways();
  await until('a refusal', () => refused > 0);
  writer.kill('SIGTERM');
  assert.equal((await writer.ended).code, 0);
  assert.equal(refused, 1);
});

test('no manifest names a file whose upload has failed', async () => {
  await cluster.user('teo');
  fault = ({ verb, key: name }) =>
    verb === 'PUT' && name.includes('/data/') ? refusal(403, 'AccessDenied') : undefined;
  assert.match((await backup.attempt('run', '--once')).err, /data\/\w+: refused/);
  await backup.verify();
});

test('a single pass replaces a truncated file', async () => {
  const earlier = bucket.keys('site/data/');
  await cluster.user('ines');
  await backup.once('--media');
  const name = bucket.keys('site/data/').find((one) => !earlier.includes(one));
  bucket.objects.set(name, bucket.objects.get(name).subarray(0, 10));
  const { code, err } = await backup.attempt('run', '--once', '--media');
  assert.equal(code, 0, err);
  assert.match(err, /copied again/);
  await backup.verify();
});

test('a writer replaces vanished files, and its manifest needs no long listing', async () => {
  const writer = runAlways();
  let n = 0;
  await until(
    'the hint',
    async () => (await cluster.user(`user${n++}`)) && bucket.objects.has('site/hint'),
    120_000,
  );
  const all = videoKeys();
  [...all, ...bucket.keys('site/data/')].forEach((name) => bucket.remove(name));
  const isWhole = async () => (await backup.attempt('verify', '--key', backup.key)).code === 0;
  await until('the repair', () => videoKeys().length === all.length && isWhole(), 120_000, 500);
  writer.kill('SIGTERM');
  await writer.ended;

  for (let i = 0; i < 200; i++) bucket.remove(`site/manifests/${'0'.repeat(15)}1-${i}`);
  bucket.requests = [];
  const listed = await backup.must('list');
  assert.ok(bucket.requests.length < 20);
  bucket.objects.set('site/hint', Buffer.from(`weir-backup-hint-1 ${'f'.repeat(16)}\n`));
  assert.equal((await backup.must('list')).newest_ms, listed.newest_ms);
});

test('a restore lists lost video, and the rest plays', async () => {
  const [peer, broker, http, rtmp] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const config = join(folder, 'weir.conf');
  const line = `a id=7 peer=${peer} broker=${broker} http=${http} rtmp=${rtmp}`;
  writeFileSync(config, `node.data = ${join(folder, 'data')}\ncluster.node = ${line}\n`);
  const lost = [2, 3, 7, 8].map((i) => videoKeys()[i]);
  bucket.remove(lost[0]);
  assert.match((await backup.attempt('run', '--once')).err, /only --media copies them again/);
  bucket.remove(lost[3]);
  bucket.objects.get(lost[1]).reverse();
  fault = (request) => (request.key === lost[2] ? refusal(403, 'InvalidObjectState') : undefined);
  await cluster.nodes[0].kill();

  const restore = [
    'restore',
    backup.target,
    '--key',
    backup.key,
    '--config',
    config,
    '--bucket-lost',
    '--json',
  ];
  assert.match((await attempt(restore)).err, /archive class\n.*--skip-unreadable-media/);
  const { code, out, err } = await attempt([...restore, '--skip-unreadable-media']);
  assert.equal(code, 0, err);
  assert.deepEqual(
    new Set(JSON.parse(out).lost_media.map((name) => `site/media/${name}`)),
    new Set(lost),
  );
  assert.deepEqual(err.match(/of mara, seconds .*/g), [
    'of mara, seconds 4 to 8',
    'of mara, seconds 14 to 18',
  ]);

  const restored = run(['node', '--config', config]);
  const node = { http: `http://${http}`, get: (path) => fetch(`http://${http}${path}`) };
  const all = await until('the recording', () => segments(node, recorded.playlist));
  const playable = all.filter(({ isGap }) => !isGap);
  assert.equal(playable.length, videoKeys().length - 2);
  for (const { path } of playable) assert.equal(await statusOf(node, path), 200);
  restored.kill('SIGTERM');
  await restored.ended;
});
