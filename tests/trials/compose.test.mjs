// The Compose files, run by Docker Compose against Podman's Docker API. See deployments.sh.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { certificateAt } from '../e2e/lib/acme.mjs';
import { Child } from '../e2e/lib/child.mjs';
import { top, until } from '../e2e/lib/cluster.mjs';
import { encode, LINK, plays, ready, setUp } from '../e2e/lib/container_site.mjs';
import { Podman } from '../e2e/lib/podman.mjs';

const run = promisify(execFile);
const SOCKET = '/run/podman.sock';
const LIMIT_MS = 300_000;
const DOMAIN = 'live.example.test';
// On this test's loopback device, where containers can reach it.
const AUTHORITY = '10.77.0.1';
let podman;

before(async () => {
  podman = await Podman.open();
  new Child('podman', ['system', 'service', '--time=0', `unix://${SOCKET}`], { env: podman.env });
  await until("Podman's socket", () => existsSync(SOCKET));
});
after(() => podman?.close());

function project(name, variables, moreFiles = []) {
  const files = [join(top, 'deploy/compose', name, 'compose.yaml'), ...moreFiles];
  const options = ['--env-file', '/dev/null', ...files.flatMap((file) => ['--file', file])];
  const env = { ...process.env, ...variables, DOCKER_HOST: `unix://${SOCKET}` };
  return async (...args) => {
    const command = run('docker-compose', [...options, ...args], { env, maxBuffer: 1 << 26 });
    command.child.stdin.end();
    return (await command).stdout;
  };
}

const eventually = (what, ask) => until(what, ask, LIMIT_MS, 1000);

test('three nodes start apart, stream, and continue at new addresses', async () => {
  const compose = project('cluster', { SITE_HOST: '127.0.0.1' });
  const [one, two, three] = [1, 2, 3].map((n) => `http://127.0.0.1:808${n}`);
  const container = (n) => `weir-cluster-n${n}-1`;
  const addressOf = async (n) =>
    Object.values((await podman.inspect(container(n))).NetworkSettings.Networks)[0].IPAddress;
  await compose('config', '--quiet');

  // The names n2 and n3 don't exist yet.
  await compose('up', '--detach', 'n1');
  await eventually('n1', async () => (await fetch(`${one}/readyz`)).status === 503);
  await assert.rejects(podman.command('healthcheck', 'run', container(1)));
  await compose('up', '--detach', '--no-recreate');
  await Promise.all([one, two, three].map(ready));
  await podman.command('healthcheck', 'run', container(1));

  const [, link] = await podman.logged(container(1), LINK);
  assert.ok(link.startsWith(`${one}/`), link);
  const { stream_key: key, servers } = await setUp(two, link, 'alice');
  assert.deepEqual(servers, ['rtmp://127.0.0.1:1936/live']);
  const stream = encode(`${servers[0]}/${key}`);
  await plays(three, 'alice');

  const former = await addressOf(3);
  await compose('kill', 'n3');
  await compose('up', '--detach', '--no-deps', '--force-recreate', 'n3');
  assert.notEqual(await addressOf(3), former);
  await ready(three);
  await plays(three, 'alice');
  await stream.stop();

  await compose('down');
  await compose('up', '--detach');
  await Promise.all([one, two, three].map(ready));
  assert.match(await compose('exec', '-T', 'n2', 'weir', 'user', 'list'), /alice/);
  await eventually('equal replicas', () => compose('exec', '-T', 'n3', 'weir', 'log', 'verify'));
  await compose('down', '--volumes');
});

/** Starts Pebble, a certificate authority for tests. Returns the file that makes it trusted. */
function startAuthority() {
  const [certificate, privateKey] = [join(podman.dir, 'ca.pem'), join(podman.dir, 'ca.key')];
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=authority';
  const files = ['-keyout', privateKey, '-out', certificate];
  const name = ['-addext', `subjectAltName=IP:${AUTHORITY}`];
  execFileSync('openssl', [...request.split(' '), ...name, ...files], { stdio: 'ignore' });
  execFileSync('ip', ['address', 'add', `${AUTHORITY}/32`, 'dev', 'lo']);
  writeFileSync(join(podman.dir, 'hosts'), `127.0.0.1 localhost ${DOMAIN}\n`);
  execFileSync('mount', ['--bind', join(podman.dir, 'hosts'), '/etc/hosts']);
  const pebble = {
    listenAddress: `${AUTHORITY}:14000`,
    managementListenAddress: `${AUTHORITY}:15000`,
    certificate,
    privateKey,
    httpPort: 80,
    tlsPort: 1,
  };
  writeFileSync(join(podman.dir, 'pebble.json'), JSON.stringify({ pebble }));
  new Child('pebble', ['-config', join(podman.dir, 'pebble.json')], {
    env: { ...process.env, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' },
  });
  return certificate;
}

test('one node gets a certificate, and takes RTMPS and SRT', async () => {
  await assert.rejects(project('https', { DOMAIN: '' })('config'), /write DOMAIN=/);
  const trusted = startAuthority();
  const override = join(podman.dir, 'trust.json');
  const volumes = [`${trusted}:/etc/ssl/certs/ca-certificates.crt:ro`];
  writeFileSync(override, JSON.stringify({ services: { weir: { volumes } } }));
  const compose = project('https', { DOMAIN, ACME_URL: `https://${AUTHORITY}:14000/dir` }, [
    override,
  ]);
  const curl = async (...args) => (await run('curl', ['-fsS', '--noproxy', '*', ...args])).stdout;
  const root = join(podman.dir, 'root.pem');
  const getRoot = () => curl('--cacert', trusted, `https://${AUTHORITY}:15000/roots/0`);
  writeFileSync(root, await eventually('the authority', getRoot));
  writeFileSync(trusted, await getRoot(), { flag: 'a' }); // RTMPS is first only if it is trusted

  await compose('up', '--detach');
  const isIssued = async () => /Pebble/.test((await certificateAt(443, DOMAIN)).issuer.CN);
  await eventually('the certificate', isIssued);
  const site = `https://${DOMAIN}`;
  const [, link] = await podman.logged('weir-weir-1', LINK);
  assert.ok(link.startsWith(`${site}/`), link);
  const redirect = await fetch('http://127.0.0.1/alice?t=1', { redirect: 'manual' });
  assert.equal(redirect.headers.get('location'), `${site}/alice?t=1`);
  const { servers } = JSON.parse(await curl('--cacert', root, `${site}/api/site`));
  assert.deepEqual(servers, [`rtmps://${DOMAIN}:1936/live`, `rtmp://${DOMAIN}:1935/live`]);

  const weir = (...args) => compose('exec', '-T', 'weir', 'weir', ...args);
  const inputs = {
    alice: (key) => `${servers[0]}/${key}`,
    bob: (key) => `srt://127.0.0.1:1935?streamid=${key}`,
  };
  for (const [name, urlOf] of Object.entries(inputs)) {
    await weir('user', 'create', name);
    await weir('channel', 'create', name, '--owner', name);
    const url = urlOf((await weir('channel', 'key', name)).trim());
    const format = url.startsWith('srt') ? 'mpegts' : 'flv';
    const source =
      '-nostdin -v error -re -f lavfi -i testsrc2=size=480x480:rate=15 -f lavfi -i sine';
    const codecs = '-c:v libx264 -preset ultrafast -g 30 -pix_fmt yuv420p -c:a aac';
    const encoder = new Child('ffmpeg', [...`${source} ${codecs} -f ${format}`.split(' '), url]);
    const playlist = () => curl('--cacert', root, `${site}/hls/${name}/360p.m3u8`);
    await eventually(`video of ${name}`, async () => (await playlist()).includes('#EXTINF'));
    encoder.kill();
  }
  await compose('down', '--volumes');
});
