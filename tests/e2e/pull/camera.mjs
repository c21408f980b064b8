// A scripted RTSP camera on loopback, with the oddities of real ones.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';

export const FRAME_RATE = 10;
const PIECE_BYTES = 500;
const SAMPLES = 8000 / FRAME_RATE;
export const CHALLENGE = 'realm="a, b", nonce="n", qop="auth"';
export const START_CODE = Buffer.from([0, 0, 0, 1]);

export const lavfi = (args) =>
  execFileSync('ffmpeg', `-v error -f lavfi -i ${args} -`.split(/\s+/), { maxBuffer: 1 << 26 });
const typeOf = (unit) => unit[0] & 31;
export const isSet = (unit) => [7, 8].includes(typeOf(unit));

/** One key frame and its followers, each as NAL units, and a second of 440 Hz in A-law. */
export function footage(seconds) {
  const video = lavfi(`testsrc2=size=160x90:rate=${FRAME_RATE} -t ${seconds} -c:v libx264
    -preset ultrafast -x264-params aud=1:keyint=infinite:slices=2 -f h264`);
  const frames = [];
  for (const text of video
    .toString('latin1')
    .replaceAll('\0\0\0\x01', '\0\0\x01')
    .split('\0\0\x01')
    .slice(1)) {
    const unit = Buffer.from(text, 'latin1');
    if (typeOf(unit) === 9) frames.push([]);
    else frames.at(-1).push(unit);
  }
  return { frames, sound: lavfi('sine=sample_rate=8000 -t 1 -f alaw') };
}

export function fragments(unit) {
  if (unit.length <= PIECE_BYTES) return [unit];
  const pieces = [];
  for (let at = 1; at < unit.length; at += PIECE_BYTES) {
    const flags = (at === 1 ? 0x80 : 0) | (at + PIECE_BYTES >= unit.length ? 0x40 : 0);
    const head = Buffer.from([(unit[0] & 0xe0) | 28, flags | typeOf(unit)]);
    pieces.push(Buffer.concat([head, unit.subarray(at, at + PIECE_BYTES)]));
  }
  return pieces;
}

/**
 * Options:
 * - `host`; `tls`: options of its server; `redirect`: a URL; `status`: of DESCRIBE
 * - `password` of the user admin, with `algorithm`: Basic, MD5 or SHA-256
 * - `timeoutS`: it hangs up after so long without a request
 * - `sets`: only in the 'description', only in the 'stream', or 'glued' to the key frame
 * - `codec`, `moreSdp`, `isMute`, `marksAll`; `clock`: its speed
 * - `loses`: 'video' or 'audio', which stops after 3 s of the first connection
 * - `runsFree`: a connection begins at any picture, not with a key frame
 * - `challenges`: values of WWW-Authenticate; `closesAfter401`; `headers`: of DESCRIBE
 * - `paths`: a pattern for the URLs that SETUP accepts
 * - any method, such as `editSdp` and `editPacket`
 */
export class Camera {
  sockets = new Set();
  connections = 0;
  requests = [];

  static async start(film, options = {}) {
    const camera = Object.assign(new Camera(), { host: '127.0.0.1', clock: 1 }, film, options);
    const serve = (socket) => camera.serve(socket);
    camera.server = options.tls ? createTlsServer(options.tls, serve) : createServer(serve);
    await once(camera.server.listen(0, camera.host).unref(), 'listening');
    const scheme = options.tls ? 'rtsps' : 'rtsp';
    camera.origin = `${scheme}://${camera.host}:${camera.server.address().port}`;
    camera.url = `${camera.origin}/stream`;
    return camera;
  }

  urlWith(password) {
    return this.url.replace('//', `//admin:${password}@`);
  }

  hangUp() {
    this.sockets.forEach((socket) => socket.destroy());
  }

  close() {
    this.server.close();
    this.hangUp();
  }

  serve(socket) {
    let input = '';
    const expiry = setTimeout(() => socket.destroy(), (this.timeoutS ?? 60) * 1000).unref();
    this.connections++;
    this.sockets.add(socket.setNoDelay());
    socket.on('error', () => {}).on('close', () => this.sockets.delete(socket));
    socket.on('data', (data) => {
      input += data.toString('latin1');
      for (let found; (found = /^\$[^]{11}|^\w[^]*?\r\n\r\n/.exec(input));) {
        input = input.slice(found[0].length);
        if (found[0][0] === '$') continue;
        expiry.refresh();
        this.requests.push(found[0]);
        const [status, headers = [], body = ''] = this.answer(found[0], socket);
        const head = [
          `RTSP/1.0 ${status} X`,
          /CSeq: \d+/.exec(found[0])[0],
          ...headers,
          `content-length: ${body.length}`,
        ];
        socket.write(`${head.join('\r\n')}\r\n\r\n${body}`);
        if (status === 401 && this.closesAfter401) socket.removeAllListeners('data').end();
      }
    });
  }

  admits(request) {
    const [method, url] = request.split(' ');
    if (this.algorithm === 'Basic')
      return request.includes(`Basic ${Buffer.from(`admin:${this.password}`).toString('base64')}`);
    const value = (name) => new RegExp(` ${name}="?([^",\r]*)`).exec(request)?.[1];
    const hash = (...texts) =>
      createHash(this.algorithm.replace('-', '')).update(texts.join(':')).digest('hex');
    const secret = hash('admin', 'a, b', this.password);
    return (
      value('response') ===
      hash(secret, 'n', value('nc'), value('cnonce'), 'auth', hash(method, url))
    );
  }

  description() {
    const sets = this.frames[0].filter(isSet).map((unit) => unit.toString('base64'));
    return [
      'v=0',
      ...(this.moreSdp ?? []),
      'm=video 0 RTP/AVP 96',
      `a=rtpmap:96 ${this.codec ?? 'H264'}/90000`,
      `a=fmtp:96 x=1; sprop-parameter-sets=${this.sets === 'description' ? sets : ''}`,
      'a=control:video',
      ...(this.isMute ? [] : ['m=audio 0 RTP/AVP 8', `a=control:${this.url}/sound`]),
    ].join('\r\n');
  }

  answer(request, socket) {
    const [method, url] = request.split(' ');
    if (this.redirect) return [302, [`Location: ${this.redirect}`]];
    if (this.password && !this.admits(request)) {
      const scheme = this.algorithm === 'Basic' ? 'Basic' : 'Digest';
      const challenges = this.challenges ?? [`${scheme} ${CHALLENGE}, algorithm=${this.algorithm}`];
      return [401, challenges.map((value) => `WWW-Authenticate: ${value}`)];
    }
    if (method === 'DESCRIBE')
      return [this.status ?? 200, this.headers, this.editSdp(this.description())];
    if (method === 'SETUP') {
      if (this.paths?.test(url) === false) return [404];
      const channels = { video: '4-5', talk: '8-9' }[/video|talk/.exec(url)] ?? '6-7';
      return [
        200,
        [
          `Session: 7;timeout=${this.timeoutS ?? 60}`,
          `Transport: RTP/AVP/TCP;interleaved=${channels}`,
        ],
      ];
    }
    if (method === 'PLAY') this.play(socket);
    return [200];
  }

  unitsOf(n) {
    const units = this.frames[n % this.frames.length];
    if (this.sets === 'glued' && units.some(isSet)) {
      return [Buffer.concat(units.flatMap((unit) => [START_CODE, unit]).slice(1))];
    }
    return units.filter((unit) => this.sets !== 'description' || !isSet(unit));
  }

  editSdp(text) {
    return text;
  }

  /** Returns the packets to send in its place. */
  editPacket(packet) {
    return [packet];
  }

  payloadsOf(n) {
    return this.unitsOf(n).flatMap(fragments);
  }

  /** The audio packets that follow frame `n`. */
  audioOf(n) {
    const at = (n % FRAME_RATE) * SAMPLES;
    const payload = this.sound.subarray(at, at + SAMPLES);
    return [{ type: 8, time: n * SAMPLES + 12345678, payload }];
  }

  play(socket) {
    const sequences = { 4: 65500, 6: 9 };
    const lost = this.connections === 1 && { video: 4, audio: 6 }[this.loses];
    const write = ({ channel, type, isMarked, sequence, time, payload }) => {
      if (channel === lost && n > 3 * FRAME_RATE) return;
      const head = Buffer.alloc(16);
      head.set([36, channel, 0, 0, 0x80, (isMarked ? 0x80 : 0) | type]);
      head.writeUInt16BE(12 + payload.length, 2);
      head.writeUInt16BE(sequence & 0xffff, 6);
      head.writeUInt32BE(time >>> 0, 8);
      socket.write(Buffer.concat([head, payload]));
    };
    const send = (packet) =>
      this.editPacket({ ...packet, n, sequence: sequences[packet.channel]++ }, sequences).forEach(
        write,
      );
    const zeroMs = this.runsFree ? 0 : performance.now();
    const due = () => ((performance.now() - zeroMs) * FRAME_RATE * this.clock) / 1000;
    let n = Math.floor(due());
    const timer = setInterval(() => {
      socket.cork();
      for (; n < due() && !this.isFrozen; n++) {
        const time = (n * 90000) / FRAME_RATE - 200_000; // it wraps soon
        this.payloadsOf(n).forEach((payload, i, all) => {
          const isMarked = this.marksAll || i === all.length - 1;
          send({ channel: 4, type: 96, isMarked, time, payload });
        });
        if (!this.isMute) this.audioOf(n).forEach((packet) => send({ ...packet, channel: 6 }));
      }
      socket.uncork();
    }, 50);
    socket.on('close', () => clearInterval(timer));
  }
}
