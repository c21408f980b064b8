// An encoder that sends recorded RTMP bytes (record_rtmp.mjs) at their own pace, again and again.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { sleep, top } from './cluster.mjs';

export const SECONDS = 8;
export const RECORDED_KEY = `live_replay_${'x'.repeat(43)}`;
export const recordingPath = (name) => join(top, `tests/golden/media/rtmp_${name}.bin`);
const HANDSHAKE = 1 + 2 * 1536;
const HEADER = [12, 8, 4, 1];

/** FFmpeg sends each message in one piece. */
function* messages(bytes) {
  const streams = {};
  let chunkSize = 128;
  for (let at = HANDSHAKE; at < bytes.length;) {
    const form = bytes[at] >> 6;
    const s = (streams[bytes[at] & 63] ??= {});
    if (form < 3) s.step = bytes.readUIntBE(at + 1, 3);
    if (form < 2) Object.assign(s, { size: bytes.readUIntBE(at + 4, 3), type: bytes[at + 7] });
    s.time = s.step + (form === 0 ? 0 : s.time);
    const body = at + HEADER[form];
    yield {
      form,
      time: s.time,
      isMedia: s.type === 8 || s.type === 9,
      bytes: bytes.subarray(at, (at = body + s.size + Math.ceil(s.size / chunkSize) - 1)),
    };
    if (s.type === 1) chunkSize = bytes.readUInt32BE(body);
  }
}

/** The channel's name has six letters, so that its key fits into the recording. */
export function replay(name, node, key) {
  assert.equal(key.length, RECORDED_KEY.length);
  const bytes = Buffer.from(
    readFileSync(recordingPath(name), 'latin1').replaceAll(RECORDED_KEY, key),
    'latin1',
  );
  const all = [...messages(bytes)];
  const socket = connect({ port: node.ports.rtmp, host: '127.0.0.1', noDelay: true })
    .resume()
    .on('error', () => {});
  const joined = (some) => Buffer.concat(some.map((m) => m.bytes));
  let stopped = false;
  socket.write(
    Buffer.concat([
      bytes.subarray(0, HANDSHAKE),
      joined(
        all.slice(
          0,
          all.findIndex((m) => m.isMedia),
        ),
      ),
    ]),
  );
  const done = (async () => {
    const start = Date.now();
    for (let shift = 0; !stopped; shift += SECONDS * 1000) {
      for (const m of all.filter(({ isMedia }) => isMedia)) {
        if (stopped) break;
        const copy = Buffer.from(m.bytes);
        if (m.form === 0) copy.writeUIntBE(m.time + shift, 1, 3);
        await sleep(Math.max(0, start + shift + m.time - Date.now()));
        socket.write(copy);
      }
    }
    socket.end(joined(all.slice(all.findLastIndex((m) => m.isMedia) + 1)));
  })();
  return {
    /** Ends without a goodbye, so the broadcast waits for the encoder's return. */
    disconnect() {
      socket.destroy();
      return this.stop();
    },
    stop() {
      stopped = true;
      return done;
    },
  };
}
