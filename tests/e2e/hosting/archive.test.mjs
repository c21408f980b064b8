// The archive of ./dev package: its contents, its launcher, and a whole site on foreign systems.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { makeClip, pictures, send } from '../lib/inputs.mjs';
import { Mailbox, Person } from '../lib/people.mjs';
import { bytesOf, SMALL } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../lib/whip/senders.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { uploader } from '../uploads/upload.mjs';
import {
  childrenOf,
  codeOf,
  findArchive,
  HOST_LIBRARY_LOADED,
  newCertificate,
  output,
  readProc,
  Root,
  TREE,
  verbOf,
  watchCode,
} from './archive_root.mjs';

const [WEBHOOK_PORT] = await freePorts(1);
const CONFIG = `${SMALL}accounts.signup = open
media.ladder = none
media.segment_ms = 1000
pull.hosts = 127.0.0.1
webhooks.hosts = 127.0.0.1:${WEBHOOK_PORT}
`;
const ALONE = { plain: 'it has one node', direct: 'the archive serves HTTPS itself' };
const BUNDLES = {
  Debian: '/etc/ssl/certs/ca-certificates.crt',
  RHEL: '/etc/pki/tls/certs/ca-bundle.crt',
  Fedora: '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  SUSE: '/etc/ssl/ca-bundle.pem',
  Alpine: '/etc/ssl/cert.pem',
};

let archive, folder, tree, clip, film;
before(async () => {
  archive = findArchive();
  folder = fs.mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-archive-'));
  output('tar', '-xf', archive, '-C', folder);
  tree = join(folder, 'moved here');
  fs.renameSync(join(folder, basename(archive, '.tar.zst')), tree);
  clip = await makeClip(join(folder, 'aac.mp4'));
  const opus = '-c:v libx264 -preset ultrafast -c:a libopus'.split(' ');
  film = loadFilm(await makeClip(join(folder, 'opus.mp4'), opus));
});
after(() => {
  closeWhipLibrary();
  fs.rmSync(folder, { recursive: true, force: true });
});

const read = (...path) => fs.readFileSync(join(...path), 'utf8');
const newFolder = () => fs.mkdtempSync(join(folder, 'x'));
const newRoot = () => new Root(join(newFolder(), 'root'), tree, newFolder());

/** The configuration is in UTF-16, which needs a module, and names no web app. */
async function startIn(t, root, config = '', options = {}) {
  const prepare = (node) => {
    Object.assign(node, { machine: root, program: root.program });
    const text = read(node.config).replace(/^node.web .*\n/m, '');
    const restream = `restream.hosts = 127.0.0.1:${node.ports.rtmps}\n`;
    fs.writeFileSync(node.config, `\ufeff${text}${restream}`, 'utf16le');
  };
  const all = { ...ALONE, ...options, prepare };
  const cluster = await Cluster.start(CONFIG + config, root.shared, 1, all);
  t.after(() => cluster.stop());
  return cluster;
}

function encode(t, url) {
  const encoder = send(clip, url);
  t.after(() => encoder.kill());
}

/** Streams, and returns the path of an encoded quality that has a segment. */
async function transcode(t, cluster, { owner: { name }, key }) {
  const [node] = cluster.nodes;
  await cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, { ladder: '160p30' });
  encode(t, `${node.rtmp}/${key}`);
  const playlist = `/hls/${name}/160p.m3u8`;
  await until('a segment', async () => /#EXTINF/.test(await bytesOf(node, playlist)));
  return playlist;
}

/** Whether a webhook is delivered to a server with this certificate. */
async function trusts(cluster, certificate) {
  const server = createServer(certificate, (_request, response) => response.end());
  let outcome;
  server.on('request', () => (outcome = 'trusted'));
  server.on('tlsClientError', () => (outcome = 'refused'));
  await once(server.listen(WEBHOOK_PORT, '127.0.0.1'), 'listening');
  try {
    const url = `https://127.0.0.1:${WEBHOOK_PORT}/`;
    const { id } = await cluster.admin('POST', '/api/admin/webhooks', { url });
    await cluster.admin('POST', `/api/admin/webhooks/${id}/test`, {});
    await until('a connection', () => outcome);
    await cluster.admin('DELETE', `/api/admin/webhooks/${id}`);
    return outcome === 'trusted';
  } finally {
    server.close();
    server.closeAllConnections();
  }
}

test('the archive has at most 80 MB, with checksums, licences and a list of sources', () => {
  assert.ok(fs.statSync(archive).size <= 80e6);
  assert.ok(basename(archive).startsWith(`weir-${read(tree, 'VERSION').trim()}-linux-`));
  output('env', '-C', tree, 'sha256sum', '--quiet', '--check', 'SHA256SUMS');
  assert.equal(output('find', tree, '-xtype', 'l', '-o', '-lname', '/*'), '');
  const [, list] = read(tree, 'SOURCES').trim().split('SOURCE VERSION PACKAGE\n');
  for (const source of ['glibc', 'ffmpeg', 'x264', 'nss', 'srt', 'libwebsockets', 'tzdata']) {
    assert.match(list, new RegExp(`^${source} `, 'm'));
  }
  for (const row of list.split('\n')) {
    assert.match(row, /^\S+ \d\S* \S+$/);
    assert.ok(read(tree, 'share/doc', row.split(' ')[2], 'copyright'));
  }
  assert.match(read(tree, 'SOURCES'), /source package raft \d/);
  assert.match(read(tree, 'share/doc/weir/libraft/copyright'), /Canonical/);
  assert.match(read(tree, 'share/common-licenses/GPL-3'), /GENERAL PUBLIC LICENSE/);
});

test('the archive serves the npm package that is built beside it', () => {
  const [release] = read(tree, 'VERSION').split('+');
  const served = fs.readFileSync(join(tree, 'share/weir/web/sdk/weir-client.tgz'));
  assert.match(read(tree, 'share/weir/web/sdk/weir.js'), /^\/\/ weir-client /);
  const isBuiltHere = !process.env.WEIR_ARCHIVE; // another one comes without its neighbours
  if (isBuiltHere)
    assert.ok(served.equals(fs.readFileSync(join(dirname(archive), `weir-client-${release}.tgz`))));
});

test('the launcher works through a link, PATH or a relative path, and explains a failure', () => {
  const bin = newFolder();
  fs.symlinkSync(join(tree, 'bin/weir'), join(bin, 'weir'));
  assert.match(output('env', '-i', `PATH=${bin}`, 'weir', '--version'), /^weir \d/);
  assert.match(output('env', '-i', '-C', `${tree}/bin`, './weir', '--version'), /^weir \d/);
  assert.match(output('chroot', tree, '/bin/weir', '--version'), /^weir \d/, 'without /proc');

  const copy = join(bin, 'a/bin/weir');
  fs.cpSync(join(tree, 'bin/weir'), copy);
  assert.throws(() => output(copy), /link to it, don't copy it/);
  fs.cpSync(join(tree, 'lib/weir/ld.so'), join(bin, 'a/lib/weir/ld.so'));
  fs.truncateSync(join(bin, 'a/lib/weir/ld.so'), 8192);
  assert.throws(() => output(copy), /ld.so is damaged/);
  fs.renameSync(join(bin, 'a'), join(bin, 'a:b'));
  assert.throws(() => output(join(bin, 'a:b/bin/weir')), /path with ':'/);
});

const features = {
  async 'HTTPS, the web app and chat'({ node, pem, channel }) {
    assert.match(output('curl', '-fsS', '--cacert', pem, `${node.https}/`), /<script/);
    const chat = await Chat.open(node.ws, channel.owner);
    chat.close();
  },
  async 'RTMP, transcoding and a thumbnail'({ cluster, node, channel, name }, t) {
    const playlist = await transcode(t, cluster, channel);
    const probe = '-v error -select_streams v -show_entries stream=height -of csv'.split(' ');
    assert.match(output('ffprobe', ...probe, node.http + playlist), /stream,160/);
    const thumbnail = await until('a thumbnail', () => bytesOf(node, `/hls/${name}/thumb.jpg`));
    assert.equal(thumbnail.readUInt16BE(), 0xffd8);
  },
  async SRT({ node, channel }, t) {
    encode(t, `${node.srt}?streamid=${channel.key}&connect_timeout=60000`);
    await channel.live(1);
  },
  async 'WHIP, restreamed over RTMPS'({ cluster, node, channel }, t) {
    const target = await uploader(cluster, 'target');
    await channel.must('POST', '/restream', { server: node.rtmps, key: target.key });
    const sender = await until('an answer', () => WhipSender.start(film, node.whip, channel.key));
    t.after(() => sender.close());
    await target.live(1);
  },
  async 'a camera'({ channel }, t) {
    const camera = await Camera.start(footage(1));
    t.after(() => camera.close());
    await channel.must('PUT', '/pull', { address: camera.url });
    await channel.live(1);
    await channel.must('DELETE', '/pull');
  },
  async 'time zones'({ channel }) {
    const event = { title: 'Lesson', start: '2090-03-01T19:00', zone: 'Asia/Kolkata' };
    const { start_ms: start } = await channel.must('POST', '/schedule', event);
    assert.equal(start, Date.parse('2090-03-01T13:30Z'));
  },
  async 'a webhook and a mail over TLS'({ cluster, certificate, mailbox }) {
    assert.ok(await trusts(cluster, certificate));
    const user = { name: 'alice', password: 'correct horse', email: 'alice@example.org' };
    await new Person(cluster).must('POST', '/api/signup', user);
    await until('a mail', () => mailbox.mails.length > 0);
  },
  async 'a relay that verifies its node'({ cluster, node, root, host }) {
    const relay = await Relay.create(cluster, { cluster: [`https://${host}:${node.ports.https}`] });
    Object.assign(relay, { program: root.program, wrapper: root.wrapper, env: root.env }).start();
    await relay.ready();
    await relay.kill();
    assert.ok(!read(relay.log).includes(HOST_LIBRARY_LOADED));
  },
  async 'an upload with captions in a code page, and its restore'(site) {
    const { cluster, node, root, channel, name } = site;
    const video = await channel.published(await channel.send(fs.readFileSync(clip)));
    const captions = `/broadcasts/${video.broadcast}/captions/ru`;
    const cue = '1\n00:00:00,000 --> 00:00:01,000\n\xcf\xf0\xe8\xe2\xe5\xf2\n';
    await channel.must('PUT', captions, Buffer.from(cue, 'latin1'));

    const [target, key] = ['backup', 'key'].map((file) => join(root.shared, file));
    const config = ['--config', node.config];
    await root.run('backup', 'keygen', key, ...config);
    await root.run('backup', 'run', target, '--once', '--media', ...config);
    await node.kill();
    fs.rmSync(join(node.dir, 'data'), { recursive: true });
    await root.run('restore', target, '--key', key, ...config);
    node.start();
    await cluster.settled();
    const restored = await channel.owner.api('GET', `/api/channels/${name}${captions}`);
    assert.match(await restored.text(), /Привет/);
    assert.equal((await until('the video', () => pictures(video.of('source')))).length, 120);
  },
};

/** `root` trusts `certificate`, and resolves `host`. */
async function runSite(t, root, certificate, host) {
  const pem = join(root.shared, 'site.pem');
  fs.writeFileSync(pem, certificate.cert + certificate.key);
  const [port] = await freePorts(1);
  const mailbox = await Mailbox.open(port, { secure: true, ...certificate });
  t.after(() => mailbox.close());
  const config = `https.cert = ${pem}\nhttps.key = ${pem}
mail.server = smtps://${host}:${port}\nmail.from = weir@example.org`;
  const cluster = await startIn(t, root, config, { https: true, srt: true, whip: true });
  const [node] = cluster.nodes;
  assert.match(readProc(node.process.pid, 'status'), /^Name:\tweir$[^]*^Uid:\t4321/m);
  const code = watchCode(node.process.pid);
  t.after(code.stop);
  const site = { cluster, node, root, certificate, pem, mailbox, host };
  for (const [i, [title, check]] of Object.entries(features).entries()) {
    const name = `channel${i}`;
    const channel = await uploader(cluster, name);
    await t.test(title, (inner) => check({ ...site, name, channel }, inner));
  }
  for (const verb of ['node', 'worker', 'srt', 'whip', 'sound', 'pull', 'hasher']) {
    assert.ok(code.verbs.has(verb), verb);
  }
  assert.match([...code.files].join(), /libsoftokn3/);
  const foreign = [...code.files].filter((file) => !file.includes(`${TREE}/`));
  assert.deepEqual(foreign, []);
  // This covers the children that ended between two looks at their maps.
  assert.ok(!read(node.log).includes(HOST_LIBRARY_LOADED));
}

test('a site in an empty root', async (t) => {
  const root = newRoot();
  root.env.SSL_CERT_FILE = join(root.shared, 'site.pem');
  await runSite(t, root, newCertificate('site'), '127.0.0.1');
});

test("a site in a root with RHEL's paths loads none of its libraries", async (t) => {
  const [root, certificate] = [newRoot(), newCertificate('site')];
  root.addHost();
  root.write(BUNDLES.RHEL, certificate.cert);
  await runSite(t, root, certificate, 'localhost');
});

test('the authorities of each system are trusted, beside those of the variables', async (t) => {
  const root = newRoot();
  root.env = { SSL_CERT_FILE: '/own.pem', SSL_CERT_DIR: '/absent:/own' };
  const [inFile, inFolder] = ['file', 'folder'].map(newCertificate);
  root.write('/own.pem', inFile.cert);
  root.write('/own/one.pem', inFolder.cert);
  output('openssl', 'rehash', join(root.dir, 'own'));
  const cluster = await startIn(t, root);
  assert.ok(await trusts(cluster, inFile));
  assert.ok(await trusts(cluster, inFolder));
  for (const [system, path] of Object.entries(BUNDLES)) {
    const certificate = newCertificate(system);
    assert.equal(await trusts(cluster, certificate), false, system);
    root.write(path, certificate.cert);
    assert.equal(await trusts(cluster, certificate), true, system);
    fs.rmSync(join(root.dir, path));
  }
});

test('weir init starts a site in an empty root', async (t) => {
  const root = newRoot();
  const names = ['http', 'rtmp', 'srt', 'whip', 'peer', 'broker', 'internal'];
  const ports = await freePorts(names.length);
  const url = `http://127.0.0.1:${ports[0]}`;
  const config = join(root.shared, 'weir.conf');
  t.after(async () => {
    const runs = (pid) => readProc(pid, 'cmdline').includes(config);
    const started = fs.readdirSync('/proc').filter(runs);
    for (const pid of started) process.kill(Number(pid), 'SIGKILL');
    await until('its end', () => !started.some(runs));
  });
  const options = names.map((name, i) => `--port=${name}=${ports[i]}`);
  await root.run('init', '--url', url, '--host', '127.0.0.1', '--config', config, ...options);
  assert.match(await (await fetch(url)).text(), /<script/);
});

for (const way of ['/usr/lib64', 'ld.so.cache', 'LD_LIBRARY_PATH']) {
  test(`a GPU driver is found through ${way}`, async (t) => {
    const root = newRoot();
    const place = way === '/usr/lib64' ? way : '/opt/nvidia';
    root.write(`${place}/libcuda.so.1`, root.library('the driver was loaded'));
    root.write('/etc/ld.so.conf', place);
    if (way === 'LD_LIBRARY_PATH') root.env.LD_LIBRARY_PATH = place;
    if (way === 'ld.so.cache') output('ldconfig', '-r', root.dir);
    const cluster = await startIn(t, root, 'media.encoder = h264_nvenc');
    const [node] = cluster.nodes;
    await transcode(t, cluster, await uploader(cluster, 'alice'));
    await until('the driver', () => read(node.log).includes('the driver was loaded'));
  });
}

test('the launcher can have the capability for low ports', async (t) => {
  const root = newRoot();
  root.addHost();
  output('setcap', 'cap_net_bind_service=ep', join(tree, 'bin/weir'));
  t.after(() => output('setcap', '-r', join(tree, 'bin/weir')));
  const cluster = await startIn(t, root);
  const [node] = cluster.nodes;
  assert.match(readProc(node.process.pid, 'status'), /^CapEff:\t0*400$/m);
  const channel = await uploader(cluster, 'alice');
  await channel.published(await channel.send(fs.readFileSync(clip)));
  assert.ok(!read(node.log).includes(HOST_LIBRARY_LOADED));
});

test("after a switch, a node keeps its version; a relay's upgrade follows", async (t) => {
  const [current, next] = ['current', 'next'].map((name) => join(folder, name));
  output('cp', '-al', tree, next);
  fs.symlinkSync(tree, current);
  const program = join(current, 'bin/weir');
  const cluster = await startIn(t, { program, shared: folder });
  const relay = await Relay.create(cluster, { processes: 1 });
  Object.assign(relay, { program: 'weir', env: { PATH: `/absent:${current}/bin` } }).start();
  await relay.ready();
  output('ln', '-sfn', next, current);
  const runsFrom = (pid, dir) => {
    const files = codeOf(pid);
    return files.length > 0 && files.every((file) => file.startsWith(`${dir}/`));
  };

  const [node] = cluster.nodes;
  const { pid } = node.process;
  assert.equal(readProc(pid, 'cmdline'), `${program}\0node\0--config\0${node.config}\0`);
  const channel = await uploader(cluster, 'alice');
  encode(t, `${node.rtmp}/${channel.key}`);
  await channel.live(1);
  const worker = childrenOf(pid).find((child) => verbOf(child) === 'worker');
  assert.ok(runsFrom(worker, tree));

  const [old] = childrenOf(relay.process.pid);
  relay.process.kill('SIGUSR2');
  await until('the upgrade', () => read(relay.log).includes('relay_replaced'));
  const serving = childrenOf(relay.process.pid).find((child) => child !== old);
  assert.ok(runsFrom(serving, next));
  // Any program that Weir starts would see what the launcher had added.
  assert.equal(readProc(serving, 'environ'), readProc(relay.process.pid, 'environ'));
});
