// A bucket that stops responding while many viewers want a recording from it.
import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { download } from '../../tests/e2e/lib/faults/clients.mjs';
import { makeFilm, sendFilm } from '../../tests/e2e/lib/faults/encoder.mjs';
import { ROUTER_ADDRESS } from '../../tests/e2e/lib/faults/network.mjs';
import type { Site } from '../../tests/e2e/lib/faults/site.mjs';
import { repeatUntil } from './faults.mjs';
import type { Fault } from './scenario.mjs';

const PORT = 9000;
const CONFIG = `s3.url = http://${ROUTER_ADDRESS}:${PORT}/video
s3.key = unchecked
s3.secret = unchecked
s3.after_ms = 0`;
const EMPTY_LISTING = '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>';
const FILM_SEGMENTS = 8;
const SPARE_SEGMENTS = 64;
const READ_LIMIT_MS = 20_000;
const READER_INTERVAL_MS = 4;
const RETRY_MS = 1000;

/** PUT and GET in memory. The tests' S3 server would take the CPU time of the batch. */
class Bucket {
  readonly objects = new Map<string | undefined, Buffer>();
  isHanging = false;
  reads = 0;

  async serve(request: IncomingMessage, response: ServerResponse) {
    if (request.method === 'GET') this.reads++;
    if (this.isHanging) return;
    if (request.method === 'PUT') {
      this.objects.set(request.url, Buffer.concat(await request.toArray()));
      return response.end();
    }
    // A move lists only to skip the objects that it has stored before.
    if (request.url?.includes('list-type=')) return response.end(EMPTY_LISTING);
    const object = this.objects.get(request.url);
    if (!object) return response.writeHead(404).end();
    const range = request.headers.range?.match(/\d+/g)?.map(Number);
    if (!range) return response.end(object);
    return response.writeHead(206).end(object.subarray(range[0], range[1] + 1));
  }
}

/** Returns the URLs of that many segments of a new recording, at the second node. */
async function record(site: Site, count: number): Promise<URL[]> {
  const { name, key } = await site.cluster.channel('old_races');
  const tiny = { size: '128x72', fps: 2, hasAudio: false };
  const film = makeFilm(join(site.network.dir, 'recording.flv'), tiny);
  const repeats = Math.ceil(count / FILM_SEGMENTS);
  const encoder = sendFilm(film, `${site.leader.rtmp}/${key}`, { speed: 200, repeats });
  assert.equal((await encoder.ended).code, 0, encoder.err);
  const url: URL = await until('the end of the recording', async () => {
    const list = await site.cluster.admin('GET', `/api/channels/${name}/broadcasts`);
    const path = `/hls/${name}/vod/${list.broadcasts[0].broadcast}/source.m3u8`;
    return !list.live && new URL(path, site.second.http);
  });
  const segments = String(await download(url, READ_LIMIT_MS)).match(/^[^#\n]+$/gm) ?? [];
  assert.ok(segments.length >= count, `the recording has only ${segments.length} segments`);
  return segments.slice(0, count).map((segment) => new URL(segment, url));
}

/** Each reader asks for another segment, and again a second after a failure. */
export function hangBucket(readers: number): Fault {
  const bucket = new Bucket();
  let segments: URL[];
  return {
    async configure() {
      createServer((request, response) => {
        bucket.serve(request, response).catch(() => response.destroy());
      }).listen(PORT, ROUTER_ADDRESS);
      return { config: CONFIG };
    },
    async prepare(site) {
      segments = await record(site, readers + SPARE_SEGMENTS);
      await until('the upload', () => bucket.objects.size >= segments.length);
      // A segment that was read may be cached, so each try takes another one.
      for (const spare of segments.splice(readers)) {
        await sleep(RETRY_MS);
        bucket.reads = 0;
        await download(spare, READ_LIMIT_MS);
        if (bucket.reads > 0) return;
      }
      assert.fail('the node does not read the recording from the bucket');
    },
    async inject(_site, end) {
      let served = 0;
      const read = async (segment: URL) => {
        if (await download(segment, READ_LIMIT_MS).catch(() => false)) served++;
        await sleep(RETRY_MS);
      };
      bucket.isHanging = true;
      segments.forEach(async (segment, i) => {
        await sleep(i * READER_INTERVAL_MS);
        await repeatUntil(end, () => read(segment));
      });
      await end;
      bucket.isHanging = false;
      assert.equal(served, 0, 'segments were served without the bucket');
    },
  };
}
