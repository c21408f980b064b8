// The time from `kill -9` of a camera's node until another node serves a new part of it. The camera
// has a key frame every 2 s, and sends none for a new connection. Prints the worst round.
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { Camera, footage } from '../../tests/e2e/pull/camera.mjs';
import { Source } from '../../tests/e2e/pull/sources.mjs';
import { print, stops, withCluster } from '../lib/run.mjs';

const DISCONTINUITY = '#EXT-X-DISCONTINUITY\n';

const sessionsIn = (text) =>
  Number(/DISCONTINUITY-SEQUENCE:(\d+)/.exec(text)?.[1] ?? 0) + text.split(DISCONTINUITY).length;

async function secondsUntilBack(cluster, source) {
  await source.grows(4);
  await sleep(Math.random() * 2000);
  const { node } = await source.becomes('live');
  const holder = cluster.nodes.find((n) => n.name === node);
  source.node = cluster.nodes.find((n) => n !== holder);
  const playlist = async () => (await source.node.get(`/hls/${source.name}/source.m3u8`)).text();
  const before = sessionsIn(await playlist());
  const killedMs = performance.now();
  await holder.kill();
  await until('a new part', async () => {
    const text = await playlist();
    const part = /#EXT-X-PART:.*URI="(.*?)"/.exec(text.slice(text.lastIndexOf(DISCONTINUITY)));
    return (
      sessionsIn(text) > before &&
      (await source.node.get(`/hls/${source.name}/${part[1]}`)).arrayBuffer()
    );
  });
  const seconds = (performance.now() - killedMs) / 1000;
  holder.start();
  await cluster.ready();
  await cluster.settled();
  return seconds;
}

export async function measurePullBack({ quick }) {
  await withCluster('pull.hosts = 127.0.0.1', async (cluster) => {
    const camera = await Camera.start(footage(2), { runsFree: true });
    stops.push(() => camera.close());
    const source = await Source.set(cluster, camera.url);
    const rounds = [];
    while (rounds.length < (quick ? 1 : 5)) rounds.push(await secondsUntilBack(cluster, source));
    print('inputs.pull_back_s', Math.max(...rounds), 's', 1);
  });
}
