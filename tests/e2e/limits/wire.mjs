// The ways to a node. They add no header, so the size of a request's head is known exactly.
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { connect } from 'node:net';
import { gunzipSync } from 'node:zlib';

const TIMEOUT_MS = 60_000;
/** Less than a node's limit, so that no request meets a connection that the node is closing. */
const IDLE_MS = 30_000;

/** A request is { method, path, parts, query, headers, body }. `parts` are already escaped. */
export function targetOf({ path, parts = {}, query = {} }) {
  const pairs = Object.entries(query).map(([name, v]) => `${name}=${encodeURIComponent(v)}`);
  const filled = path.replace(/[A-Z]+/g, (word) => parts[word] ?? word);
  return pairs.length > 0 ? `${filled}?${pairs.join('&')}` : filled;
}

export function bodyOf({ body }) {
  return Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body) ?? '');
}

export const lineBytes = (request) => `${request.method} ${targetOf(request)} HTTP/1.1\r\n`.length;

function collect(stream, status, headers, done) {
  const pieces = [];
  stream.on('data', (piece) => pieces.push(piece));
  stream.on('end', () => {
    const body = Buffer.concat(pieces);
    const text = String(headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body);
    done({ status, headers, text });
  });
}

export class Way {
  /** Options: `isHttp2`, `isRelay`, `redirects`, `localAddress`, and a proxy's `headers`. */
  constructor(name, url, options = {}) {
    Object.assign(this, { name, url: new URL(url), ...options });
    this.client = url.startsWith('https') ? https : http;
    this.agent = new this.client.Agent({
      keepAlive: true,
      timeout: IDLE_MS,
      rejectUnauthorized: false,
    });
  }

  fieldsOf(request) {
    const fields = { host: this.url.host, ...this.headers };
    if (!this.isHttp2) fields.connection = 'keep-alive';
    if (request.method !== 'GET') fields['content-length'] = String(bodyOf(request).length);
    Object.assign(fields, request.headers);
    if (fields['transfer-encoding'] !== undefined) delete fields['content-length'];
    return fields;
  }

  /** As HTTP/1.1 sends them, with the empty line. */
  fieldBytes(request) {
    const fields = Object.entries(this.fieldsOf(request));
    return fields.reduce((sum, [name, value]) => sum + name.length + value.length + 4, 2);
  }

  /** Resolves with { status, headers, text }. The status 0 stands for a broken connection. */
  send(request) {
    return new Promise((done) => {
      const stream = this.isHttp2 ? this.open2(request, done) : this.open1(request, done);
      stream.on('error', (error) => done({ status: 0, headers: {}, text: error.message }));
      stream.setTimeout(TIMEOUT_MS, () => stream.destroy(new Error('no answer')));
      stream.end(request.method === 'GET' ? undefined : bodyOf(request));
    });
  }

  open1(request, done) {
    // Beside a URL, Node 18's https ignores the path.
    const stream = this.client.request({
      hostname: this.url.hostname,
      port: this.url.port,
      method: request.method,
      path: targetOf(request),
      headers: this.fieldsOf(request),
      agent: this.agent,
      localAddress: this.localAddress,
      servername: '',
      maxHeaderSize: 1 << 17,
    });
    stream.on('response', (answer) => collect(answer, answer.statusCode, answer.headers, done));
    return stream.on('upgrade', ({ headers }, socket) => {
      socket.destroy();
      done({ status: 101, headers, text: '' });
    });
  }

  open2(request, done) {
    if (!this.session || this.session.closed || this.session.destroyed) {
      const options = { rejectUnauthorized: false, maxSessionMemory: 1000 };
      const at = { host: this.url.hostname, port: this.url.port, localAddress: this.localAddress };
      if (this.client === http) options.createConnection = () => connect(at);
      this.session = http2.connect(this.url, options).on('error', () => {}); // its streams fail
    }
    const { host, ...fields } = this.fieldsOf(request);
    const pseudo = { ':method': request.method, ':path': targetOf(request), ':authority': host };
    const endStream = request.method === 'GET';
    const stream = this.session.request({ ...pseudo, ...fields }, { endStream });
    return stream.on('response', (headers) => collect(stream, headers[':status'], headers, done));
  }

  close() {
    this.agent.destroy();
    this.session?.destroy();
  }
}
