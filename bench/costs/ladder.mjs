// The costs of lower qualities, at the homes and in the worker.
import { join } from 'node:path';
import { masterPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { offers } from '../../tests/e2e/lib/media.mjs';
import { film, sendFilm, stops } from '../lib/run.mjs';
import { startStreams } from '../scale/load.mjs';
import { evenChannels } from '../scale/site.mjs';
import { growth, homesOf, meter, PARTITIONS, printCost } from './meter.mjs';

const TINY = ['72p', '36p'];
const WHOLE = ['720p', '480p', '360p', '160p'];
const SPEED = 1 / 4; // so that a small machine keeps its preset, and drops no quality
const SEGMENT_S = 2;
const US_PER_S = 1e6;

/** The figures with `count` streams that have these qualities. The streams then end. */
async function withLadder(cluster, { prefix, count, send, seconds }, names) {
  const [home] = homesOf(cluster);
  const channels = await evenChannels(cluster, count, prefix);
  const ladder = names.join();
  for (const { name } of channels) {
    await cluster.admin('PUT', `/api/admin/channels/${name}/ladder`, { ladder }, home);
  }
  const earlier = stops.length;
  await send(channels, home);
  await offers(home, channels[0].name, ['source', ...names]);
  const figures = await meter(cluster, {}, seconds);
  const master = await masterPlaylist(home, `/hls/${channels[0].name}/master.m3u8`);
  if (master.length <= names.length) throw new Error('the machine is too slow for the ladder');
  await Promise.all(stops.splice(earlier).map((stop) => stop()));
  return figures;
}

export async function measureLadder(cluster, idle, films) {
  const small = {
    count: PARTITIONS,
    send: (channels, home) => startStreams(channels, films.small, () => home),
  };
  const bare = await withLadder(cluster, { ...small, prefix: 'bare' }, []);
  const more = await withLadder(cluster, { ...small, prefix: 'more' }, TINY);
  const share = growth(bare, more, TINY.length).homes / growth(idle, bare, 1).homes;
  printCost('lower_quality', share, 'x', 2);

  const file = film(join(cluster.dir, 'full.mp4'), '1920x1080', 60, '6000k');
  const send = ([{ key }], home) => sendFilm(file, `${home.rtmp}/${key}`, SPEED);
  const large = { count: 1, send, seconds: SEGMENT_S / SPEED };
  const least = await withLadder(cluster, { ...large, prefix: 'last' }, WHOLE.slice(-1));
  const whole = await withLadder(cluster, { ...large, prefix: 'full' }, WHOLE);
  printCost('ladder_cores', whole.workers / US_PER_S / SPEED, 'cores', 2);
  printCost('ladder_decoding', Math.min(1, least.workers / whole.workers), 'x', 2);
}
