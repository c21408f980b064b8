// People at the site: each has a browser's cookies, and asks another node every time.
import { SMTPServer } from 'smtp-server';
import { Agent, request } from 'node:https';
import { observe } from '../api/observed.mjs';
import { sleep, until } from './cluster.mjs';

const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });

export class Person {
  constructor(cluster) {
    this.cluster = cluster;
    this.turn = 0;
  }

  /** Sends a request to the next node that runs. Like the page, it tries again while a new leader is elected. */
  async ask(method, path, body, headers = {}) {
    const nodes = this.cluster.nodes.filter((n) => n.process && !n.ended);
    for (let tries = 0; ; tries++) {
      const answer = await this.askOf(
        nodes[this.turn++ % nodes.length],
        method,
        path,
        body,
        headers,
      );
      if (answer.error !== 'unavailable' || tries === 8) return answer;
      await sleep(250);
    }
  }

  askOf(node, method, path, body, headers = {}) {
    return new Promise((done, fail) => {
      const text = body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body);
      const req = request(
        node.https + path,
        {
          agent,
          method,
          headers: {
            origin: node.https,
            ...(this.cookie && { cookie: this.cookie }),
            ...(text && { 'content-length': Buffer.byteLength(text) }),
            ...headers,
          },
        },
        (res) => {
          const parts = [];
          res.on('data', (d) => parts.push(d));
          res.on('end', () => {
            const [cookie] = res.headers['set-cookie'] ?? [];
            if (cookie) [this.cookie] = cookie.split(';');
            const data = Buffer.concat(parts);
            const type = res.headers['content-type'];
            observe({ method, path, status: res.statusCode, type, text: data });
            const isJson = type === 'application/json';
            done({
              status: res.statusCode,
              headers: res.headers,
              data,
              ...(isJson && JSON.parse(data.toString())),
            });
          });
        },
      );
      req.on('error', fail);
      req.setTimeout(60_000, () => req.destroy(new Error(`${method} ${path}: no answer`)));
      req.end(text);
    });
  }

  /** The same, and expects success. */
  async must(method, path, body) {
    const answer = await this.ask(method, path, body);
    if (answer.status >= 300)
      throw new Error(`${method} ${path}: ${answer.status} ${answer.error}: ${answer.message}`);
    return answer;
  }
}

/** A mail server that keeps what it gets. */
export class Mailbox {
  /** `options` are those of SMTPServer, and `host`. */
  static async open(port, { host = '127.0.0.1', ...options } = {}) {
    const box = new Mailbox();
    box.mails = [];
    // Without closeTimeout, close() waits 30 s for the connections that nodes keep.
    box.server = new SMTPServer({
      authOptional: true,
      closeTimeout: 100,
      disabledCommands: ['STARTTLS'],
      ...options,
      onData(stream, session, done) {
        const parts = [];
        stream.on('data', (d) => parts.push(d));
        stream.on('end', () => {
          box.mails.push({
            to: session.envelope.rcptTo.map((r) => r.address),
            text: Buffer.concat(parts).toString(),
          });
          done();
        });
      },
    });
    box.server.on('error', () => {}); // a client has broken off
    await new Promise((ready) => box.server.listen(port, host, ready));
    return box;
  }

  /** The code of the newest link to `address` with this path. */
  async code(address, path) {
    const find = () =>
      this.mails
        .filter((m) => m.to.includes(address))
        .map((m) => m.text.match(new RegExp(`/${path}\\?code=(\\S+)`))?.[1])
        .filter(Boolean)
        .at(-1);
    return until(`a mail to ${address}`, find);
  }

  close() {
    return new Promise((done) => this.server.close(done));
  }
}

/** After all nodes support accounts with passwords. */
export function signUpReady(cluster) {
  const probe = new Person(cluster);
  return until(
    'sign-up',
    async () =>
      (await probe.ask('POST', '/api/signup', { name: 'a_', password: 'none' })).error ===
        'password' &&
      (await Promise.all(cluster.nodes.map((n) => n.json('/api/nodes')))).length > 0 &&
      (await probe.ask('POST', '/api/signup', { name: 'ready', password: 'long enough' }))
        .status !== 503,
  );
}
