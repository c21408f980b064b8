// A viewer's HTTP connection, with the headers, the cipher and the windows of Chromium.
import { Agent, get } from 'node:http';
import http2 from 'node:http2';
import tls from 'node:tls';

const STREAM_WINDOW = 6 << 20;
const CONNECTION_WINDOW = 15 << 20;
const HEADERS = {
  'user-agent':
    'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36',
  accept: '*/*',
  'accept-encoding': 'gzip, deflate, br',
  'accept-language': 'en-US,en;q=0.9',
};
const BROKEN = { status: 0 };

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

function connectPlain(port, localAddress) {
  const agent = new Agent({ keepAlive: true, localAddress });
  const request = (path, done) => {
    get({ host: '127.0.0.1', port, path, agent, headers: HEADERS }, (answer) =>
      read(answer, answer.statusCode, answer.headers, done),
    ).on('error', () => done(BROKEN));
  };
  return { request, close: () => agent.destroy() };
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
  const request = (path, done) => {
    if (session.closed || session.destroyed) {
      done(BROKEN);
      return;
    }
    const stream = session.request({ ':path': path, ...HEADERS });
    stream.on('response', (headers) => read(stream, headers[':status'], headers, done));
    stream.on('error', () => done(BROKEN)).on('close', () => done(BROKEN));
  };
  return { request, close: () => session.destroy() };
}

/** HTTPS uses HTTP/2. `get` never rejects: a broken request has the status 0. */
export function connect(origin, localAddress) {
  const { protocol, port } = new URL(origin);
  const { request, close } =
    protocol === 'https:'
      ? connectHttp2(origin, Number(port), localAddress)
      : connectPlain(Number(port), localAddress);
  return { get: (path) => new Promise((done) => request(path, done)), close };
}
