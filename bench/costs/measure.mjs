// Measures one kind of work at a time. Its cost is the CPU time that it adds. The loads
// differ from those with which ./dev bench scale checks a plan.
import { execFileSync, spawn } from 'node:child_process';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { weir } from '../../tests/e2e/lib/cluster.mjs';
import { film, range } from '../lib/run.mjs';
import { movesEnded, withSite } from '../scale/site.mjs';
import { measureBatches } from './batches.mjs';
import { measureChat } from './chat.mjs';
import { addOthers, measureLinks, NO_HOME, printPartitions } from './idle.mjs';
import { measureLadder, measureWorker } from './ladder.mjs';
import { HOMES, meter, OTHERS, PARTITIONS, printCost } from './meter.mjs';
import { measurePages } from './pages.mjs';
import { measureRelays } from './relays.mjs';
import { measureVideo } from './video.mjs';

/** A plan is for half-busy machines. On an idle one, nearly every event must wake a core, which
 * costs more. These loops give way to any other work, and end with this process. */
function occupyHalfOfTheCores() {
  const count = 'i=0; while [ $((i += 1)) -lt 100000 ]; do :; done';
  const loop = `while kill -0 ${process.pid} 2>/dev/null; do ${count}; done`;
  const start = () => spawn('chrt', ['--idle', '0', 'sh', '-c', loop], { stdio: 'ignore' });
  range(Math.floor(cpus().length / 2)).forEach(start);
}

/** On the quiet machine, as a user of `weir plan --measure` does. */
function measureProbe() {
  const { costs } = JSON.parse(execFileSync(weir, ['plan', '--measure', '--show-costs', '--json']));
  for (const probe of ['probe', 'encoding_probe']) {
    printCost(probe, costs.find(({ name }) => name === probe).value, 'us');
  }
}

measureProbe();
await measureWorker();
occupyHalfOfTheCores();
await measureRelays();
await measureBatches();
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
  await measurePages(cluster, idle);
  await measureChat(cluster, idle);
  await measureLadder(cluster, await meter(cluster), films);
  await measureVideo(cluster, await meter(cluster), films);
});
process.exit(0);
