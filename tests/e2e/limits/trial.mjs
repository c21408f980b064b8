// Sends the probes of one route, and judges the answers.
import { until } from '../lib/cluster.mjs';
import { probesOf } from './probes.mjs';
import { Scene } from './scene.mjs';
import { findCut } from './texts.mjs';
import {
  isWebSocket,
  lookUp,
  needsOwnScene,
  needsSecret,
  REFUSALS,
  validRequest,
} from './valid.mjs';
import { targetOf } from './wire.mjs';

const TOO_LONG = [413, 414, 431];
/** Answers of 5xx that are intended, by "METHOD PATH PROBE". */
const SERVER_ERRORS = [
  [/oembed .*format/, 501], // as oEmbed specifies
  [/recorded crc/, 500], // the caller's checksum says that the stored file is damaged
  [/\.ws header x-weir-ticket/, 503], // a relay that this node does not know yet tries another
];
/** Each request hashes a password or starts a process, and a wrong password is delayed. */
const SLOW =
  /\/(api\/export|login|signup|reset|confirm|me|password|email|oidc|factor|recovery|payout)$/;
const SAMPLE = process.env.WEIR_ALL_PROBES ? 1 : 13;

const isSuccess = (status) => status >= 101 && status < 400;
const isRefusal = (status) => status >= 400 && status < 500;

export class Trial {
  findings = [];
  delayed = [];
  nSent = 0;
  isUsed = false; // a request may have deleted or used up a thing of the scene

  /** Trials with consecutive numbers send the same probe in different ways. */
  constructor(route, sharedScene, number) {
    Object.assign(this, { route, number, site: sharedScene.site });
    this.scene = needsOwnScene(route) ? new Scene(this.site) : sharedScene;
    this.refusal = lookUp(REFUSALS, route.name);
    this.isSlow =
      (route.method !== 'GET' && SLOW.test(route.path)) ||
      ['picture', 'sound'].includes(route.file);
  }

  /** Resolves before the answers in `delayed` have come. */
  async run() {
    if (this.route.method === 'GET') await this.awaitSuccess();
    const probes = [{ name: 'valid', expected: 'accepted', change() {} }, ...probesOf(this.route)];
    for (const [i, probe] of probes.entries()) {
      const isSampled = probe.isExtra || (this.isSlow && probe.isOptional);
      if (isSampled && (this.number + i) % SAMPLE > 0) continue;
      const ways = this.site.ways.filter((way) => this.canUse(way, probe));
      const way = ways[(this.number + i) % ways.length];
      const answer = await this.attempt(probe, way);
      // Every probe must also reach the handler.
      const isStopped = way.isRelay && TOO_LONG.includes(answer?.status);
      if ((way.redirects || isStopped) && !TOO_LONG.includes(probe.expected)) {
        await this.attempt(probe, ways[0]);
      }
    }
    if (needsOwnScene(this.route)) await this.scene.stream?.stop();
  }

  /** Pictures, exports and playlists appear in the background. */
  async awaitSuccess() {
    const way = this.site.ways.find((one) => this.canUse(one, {}));
    const request = await validRequest(this.route, this.scene, way);
    await until(
      'a valid request',
      async () => {
        const { status, text } = await way.send(request);
        if (!this.isAccepted(status)) throw new Error(`${status} ${text}`);
        return true;
      },
      20_000,
    );
  }

  canUse(way, probe) {
    const needsHttp1 = probe.needsHttp1 || isWebSocket(this.route);
    if (way.isHttp2 && needsHttp1) return false;
    // This route's handler checks the body's size, and a redirect comes before it.
    const isHandlersLimit = this.route.path === '/api/playback' && probe.expected === 413;
    if (way.redirects && isHandlersLimit) return false;
    // Such a refusal ends a connection of HTTP/1.1, and new ones take most of the time.
    const prefersHttp2 = TOO_LONG.includes(probe.expected) && this.number % 11 > 0;
    if (!way.isHttp2 && !needsHttp1 && prefersHttp2) return false;
    if (way.name === 'HTTP/1.1' && prefersHttp2) return false;
    // A relay drops wrong secrets. The change would then run beside the next probes.
    if (way.isRelay && probe.isDelayed && needsOwnScene(this.route)) return false;
    if (/relay\/(steer|name)$/.test(this.route.path)) return way.isRelay;
    const isOfNodes = this.route.right === 'relay' || this.route.path.endsWith('weir-join');
    return !way.isRelay || !(isOfNodes || needsSecret(this.route));
  }

  isAccepted(status) {
    return isSuccess(status) || status === this.refusal;
  }

  async prepare(probe, way) {
    if (this.site.node.ended) throw new Error('the node has ended');
    const request = await validRequest(this.route, this.scene, way);
    probe.change(request, way, this.scene);
    this.nSent++;
    return request;
  }

  async attempt(probe, way) {
    const request = await this.prepare(probe, way);
    if (probe.isDelayed) {
      this.delayed.push(
        way.send(request).then((answer) => this.judge(probe, way, request, answer)),
      );
      return undefined;
    }
    const answer = await way.send(request);
    if (this.mayBeUsedUp(probe, answer)) {
      // A new recording or log-in for each header would take minutes.
      if (this.scene.isCostly && !probe.isStated) return answer;
      this.renew();
      return this.attempt(probe, way);
    }
    this.judge(probe, way, request, answer);
    if (needsOwnScene(this.route) && answer.status !== 308 && isSuccess(answer.status)) {
      this.isUsed = true;
      if (!probe.fillsHead) await this.readBack(probe, request);
    }
    return answer;
  }

  mayBeUsedUp({ expected }, { status }) {
    if (!this.isUsed || status === this.refusal) return false;
    if (expected === 'accepted') return isRefusal(status) && !TOO_LONG.includes(status);
    return !Number.isInteger(expected) && [401, 404, 409, 429].includes(status);
  }

  renew() {
    this.delayed.push(this.scene.stream?.stop());
    this.scene = new Scene(this.site);
    this.isUsed = false;
  }

  /** Most things that were stored show at the same path. */
  async readBack(probe, { path, parts, headers }) {
    const [way] = this.site.ways;
    const request = { method: 'GET', path, parts, headers: { ...headers }, query: { limit: 5 } };
    delete request.headers['transfer-encoding'];
    const reading = { name: `GET after ${probe.name}`, expected: 'handled' };
    this.judge(reading, way, request, await way.send(request));
  }

  isExpected({ name, expected, fillsHead }, way, status) {
    if (TOO_LONG.includes(expected)) return status === expected;
    if (status === lookUp(SERVER_ERRORS, `${this.route.name} ${name}`)) return true;
    // A relay adds headers, and it and a redirect escape the path. The result must fit too.
    if (fillsHead && way.isRelay && status === 431) return true;
    if (fillsHead && (way.isRelay || way.redirects) && status === 414) return true;
    if (way.redirects && status === 308) return true;
    if (expected === 'accepted') return this.isAccepted(status);
    if (expected === 'refused') return isRefusal(status);
    if (expected !== 'handled') return status === expected;
    return this.isAccepted(status) || (isRefusal(status) && !TOO_LONG.includes(status));
  }

  judge(probe, way, request, { status, headers, text }) {
    const report = (what) =>
      this.findings.push(`${this.route.name}: ${probe.name}, ${way.name}: ${what}`);
    if (!this.isExpected(probe, way, status)) {
      report(`expected ${probe.expected}, got ${status} ${text.slice(0, 150)}`);
    }
    const cut = isSuccess(status) && findCut(`${Object.values(headers)} ${text}`);
    if (cut) report(`a text comes back cut: ${cut}`);
    if (way.redirects && status === 308) {
      const [got, sent] = [headers.location, targetOf(request)].map(decodeURIComponent);
      if (!got.endsWith(sent)) report('the redirect has another target');
    }
  }
}
