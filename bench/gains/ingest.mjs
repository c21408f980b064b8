// The CPU time of one more stream: the slope between two numbers of streams.
// Weir and nginx-rtmp run at the same time, so that both meet the same noise.
import * as ingest from '../lib/ingest.mjs';
import { print } from '../lib/run.mjs';

const FEW = 6;
const MANY = 21; // two cores must also carry the encoders of both servers

export async function measure({ quick }) {
  const seconds = quick ? 10 : 60; // only the longer one has a thumbnail of each stream
  const clip = await ingest.makeClip();
  await ingest.inFolder(async (dir) => {
    const servers = [await ingest.startWeir(dir), await ingest.startNginx(dir)];
    async function measureWith(streams) {
      await Promise.all(servers.map((server) => ingest.addStreams(server, streams, clip)));
      return ingest.measureServers(servers, seconds);
    }
    const few = await measureWith(FEW);
    const many = await measureWith(MANY);
    const slopes = servers.map((_, i) => (many[i].ms - few[i].ms) / (MANY - FEW));
    for (const [i, { name }] of servers.entries()) {
      print(`ingest.${name}.cpu_per_stream_of_${FEW}`, few[i].ms / FEW, 'ms/s', 2);
      print(`ingest.${name}.cpu_per_stream_of_${MANY}`, many[i].ms / MANY, 'ms/s', 2);
      print(`ingest.${name}.cpu_per_added_stream`, slopes[i], 'ms/s', 2);
    }
    await Promise.all(servers.map(ingest.checkMedia));
    if (slopes.some((slope) => slope <= 0)) throw new Error('too much noise: a slope is negative');
    print('ingest.total_ratio', many[0].ms / many[1].ms, 'x', 2);
    print('gains.ingest_ratio', slopes[0] / slopes[1], 'x', 2);
  });
}
