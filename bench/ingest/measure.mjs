// Sends the same streams to three Weir nodes, then to nginx-rtmp, and measures the CPU time of the
// servers and their child processes. Weir's figure includes what the idle cluster uses.
import { parseArgs } from 'node:util';
import * as ingest from '../lib/ingest.mjs';
import { print } from '../lib/run.mjs';

function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        quick: { type: 'boolean' },
        streams: { type: 'string' },
        seconds: { type: 'string' },
      },
    });
    const streams = Number(values.streams ?? 20);
    const seconds = Number(values.seconds ?? (values.quick ? 10 : 30)); // whole intervals of thumbnails
    if (
      Number.isInteger(streams) &&
      streams >= 1 &&
      streams <= 200 &&
      seconds >= 4 &&
      seconds <= 600
    )
      return { streams, seconds };
  } catch (e) {
    console.error(e.message);
  }
  console.error(
    'usage: ./dev bench ingest [--quick] [--streams 1..200 (20)] [--seconds 4..600 (30)]',
  );
  process.exit(2);
}
const { streams, seconds } = readOptions();

const clip = await ingest.makeClip();

async function measureServer(server) {
  await ingest.addStreams(server, streams, clip);
  const [used] = await ingest.measureServers([server], seconds);
  await ingest.checkMedia(server);
  const switches = used.own.switches + used.children.switches;
  print(`ingest.${server.name}.context_switches`, switches / streams, '1/s');
  print(`ingest.${server.name}.cpu_per_stream`, used.ms / streams, 'ms/s', 2);
  return used;
}

async function measureWeir(dir) {
  const server = await ingest.startWeir(dir);
  const [idle] = await ingest.watch([server.pids], 2);
  print('ingest.weir.idle_cluster', idle.ms, 'ms/s', 2);
  const used = await measureServer(server);
  const workers = server.pids.flatMap(ingest.descendants);
  const largest = (field) => Math.max(...workers.map((pid) => ingest.megabytes(pid, field)));
  print('ingest.weir.nodes', used.own.ms / streams, 'ms/s', 2);
  print('ingest.weir.workers', used.children.ms / streams, 'ms/s', 2);
  print('ingest.weir.worker_rss', largest('Rss'), 'MB', 1);
  print('ingest.weir.worker_pss', largest('Pss'), 'MB', 1);
  return used;
}

const weir = await ingest.inFolder(measureWeir);
const nginx = await ingest.inFolder(async (dir) => measureServer(await ingest.startNginx(dir)));
print('ingest.ratio', weir.ms / nginx.ms, 'x', 2);
