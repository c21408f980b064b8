// The CPU time and the syncs of one more stream: the slope between two numbers of streams.
// Both sides run at the same time, so that they meet the same noise.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { preloading } from '../../tests/e2e/lib/child.mjs';
import { sleep, top } from '../../tests/e2e/lib/cluster.mjs';
import * as ingest from '../lib/ingest.mjs';
import { print, sum } from '../lib/run.mjs';

const FEW = 6;
const MANY = 21; // two cores must also carry the encoders of both servers
const METER = join(top, 'build/bench/copies/libcopy_meter.so');
const METER_SYNCS_AT = 16;
const CALM_DOWN_MS = 20_000; // the controller spreads the leaders after a start

async function syncsPerSecond(server, seconds) {
  const read = (pid) => readFileSync(join(server.dir, String(pid))).readUIntLE(METER_SYNCS_AT, 6);
  const [before, began] = [sum(server.pids, read), performance.now()];
  await (server.streams.length > 0 ? ingest.measureServers([server], seconds) : sleep(10_000));
  return ((sum(server.pids, read) - before) * 1000) / (performance.now() - began);
}

async function syncsPerStream(server, clip, seconds) {
  await sleep(CALM_DOWN_MS);
  const idle = await syncsPerSecond(server, seconds);
  await ingest.addStreams(server, FEW, clip);
  const busy = await syncsPerSecond(server, seconds);
  await ingest.checkMedia(server);
  return (busy - idle) / FEW;
}

export async function measureSyncs(programs, clip, seconds) {
  await ingest.inFolder(async (dir) => {
    const env = { ...preloading(METER), COPY_METER: dir };
    const servers = [];
    for (const name of ['released', 'current']) {
      servers.push({ ...(await ingest.startWeir(dir, { program: programs[name], env })), name });
    }
    const syncs = await Promise.all(servers.map((server) => syncsPerStream(server, clip, seconds)));
    servers.forEach(({ name }, i) => print(`ingest.${name}.syncs_per_stream`, syncs[i], '/s', 2));
    print('gains.syncs_ratio', syncs[1] / syncs[0], 'x', 2);
  });
}

async function measureCpu(clip, seconds) {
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

export async function measure({ quick, programs }) {
  const seconds = quick ? 10 : 60; // only the longer one has a thumbnail of each stream
  const clip = await ingest.makeClip();
  await measureCpu(clip, seconds);
  await measureSyncs(programs, clip, seconds);
}
