// Half of the players use instant mode, half LL-HLS. They load all media but decode none: a clock plays their buffers, with the page's
// margins. Every playlist must pass hls-parser's strict mode.
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady, parseStrictly } from '../../tests/e2e/lib/hls.mjs';
import { instantUrl, watchInstant } from '../../tests/e2e/lib/instant.mjs';
import { workerOf } from '../../tests/e2e/lib/media.mjs';
import { Playback } from '../lib/playback.mjs';
import { film, print, sendFilm, stops, withCluster } from '../lib/run.mjs';

const rounds = Number(process.argv[2] ?? 2);
const PLAYERS = 50;
const CALM_MS = 12_000;
const playlists = new Set();
const refused = [];
let isOver = false;

class Player extends Playback {
  constructor(mode, margin) {
    super(margin);
    this.mode = mode;
  }

  async instant(node, rendition) {
    const { socket, chunks, closed } = watchInstant(instantUrl(node, 'river', rendition));
    stops.push(() => socket.terminate());
    socket.on('message', () => {
      const { time, epoch } = chunks.pop();
      if (epoch === this.epoch && time <= this.time) return;
      Object.assign(this, { time, epoch });
      this.got(1 / 30);
    });
    await closed;
  }

  async hls(node, rendition) {
    for (let query = ''; !isOver;) {
      const answer = await fetch(`${node.http}/hls/river/${rendition}.m3u8${query}`);
      if (answer.status === 404 && rendition !== 'source') return this.hls(node, 'source'); // dropped under load
      const text = await answer.text();
      if (!answer.ok) throw new Error(text);
      playlists.add(text);
      const parts = [...text.matchAll(/PART:DURATION=([\d.]+),URI="(.*?part-(\d+)\.(\d+).m4s)"/g)];
      for (const [, seconds, uri, msn, part] of parts.slice(this.last === undefined ? -1 : 0)) {
        if (msn * 1000 + Number(part) <= this.last) continue;
        await (await node.get(`/hls/river/${uri}`)).arrayBuffer();
        this.last = msn * 1000 + Number(part);
        this.got(Number(seconds));
      }
      query = `?_HLS_msn=${parts.at(-1)[3]}&_HLS_part=${Number(parts.at(-1)[4]) + 1}`;
    }
  }
}

/** Uses one node after the other, whenever `use` ends. */
async function roam(nodes, first, use) {
  for (let i = first; !isOver; i++)
    await use(nodes[i % nodes.length])
      .catch(() => {})
      .then(() => sleep(20));
}

await withCluster('media.ladder = 240p 160p audio', async (cluster) => {
  const { nodes } = cluster;
  const { key } = await cluster.channel('river');
  const file = film(join(cluster.dir, 'film.mp4'), '640x360', 30, '800k');
  let ingest;
  void roam(nodes, 0, (node) => sendFilm(file, `${(ingest = node).rtmp}/${key}`).exited);
  const players = Array.from({ length: PLAYERS }, (_, i) =>
    i % 2 ? new Player('instant', 0.15) : new Player('hls', 0.85),
  );
  const stalled = { instant: 0, hls: 0 };
  const report = async (name) => {
    await sleep(CALM_MS);
    for (const mode of Object.keys(stalled)) {
      const stalls = players.filter((p) => p.mode === mode).flatMap((p) => p.stalls.splice(0));
      stalled[mode] += stalls.reduce((a, b) => a + b, 0);
      print(
        `failover.${name}.${mode}.longest_stall`,
        1000 * Math.max(0, ...stalls),
        `ms (${stalls.length} stalls)`,
      );
    }
    const stuck = players.find((p) => !(p.dry > performance.now() / 1000 - 2));
    if (stuck) throw new Error(`a player has not continued: ${JSON.stringify(stuck)}`);
  };
  try {
    await until('the stream', () => liveReady(nodes[2], 'river'));
    players.forEach((p, i) =>
      roam(nodes, i, (node) =>
        p[p.mode](node, ['source', 'source', '240p', '160p', i % 2 ? 'source' : 'audio'][i % 5]),
      ),
    );
    await sleep(3000);
    players.forEach((p) => {
      p.stalls = [];
    });
    const since = Date.now();
    for (const node of Array(rounds)
      .fill([...nodes].reverse())
      .flat()) {
      process.kill(workerOf(cluster, 'river').pid, 'SIGKILL');
      await report('worker');
      const name = node === ingest ? 'node_of_encoder' : 'other_node';
      await node.kill();
      await sleep(3000);
      node.start();
      await report(name);
    }
    for (const [mode, s] of Object.entries(stalled))
      print(
        `failover.${mode}.without_stalls`,
        100 - (1e5 * s) / (PLAYERS / 2) / (Date.now() - since),
        '%',
        3,
      );
  } finally {
    isOver = true;
  }
  for (const text of playlists) {
    try {
      parseStrictly(text);
    } catch (e) {
      refused.push(`${e.message}\n${text}`);
    }
  }
  print('failover.different_playlists', playlists.size, `playlists (${refused.length} refused)`);
  if (refused.length > 0) throw new Error(refused[0]);
});
