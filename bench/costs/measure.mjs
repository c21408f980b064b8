// Measures one kind of work at a time. Its cost is the CPU time that it adds. The loads
// differ from those with which ./dev bench scale checks a plan.
import { join } from 'node:path';
import { film } from '../lib/run.mjs';
import { movesEnded, withSite } from '../scale/site.mjs';
import { measureChat } from './chat.mjs';
import { addOthers, measureLinks, NO_HOME, printPartitions } from './idle.mjs';
import { HOMES, meter, OTHERS, PARTITIONS } from './meter.mjs';
import { measureVideo } from './video.mjs';

const links = await measureLinks();
const isHome = (name) => name.startsWith('f') && Number(name.slice(1)) <= HOMES;
const linesOf = (name) => (isHome(name) ? '' : NO_HOME);
await withSite({ fronts: HOMES, partitions: PARTITIONS, linesOf, https: true }, async (cluster) => {
  const films = {
    small: film(join(cluster.dir, 'small.mp4'), '256x144', 30, '100k'),
    large: film(join(cluster.dir, 'large.mp4'), '1280x720', 30, '3000k'),
  };
  await addOthers(cluster, HOMES + OTHERS);
  await movesEnded(cluster, PARTITIONS);
  const idle = await meter(cluster);
  printPartitions(links, idle);
  await measureChat(cluster, idle);
  await measureVideo(cluster, await meter(cluster), films);
});
process.exit(0);
