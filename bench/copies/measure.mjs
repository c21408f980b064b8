// Two clusters get a stream with the same sound, at two bit rates. The difference of their copies
// is that of video alone: sound, records and thumbnails cancel out.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { preloading } from '../../tests/e2e/lib/child.mjs';
import { sleep, top, until } from '../../tests/e2e/lib/cluster.mjs';
import * as ingest from '../lib/ingest.mjs';
import { print, sum } from '../lib/run.mjs';

const SECONDS = 16; // the clip, twice

/** Bytes so far, just after a segment was stored. The stream comes to the first node. */
async function readMeters(server) {
  const stored = async () => (await server.storedBytes())[0];
  const before = await stored();
  await until('a segment', async () => (await stored()) > before);
  const read = (pid, at) => readFileSync(join(server.dir, String(pid))).readUIntLE(at, 6);
  const [node, ...others] = server.pids;
  const groups = { first_node: [node], worker: ingest.descendants(node), other_nodes: others };
  const copied = {};
  for (const [name, pids] of Object.entries(groups)) {
    copied[`${name}.memory`] = sum(pids, (pid) => read(pid, 0));
    copied[`${name}.system_calls`] = sum(pids, (pid) => read(pid, 8));
  }
  return { copied, stored: await stored() };
}

async function measure(server, clip) {
  await ingest.addStreams(server, 1, clip);
  const first = await readMeters(server);
  await sleep(SECONDS * 1000);
  return [first, await readMeters(server)];
}

const clips = [await ingest.makeClip(), await ingest.makeClip(8000)];
await ingest.inFolder(async (dir) => {
  const env = { ...preloading(join(top, 'build/bench/copies/libcopy_meter.so')), COPY_METER: dir };
  Object.assign(process.env, env);
  const servers = [await ingest.startWeir(dir), await ingest.startWeir(dir)];
  const [low, high] = await Promise.all(servers.map((server, i) => measure(server, clips[i])));
  const added = (of) => of(high[1]) - of(high[0]) - (of(low[1]) - of(low[0]));
  const times = (name) => added((m) => m.copied[name]) / added((m) => m.stored);
  const names = Object.keys(low[0].copied);
  for (const name of names) print(`copies.${name}`, times(name), 'x', 1);
  print('copies.total', sum(names, times), 'x', 1);
});
