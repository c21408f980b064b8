// A certificate authority (RFC 8555) with the habits that Pebble lacks. It checks no signatures.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

const DAY_MS = 86_400_000;
const SETTINGS = `[ca]
default_ca = own
[own]
database = index
unique_subject = no
new_certs_dir = .
rand_serial = yes
serial = serial
certificate = ca.pem
private_key = ca.key
default_md = sha256
copy_extensions = copy
policy = names
[names]
commonName = optional
`;

const dateIn = (days) =>
  new Date(Date.now() + days * DAY_MS).toISOString().replace(/[-:T]|\.\d+/g, '');

export const problem = (status, type, detail) => [
  status,
  { type: `urn:ietf:params:acme:error:${type}`, detail },
];

export class Authority {
  issued = 0;
  /** The first and the last day of new certificates, from now. */
  validity = [0, 90];
  /** For a route, answers that it gives before its usual ones. */
  faults = {};

  /** All names lead to `node`. */
  static async start(node, name) {
    const authority = Object.assign(new Authority(), { node, dir: join(node.cluster.dir, name) });
    mkdirSync(authority.dir);
    writeFileSync(join(authority.dir, 'index'), '');
    writeFileSync(join(authority.dir, 'settings'), SETTINGS);
    authority.#openssl(
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} ` +
        '-keyout ca.key -out ca.pem',
    );
    const server = createServer((request, response) => authority.#serve(request, response));
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    authority.url = `http://127.0.0.1:${server.address().port}`;
    authority.options = ['--acme', `${authority.url}/directory`];
    return authority;
  }

  #openssl(words, input) {
    return execFileSync('openssl', words.split(' '), { cwd: this.dir, input, stdio: 'pipe' });
  }

  async #serve(request, response) {
    const route = request.url.slice(1);
    const { payload } = JSON.parse((await text(request)) || '{}');
    const decoded = payload && JSON.parse(Buffer.from(payload, 'base64url'));
    const [status, body, headers] = this.faults[route]?.shift() ?? (await this[route](decoded));
    response.writeHead(status, { 'replay-nonce': randomUUID(), ...headers });
    response.end(Buffer.isBuffer(body) ? body : JSON.stringify(body));
  }

  directory() {
    const routes = ['newNonce', 'newAccount', 'newOrder'];
    return [200, Object.fromEntries(routes.map((route) => [route, `${this.url}/${route}`]))];
  }

  newNonce() {
    return [204];
  }

  newAccount() {
    return [201, { status: 'valid' }, { location: `${this.url}/account` }];
  }

  newOrder() {
    this.token = `-${randomUUID()}`;
    this.status = 'pending';
    return [201, this.order()[1], { location: `${this.url}/order` }];
  }

  order() {
    const { status, url } = this;
    return [
      200,
      {
        status,
        authorizations: [`${url}/authorization`],
        finalize: `${url}/finalize`,
        certificate: `${url}/chain`,
      },
    ];
  }

  authorization() {
    const status = this.status === 'ready' ? 'valid' : this.status;
    const challenges = [
      { type: 'dns-persist-01', status, url: `${this.url}/other` },
      { type: 'http-01', status, url: `${this.url}/challenge`, token: this.token },
    ];
    return [200, { status, challenges }];
  }

  async challenge() {
    const answer = await fetch(`${this.node.inner}/.well-known/acme-challenge/${this.token}`);
    this.status = (await answer.text()).startsWith(`${this.token}.`) ? 'ready' : 'invalid';
    return [200, { status: 'processing' }];
  }

  finalize({ csr }) {
    const [first, last] = this.validity.map(dateIn);
    this.#openssl('req -inform DER -out request', Buffer.from(csr, 'base64url'));
    this.pem = this.#openssl(
      `ca -batch -notext -config settings -in request -startdate ${first} -enddate ${last}`,
    );
    this.issued++;
    this.status = 'valid';
    return [200, { status: 'processing' }];
  }

  chain() {
    return [200, this.pem];
  }
}
