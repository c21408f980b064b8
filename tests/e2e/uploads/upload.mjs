// Makes small media files, and uploads them.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Upload } from 'tus-js-client';
import { until } from '../lib/cluster.mjs';
import { filesIn, studio } from '../lib/recording.mjs';

export const MIB = 1 << 20;
export const TUS = { 'tus-resumable': '1.0.0' };
export const PIECE = { ...TUS, 'content-type': 'application/offset+octet-stream' };
export const PICTURE = '-f lavfi -i testsrc2=size=96x64:rate=10';
export const SOUND = '-f lavfi -i sine=frequency=440';
export const H264 = '-c:v libx264 -preset veryfast -pix_fmt yuv420p -g 20 -sc_threshold 0';
/** English at 440 Hz, and German at 880 Hz. */
export const TWO_TRACKS = `${PICTURE} ${SOUND} -f lavfi -i sine=frequency=880 -map 0 -map 1 -map 2
  -t 4 ${H264} -c:a aac -metadata:s:a:0 language=eng -metadata:s:a:1 language=ger`;
/** A conversion has the lowest priority. */
export const CONVERSION_MS = 600_000;

export async function ffmpeg(words, cwd) {
  const options = { cwd, encoding: 'buffer', maxBuffer: 256 * MIB };
  const args = `-v error -y ${words}`.split(/\s+/);
  return (await promisify(execFile)('ffmpeg', args, options)).stdout;
}

export async function makeFile(dir, name, words) {
  await ffmpeg(`${words} ${name}`, dir);
  return readFileSync(join(dir, name));
}

/** An MP4 file with a box of noise at its end. */
export function padded(mp4, bytes) {
  const box = randomBytes(bytes - mp4.length);
  box.writeUInt32BE(box.length);
  box.write('free', 4);
  return Buffer.concat([mp4, box]);
}

export const filesOf = (cluster, id) =>
  [...cluster.nodes, ...cluster.fronts].flatMap((node) =>
    filesIn(join(node.dir, 'data/store', id.slice(0, 2), id)),
  );

/** A studio that can upload. `at` is the origin of a node or relay. */
export async function uploader(cluster, name) {
  const own = await studio(cluster, name);
  const path = `/api/channels/${name}/uploads`;
  const login = { authorization: `Bearer ${own.owner.token}` };
  const usual = cluster.nodes[0].inner;
  const request = (method, id, headers, { at = usual, body } = {}) =>
    fetch(`${at}${path}${id && `/${id}`}`, { method, headers: { ...login, ...headers }, body });
  return {
    ...own,
    path,
    login,
    request,
    async create(length) {
      const answer = await request('POST', '', { ...TUS, 'upload-length': length });
      assert.equal(answer.status, 201);
      return (await answer.json()).upload;
    },
    patch: (id, offset, body, at) =>
      request('PATCH', id, { ...PIECE, 'upload-offset': offset }, { at, body }),
    async offset(id, at) {
      const answer = await request('HEAD', id, TUS, { at });
      assert.equal(answer.status, 200);
      return Number(answer.headers.get('upload-offset'));
    },
    /** With tus-js-client. Resolves with the id. */
    send: (file, { at = usual, ...options } = {}) =>
      new Promise((resolve, onError) => {
        const onSuccess = () => resolve(upload.url.split('/').pop());
        const upload = new Upload(file, {
          endpoint: at + path,
          headers: login,
          onSuccess,
          onError,
          ...options,
        });
        upload.start();
      }),
    ended(id, at) {
      const read = async () => {
        const upload = await (await request('GET', id, {}, { at })).json();
        return ['done', 'refused'].includes(upload.state) && upload;
      };
      return until('the conversion', read, CONVERSION_MS);
    },
    /** Resolves with the broadcast. `of(name)` is the address of a rendition. */
    async published(id) {
      const { state, message } = await this.ended(id);
      assert.equal(state, 'done', message);
      await own.must('PUT', `/audience/${id}`, { audience: 'public' });
      const of = (rendition) => `${usual}/hls/${name}/vod/${id}/${rendition}.m3u8`;
      return { ...(await own.must('GET', `/broadcasts/${id}`)), of };
    },
  };
}
