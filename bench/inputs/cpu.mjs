// CPU time and memory of one node with its child processes, and of MediaMTX. Both take the same 20
// streams of 720p30 at the same time, record them, and offer them as LL-HLS. Nobody watches.
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { loadFilm, WhipSender } from '../../tests/e2e/lib/whip/senders.mjs';
import { descendants, megabytes, storedBy, watch } from '../lib/ingest.mjs';
import { film, print, range, start, stops, sum, withCluster, words } from '../lib/run.mjs';
import { startPeer, startRtspServer } from './mediamtx.mjs';

const NAMES = range(20).map((i) => `bench${i}`);
const VIDEO_BPS = 2_500_000;
const START_GAP_MS_MAX = 200;
const WARM_MS = 8000;
const STORED_SHARE_MIN = 0.9;
const CONFIG = 'media.encode = on_demand\nmedia.rung_height = 0\npull.hosts = 127.0.0.1';

function weirOf(cluster) {
  const [node] = cluster.nodes;
  async function pull(name, address) {
    await cluster.channel(name);
    await cluster.admin('PUT', `/api/channels/${name}/pull`, { address });
  }
  return {
    name: 'weir',
    pid: node.process.pid,
    whip: async (name) => ({ url: node.whip, key: (await cluster.channel(name)).key }),
    pull,
    playlistOf: (name) => `${node.http}/hls/${name}/source.m3u8`,
    storedBytes: () => storedBy(cluster, node),
  };
}

async function waitForPlaylists(server) {
  for (const url of NAMES.map(server.playlistOf)) {
    await until(url, async () => (await (await fetch(url)).text()).startsWith('#EXTM3U'));
  }
}

/** Fails if the server drops media, which would look cheap. */
async function usageOf(server, seconds) {
  const pids = [server.pid, ...descendants(server.pid)];
  const before = await server.storedBytes();
  const [{ ms }] = await watch([pids], seconds);
  const share =
    ((await server.storedBytes()) - before) / ((NAMES.length * seconds * VIDEO_BPS) / 8);
  if (share < STORED_SHARE_MIN) {
    throw new Error(`${server.name} has stored only ${(100 * share).toFixed(0)} % of the video`);
  }
  return { name: server.name, ms, mb: sum(pids, (pid) => megabytes(pid, 'Pss')) };
}

/** `prepare(film, folder)` returns a function that gives the servers one more stream. */
function compare(protocol, { quick }, prepare) {
  async function measure(cluster) {
    const path = film(join(cluster.dir, 'film.mp4'), '1280x720', 30, VIDEO_BPS);
    const servers = [weirOf(cluster), await startPeer(cluster.dir)];
    const addStream = await prepare(path, cluster.dir);
    for (const name of NAMES) {
      await addStream(name, servers);
      await sleep(Math.random() * START_GAP_MS_MAX);
    }
    await Promise.all(servers.map(waitForPlaylists));
    await sleep(WARM_MS);
    const [weir, peer] = await Promise.all(servers.map((s) => usageOf(s, quick ? 16 : 64)));
    for (const { name, ms, mb } of [weir, peer]) {
      print(`inputs.${protocol}.${name}.cpu_per_stream`, ms / NAMES.length, 'ms/s', 2);
      print(`inputs.${protocol}.${name}.memory`, mb, 'MB');
    }
    print(`inputs.${protocol}_cpu_ratio`, weir.ms / peer.ms, 'x', 2);
  }
  return withCluster(CONFIG, measure, 1, { whip: true });
}

function prepareSenders(path) {
  const frames = loadFilm(path);
  return async (name, servers) => {
    for (const server of servers) {
      const { url, key } = await server.whip(name);
      const sender = await WhipSender.start(frames, url, key);
      stops.push(() => sender.close());
    }
  };
}

async function prepareCameras(path, dir) {
  const cameras = await startRtspServer(dir);
  const input = [...words('-v error -nostdin -re -stream_loop -1 -i'), path];
  const output = words('-c copy -rtsp_transport tcp -pkt_size 1400 -f rtsp');
  return async (name, servers) => {
    start('ffmpeg', [...input, ...output, cameras.urlOf(name)], { killSignal: 'SIGKILL' });
    await until(`the camera ${name}`, () => cameras.hasStream(name));
    for (const server of servers) await server.pull(name, cameras.urlOf(name));
  };
}

export const measureWhip = (options) => compare('whip', options, prepareSenders);
export const measureRtsp = (options) => compare('rtsp', options, prepareCameras);
