// A node with all features, a relay, and local stand-ins for every service that they call.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Mailbox } from '../lib/people.mjs';
import { openProvider } from '../lib/provider.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { REGION_HEADER } from './table.mjs';
import { Way } from './wire.mjs';

const PROXY = '127.0.0.2';
export const SIGNING = 'whsec_ofthetests';

const ffmpeg = (words) => execFileSync('ffmpeg', `-v error -f lavfi ${words} -`.split(' '));

export class Site {
  ways = [];
  streams = [];

  /** `provider` is that of payments. */
  async start(provider) {
    this.dir = mkdtempSync(join(tmpdir(), 'weir-limits-'));
    this.picture = ffmpeg('-i testsrc2=size=64x64 -frames 1 -c png -f image2pipe');
    this.sound = ffmpeg('-i sine -t 0.2 -f wav');
    this.video = ffmpeg('-i testsrc2=size=64x64:rate=5 -t 8 -g 10 -c libx264 -bf 0 -f flv');
    const config = [
      SMALL,
      UNCHECKED,
      'accounts.signup = open',
      'media.ladder = none',
      'media.grace_ms = 3000',
      'https.redirect = yes',
      `http.trusted_proxies = ${PROXY}`,
      `relay.region_header = ${REGION_HEADER}`,
      'relay.steering = no',
      'payments.prices = usd 499 999 2499',
      `payments.provider = ${provider}`,
      ...(await this.startServices()),
    ];
    const reason = 'nginx has limits of its own, and /internal/ is a part of the table';
    const options = { https: true, whip: true, plain: reason, direct: reason };
    this.cluster = await Cluster.start(config.join('\n'), undefined, 1, options);
    [this.node] = this.cluster.nodes;
    const relayConfig = 'limits.request_ms_per_address = 0';
    this.relay = await Relay.start(this.cluster, { trusted: true, config: relayConfig });
    await until('readiness for viewers', () => this.node.get('/readyz/viewers'));
    this.openWays();
  }

  /** Returns their lines of the configuration. */
  async startServices() {
    const [mail, oidc, receiver] = await freePorts(3);
    this.mailbox = await Mailbox.open(mail, { disableReverseLookup: true });
    this.receiver = `127.0.0.1:${receiver}`;
    const client = { client_id: 'weir', client_secret: 'secret' };
    this.oidc = await openProvider(oidc, { ...client, redirect_uris: [`http://${this.receiver}`] });
    this.server = createServer((request, answer) => answer.end('{"data":[]}'));
    await once(this.server.listen(receiver, '127.0.0.1'), 'listening');
    writeFileSync(join(this.dir, 'key'), 'sk_test_ofthetests');
    writeFileSync(join(this.dir, 'signing'), SIGNING);
    return [
      `mail.server = smtp://127.0.0.1:${mail}`,
      'mail.from = weir@example.org',
      `oidc.issuer = ${this.oidc.issuer}`,
      'oidc.client = weir',
      `payments.url = http://${this.receiver}`,
      ...['key', 'signing'].map((name) => `payments.${name} = ${join(this.dir, name)}`),
      ...['push', 'webhooks', 'restream', 'pull'].map((name) => `${name}.hosts = ${this.receiver}`),
    ];
  }

  openWays() {
    const { node, relay } = this;
    const headers = { 'x-forwarded-proto': 'https', 'x-forwarded-for': '127.0.0.3' };
    this.ways = [
      new Way('proxy', node.inner, { localAddress: PROXY, headers }),
      new Way('HTTP/2', node.innerHttps, { isHttp2: true }),
      new Way('relay', relay.inner, { isRelay: true }),
      new Way('HTTP/1.1', node.innerHttps),
      new Way('relay with HTTP/2', relay.inner, { isRelay: true, isHttp2: true }),
      new Way('redirect', node.inner, { redirects: true }),
    ];
  }

  /** A request of the set-up; by default with the cluster's secret. Returns its JSON. */
  async must(method, path, body, headers = { 'x-weir-secret': this.cluster.secret }) {
    const answer = await this.ways[0].send({ method, path, body, headers });
    assert.ok(answer.status >= 200 && answer.status < 400, `${method} ${path}: ${answer.text}`);
    return { headers: answer.headers, ...JSON.parse(answer.text || '{}') };
  }

  async stop() {
    for (const way of this.ways) way.close();
    for (const stream of this.streams) await stream.stop();
    await this.cluster?.stop();
    await this.mailbox?.close();
    await this.oidc?.close();
    this.server?.close();
    rmSync(this.dir, { recursive: true });
  }
}
