// A viewer's HTTP connection, with the headers, the cipher and the windows of Chromium.
import http2 from 'node:http2';
import net from 'node:net';
import tls from 'node:tls';

const STREAM_WINDOW = 6 << 20;
const CONNECTION_WINDOW = 15 << 20;
const HEADERS = {
  'user-agent':
    'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) ' +
    'Chrome/140.0.0.0 Safari/537.36',
  accept: '*/*',
  'accept-encoding': 'gzip, deflate, br',
  'accept-language': 'en-US,en;q=0.9',
};
const linesOf = (headers) =>
  Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('');
const HEADER_LINES = linesOf(HEADERS);
const BROKEN = { status: 0 };
const HEAD_END = '\r\n\r\n';
const scratch = Buffer.alloc(1 << 18);

/** Only the bytes of playlists are kept. */
function read(stream, status, headers, done) {
  const isPlaylist = headers['content-type']?.includes('mpegurl');
  const chunks = [];
  let size = 0;
  stream.on('data', (chunk) => {
    size += chunk.length;
    if (isPlaylist) chunks.push(chunk);
  });
  stream.on('end', () => {
    const isWhole = size === Number(headers['content-length'] ?? size);
    done(isWhole ? { status, headers, size, body: Buffer.concat(chunks) } : BROKEN);
  });
  stream.on('error', () => done(BROKEN)).on('close', () => done(BROKEN));
}

/** `received` begins with a complete head. Undefined: the body is not complete yet. */
function parseAnswer(received) {
  const start = received.indexOf(HEAD_END) + HEAD_END.length;
  const head = received.latin1Slice(0, start);
  const size = Number(/^content-length: (\d+)/im.exec(head)?.[1]);
  if (received.length < start + size) return undefined;
  const headers = {
    etag: /^etag: (.*)/im.exec(head)?.[1],
    'content-encoding': /^content-encoding: (.*)/im.exec(head)?.[1],
  };
  const status = Number.isNaN(size) ? BROKEN.status : Number(head.split(' ', 2)[1]);
  return { status, headers, size, body: received.subarray(start) };
}

/** HTTP/1.1 with one request at a time. With node:http, 600 viewers would need a whole core. */
class PlainSocket {
  constructor(port, localAddress) {
    const onread = { buffer: scratch, callback: (n) => this.take(scratch.subarray(0, n)) };
    this.socket = net.connect({ host: '127.0.0.1', port, localAddress, onread, noDelay: true });
    this.socket.on('error', () => undefined).on('close', () => this.answer(BROKEN));
    this.host = `127.0.0.1:${port}`;
  }

  isIdle() {
    return this.done === undefined && !this.socket.destroyed;
  }

  request(path, { method = 'GET', headers = {}, body = '' }, done) {
    const all = { ...headers, ...(method !== 'GET' && { 'content-length': body.length }) };
    const line = `${method} ${path} HTTP/1.1\r\nhost: ${this.host}\r\n`;
    this.done = done;
    this.received = Buffer.alloc(0);
    this.socket.write(`${line}${HEADER_LINES}${linesOf(all)}\r\n${body}`);
  }

  take(bytes) {
    this.received = Buffer.concat([this.received, bytes]);
    const answer = this.received.includes(HEAD_END) && parseAnswer(this.received);
    if (answer) this.answer(answer);
  }

  answer(answer) {
    this.done?.(answer);
    this.done = undefined;
  }
}

function connectPlain(port, localAddress) {
  const sockets = [];
  let isClosed = false;
  const request = (path, options, done) => {
    if (isClosed) {
      done(BROKEN);
      return;
    }
    if (!sockets.some((each) => each.isIdle())) sockets.push(new PlainSocket(port, localAddress));
    sockets.find((each) => each.isIdle()).request(path, options, done);
  };
  const close = () => {
    isClosed = true;
    sockets.forEach(({ socket }) => socket.destroy());
  };
  return { request, close };
}

function connectHttp2(origin, port, localAddress) {
  const session = http2.connect(origin, {
    settings: { initialWindowSize: STREAM_WINDOW },
    createConnection: () =>
      tls.connect({
        host: '127.0.0.1',
        port,
        localAddress,
        ALPNProtocols: ['h2'],
        ciphers: 'TLS_AES_128_GCM_SHA256',
        rejectUnauthorized: false,
      }),
  });
  session.on('connect', () => session.setLocalWindowSize(CONNECTION_WINDOW));
  session.on('error', () => undefined); // its requests fail
  const request = (path, { method = 'GET', headers: more, body }, done) => {
    if (session.closed || session.destroyed) {
      done(BROKEN);
      return;
    }
    const stream = session.request({ ':method': method, ':path': path, ...HEADERS, ...more });
    if (method !== 'GET') stream.end(body);
    stream.on('response', (headers) => read(stream, headers[':status'], headers, done));
    stream.on('error', () => done(BROKEN)).on('close', () => done(BROKEN));
  };
  return { request, close: () => session.destroy() };
}

/** HTTPS uses HTTP/2. A request never rejects: a broken one has the status 0. Its options are
 * `method`, `headers`, and a `body` in ASCII. */
export function connect(origin, localAddress) {
  const { protocol, port } = new URL(origin);
  const { request, close } =
    protocol === 'https:'
      ? connectHttp2(origin, Number(port), localAddress)
      : connectPlain(Number(port), localAddress);
  const send = (path, options = {}) => new Promise((done) => request(path, options, done));
  return { get: (path) => send(path), request: send, close };
}
