// Chooses how a stream is played. Live video uses instant mode. LL-HLS takes over on a bad line, after a pause, when the viewer goes
// back, and for sound that is not in the picture's file. Instant mode returns when a second connection has been calm for a while.
import { languageName } from '../app/format';
import { recall, remember } from '../app/store';
import * as delivery from '../net/delivery';
import { t } from '../text';
import { clearCaptions } from './captions';
import { HlsEngine, type EngineEvents } from './hls_engine';
import { InstantEngine } from './instant/engine';
import { Line } from './instant/line';
import type { Choice } from './menu';
import { mimeType, Source, type Playback } from './playback';
import { qualityFor, Recovery, skipFor } from './recovery';
import { label, parseMaster, type Offer, type Variant } from './variants';

const AUTO = '';
const SOUND = 'audio';
const RATE_MIN = 8; // fewer pictures a second are too far apart for instant mode
const REST_MS = 10_000;
const REST_MAX_MS = 320_000;
const PROBE_MS = 4000;
const REVIEW_MS = 3000;
const NEAR_S = 1;

function soundName(sounds: Variant[], i: number): string {
  const { language } = sounds[i]!;
  return language && language !== 'und' && sounds.findIndex((v) => v.language === language) === i ? languageName(language) : t.soundTrack(i + 1);
}

export class Engine {
  /** The stream has pictures, and this browser decodes none of them. */
  lacksCodec = false;
  private now: HlsEngine | InstantEngine | undefined;
  private offer: Offer = { videos: [], sounds: [] };
  private chosen = recall('quality') ?? AUTO;
  private track = 0;
  private heldAt: number | undefined; // date of the picture at which instant mode was paused
  private timer: number | undefined;
  private readonly reviews = window.setInterval(() => void this.review(), REVIEW_MS);
  private probe: Line | undefined;
  private rest = REST_MS;
  private isResting = false;
  private isPlain = false;
  private readonly liveUrl: string;
  private readonly listeners = new AbortController();
  private readonly recovery: Recovery;

  constructor(private readonly video: HTMLVideoElement, private url: string, public live: boolean, private readonly events: EngineEvents, start = 0) {
    this.liveUrl = url;
    const { signal } = this.listeners;
    signal.addEventListener('abort', delivery.follow(delivery.channelOf(url)));
    this.recovery = new Recovery(video, signal);
    video.addEventListener('error', () => this.onError(), { signal });
    video.addEventListener('pause', () => this.onPause(), { signal });
    video.addEventListener('play', () => { if (this.heldAt !== undefined) this.startHls(this.heldAt); }, { signal });
    if (!this.wantsInstant) this.startHls(undefined, start);
    void this.learn().then(() => { if (!this.now && !signal.aborted) this.start(); });
  }

  close(): void {
    clearInterval(this.reviews);
    this.listeners.abort();
    this.stop();
  }

  // --- For the controls ---

  get behind(): boolean {
    return this.now?.behind ?? false;
  }

  /** Seconds from the encoder's wall clock to what is on screen. */
  latency(): number | undefined {
    const at = this.now?.date();
    return at && (Date.now() - at) / 1000;
  }

  window(): ReturnType<Playback['window']> {
    return this.now?.window() ?? { start: 0, end: 0 };
  }

  seek(to: number): void {
    const back = this.video.currentTime - to;
    const date = this.now?.date();
    if (this.now instanceof HlsEngine) this.now.seek(to);
    else if (back > NEAR_S && date) this.startHls(date - back * 1000);
  }

  /** Changes to a recording. The chosen quality stays. */
  playFrom(url: string, start: number): void {
    this.url = url;
    this.live = false;
    this.startHls(undefined, start);
    void this.learn();
  }

  goLive(): void {
    if (!this.live) {
      this.url = this.liveUrl;
      this.live = true;
      this.stop();
      void this.learn().then(() => { if (!this.now && !this.listeners.signal.aborted) this.start(); });
    } else if (this.now instanceof HlsEngine && (this.isResting || !this.instantVariant())) this.now.goLive();
    else if (this.now instanceof HlsEngine || this.video.paused) this.start();
  }

  /** Gives the element the playlist's address, or ends that. A recording keeps its place. */
  setPlain(isPlain: boolean): void {
    const at = this.now instanceof HlsEngine ? this.now.place().at : 0;
    this.isPlain = isPlain;
    if (this.live) this.start();
    else this.startHls(undefined, at);
  }

  /** Captions in the stream, as encoders send them. */
  captions(): TextTrack[] {
    return [...this.video.textTracks].filter((track) => track.kind === 'captions' || track.kind === 'subtitles');
  }

  choices(): Choice[] {
    const { videos, sounds } = this.offer;
    const shown = videos.find((v) => v.name === this.now?.playing);
    const chosen = this.chosen === SOUND || videos.some((v) => v.name === this.chosen) ? this.chosen : AUTO; // this stream may lack it
    const quality = (id: string, name: string): Choice => ({ id: `quality ${id}`, name, isChosen: id === chosen, choose: () => this.prefer(id) });
    return [
      quality(AUTO, chosen === AUTO && shown ? t.autoNow(label(shown)) : t.auto),
      ...videos.filter((v) => Source && videos.find((other) => label(other) === label(v)) === v).map((v) => quality(v.name, label(v))),
      ...(sounds.length > 0 && videos.length > 0 ? [quality(SOUND, t.soundOnly)] : []),
      ...(Source && sounds.length > 1 ? sounds : []).map((_, i) => ({ id: `track ${i}`, name: soundName(sounds, i), isChosen: i === this.track, choose: () => this.choose(this.chosen, i) })),
      ...(this.live && Source ? [{ id: 'instant', name: t.lowDelay, isChosen: this.wantsInstant, isSwitch: true, choose: () => this.toggleInstant() }] : []),
    ];
  }

  /** Renditions come and go during a broadcast. */
  async learn(): Promise<void> {
    const { url } = this;
    const text = await delivery.get(url).then((answer) => (answer.ok ? answer.text() : '')).catch(() => '');
    if (text === '' || url !== this.url) return;
    const { videos, sounds } = parseMaster(text, new URL(this.url, location.origin).href);
    this.offer = { videos: videos.filter((v) => Source?.isTypeSupported(mimeType(v.codecs)) ?? true), sounds };
    this.lacksCodec = videos.length > 0 && this.offer.videos.length === 0;
    this.events.qualities();
  }

  // --- Changing ---

  private get wantsInstant(): boolean {
    return this.live && !this.isPlain && Source !== undefined && recall('instant') !== 'false';
  }

  private instantVariant(): Variant | undefined {
    if (!this.wantsInstant || this.chosen === SOUND || this.track > 0) return undefined;
    const variant = this.offer.videos.find((v) => v.name === this.chosen) ?? this.offer.videos[0];
    return variant && variant.rate >= RATE_MIN ? variant : undefined;
  }

  /** Later streams begin with this quality, but never without a picture. */
  private prefer(name: string): void {
    if (name !== SOUND) remember('quality', name);
    this.choose(name, this.track);
  }

  private choose(name: string, track: number): void {
    const { now } = this;
    const hasSamePlaylist = name !== SOUND && this.chosen !== SOUND;
    this.chosen = name;
    this.track = track;
    if (!(now instanceof HlsEngine)) this.start();
    else if (!hasSamePlaylist || !now.choose(name, track)) this.startHls(!this.live || now.follows ? undefined : now.date(), this.video.currentTime);
    this.events.qualities();
  }

  /** The chosen quality, or every picture that this browser decodes, may be missing for a while. */
  private async review(): Promise<void> {
    const { now, chosen } = this;
    const playing = now?.playing;
    if (!this.live || this.video.paused || chosen === SOUND || playing === undefined) return;
    const isBlind = playing.startsWith(SOUND);
    if (!isBlind && (chosen === AUTO || chosen === playing)) return;
    await this.learn();
    if (now !== this.now || chosen !== this.chosen) return;
    if (isBlind && this.offer.videos.length > 0) this.start();
    else if (this.offer.videos.some((v) => v.name === chosen)) this.choose(chosen, this.track);
  }

  private toggleInstant(): void {
    remember('instant', String(!this.wantsInstant));
    this.start();
  }

  /** A browser pauses videos out of sight, too: then nobody has chosen to be behind. */
  private onPause(): void {
    if (!(this.now instanceof InstantEngine) || document.hidden || !this.video.paused) return;
    this.heldAt = this.now.date() ?? Date.now();
    this.now.hold();
  }

  /** Instant mode gives way to LL-HLS by itself. */
  private onError(): void {
    const { now, video } = this;
    if (!(now instanceof HlsEngine) || !now.usesMediaSource) return;
    const { at, nextKey } = now.place();
    const date = this.live && !now.follows ? now.date() : undefined;
    now.halt();
    const goesOn = this.recovery.failed((failures) => {
      const skip = skipFor(failures, nextKey);
      const other = this.chosen === AUTO ? qualityFor(failures, this.offer.videos) : undefined;
      this.startHls(date && date + skip * 1000, at + skip, other?.name);
    });
    if (!goesOn) this.events.lost(video.error?.message ?? 'decoding failed');
  }

  private stop(): void {
    this.recovery.cancel();
    clearTimeout(this.timer);
    this.probe?.close();
    this.now?.close();
    this.now = this.probe = this.heldAt = undefined;
    clearCaptions(this.video);
  }

  private start(): void {
    const variant = this.instantVariant();
    if (!variant) return this.startHls();
    this.stop();
    this.isResting = false;
    this.now = new InstantEngine(this.video, variant, () => {
      this.isResting = true;
      this.startHls();
    });
    this.timer = window.setTimeout(() => { this.rest = REST_MS; }, REST_MAX_MS);
    this.video.dataset.mode = 'instant';
    this.events.qualities();
  }

  private startHls(date?: number, start = 0, rendition = this.chosen): void {
    const sound = this.chosen === SOUND ? this.offer.sounds[this.track] : undefined;
    this.stop();
    const url = sound ? this.url.replace(/(\/master)?\.m3u8$/, `/${sound.name}.m3u8`) : this.url;
    this.now = new HlsEngine(this.video, new URL(url, location.origin).href, this.live, { rendition, track: this.track, date, start, isPlain: this.isPlain }, this.events);
    this.video.dataset.mode = 'hls';
    if (this.wantsInstant) this.tryLater();
  }

  // --- Returning to instant mode ---

  private tryLater(): void {
    clearTimeout(this.timer);
    this.probe?.close();
    this.timer = window.setTimeout(() => void this.tryInstant(), this.rest);
  }

  /** A line on which LL-HLS has chosen a lower quality has no room for a second connection. */
  private mayReturn(): boolean {
    const { now } = this;
    const wanted = this.instantVariant();
    const shown = this.offer.videos.find((v) => v.name === now?.playing);
    return now instanceof HlsEngine && now.follows && !this.video.paused && wanted !== undefined && (shown?.lines ?? 0) >= wanted.lines;
  }

  private async tryInstant(): Promise<void> {
    const { now } = this;
    await this.learn();
    if (now !== this.now) return;
    if (!this.mayReturn()) return this.tryLater();
    let chunks = 0;
    const probe = new Line(this.instantVariant()!.url, { chunk: () => { chunks++; }, closed: () => this.tryLater() });
    this.probe = probe;
    this.rest = Math.min(REST_MAX_MS, 2 * this.rest);
    this.timer = window.setTimeout(() => {
      if (chunks >= RATE_MIN * PROBE_MS / 1000 && probe.margin.isCalm && this.mayReturn()) this.start();
      else this.tryLater();
    }, PROBE_MS);
  }
}
