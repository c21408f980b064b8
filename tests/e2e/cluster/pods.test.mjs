// Three nodes with default sizes and no configuration file. Their names resolve late, and their
// addresses change.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until, weir } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { PodNetwork, SILENT } from '../lib/pods.mjs';
import { publishAnywhere } from '../lib/stream.mjs';

const LIMIT_MS = 180_000;
const PLAYLIST = '/hls/river/source.m3u8';

let network, n1, n2, n3, encoder;
before(async () => {
  network = await PodNetwork.create(['n1', 'n2', 'n3']);
  [n1, n2, n3] = network.pods;
});
after(async () => {
  await encoder?.stop();
  await network?.stop();
});

const logs = (pod, pattern) => until(`${pod.name}: ${pattern}`, () => pattern.exec(pod.child.err));
const ready = (pod) => until(`${pod.name} ready`, () => pod.get('/readyz'), LIMIT_MS);

/** Waits until the node serves a segment that begins after this call. */
async function playsOn(pod) {
  const playlist = () => mediaPlaylist(pod, PLAYLIST);
  const { last } = await until(`a playlist on ${pod.name}`, playlist, LIMIT_MS);
  const hasNewSegment = async () => {
    const now = await playlist();
    const path = new URL(now.uris.at(-1), `http://node${PLAYLIST}`).pathname;
    return now.last > last + 2 && (await (await pod.get(path)).arrayBuffer()).byteLength > 0;
  };
  await until(`new segments on ${pod.name}`, hasNewSegment, LIMIT_MS);
}

test('a node follows the limits of its control group', async () => {
  await n1.start(11, { 'cpu.max': '50000 100000', 'memory.max': String(512 << 20) });
  await logs(n1, /resources millicores=500 memory_limit_mib=512 media_cache_mib=64/);
});

test('a node that waits for its name stops cleanly', async () => {
  await logs(n1, /waiting_for_own_name.*n1\.pods\.test.*listen\.peer/);
  n1.child.kill('SIGTERM');
  assert.deepEqual(await n1.child.ended, { code: 0, signal: null });
});

test('nodes form a cluster when their names resolve', async () => {
  n2.publish('10.77.0.99');
  n3.listenEverywhere();
  await Promise.all([n1.start(21), n2.start(22), n3.start(23)]);
  await logs(n1, /waiting_for_own_name/);
  await logs(n2, /waiting_for_own_name.*10\.77\.0\.99, which is no address of this machine/);
  await until('n3 answers without a name', () => n3.get('/metrics'));
  await logs(n3, /its host name does not resolve/);
  for (const pod of network.pods) pod.publish();
  for (const pod of network.pods) await ready(pod);
  assert.doesNotMatch(n1.log, /is ignored/);
});

test('an empty node takes at most 200 MB', async (t) => {
  for (const { data } of network.pods) {
    // du fails if the node renames a file meanwhile.
    const usage = await until('the size', () => execFileSync('du', ['-s', '--block-size=1', data]));
    const bytes = parseInt(usage);
    t.diagnostic(`${bytes} bytes`);
    assert.ok(bytes > 0 && bytes <= 200e6, `${bytes} bytes`);
  }
});

test('a backup has the options of the environment', async () => {
  const [key, backup, config] = ['key', 'backup', 'weir.conf'].map((f) => join(network.dir, f));
  n1.extra.WEIR_BACKUP_PUBLIC_KEY = `${key}.pub`;
  await n1.cli('backup', 'keygen', key);
  await n1.cli('backup', 'run', backup, '--once');
  const env = { WEIR_NODE_DATA: join(network.dir, 'new') };
  execFileSync(weir, ['restore', backup, '--key', key, '--config', config, '--config-only'], {
    env,
  });
  assert.ok(readFileSync(config, 'utf8').includes(`cluster.secret=${network.secret}\n`));
});

test('a stream continues when a node returns with another address', async () => {
  await until('a user', async () => (await n1.cli('user', 'create', 'river'), true));
  await n1.cli('channel', 'create', 'river', '--owner', 'river');
  const { stream_key: key } = JSON.parse(await n1.cli('channel', 'key', 'river', '--json'));
  encoder = publishAnywhere([`${n1.rtmp}/${key}`], 'testsrc2=size=160x90:rate=30');
  await playsOn(n2);

  n2.publish(SILENT);
  await n2.vanish();
  await n2.start(32);
  n2.publish();
  await ready(n2);

  // Now the quorum and the second copy of each part need n2.
  n3.publish(SILENT);
  await n3.vanish();
  await playsOn(n1);
  await playsOn(n2);
  assert.match(n1.log, /peer_link_up.*peer=n2/);
});

test('no secret reaches a log or a sandboxed process', () => {
  for (const pod of network.pods) assert.ok(!pod.log.includes(network.secret));
  const childrenOf = ({ pid }) => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  const pids = [n1, n2].flatMap((pod) => childrenOf(pod.child.process).match(/\d+/g) ?? []);
  assert.notDeepEqual(pids, []);
  for (const pid of pids) assert.equal(readFileSync(`/proc/${pid}/environ`, 'utf8'), '');
});

test('a node stops cleanly while a look-up hangs', async () => {
  await encoder.stop();
  n1.child.kill('SIGTERM');
  assert.deepEqual(await n1.child.ended, { code: 0, signal: null });
});

test('nodes return with the addresses of each other', async () => {
  await n2.vanish();
  await Promise.all([n1.start(32), n2.start(23), n3.start(21)]);
  for (const pod of network.pods) pod.publish();
  for (const pod of network.pods) await ready(pod);
  await n3.cli('channel', 'create', 'lake', '--owner', 'river');
});
