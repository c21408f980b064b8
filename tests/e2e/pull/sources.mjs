// A site that may fetch sources at 127.0.0.1, and channels that do.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, until } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { pitch, probe, recording } from '../lib/media.mjs';

const OPTIONS = `accounts.signup = open
limits.request_ms_per_address = 0
media.ladder = none
media.segment_ms = 1000
pull.hosts = 127.0.0.1`;

/** It trusts servers that use its `sourceTls`. */
export async function startSite(nodes, more = '') {
  const prepare = (node) =>
    node.cluster.rewrite(
      node,
      `${OPTIONS}\n${more}\npull.ca = ${join(node.cluster.dir, 'source.pem')}`,
    );
  const cluster = await Cluster.start(OPTIONS, undefined, nodes, { prepare });
  const [cert, key] = ['source.pem', 'source.key'].map((name) => join(cluster.dir, name));
  const request =
    'req -x509 -newkey ed25519 -nodes -subj /CN=c -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...request.split(' '), '-out', cert, '-keyout', key], {
    stdio: 'ignore',
  });
  cluster.sourceTls = { cert: readFileSync(cert), key: readFileSync(key) };
  return cluster;
}

/** The recording decodes without an error or a gap, and has the tone of 440 Hz. */
export async function assertPlays(url, { isMute = false, gapS = 0.35 } = {}) {
  const found = await probe(url);
  const steps = found.video.times.slice(1).map((time, i) => time - found.video.times[i]);
  assert.ok(Math.min(...steps) > 0 && Math.max(...steps) < gapS, `steps: ${steps}`);
  const hz = await pitch(url, 2);
  assert.ok(Math.abs(hz - (isMute ? 0 : 440)) <= 40, `${hz} Hz`);
  return found;
}

let channels = 0;

export class Source {
  static async set(cluster, address) {
    const source = Object.assign(new Source(), await cluster.channel(`camera${++channels}`));
    Object.assign(source, { cluster, node: cluster.nodes[0] });
    if (address) await source.ask('PUT', { address });
    return source;
  }

  ask(method, body, what = 'pull') {
    return this.cluster.admin(method, `/api/channels/${this.name}/${what}`, body, this.node);
  }

  /** Waits for a state or a problem. */
  becomes(what) {
    const check = async () => {
      const { source } = await this.ask('GET');
      assert.ok([source.state, source.problem].includes(what), JSON.stringify(source));
      return source;
    };
    return until(`${this.name} is ${what}`, check, 60_000, 300);
  }

  async fails(problem, detail = /^/) {
    assert.match((await this.becomes(problem)).detail ?? '', detail);
    await this.ask('DELETE');
  }

  async broadcasts() {
    return (await this.ask('GET', undefined, 'broadcasts')).broadcasts;
  }

  playlist() {
    return mediaPlaylist(this.node, `/hls/${this.name}/source.m3u8`);
  }

  /** Waits until its broadcast is so much longer. */
  async grows(seconds) {
    const lengthMs = async () => (await this.broadcasts())[0]?.duration_ms ?? 0;
    const wanted = (await lengthMs()) + seconds * 1000;
    await until(
      `${this.name} grows`,
      async () => (await lengthMs()) >= wanted,
      60_000 + seconds * 1000,
      500,
    );
  }

  /** Waits for the end, and returns the URL. */
  async recording() {
    return this.node.http + (await recording(this.node, this.name)).of('source');
  }

  /** Records a few more seconds, removes the source, and checks all of the recording. */
  async plays(options) {
    await this.becomes('live');
    await this.grows(4);
    await this.ask('DELETE');
    return assertPlays(await this.recording(), options);
  }
}
