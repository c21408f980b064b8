// A real channel with one user of each kind, and the comparison with its model.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { until } from '../../lib/cluster.mjs';
import { account } from '../../lib/room.mjs';
import { CONVERSION_MS, PIECE, TUS } from '../../uploads/upload.mjs';
import { BLANK, fileWith, stampsIn } from './inputs.mjs';
import { Model, PASSWORDS, USERS, VIEWERS } from './model.mjs';

const agent = new Agent({ keepAlive: true });
const SEGMENT = /(#EXT-X-GAP\n)?#EXTINF:([\d.]+),\n(.+)/g;
const nameOf = ({ broadcast, stamp }) => `${stamp} in ${broadcast}`;
let guesses = 0;

export class Channel {
  model = new Model();
  tokens = {};
  /** By path, all that the operator has ever seen: { broadcast, fromMs, toMs, stamps }. */
  segments = new Map();
  comparisons = 0;

  static async create(cluster, name) {
    const channel = Object.assign(new this(), { cluster, name, node: cluster.nodes[0] });
    for (const user of USERS) {
      channel.tokens[user] = (await account(cluster, channel.nameOf(user))).token;
    }
    await cluster.create('/api/admin/channels', { name, owner: channel.nameOf('founder') });
    const subscription = { user: channel.nameOf('subscriber'), channel: name, key: name, tier: 1 };
    await cluster.admin('POST', '/api/admin/subs', subscription);
    for (const role of ['vip', 'moderator', 'editor']) {
      await channel.must('PUT', `/roles/${channel.nameOf(role)}`, { role });
    }
    channel.group = (await channel.must('POST', '/api/me/groups', { name: 'Class' })).id;
    await channel.storeGroup();
    await channel.renewKey();
    return channel;
  }

  nameOf(user) {
    return `${this.name}_${user}`;
  }

  get ownerToken() {
    return this.tokens[this.model.owner];
  }

  // --- Requests ---

  headersOf(viewer) {
    if (viewer === 'operator') return { 'x-weir-secret': this.cluster.secret };
    return viewer in this.tokens ? { authorization: `Bearer ${this.tokens[viewer]}` } : {};
  }

  /** A path is below the channel's, unless it is of the API, video, a page or the sitemap. */
  ask(viewer, method, path, body, options = {}) {
    const prefix = /^\/((api|hls|\w+\/vod)\/|sitemap\.xml)/.test(path)
      ? ''
      : `/api/channels/${this.name}`;
    const content = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body) ?? '');
    const headers = { ...this.headersOf(viewer), ...options.headers };
    headers['content-length'] = content.length;
    return until(`${method} ${path}`, async () => {
      const sent = request(this.node.inner + prefix + path, { agent, ...options, method, headers });
      const [response] = await once(sent.end(content), 'response');
      const bytes = Buffer.concat(await response.toArray());
      assert.ok(![429, 503].includes(response.statusCode), String(bytes));
      const isJson = bytes.length > 0 && response.headers['content-type'] === 'application/json';
      return { ...(isJson && JSON.parse(bytes)), status: response.statusCode, bytes };
    });
  }

  async must(method, path, ...more) {
    const response = await this.ask(this.model.owner, method, path, ...more);
    assert.ok(response.status < 300, `${method} ${path}: ${response.bytes}`);
    return response;
  }

  async renewKey() {
    this.key = (await this.must('POST', '/key', {})).stream_key;
  }

  storeGroup() {
    const members = ['founder', ...this.model.group].map((user) => this.nameOf(user));
    return this.must(
      'PUT',
      `/api/me/groups/${this.group}/members`,
      Buffer.from(members.join('\n')),
    );
  }

  putAudience(path, { guests = [], hasGroup, ...choice }, more) {
    const names = guests.map((user) => this.nameOf(user));
    const body = { ...choice, guests: names, groups: hasGroup ? [this.group] : [], ...more };
    return this.must('PUT', `/audience${path}`, body);
  }

  /** Resolves with the id of the draft. */
  async upload(stamp) {
    const file = fileWith(stamp);
    const headers = { ...TUS, 'upload-length': file.length };
    const { upload } = await this.must('POST', '/uploads', undefined, { headers });
    const path = `/uploads/${upload}`;
    await this.must('PATCH', path, file, { headers: { ...PIECE, 'upload-offset': 0 } });
    const hasEnded = async () => /done|refused/.test((await this.must('GET', path)).state);
    await until('the conversion', hasEnded, CONVERSION_MS);
    return upload;
  }

  // --- What is stored ---

  async broadcasts(viewer = this.model.owner) {
    return (await this.ask(viewer, 'GET', '/broadcasts?personal=1')).broadcasts ?? [];
  }

  playlistOf(broadcast) {
    return `/hls/${this.name}/vod/${broadcast}/source.m3u8`;
  }

  /** The segments of a broadcast, or of a clip of it. */
  async read(broadcast, playlist = this.playlistOf(broadcast)) {
    const text = String((await this.ask('operator', 'GET', playlist)).bytes);
    const found = [];
    let toMs = 0;
    for (const [, isGap, seconds, uri] of text.matchAll(SEGMENT)) {
      const path = new URL(uri, `http://node${playlist}`).pathname;
      const fromMs = toMs;
      toMs += Math.round(seconds * 1000);
      if (isGap) continue;
      if (!this.segments.has(path)) {
        const { status, bytes } = await this.ask('operator', 'GET', path);
        assert.equal(status, 200, path);
        this.segments.set(path, { broadcast, fromMs, toMs, stamps: stampsIn(bytes) });
      }
      found.push(this.segments.get(path));
    }
    return found;
  }

  /** Waits until the running broadcast's segments pass a test. Resolves with its id. */
  untilLive(what, isReached) {
    const check = async () => {
      const live = (await this.broadcasts()).find((one) => one.live);
      return live && isReached(await this.read(live.broadcast)) && live.broadcast;
    };
    return until(what, check, 240_000, 300);
  }

  untilOffline() {
    const check = async () => (await this.broadcasts()).every((one) => !one.live);
    return until('the end of the stream', check, 60_000, 300);
  }

  // --- The comparison ---

  /** The start of a viewer's media paths. Guesses of a password are limited for each address. */
  async mediaPrefix(viewer, broadcast) {
    if (!PASSWORDS.includes(viewer)) return '/hls/';
    const options = { localAddress: `127.0.1.${1 + (guesses++ % 250)}`, agent: false };
    const body = { password: viewer, broadcast };
    const { ticket } = await this.ask(viewer, 'POST', '/ticket', body, options);
    return ticket ? `/hls/~${ticket}/` : '/hls/';
  }

  /** The viewer tries each URL that has ever had a take, also if no playlist names it now. */
  async fetchedBy(viewer) {
    const [takes, playlists, prefixes] = [new Set(), [], new Map()];
    for (const [path, { broadcast, stamps }] of this.segments) {
      if (stamps.every((stamp) => stamp === BLANK)) continue;
      const get = (url) => this.ask(viewer, 'GET', url.replace('/hls/', prefixes.get(broadcast)));
      if (!prefixes.has(broadcast)) {
        prefixes.set(broadcast, await this.mediaPrefix(viewer, broadcast));
        if ((await get(this.playlistOf(broadcast))).status === 200) playlists.push(broadcast);
      }
      for (const stamp of stampsIn((await get(path)).bytes)) {
        if (stamp !== BLANK) takes.add(nameOf({ broadcast, stamp }));
      }
    }
    return { takes: [...takes].sort(), playlists };
  }

  async compareFor(viewer) {
    const { model } = this;
    const { takes, playlists } = await this.fetchedBy(viewer);
    const listed = (await this.broadcasts(viewer)).map((one) => one.broadcast);
    assert.deepEqual({ [viewer]: takes }, { [viewer]: model.visibleTo(viewer).map(nameOf).sort() });
    for (const take of model.takes.filter((one) => model.exists(one))) {
      const mayOpen = (who) => take.state === 'kept' && model.mayWatch(who, take);
      const mayList = mayOpen(PASSWORDS.includes(viewer) ? 'visitor' : viewer);
      const about = `${nameOf(take)} for ${viewer}`;
      assert.equal(playlists.includes(take.broadcast), mayOpen(viewer), `the playlist of ${about}`);
      assert.equal(listed.includes(take.broadcast), mayList, `the list with ${about}`);
    }
    this.comparisons += model.takes.length;
  }

  /** Search engines learn nothing of a video that a visitor may not watch. */
  async compareForCrawler() {
    const { model } = this;
    const get = (path) => this.ask('visitor', 'GET', path);
    const sitemap = String((await get('/sitemap.xml?videos=1')).bytes);
    for (const take of model.takes.filter((one) => model.exists(one))) {
      if (model.mayWatch('visitor', take)) continue;
      const page = String((await get(`/${this.name}/vod/${take.broadcast}`)).bytes);
      const poster = await get(`/hls/${this.name}/${take.broadcast}/poster.jpg`);
      assert.ok(!sitemap.includes(take.broadcast), `the sitemap has ${nameOf(take)}`);
      assert.ok(!page.includes('VideoObject'), `the page describes ${nameOf(take)}`);
      assert.notEqual(poster.status, 200, `the poster of ${nameOf(take)}`);
    }
  }

  async compare() {
    await this.compareForCrawler();
    for (const viewer of VIEWERS) await this.compareFor(viewer);
  }
}
