// The container image of ./dev image, run by Podman with its default seccomp profile and
// capabilities. Each test continues with the volume of the one before.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import {
  encode,
  getJson,
  LINK,
  PASSWORD,
  plays,
  post,
  ready,
  setUp,
} from '../lib/container_site.mjs';
import { Podman } from '../lib/podman.mjs';

const SITE = 'http://127.0.0.1:18080';
const PORTS = ['--publish', '18080:8080', '--publish', '11935:1935'];
const VOLUME = ['--volume', 'site:/var/lib/weir'];
let podman, owner, stream;

before(async () => {
  podman = await Podman.open();
});
after(async () => {
  await stream?.stop();
  await podman?.close();
});

const start = (name, ...options) =>
  podman.command('run', '--detach', '--name', name, ...PORTS, ...VOLUME, ...options, 'weir');

async function checkHealth(name) {
  const [, ...command] = (await podman.inspect(name)).Config.Healthcheck.Test;
  return podman.exec(name, ...command);
}

async function statusOf(name, pid, field) {
  const status = await podman.exec(name, 'cat', `/proc/${pid}/status`);
  return new RegExp(`^${field}:\\s*(\\S+)`, 'm').exec(status)[1];
}

test('without settings, it starts a node and prints the link for the first operator', async () => {
  await start('first');
  const [, link] = await podman.logged('first', LINK);
  assert.match(link, /^http:\/\/127\.0\.0\.1:8080\/-\/setup#./);
  await ready(SITE);
  assert.equal(await checkHealth('first'), 'ready');
  assert.match(await (await fetch(`${SITE}/-/setup`)).text(), /<script/);
  owner = await setUp(SITE, link, 'alice');
  assert.match(await podman.exec('first', 'weir', 'user', 'list'), /alice/);
  assert.equal(await statusOf('first', 1, 'Uid'), '10001');
});

test('streamers see the host name that they have used for the page', async () => {
  const { servers } = await getJson('http://127.0.0.2:18080/api/site');
  assert.deepEqual(servers, ['rtmp://127.0.0.2:1935/live']);
});

test('a worker transcodes in its sandbox, inside the default seccomp profile', async () => {
  stream = encode(`rtmp://127.0.0.1:11935/live/${owner.stream_key}`);
  await plays(SITE, 'alice');
  const log = await podman.logs('first');
  const [, worker] = [...log.matchAll(/transcode_started .*worker_pid=(\d+)/g)].at(-1);
  const outer = Number(await statusOf('first', 1, 'Seccomp_filters'));
  assert.ok(outer >= 1);
  assert.equal(Number(await statusOf('first', worker, 'Seccomp_filters')), outer + 1);
});

test('processes without a parent are reaped', async () => {
  const pid = await podman.exec('first', 'sh', '-c', 'sleep 0.1 >/dev/null 2>&1 & echo $!');
  const isGone = async () => !(await podman.exec('first', 'ls', '/proc')).split('\n').includes(pid);
  await until('the end of the process', isGone, 60_000, 500);
});

test('the stop signal ends the node cleanly during a broadcast', async () => {
  await podman.command('stop', '--time', '120', 'first');
  assert.equal((await podman.inspect('first')).State.ExitCode, 0);
  assert.match(await podman.logs('first'), /node_stopping signal=TERM/);
  await stream.stop();
});

test('another container continues the site, with a read-only root and new settings', async () => {
  const place = ['--hostname', 'elsewhere', '--ip', '10.88.0.77', '--read-only', '--cap-drop=all'];
  const settings = [
    'WEIR_SITE_URL=https://live.example.org',
    'WEIR_SITE_RTMP=:11935',
    'WEIR_SITE_RTMPS=secure.example.org:443',
    'WEIR_SITE_SRT=:9000',
  ];
  await start('second', ...place, ...settings.flatMap((setting) => ['--env', setting]));
  await ready(SITE);
  assert.ok((await post(SITE, '/api/login', { name: 'alice', password: PASSWORD })).ok);
  assert.deepEqual((await getJson(`${SITE}/api/site`)).servers, [
    'rtmps://secure.example.org:443/live',
    'rtmp://live.example.org:11935/live',
  ]);
  const shown = await podman.exec('second', 'weir', 'channel', 'settings', 'alice');
  assert.match(shown, /rtmps:\/\/secure\.example\.org:443\/backup/);
  assert.match(shown, /srt:\/\/live\.example\.org:9000/);
  assert.doesNotMatch(await podman.logs('second'), LINK);
  await podman.command('stop', '--time', '120', 'second');
});

test('a volume of another user is refused, with the remedy', async () => {
  await assert.rejects(
    podman.command(
      'run',
      '--rm',
      '--user=4711:4711',
      `--volume=${podman.folder('foreign', 0)}:/var/lib/weir`,
      'weir',
    ),
    /user 4711 cannot write to \/var\/lib\/weir/,
  );
});

test('as any user, a node with new secrets waits for the others and is not healthy', async () => {
  const nodes = [1, 2, 3].map((n) => {
    const host = `127.0.0.${n}`;
    const addresses = `peer=${host}:7101 broker=${host}:7201 http=${host}:8080 rtmp=${host}:1935`;
    return `n${n} id=${n} ${addresses}`;
  });
  const secrets = '/var/lib/weir/secrets';
  const options = [
    '--user=4711:4711',
    '--read-only',
    `--volume=${podman.folder('own', 4711)}:/var/lib/weir`,
    `--env=WEIR_CLUSTER_NODE=${nodes.join(';')}`,
    '--env=WEIR_NODE_NAME=n1',
    `--env=WEIR_CLUSTER_SECRET_FILE=${secrets}/cluster-secret`,
    `--env=WEIR_TLS_CA=${secrets}/ca.pem`,
    `--env=WEIR_TLS_CERT=${secrets}/n1.pem`,
    `--env=WEIR_TLS_KEY=${secrets}/n1.key`,
  ];
  const makeSecrets = () => podman.command('run', '--rm', ...options, 'weir', 'secrets', secrets);
  await makeSecrets();
  await podman.command('run', '--detach', '--name', 'member', ...PORTS, ...options, 'weir');
  // The probes of the StatefulSet rely on this.
  await until('metrics', async () => (await fetch(`${SITE}/metrics`)).ok, 180_000, 500);
  await assert.rejects(checkHealth('member'), { code: 1, stderr: /not ready: ./ });
  assert.doesNotMatch(await podman.exec('member', 'ls', secrets), /ca\.key/);

  // As after a restore of the secrets alone.
  await podman.exec('member', 'rm', '-r', '/var/lib/weir/authority');
  assert.match(await makeSecrets(), /^kept /);
  await podman.exec('member', 'rm', `${secrets}/n3.key`);
  await assert.rejects(makeSecrets(), /is from another authority/);
});
