// What goes wrong on one machine: its configuration, its disk and its certificates.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePorts, top, until } from '../lib/cluster.mjs';
import { SMALL, stream } from '../lib/recording.mjs';

const CONFIG = [
  SMALL.replace('free_mib_min = 1', 'free_mib_min = 8'),
  'log.segment_mib = 1',
  'media.rung_height = 0',
  'media.grace_ms = 3000',
].join('\n');

let cluster, n1, disk;
before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1, {
    direct: 'the node changes its ports',
    prepare(node) {
      disk = join(node.dir, 'disk');
      node.data = join(disk, 'data');
      node.cluster.rewrite(node, CONFIG);
      mkdirSync(disk);
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=120M,nr_inodes=600', 'weir-test', disk]);
    },
  });
  [n1] = cluster.nodes;
});
after(() => cluster?.stop(() => execFileSync('umount', ['-l', disk])));

const log = () => readFileSync(n1.log, 'utf8');
const ready = () => until('it is ready', () => n1.get('/readyz'));
const notReady = (node, reason) =>
  until(`${node.name} says ${reason}`, async () => {
    const answer = await node.fetch('/readyz');
    return answer.status === 503 && reason.test(await answer.text());
  });
const problem = async () => (await cluster.admin('GET', '/internal/node')).problem;
const fill = () => spawnSync('sh', ['-c', 'cat /dev/zero >>filler'], { cwd: disk });

function check(lines) {
  const config = join(cluster.dir, 'checked.conf');
  writeFileSync(config, cluster.configOf(n1, `${CONFIG}\n${lines}`));
  return cluster.run({ config }, 'node', '--check');
}

test('a new site is announced, and has every metric of the alert rules', async () => {
  assert.match(log(), /founds a new, empty site/);
  // Each relay has a series of its own, also one that has never run.
  await cluster.cli('relays', 'add', 'r1', '--public', 'https://r1.weir.test');
  // So has each group, from the next calculation of the lag on.
  await cluster.cli('log', 'groups', 'audit', '--set', 'ledger=begin');
  for (const series of [/^weir_relays_up/m, /^weir_group_lag_records/m]) {
    await until(`${series}`, async () => series.test(await (await n1.get('/metrics')).text()));
  }
  const metrics = await (await n1.get('/metrics')).text();
  const names = readFileSync(join(top, 'deploy/alerts.yml'), 'utf8').match(/\bweir_\w+/g);
  assert.deepEqual(
    names.filter((name) => !new RegExp(`^${name}[ {]`, 'm').test(metrics)),
    ['weir_link_bad'], // a single node has no links
  );
});

test('the check refuses what the start refuses, and ambiguous numbers', async () => {
  const [port] = await freePorts(1);
  const cases = [
    ['payments.provider = test\npayments.prices = eur 4.99 9.99 24.99', /payments\.prices/],
    [
      'payments.provider = stripe\npayments.prices = eur 499 999 2499\npayments.key = missing',
      /payments\.key/,
    ],
    ['http.trusted_proxies = proxy.lan', /http\.trusted_proxies/],
    ['oidc.client = weir\noidc.issuer = id.example.org', /oidc\.issuer/],
    [
      `listen.https = 127.0.0.1:${port}\nhttps.cert = missing.pem\nhttps.key = missing.key`,
      /missing\.pem/,
    ],
    [`listen.irc = *:${n1.ports.http}`, /listen\.http and listen\.irc/],
    ['log.topic = private partitions=2', /can't be changed/],
    ['mail.server = https://mail.example.org', /mail\.server/],
    ['site.url = https://live..example.org', /site\.url.*host/],
    ['site.url = https://live.example.org:80800', /site\.url.*port/],
    ['site.url = https://[::1', /site\.url.*host/],
    ['media.retain_days = 1.000', /ambiguous/],
  ];
  for (const [lines, expected] of cases)
    await assert.rejects(check(lines), { code: 2, stderr: expected }, lines);
  assert.equal(
    (await check('raft.election_ms = 1.250s\nmedia.quota_mib = 0.125G')).stderr.includes(
      'ambiguous',
    ),
    false,
  );
});

test('the check warns of options with which a part of the site fails', async () => {
  const cases = [
    ['mail.server = smtp://127.0.0.1:25', /mail\.from is missing/],
    ['mail.from = example.org', /mail\.from.*no address/],
    ['accounts.signup = provider', /needs oidc\.issuer/],
    ['payments.provider = test\npayments.prices = eru 499 999 2499', /eru is no known currency/],
    ['payments.provider = test\npayments.prices = eur 5 10 25', /smallest unit/],
  ];
  for (const [lines, expected] of cases) assert.match((await check(lines)).stderr, expected);
  const good = 'mail.from = River TV <tv@example.org>\nsite.url = http://[::1]:8080/';
  assert.doesNotMatch((await check(good)).stderr, /mail\.from|site\.url/);
});

test('new ports apply, and a certificate that ends tomorrow is reported', async () => {
  await n1.kill('SIGTERM');
  [n1.ports.peer, n1.ports.broker, n1.ports.rtmp, n1.ports.internal] = await freePorts(4);
  n1.rtmp = `rtmp://127.0.0.1:${n1.ports.rtmp}/live`;
  cluster.rewrite(n1, CONFIG);
  for (const what of ['cert', 'key']) rmSync(cluster.pem(what, 'n1'));
  await cluster.cli('cluster', 'certs', join(cluster.dir, 'tls'), '--days', '1');
  assert.match((await check('')).stderr, /tls\.cert expires within two weeks/);
  n1.start();
  await ready();
  await until('streamers get it', async () =>
    (await n1.json('/api/site')).servers.includes(n1.rtmp),
  );
  assert.match(log(), /certificate_expires use="nodes"/);
});

test('on a disk without a free byte the node starts, and recordings can be deleted', async () => {
  const { key } = await cluster.channel('ann');
  await stream(n1, key, 4).done;
  const { broadcast } = await until('it is recorded', async () => {
    const { live, broadcasts } = await n1.json('/api/channels/ann/broadcasts');
    return !live && broadcasts[0];
  });
  await n1.kill('SIGTERM');
  fill();
  n1.start();
  await ready();
  await until('it says so', async () => /disk is full/.test(await problem()));
  await cluster.cli('broadcast', 'delete', 'ann', broadcast);
  assert.deepEqual((await n1.json('/api/channels/ann/broadcasts')).broadcasts, []);
});

test('without its reserve too, the node starts, and continues when there is space', async () => {
  await n1.kill('SIGTERM');
  fill();
  n1.start();
  await notReady(n1, /disk is full/);
  rmSync(join(disk, 'filler'));
  await ready();
  await until('all is well', async () => (await problem()) === null);
});

test('a disk without inodes counts as full', async () => {
  mkdirSync(join(disk, 'other'));
  spawnSync('sh', ['-c', 'seq 600 | xargs touch'], { cwd: join(disk, 'other') });
  await until('it says so', async () => /inodes/.test(await problem()));
  assert.equal(await n1.metric('weir_broker_disk_full'), 1);
  rmSync(join(disk, 'other'), { recursive: true });
  await until('all is well', async () => (await problem()) === null);
});

test('a node that was only added to the files is not ready, and the status fails', async () => {
  const n2 = await cluster.addNode('n2');
  cluster.rewrite(n2, CONFIG);
  await cluster.certificates();
  n2.start();
  await notReady(n2, /cluster\.join = yes/);
  await assert.rejects(cluster.run(n2, 'cluster', 'status'), {
    code: 1,
    stdout: /^n2 .* outside /m,
  });
});

test('a node whose data folder is gone is not ready', async () => {
  renameSync(n1.data, join(disk, 'elsewhere'));
  await notReady(n1, /data folder is gone/);
});
