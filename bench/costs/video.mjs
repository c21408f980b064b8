// Costs of streams and viewers. Two bit rates give a fixed part, and one for each Mbit/s.
import { startStreams, startWatching } from '../scale/load.mjs';
import { evenChannels } from '../scale/site.mjs';
import { measureClaims } from './claims.mjs';
import { growth, HOMES, homesOf, meter, othersOf, PARTITIONS, printCost, seats } from './meter.mjs';

const VIEWERS = 10; // of a stream at each home
const LARGE_STREAMS = 4;
const THUMBNAIL_S = 10; // the interval of a worker's thumbnails

const leave = (viewers) => viewers.forEach((viewer) => viewer.stop());

function inTurn(nodes) {
  let turn = 0;
  return () => nodes[turn++ % nodes.length];
}

/** The figures with the viewers of `places`, who then leave. */
async function watchedFrom(cluster, places) {
  const viewers = await startWatching(places);
  const figures = await meter(cluster, { viewers });
  leave(viewers);
  return figures;
}

function printLine(name, [low, high], [lowMbit, highMbit]) {
  const slope = printCost(`${name}_mbit`, (high - low) / (highMbit - lowMbit), 'us/s');
  printCost(name, low - slope * lowMbit, 'us/s');
}

async function ofSmallStreams(cluster, idle, film) {
  const [homes, others] = [homesOf(cluster), othersOf(cluster)];
  const channels = await evenChannels(cluster, PARTITIONS, 'tiny');
  await startStreams(channels, film, inTurn(homes));
  const live = await meter(cluster, {}, THUMBNAIL_S);
  const stream = growth(idle, live, channels.length);
  printCost('rendition_records', stream.records, '1/s', 2);

  const first = await startWatching(seats(channels, homes));
  const watched = await meter(cluster, { viewers: first });
  const many = await watchedFrom(cluster, seats(channels, homes, VIEWERS));
  const viewer = growth(watched, many, channels.length * HOMES * VIEWERS).all;
  const perHome = printCost('watched', growth(live, watched, first.length).all - viewer, 'us/s');

  const far = seats(channels, others);
  const fetching = growth(watched, await watchedFrom(cluster, far), far.length);
  printCost('fetch_send', fetching.homes, 'us/s');
  printCost('fetch_receive', fetching.all - fetching.homes - viewer, 'us/s');
  leave(first);

  const forwarded = await evenChannels(cluster, PARTITIONS, 'away');
  await startStreams(forwarded, film, inTurn(others));
  const last = await meter(cluster);
  printCost('stream_forwarded', growth(live, last, forwarded.length).all - stream.all, 'us/s');
  return { stream, viewer, perHome, mbit: many.mbit, last, channels: [...channels, ...forwarded] };
}

async function ofLargeStreams(cluster, { last, perHome }, film) {
  const homes = homesOf(cluster);
  const channels = await evenChannels(cluster, LARGE_STREAMS, 'huge');
  await startStreams(channels, film, inTurn(homes));
  const live = await meter(cluster, {}, THUMBNAIL_S);
  const viewerAt = async (nodes) => {
    const places = seats(channels, nodes, VIEWERS);
    const figures = await watchedFrom(cluster, places);
    return {
      cpu: growth(live, figures, places.length).all - perHome / VIEWERS,
      mbit: figures.mbit,
    };
  };
  const plain = await viewerAt(homes);
  const secure = await viewerAt(homes.map((node) => ({ http: node.innerHttps })));
  return { stream: growth(last, live, channels.length), plain, secure, channels };
}

export async function measureVideo(cluster, idle, films) {
  const small = await ofSmallStreams(cluster, idle, films.small);
  const large = await ofLargeStreams(cluster, small, films.large);
  const mbits = [small.mbit, large.plain.mbit];
  printLine('stream', [small.stream.homes, large.stream.homes], mbits);
  printCost('stream_io_share', large.stream.homesIo / large.stream.homes, 'x', 2);
  printLine('worker', [small.stream.workers, large.stream.workers], mbits);
  printLine('viewer', [small.viewer, large.plain.cpu], mbits);
  printCost('https_mbit', (large.secure.cpu - large.plain.cpu) / large.secure.mbit, 'us/s');
  await measureClaims(cluster, [...small.channels, ...large.channels]);
}
