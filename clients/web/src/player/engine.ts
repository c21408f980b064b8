// Plays a stream in the mode that the controller chooses. LL-HLS also takes over after a pause, when the viewer goes back, and for
// sound that is not in the picture's file.
import { languageName } from '../app/format';
import { recall, remember } from '../app/store';
import { siteNow } from '../net/clock';
import * as delivery from '../net/delivery';
import { forTv } from '../net/profile';
import { t } from '../text';
import { Attention } from './attention';
import { clearCaptions, isRetired } from './captions';
import { BEGINNING, control, modeAtStart, qualityOf } from './control/controller';
import { SOUND, type Conditions, type Mode, type Preference } from './control/types';
import { Fallback } from './fallback';
import { HlsEngine, type EngineEvents } from './hls_engine';
import { InstantEngine } from './instant/engine';
import { Line } from './instant/line';
import type { Choice } from './menu';
import { KEEPS_SPEED, mimeType, play, secondsAhead, Source, type Playback } from './playback';
import { qualityFor, Recovery, skipFor } from './recovery';
import { nowSeconds } from './sightings';
import { languageTrack, replaceText, type ShownText } from './timed_text';
import {
  automaticLanguages,
  containsFirstTrack,
  label,
  ladderOf,
  parseMaster,
  textLanguages,
  type Offer,
  type Variant,
} from './variants';

const AUTO = '';
const RATE_MIN = 8; // fewer pictures a second are too far apart for instant mode
const STEER_MS = 50;
const TEXT_MS = 250;
const HLS_MIN_S = 10; // a viewer who has paused for a moment does not jump ahead at once
const REFUSED_S = 15;
const UNDECODABLE_S = 120;
const RELEARN_MIN_S = 5;
const RELEARN_MAX_S = 120;
const REVIEW_MS = 3000;
const NEAR_S = 1;

export interface PlayerEvents extends EngineEvents {
  /** A brief message for the viewer. */
  say(text: string): void;
}

function soundName(sounds: Variant[], i: number): string {
  const { language } = sounds[i]!;
  return language && language !== 'und' && sounds.findIndex((v) => v.language === language) === i
    ? languageName(language)
    : t.soundTrack(i + 1);
}

function storedPreference(): Preference {
  if (recall('instant') !== 'false') return 'lowest';
  return recall('smooth') === 'true' ? 'smoothest' : 'normal';
}

export class Engine {
  /** The stream has pictures, and this browser decodes none of them. */
  lacksCodec = false;
  /** The languages of captions that come from speech recognition. */
  automatic: string[] = [];
  private now: HlsEngine | InstantEngine | undefined;
  private offer: Offer = { videos: [], sounds: [] };
  private chosen = recall('quality') ?? AUTO;
  private track = 0;
  private readonly reloadedFor = new Set<string>(); // languages of timed text
  private languages: string[] = [];
  private offerUrl = '';
  private soundUrl: string | undefined; // while sound plays alone
  private hasNewQuality = false; // since hls.js has read its master playlist
  private isLookingForQuality = false;
  private heldAt: number | undefined; // date of the picture at which instant mode was paused
  private preference = storedPreference();
  private state = BEGINNING;
  private readonly steering = window.setInterval(() => this.steer(), STEER_MS);
  private readonly texts = window.setInterval(() => this.loadText(), TEXT_MS);
  private readonly reviews = window.setInterval(() => void this.review(), REVIEW_MS);
  private relearn = { at: nowSeconds() + RELEARN_MIN_S, pause: RELEARN_MIN_S };
  private readonly refusedUntil = new Map<string, number>();
  private hlsSince = 0;
  private trial: Line | undefined;
  private readonly fallback: Fallback = new Fallback({
    playlist: () => {
      const isPossible = this.instantSound !== undefined || this.suitsInstant(this.firstVariant);
      return isPossible ? this.offer.videos[0]?.url : undefined;
    },
    date: () => this.now?.date(),
    startInstant: () => {
      this.state = { ...BEGINNING, selection: this.state.selection };
      this.start();
    },
  });
  private hasInstantFailed = false;
  private whenBack: (() => void) | undefined;
  private readonly attention: Attention;
  private isPlain = false;
  private readonly liveUrl: string;
  private readonly listeners = new AbortController();
  private readonly recovery: Recovery;

  constructor(
    private readonly video: HTMLVideoElement,
    private url: string,
    public live: boolean,
    private readonly events: PlayerEvents,
    start = 0,
  ) {
    this.liveUrl = url;
    const { signal } = this.listeners;
    signal.addEventListener('abort', delivery.follow(delivery.channelOf(url)));
    this.recovery = new Recovery(video, signal);
    this.attention = new Attention(video, signal, () =>
      this.attention.isAway ? this.onAway() : this.onBack(),
    );
    video.addEventListener('error', () => this.onError(), { signal });
    video.addEventListener('pause', () => this.onPause(), { signal });
    video.addEventListener(
      'play',
      () => {
        if (this.heldAt !== undefined) this.startHls(this.heldAt);
      },
      { signal },
    );
    if (!this.wantsInstant) this.startHls(undefined, start);
    void this.learn().then(() => this.startIfIdle());
  }

  close(): void {
    clearInterval(this.reviews);
    clearInterval(this.steering);
    clearInterval(this.texts);
    this.listeners.abort();
    this.fallback.end();
    this.stop();
  }

  // --- For the controls ---

  get behind(): boolean {
    return this.now?.behind ?? false;
  }

  /** Seconds from the encoder to the screen, by the nodes' clocks. */
  latency(): number | undefined {
    const at = this.now?.date();
    const now = siteNow();
    return at && now && (now - at) / 1000;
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
      void this.learn().then(() => this.startIfIdle());
    } else if (this.now instanceof HlsEngine && this.firstMode === 'hls') this.now.goLive();
    else if (this.now instanceof HlsEngine || this.video.paused) this.start();
  }

  /** Gives the element the playlist's address, or ends that. A recording keeps its place. */
  setPlain(isPlain: boolean): void {
    const at = this.now instanceof HlsEngine ? this.now.place().at : 0;
    this.isPlain = isPlain;
    if (this.live) this.start();
    else this.startHls(undefined, at);
  }

  /** The encoder's captions, and timed text. */
  captions(): TextTrack[] {
    return [...this.video.textTracks].filter(
      (track) => ['captions', 'subtitles'].includes(track.kind) && !isRetired(track),
    );
  }

  /** Shows an editor's correction, without loading the video again. */
  replaceText(language: string, old: ShownText, text: string): void {
    const tracks = this.captions().filter((track) => track.language.toLowerCase() === language);
    for (const track of tracks) replaceText(track, old, text);
  }

  choices(): Choice[] {
    const { videos, sounds } = this.offer;
    const shown = videos.find((v) => v.name === this.now?.playing);
    const chosen = this.chosen === SOUND || this.chosenVariant ? this.chosen : AUTO;
    const quality = (id: string, name: string): Choice => ({
      id: `quality ${id}`,
      name,
      isChosen: id === chosen,
      choose: () => this.prefer(id),
    });
    const delay = (id: Preference, name: string): Choice => ({
      id,
      name,
      isChosen: id === this.preference,
      isSwitch: true,
      choose: () => this.toggle(id),
    });
    const shownName =
      this.now?.playing === SOUND && videos.length > 0 ? t.soundOnly : shown && label(shown);
    return [
      quality(AUTO, chosen === AUTO && shownName ? t.autoNow(shownName) : t.auto),
      ...videos
        .filter((v) => Source && videos.find((other) => label(other) === label(v)) === v)
        .map((v) => quality(v.name, label(v))),
      ...(sounds.length > 0 && videos.length > 0 ? [quality(SOUND, t.soundOnly)] : []),
      ...(Source && sounds.length > 1 ? sounds : []).map((_, i) => ({
        id: `track ${i}`,
        name: soundName(sounds, i),
        isChosen: i === this.track,
        choose: () => this.choose(this.chosen, i),
      })),
      ...(this.live && Source
        ? [delay('lowest', t.lowDelay), delay('smoothest', t.smoothest)]
        : []),
    ];
  }

  /** Renditions come and go during a broadcast. */
  async learn(): Promise<void> {
    const { url } = this;
    const text = await delivery
      .get(url)
      .then((answer) => (answer.ok ? answer.text() : ''))
      .catch(() => '');
    if (text === '' || url !== this.url || this.listeners.signal.aborted) return;
    const { videos, sounds } = parseMaster(text, new URL(this.url, location.origin).href);
    const known = url === this.offerUrl ? this.offer.videos.length : Infinity;
    const chosenBefore = this.chosenVariant;
    this.offer = {
      videos: videos.filter((v) => Source?.isTypeSupported(mimeType(v.codecs)) ?? true),
      sounds,
    };
    if (this.live && url === this.offerUrl) this.followChoice(chosenBefore);
    this.offerUrl = url;
    this.hasNewQuality ||= this.offer.videos.length > known;
    this.languages = textLanguages(text);
    this.automatic = automaticLanguages(text);
    for (const language of this.languages) languageTrack(this.video, language);
    this.lacksCodec = videos.length > 0 && this.offer.videos.length === 0;
    this.followSound();
    this.events.qualities();
  }

  // --- Changing ---

  private get wantsInstant(): boolean {
    return this.live && !this.isPlain && Source !== undefined && this.preferenceNow === 'lowest';
  }

  private get preferenceNow(): Preference {
    return this.fallback.isActive ? 'lowest' : this.preference;
  }

  private suitsInstant(variant: Variant | undefined): boolean {
    const hasItsAudio = this.track === 0 && containsFirstTrack(this.offer);
    return this.chosen !== SOUND && hasItsAudio && (variant?.rate ?? 0) >= RATE_MIN;
  }

  /** *Sound only* in instant mode, which has only the first track. It is used as a fallback. */
  private get instantSound(): Variant | undefined {
    if (this.chosen !== SOUND || this.track !== 0) return undefined;
    return this.offer.sounds.find((v) => v.name === SOUND);
  }

  private get firstMode(): Mode {
    return modeAtStart(this.state.rest, this.conditions('instant'), nowSeconds());
  }

  /** Each mode starts with a picture. */
  private get firstVariant(): Variant | undefined {
    const name = qualityOf(this.state.selection, this.conditions('hls'));
    return this.offer.videos.find((v) => v.name === name) ?? this.offer.videos[0];
  }

  private get chosenVariant(): Variant | undefined {
    return this.offer.videos.find((v) => v.name === this.chosen);
  }

  /** Auto plays while the master playlist lacks the chosen quality. `review` returns to it. */
  private followChoice(before: Variant | undefined): void {
    const isListed = this.chosenVariant !== undefined;
    if (before && !isListed && !this.isPlain) this.events.say(t.qualityMissing(label(before)));
    if (!before && isListed) this.refusedUntil.delete(this.chosen);
  }

  /** Later streams begin with this quality, but never without a picture. */
  private prefer(name: string): void {
    if (name !== SOUND) remember('quality', name);
    // Only after a paused quality has resumed does the master playlist show whether it is refused.
    this.relearn = { at: nowSeconds() + RELEARN_MIN_S, pause: RELEARN_MIN_S };
    this.choose(name, this.track);
  }

  private choose(name: string, track: number): void {
    const { now } = this;
    const hasSamePlaylist = name !== SOUND && this.chosen !== SOUND;
    const isOther = name !== this.chosen;
    this.chosen = name;
    this.track = track;
    if (isOther) this.refusedUntil.clear();
    if (now instanceof InstantEngine && this.heldAt === undefined) this.steer();
    else if (!(now instanceof HlsEngine)) this.start();
    else if (!hasSamePlaylist || !now.choose(name, track))
      this.startHls(!this.live || now.follows ? undefined : now.date(), this.video.currentTime);
    this.events.qualities();
  }

  /** hls.js reads the master playlist once, so a new language needs a new start. */
  private loadText(): void {
    const { now, video } = this;
    const language = this.captions().find((track) => track.mode === 'showing')?.language ?? '';
    if (!(now instanceof HlsEngine) || now.loadText(language) || video.paused) return;
    if (!this.languages.includes(language) || this.reloadedFor.has(language)) return;
    this.reloadedFor.add(language);
    this.startHls(!this.live || now.follows ? undefined : now.date(), video.currentTime);
  }

  /** The chosen quality, or every picture that this browser decodes, may be missing for a while. */
  private async review(): Promise<void> {
    const { now, chosen } = this;
    const playing = now?.playing;
    if (!this.live) return this.reviewRecording();
    if (this.video.paused || playing === undefined) return;
    if (chosen === SOUND) return this.refreshLadder();
    const isBlind = now instanceof HlsEngine && playing.startsWith(SOUND);
    if (!isBlind && (chosen === AUTO || chosen === playing)) return this.refreshLadder();
    await this.learn();
    if (now !== this.now || chosen !== this.chosen) return;
    if (isBlind && this.offer.videos.length > 0) this.start();
    else if (this.chosenVariant) this.choose(chosen, this.track);
  }

  /** A recording gets lower qualities while it is watched. Restarting costs nothing in a stall. */
  private async reviewRecording(): Promise<void> {
    const { now, video } = this;
    const isStalled = () =>
      !video.paused &&
      secondsAhead(video) < NEAR_S &&
      !(video.duration - video.currentTime < 2 * NEAR_S);
    if (!(now instanceof HlsEngine) || this.isPlain || this.isLookingForQuality || !isStalled())
      return;
    this.isLookingForQuality = true;
    if (!this.hasNewQuality) await this.learn();
    this.isLookingForQuality = false;
    if (now !== this.now || !this.hasNewQuality || !isStalled()) return;
    this.startHls(undefined, now.place().at, this.chosen, true);
  }

  /** Most qualities appear in a broadcast's first seconds. Their bit rates keep changing, and captions can begin at any time. */
  private async refreshLadder(): Promise<void> {
    if (nowSeconds() < this.relearn.at) return;
    const pause = Math.min(RELEARN_MAX_S, 2 * this.relearn.pause);
    this.relearn = { at: nowSeconds() + pause, pause };
    await this.learn();
  }

  private toggle(preference: Preference): void {
    this.preference = preference === this.preference ? 'normal' : preference;
    remember('instant', String(this.preference === 'lowest'));
    remember('smooth', String(this.preference === 'smoothest'));
    this.state = { ...BEGINNING, selection: this.state.selection };
    this.start();
  }

  /** A browser pauses videos out of sight, too: then nobody has chosen to be behind. */
  private onPause(): void {
    if (
      !(this.now instanceof InstantEngine) ||
      document.hidden ||
      !this.video.paused ||
      this.video.ended
    )
      return;
    this.heldAt = this.now.date() ?? siteNow() ?? Date.now();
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
      if (other) this.allowOnly(other.name);
      this.startHls(date && date + skip * 1000, at + skip, other?.name);
    });
    if (!goesOn) this.events.lost(video.error?.message ?? 'decoding failed');
  }

  private allowOnly(rendition: string): void {
    for (const { name } of this.offer.videos)
      this.refusedUntil.set(name, nowSeconds() + UNDECODABLE_S);
    this.refusedUntil.delete(rendition);
  }

  private stop(): void {
    this.recovery.cancel();
    this.trial?.close();
    this.now?.close();
    this.now = this.trial = this.heldAt = this.whenBack = undefined;
    clearCaptions(this.video);
  }

  private startIfIdle(): void {
    if (!this.now && !this.whenBack && !this.listeners.signal.aborted) this.start();
  }

  private start(): void {
    const variant = this.instantSound ?? this.firstVariant;
    if (!variant || this.firstMode === 'hls') return this.startHls();
    this.stop();
    if (this.postpones(() => this.start())) return;
    const reconsider = () => this.learn().then(() => this.steer());
    this.now = new InstantEngine(this.video, variant, {
      ...this.modeEvents,
      reconsider,
      failed: () => this.onInstantFailed(),
    });
    this.video.dataset.mode = 'instant';
    this.onQualities();
  }

  private startHls(date?: number, start = 0, rendition = this.chosen, isSlow = false): void {
    const sound = this.chosen === SOUND ? this.offer.sounds[this.track] : undefined;
    this.fallback.end();
    this.stop();
    if (this.postpones(() => this.startHls(date, start, rendition))) return;
    const master = this.isPlain ? forTv(this.url) : this.url;
    this.soundUrl = sound && this.urlOfSound(sound);
    const url = this.soundUrl ?? master;
    const first = this.live && rendition === AUTO ? this.firstVariant?.name : undefined;
    const beginning = {
      rendition: first ?? rendition,
      track: this.track,
      date,
      start,
      isSlow,
      isPlain: this.isPlain,
      languages: sound && this.languages,
    };
    const events = { ...this.modeEvents, lost: this.events.lost, described: () => this.steer() };
    this.now = new HlsEngine(
      this.video,
      new URL(url, location.origin).href,
      this.live,
      beginning,
      events,
    );
    this.video.dataset.mode = 'hls';
    this.hlsSince = nowSeconds();
    this.hasNewQuality = false;
  }

  /** The offer may still be that of the previous playlist. */
  private urlOfSound(sound: Variant): string {
    if (this.offerUrl === this.url) return sound.url;
    const path = this.url.replace(/(\/master)?\.m3u8$/, `/${sound.name}.m3u8`);
    return new URL(path, location.origin).href;
  }

  /** A recording's playlists get other URLs with each cut. */
  private followSound(): void {
    const { now, soundUrl } = this;
    const sound = this.offer.sounds[this.track];
    if (!this.live && now instanceof HlsEngine && soundUrl && sound && sound.url !== soundUrl)
      this.startHls(undefined, now.place().at);
  }

  private get modeEvents() {
    return { qualities: () => this.onQualities(), refused: (name: string) => this.onRefused(name) };
  }

  private onRefused(rendition: string): void {
    this.refusedUntil.set(rendition, nowSeconds() + REFUSED_S);
    this.relearn.at = 0;
    if (rendition === this.chosen) void this.learn();
  }

  private onQualities(): void {
    this.video.dataset.quality = this.now?.playing ?? '';
    this.events.qualities();
  }

  // --- Hidden, muted tabs ---

  private postpones(start: () => void): boolean {
    if (this.attention.isAway && !this.isPlain) this.whenBack = start;
    return this.whenBack !== undefined;
  }

  private onAway(): void {
    const { now, video } = this;
    if (!now || this.isPlain || this.heldAt !== undefined || video.ended) return;
    const plays = this.attention.wasPlaying;
    now.hold();
    video.pause();
    this.whenBack = () => {
      if (now instanceof InstantEngine || (this.live && now.follows)) return this.start();
      now.resume();
      if (plays) play(video);
    };
  }

  private onBack(): void {
    const { whenBack } = this;
    this.whenBack = undefined;
    whenBack?.();
  }

  // --- The controller ---

  private conditions(mode: Mode): Conditions {
    const { videos } = this.offer;
    const isServed = (name: string) => nowSeconds() >= (this.refusedUntil.get(name) ?? 0);
    const chosen = videos.find((v) => v.name === this.chosen && isServed(v.name));
    const sound = this.fallback.isActive ? this.instantSound : undefined;
    return {
      ladder:
        this.chosen === SOUND
          ? []
          : ladderOf(
              this.offer,
              (name) => isServed(name) && (mode === 'instant' || name !== SOUND),
            ),
      chosen: (sound ?? chosen)?.name,
      preference: this.preferenceNow,
      hasInstant: this.wantsInstant && (Boolean(sound) || this.suitsInstant(chosen ?? videos[0])),
      keepsSpeed: KEEPS_SPEED,
    };
  }

  private steer(): void {
    const { now, hasInstantFailed, state: before } = this;
    this.fallback.see(now instanceof HlsEngine && now.isOverdue);
    const seen = now?.observe();
    if (!now || !seen) return;
    this.hasInstantFailed = false;
    this.state = control(before, {
      ...seen,
      ...this.conditions(seen.mode),
      now: nowSeconds(),
      hasInstantFailed,
    });
    const { decision, selection } = this.state;
    if (selection.lowered > before.selection.lowered) this.relearn.at = 0;
    if (seen.mode === 'instant' && decision.mode === 'hls') return this.startHls();
    if (this.needsNewMaster(decision.quality)) return this.startHls();
    now.apply(decision);
    if (
      decision.mode === 'instant' &&
      this.followsInHls &&
      nowSeconds() - this.hlsSince > HLS_MIN_S
    )
      this.trial ??= this.tryInstant();
  }

  /** hls.js reads the master playlist once, but a stream's ladder can grow with its audience. */
  private needsNewMaster(quality: string | undefined): boolean {
    const { now } = this;
    if (!this.hasNewQuality || !this.followsInHls || quality === undefined) return false;
    return now instanceof HlsEngine && !now.knows(quality);
  }

  private get followsInHls(): boolean {
    return (
      this.now instanceof HlsEngine &&
      this.now.follows &&
      !this.video.paused &&
      this.video.played.length > 0
    );
  }

  private onInstantFailed(): void {
    this.hasInstantFailed = true;
    this.steer();
  }

  /** LL-HLS plays on until a connection has worked. */
  private tryInstant(): Line {
    const end = (works: boolean) => {
      this.trial?.close();
      this.trial = undefined;
      if (!works) this.onInstantFailed();
      else if (this.followsInHls) this.start();
    };
    const ignore = () => undefined;
    return new Line(this.firstVariant!.url, {
      chunk: () => end(true),
      closed: () => end(false),
      refused: ignore,
      probed: ignore,
    });
  }
}
