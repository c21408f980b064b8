// The power of all three nodes fails during a broadcast (lib/power.mjs). `./dev power` runs longer.
//   WEIR_POWER_ROUNDS: number of rounds (1)
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import { Encoder, makeFilm } from '../lib/faults/encoder.mjs';
import { givePowerDisk, powerFails } from '../lib/power.mjs';

const ROUNDS = Number(process.env.WEIR_POWER_ROUNDS ?? 1);
const KEEPS = [0, 0.5, 0.95]; // fraction of unflushed sectors that survive, in turn
const MIB = 320;
const LOST_MAX = 2;
const CONFIG = `log.free_mib_min = 4
log.segment_mib = 1
media.ladder = none
media.grace_ms = 600000`;
const BASE = '/hls/show/';

const filesOf = (text) => text.match(/\w{16}\/source\/(init|part|seg)-[\d.]+m\w+/g) ?? [];
const numbersOf = (file) => /-(\d+)\.(\d*)/.exec(file).slice(1).map(Number);
const textOf = async (node, file) => (await node.get(BASE + file)).text();

/** For loops with assertions, which `until` would swallow. */
function deadline(what) {
  const end = Date.now() + 90_000;
  return () => assert.ok(Date.now() < end, `timed out waiting for: ${what}`);
}

/** All that the nodes have shown, and have listed as recorded. */
class Witness {
  bytes = new Map();
  positions = new Map();
  shown = new Set();
  recorded = new Set();

  get newest() {
    return Math.max(-1, ...this.shown);
  }

  /** False: the node does not serve it. */
  async compare(node, file) {
    const response = await node.fetch(BASE + file);
    const bytes = Buffer.from(await response.arrayBuffer());
    if (!response.ok) return false;
    assert.ok(bytes.equals(this.bytes.get(file) ?? bytes), `${file} has two contents`);
    this.bytes.set(file, bytes);
    return true;
  }

  async readLive(node) {
    const text = await textOf(node, 'source.m3u8').catch(() => '');
    const files = filesOf(text.replace(/^#EXT-X-PRELOAD-HINT.*/m, ''));
    const parts = files.filter((file) => file.includes('/part-'));
    if (parts.length === 0) return;
    this.broadcast ??= parts[0].split('/')[0];
    assert.ok(parts[0].startsWith(this.broadcast), 'the same broadcast');
    const [msn, part] = numbersOf(parts.at(-1));
    const position = msn * 1000 + part;
    assert.ok(position >= (this.positions.get(node) ?? 0), `${node.name} went back:\n${text}`);
    this.positions.set(node, position);
    for (const file of parts) this.shown.add(numbersOf(file)[0]);
    for (const file of files) if (!this.bytes.has(file)) await this.compare(node, file);
  }

  /** The files and segment numbers that the recording has, without its gaps. */
  async readRecording(node) {
    const text = await textOf(node, `vod/${this.broadcast}/source.m3u8`).catch(() => '');
    const files = filesOf(text.replace(/#EXT-X-GAP\n.*\n.*/g, ''));
    for (const file of files) this.recorded.add(file);
    const segments = files.filter((file) => file.includes('/seg-'));
    return { files, numbers: segments.map((file) => numbersOf(file)[0]) };
  }

  /** Until each node's recording has a segment that was not shown before. */
  async watch(nodes) {
    const { newest } = this;
    const check = deadline('new recorded video');
    for (const node of nodes) {
      do {
        check();
        await sleep(100);
        for (const each of nodes) await this.readLive(each);
      } while (!(await this.readRecording(node)).numbers.some((msn) => msn > newest));
    }
  }
}

/** Returns at a random point of a segment. A busy machine is a slow disk, so the power stays on
 * while the recording lags. tests/sim/streams checks that healthy disks have no such backlog. */
async function awaitNoBacklog(witness, node) {
  for (const check = deadline('a recording without a backlog'); ; check()) {
    await sleep(Math.random() * 2000);
    await witness.readLive(node);
    const { numbers } = await witness.readRecording(node);
    if (witness.newest - numbers.at(-1) <= LOST_MAX) return;
  }
}

async function audit(witness, nodes, recorded) {
  for (const node of nodes) {
    const { files } = await witness.readRecording(node);
    for (const file of recorded) {
      assert.ok(files.includes(file), `${node.name} no longer lists ${file}`);
      await until(`${file} at ${node.name}`, () => witness.compare(node, file));
    }
    for (const file of [...witness.bytes.keys()].slice(-50)) await witness.compare(node, file);
  }
}

async function runRounds(t, cluster) {
  const { nodes } = cluster;
  const witness = new Witness();
  await witness.watch(nodes);
  for (let round = 0; round < ROUNDS; round++) {
    await awaitNoBacklog(witness, nodes[round % nodes.length]);
    const [shown, recorded] = [[...witness.shown], [...witness.recorded]];
    await powerFails(cluster, KEEPS[round % KEEPS.length]);
    for (const node of nodes) node.start();
    await cluster.ready();
    await witness.watch(nodes);
    await audit(witness, nodes, recorded);
    const { numbers } = await witness.readRecording(nodes[0]);
    const lost = shown.filter((msn) => !numbers.includes(msn));
    t.diagnostic(`round ${round + 1}: ${lost.length} of ${shown.length} segments lost`);
    assert.ok(lost.length <= LOST_MAX, `lost segments: ${lost}`);
    for (const msn of lost) witness.shown.delete(msn);
  }
}

const timeout = 120_000 * (ROUNDS + 1);
test('a power cut loses no recorded video, and changes no URL', { timeout }, async (t) => {
  const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-power-'));
  const disks = [];
  const closeDisks = () => disks.splice(0).forEach((disk) => disk.close());
  let cluster, encoder;
  try {
    const prepare = (node) => {
      cluster = node.cluster;
      disks.push(givePowerDisk(node, folder, MIB));
    };
    const { nodes } = await Cluster.start(CONFIG, folder, 3, { prepare });
    const { key } = await cluster.channel('show');
    encoder = new Encoder({ film: makeFilm(join(folder, 'film.flv')), key, node: nodes[0], nodes });
    await runRounds(t, cluster);
  } finally {
    encoder?.stop();
    await cluster?.stop(closeDisks);
    rmSync(folder, { recursive: true, force: true });
  }
});
