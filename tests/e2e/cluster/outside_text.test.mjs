// Text from outside is never cut to fit, controls no terminal, and is not repeated if it is secret.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, weir } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';

const digest = (encoding) => createHash('sha256').update('a secret').digest(encoding);
let cluster, ann;

before(async () => {
  cluster = await Cluster.start(`${OPEN_SITE}\nlog.topic = bytes partitions=1`, undefined, 1, {
    https: true,
    direct: 'the node itself must refuse long values',
  });
  ann = await Member.streamer(cluster, 'ann');
});
after(() => cluster?.stop());

function run(args, { env, input } = {}) {
  return spawnSync(weir, args, {
    cwd: cluster.dir,
    env: { ...process.env, WEIR_CONFIG: cluster.nodes[0].config, ...env },
    input,
    timeout: 120_000,
  });
}

function assertHidden(secret, args, env) {
  const { status, stdout, stderr } = run(args, { env });
  const output = `${stdout}${stderr}`;
  assert.ok(status > 0 && output !== '', `${args}: status ${status}`);
  for (let at = 0; at + 10 <= secret.length; at++) {
    assert.ok(!output.includes(secret.slice(at, at + 10)), `${args}: ${output}`);
  }
}

test('a value that does not fit is refused', async () => {
  const name = 'b'.repeat(25);
  const signup = { name, display_name: `${name}b`, password: PASSWORD };
  assert.equal((await new Member(cluster).ask('POST', '/api/signup', signup)).status, 400);

  const entries = '/api/channels/ann/earnings/entries?month=2026-01&currency=';
  assert.equal((await ann.ask('GET', `${entries}eur`)).status, 200);
  assert.equal((await ann.ask('GET', `${entries}euro`)).status, 400);

  const path = `${'./'.repeat(255)}backup.pub`;
  assert.match(`${run(['backup', 'keygen', 'k', '--public-key', path]).stderr}`, /too long/);

  for (const folder of [`${'t'.repeat(256)}-0`, `${'./'.repeat(2048)}meta-0`]) {
    assert.match(`${run(['log', 'dump', folder]).stderr}`, /topic's name in it, is too long/);
  }
});

test('commands escape control characters, but pass the values of records', async () => {
  const title = 'left\u202eright';
  await cluster.channel('turned', title);
  assert.ok((await cluster.cli('channel', 'list')).includes('left\\u202eright'));
  assert.ok(`${run(['\u001b[2J']).stderr}`.includes("'\\u001b[2J'"));

  // Longer than the buffer of standard output, which then ends inside a character.
  const value = '\u009b\u20ac\u2028\u007f'.repeat(10_000);
  assert.equal(run(['log', 'produce', 'bytes'], { input: `${value}\n` }).status, 0);
  assert.equal(await cluster.cli('log', 'consume', 'bytes'), `${value}\n`);
  const json = await cluster.cli('log', 'consume', 'bytes', '--format', 'json');
  assert.match(json, /^[ -~\u20ac]+\n$/);
  assert.equal(JSON.parse(json).value, value);
});

test('piped records keep every byte and every character', async () => {
  const codes = [...Array(0x10100).keys()].filter((code) => code !== 10);
  const text = codes.map((code) => `\\${String.fromCodePoint(code)}`).join('');
  const values = [Buffer.from(text), Buffer.from(codes.slice(0, 255)), Buffer.from([0xe2, 0x82])];
  const input = Buffer.concat(values.flatMap((value) => [value, Buffer.from('\n')]));
  await cluster.cli('topic', 'create', 'all');
  assert.equal(run(['log', 'produce', 'all'], { input }).status, 0);
  assert.deepEqual(run(['log', 'consume', 'all']).stdout, input);

  const lines = `${run(['log', 'consume', 'all', '--format', 'json']).stdout}`.trim().split('\n');
  const decode = ({ value, value_hex: hex }) => Buffer.from(hex ?? value, hex ? 'hex' : 'utf8');
  const decoded = lines.map((line) => decode(JSON.parse(line)));
  assert.deepEqual(decoded, values);
});

test('no error repeats a key that is given in place of its file', async () => {
  const file = join(cluster.dir, 'backup.key');
  await cluster.cli('backup', 'keygen', file);
  const key = readFileSync(file, 'utf8').trim();
  const digits = key.split(':')[1];
  for (const given of [key, digits]) {
    assertHidden(digits, ['backup', 'verify', 'copy', '--key', given]);
    assertHidden(digits, ['backup', 'verify', 'copy'], { WEIR_BACKUP_KEY: given });
    assertHidden(digits, ['backup', 'run', 'copy', `--public-key=${given}`]);
    assertHidden(digits, ['restore', 'copy', '--key', given]);
  }
  assert.match(`${run(['backup', 'verify', 'copy', '--key', 'lost.key']).stderr}`, /lost\.key/);

  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const body = pem.split('-----')[2];
  assertHidden(body, ['cluster', 'status', '--tls', `ca.pem,${pem}`]);
  assertHidden(body, ['relay', '--cluster', cluster.nodes[0].http, '--cert=c', `--key=${pem}`]);
});

test('no error repeats a secret in the wrong place', async () => {
  const brokers = readFileSync(cluster.nodes[0].config, 'utf8').match(/broker=(\S+)/)[1];
  for (const secret of [digest('hex'), digest('base64'), 'nine-yellow-ferries']) {
    assertHidden(secret, ['cluster', 'status', '--brokers', brokers, '--secret', secret]);
    assertHidden(secret, ['log', 'topics', '--login', 'ann', '--password-file', secret]);
    assertHidden(secret, ['user', 'list', `--token=${secret}`]);
    assertHidden(secret, ['user', 'password', 'ann', secret]);
    assertHidden(secret, ['access', 'password', 'ann', secret]);
    assertHidden(secret, ['user', 'list', '--http', `http://ann:${secret}@${brokers}/x`]);
    assertHidden(secret, ['cluster', 'status', `rtmp://${brokers}/app/${secret}`]);
  }
  const { key, owner } = await cluster.channel('keyed');
  for (const secret of [key, owner.token, cluster.secret]) {
    assertHidden(secret.slice(-36), ['cluster', 'status', secret]);
    assertHidden(secret.slice(-36), ['channel', 'key', secret]);
  }
});
