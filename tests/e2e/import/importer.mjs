// Drives the import's page, and compares what has arrived with the export.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { CONVERSION_MS, padded } from '../uploads/upload.mjs';
import { media, sampleVideos, sourceOf } from './exports.mjs';

const UNAVAILABLE = { status: 503, json: { error: 'unavailable', message: 'held by the test' } };

export const importPath = (channel) => `/-/go-live/${channel}/import`;

/** Takeout and yt-dlp know no `internal`. Without an audience, a video stays a draft. */
export function audienceOf(kind, { privacy }) {
  if (kind === 'peertube' && privacy === 'internal') return 'users';
  return ['public', 'unlisted'].includes(privacy) ? privacy : undefined;
}

/** Each file has a length of its own, so that swapped ones are found. */
export function distinctVideos(count) {
  const film = media('mp4', '-i testsrc=s=160x90:r=5 -t 2 -g 5 -pix_fmt yuv420p');
  return sampleVideos(count).map((video, i) => ({ ...video, bytes: padded(film, 20_000 + i) }));
}

export class Importer {
  /** The offset of each request with video bytes. */
  offsets = [];
  /** The text of all requests, without files. */
  sent = '';

  constructor(page, limitMs = CONVERSION_MS) {
    Object.assign(this, { page, limitMs });
    page.on('request', (request) => {
      if (request.method() === 'PATCH') this.offsets.push(+request.headers()['upload-offset']);
      else this.sent += request.url() + (request.postData() ?? '');
    });
  }

  button(name) {
    return this.page.getByRole('button', { name, exact: true });
  }

  countClicks() {
    return this.page.evaluate(() => {
      globalThis.clicks = 0;
      addEventListener('pointerdown', () => globalThis.clicks++, true);
    });
  }

  /** With the one that confirms the system's file dialog. */
  async clicks() {
    return (await this.page.evaluate(() => globalThis.clicks)) + 1;
  }

  async choose(files, button = 'Choose ZIP files') {
    const chooser = this.page.waitForEvent('filechooser');
    await this.page.locator('label.btn', { hasText: button }).click();
    await (await chooser).setFiles(files);
    await this.button('Start').waitFor();
  }

  start() {
    return this.button('Start').click();
  }

  /** Resolves with the summary, once it matches. */
  async result(pattern = /Imported/) {
    const summary = this.page.locator('[data-step=result] [role=status]', { hasText: pattern });
    return summary.innerText({ timeout: this.limitMs });
  }

  async run(files, button) {
    await this.choose(files, button);
    await this.start();
    return this.result();
  }

  async publish() {
    const button = this.button(/^Publish \d/);
    await button.click();
    await button.waitFor({ state: 'detached' });
    return this.result(/Published/);
  }

  /**
   * Requests with video bytes for which `isHeld(offset)` is true never reach a node.
   * They are refused, because a closing page would release a request that only waits.
   */
  async hold(isHeld) {
    const holding = { isReached: false };
    await this.page.route('**/uploads/*', (route) => {
      const request = route.request();
      const holds = request.method() === 'PATCH' && isHeld(+request.headers()['upload-offset']);
      holding.isReached ||= holds;
      return holds ? route.fulfill(UNAVAILABLE) : route.fallback();
    });
    return () => until('the held piece', () => holding.isReached, this.limitMs);
  }
}

/** `get(path)` reads as the owner, below the channel's path. */
export class Arrivals {
  constructor(get, kind) {
    Object.assign(this, { get, kind });
  }

  async list(path, member) {
    const items = [];
    for (let after = ''; after !== undefined;) {
      const page = await this.get(after ? `${path}&after=${encodeURIComponent(after)}` : path);
      items.push(...page[member]);
      after = page.next ?? undefined;
    }
    return items;
  }

  /** The ids of the channel's imports, by their sources. */
  async ids() {
    const imports = await this.list('/imports?limit=1000', 'imports');
    return new Map(imports.map(({ source, broadcast }) => [source, broadcast]));
  }

  async idOf(video) {
    return (await this.ids()).get(sourceOf(this.kind, video));
  }

  async assertVideo(id, video) {
    const path = `/broadcasts/${id}`;
    const [stored, timeline] = await Promise.all([this.get(path), this.get(`${path}/timeline`)]);
    const audience = audienceOf(this.kind, video);
    assert.deepEqual(
      [
        stored.title,
        stored.description,
        stored.date_ms,
        stored.draft ? undefined : (stored.audience ?? 'public'),
      ],
      [video.title, video.description, Date.parse(video.date), audience],
    );
    const chapters = timeline.chapters.map(({ at_ms, title }) => ({ at_ms, title }));
    assert.deepEqual(chapters, video.chapters, video.title);
    assert.equal((await this.get(`/uploads/${id}`)).length, video.bytes.length, video.title);
    if (this.kind === 'takeout') return; // it has neither thumbnails nor captions
    assert.ok(stored.has_own_thumbnail, video.title);
    for (const [language, file] of Object.entries(video.captions)) {
      const { data } = await this.get(`${path}/captions/${language}`);
      assert.ok(String(data).includes(file.trim().split('\n').pop()), video.title);
    }
  }

  /** The channel has exactly these videos, published, and the public ones of these playlists. */
  async assertEqual({ videos, playlists = [] }) {
    const ids = await this.ids();
    const idOf = (id) => ids.get(sourceOf(this.kind, { id }));
    const idsAt = async (query) =>
      (await this.list(`/broadcasts?personal=1&limit=100${query}`, 'broadcasts')).map(
        (video) => video.broadcast,
      );
    assert.deepEqual((await idsAt('')).sort(), videos.map(({ id }) => idOf(id)).sort());
    for (const video of videos) await this.assertVideo(idOf(video.id), video);
    const open = playlists.filter(({ privacy = 'public' }) => privacy === 'public');
    const collections = await this.list('/collections?personal=1&limit=100', 'collections');
    const titlesOf = (lists) => lists.map(({ title }) => title).sort();
    assert.deepEqual(titlesOf(collections), titlesOf(open));
    for (const { title, videos: members } of open) {
      const { collection } = collections.find((one) => one.title === title);
      assert.deepEqual(await idsAt(`&collection=${collection}`), members.map(idOf), title);
    }
  }
}
