// A service for web push, and the browsers that it delivers to.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  createDecipheriv,
  createECDH,
  createHmac,
  createPublicKey,
  randomBytes,
  verify,
} from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';

const hmac = (key, ...parts) =>
  createHmac('sha256', key)
    .update(Buffer.concat(parts.map((p) => Buffer.from(p))))
    .digest();

/** A browser's subscription. It reads messages as RFC 8291 defines them. */
class Browser {
  constructor(origin) {
    this.ecdh = createECDH('prime256v1');
    this.point = this.ecdh.generateKeys();
    this.auth = randomBytes(16);
    this.path = `/${randomBytes(12).toString('hex')}`;
    this.subscription = {
      endpoint: origin + this.path,
      p256dh: this.point.toString('base64url'),
      auth: this.auth.toString('base64url'),
    };
    this.messages = [];
    this.requests = 0;
    this.answer = () => 201;
  }

  read(body) {
    const salt = body.subarray(0, 16);
    const peer = body.subarray(21, 21 + body[20]);
    const secret = hmac(
      hmac(this.auth, this.ecdh.computeSecret(peer)),
      'WebPush: info\0',
      this.point,
      peer,
      '\x01',
    );
    const key = hmac(salt, secret);
    const decipher = createDecipheriv(
      'aes-128-gcm',
      hmac(key, 'Content-Encoding: aes128gcm\0\x01').subarray(0, 16),
      hmac(key, 'Content-Encoding: nonce\0\x01').subarray(0, 12),
    );
    decipher.setAuthTag(body.subarray(-16));
    const text = Buffer.concat([
      decipher.update(body.subarray(21 + body[20], -16)),
      decipher.final(),
    ]);
    assert.equal(text.at(-1), 2);
    return JSON.parse(text.subarray(0, -1).toString());
  }
}

/** A push service on this machine. */
export class PushService {
  /** Its certificate goes into `folder`. */
  static async open(port, folder) {
    const [key, cert] = ['key.pem', 'cert.pem'].map((name) => join(folder, name));
    execFileSync(
      'openssl',
      [
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-nodes',
        '-days',
        '2',
        '-subj',
        '/CN=push',
        '-addext',
        'subjectAltName=IP:127.0.0.1',
        '-keyout',
        key,
        '-out',
        cert,
      ],
      { stdio: 'ignore' },
    );
    const s = Object.assign(new PushService(), {
      origin: `https://127.0.0.1:${port}`,
      browsers: new Map(),
      faults: [],
      ca: cert,
    });
    s.server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (req, res) => {
      const parts = [];
      req.on('data', (d) => parts.push(d));
      req.on('end', () => {
        try {
          s.take(req, Buffer.concat(parts), res);
        } catch (e) {
          s.faults.push(e.message);
          res.writeHead(400).end();
        }
      });
    });
    await new Promise((ready) => s.server.listen(port, '127.0.0.1', ready));
    return s;
  }

  browser() {
    const b = new Browser(this.origin);
    this.browsers.set(b.path, b);
    return b;
  }

  take(req, body, res) {
    const browser = this.browsers.get(req.url);
    this.identify(req.headers.authorization);
    assert.deepEqual(
      [req.method, req.headers['content-encoding'], req.headers.urgency],
      ['POST', 'aes128gcm', 'high'],
    );
    assert.match(req.headers.ttl, /^\d+$/);
    assert.match(req.headers.topic, /^[\w-]{1,32}$/);
    const message = browser.read(body);
    const [status, headers] = [browser.answer(browser.requests++)].flat();
    if (status === undefined) return; // no answer
    if (status === 201) browser.messages.push(message);
    res.writeHead(status, headers).end();
  }

  /** RFC 8292: the token names this service, and the cluster's key has signed it. */
  identify(authorization) {
    const [, token, k] = authorization.match(/^vapid t=(\S+), k=(\S+)$/);
    const [head, claims, signature] = token.split('.');
    const point = Buffer.from(k, 'base64url');
    const key = createPublicKey({
      format: 'jwk',
      key: {
        kty: 'EC',
        crv: 'P-256',
        x: point.subarray(1, 33).toString('base64url'),
        y: point.subarray(33).toString('base64url'),
      },
    });
    assert.ok(
      verify(
        'sha256',
        Buffer.from(`${head}.${claims}`),
        { key, dsaEncoding: 'ieee-p1363' },
        Buffer.from(signature, 'base64url'),
      ),
    );
    const { aud, exp, sub } = JSON.parse(Buffer.from(claims, 'base64url'));
    assert.deepEqual([aud, sub, k], [this.origin, 'mailto:weir@example.org', this.key]);
    assert.ok(exp * 1000 > Date.now() && exp * 1000 < Date.now() + 86_400_000);
  }

  close() {
    this.server.closeAllConnections();
    return new Promise((done) => this.server.close(done));
  }
}
