// The methods and events of player.js, in terms of the page's player. A command that comes before
// the video is kept until it can take effect.
import { effect, untracked } from '@preact/signals';
import { recall } from '../../app/store';
import { current, type Playing } from '../../player/current';
import { play as playEvenMuted, secondsAhead } from '../../player/playback';
import { isMutedBy } from '../options';
import { isStarted } from '../start';
import { booleanOf, ERRORS, numberOf, type EventName, type Request } from './protocol';
import { shown } from './shown';

type Emit = (event: EventName, value?: unknown) => void;

/** The commands that have not taken effect yet. */
const pending: { isMuted?: boolean; volume?: number; position?: number; isPaused?: boolean } = {};
let loops = false;
/** Of the present source. Each one starts by itself, which would undo an earlier pause. */
let hasStarted = false;
let hasLoaded = false;
/** As the events `play` and `pause` have last said. */
export let isPlaying = false;

/** Positions need the timeline, which says what the playlist leaves out. */
function canSeek({ source: { timeline }, whole }: Playing): boolean {
  return hasLoaded && (whole !== undefined || !timeline || timeline.isGone);
}

function applyPending(): void {
  const playing = current.peek();
  if (!playing) return;
  playing.video.loop = loops && !playing.isLive;
  if (pending.isMuted !== undefined) playing.setMuted(pending.isMuted);
  if (pending.volume !== undefined) playing.setVolume(pending.volume);
  pending.isMuted = pending.volume = undefined;
  if (pending.position !== undefined && canSeek(playing)) {
    playing.seek(Math.min(pending.position, playing.duration()));
    pending.position = undefined;
  }
  if (pending.isPaused && hasStarted) {
    playing.pause();
    pending.isPaused = false;
  }
}

function command(wish: typeof pending): void {
  Object.assign(pending, wish);
  applyPending();
}

function play(): void {
  pending.isPaused = false;
  isStarted.value = true;
  const video = current.peek()?.video;
  if (video && hasStarted) playEvenMuted(video);
}

function setLoop(request: Request): void {
  loops = booleanOf(request);
  applyPending();
}

export const COMMANDS = new Map<string, (request: Request) => void>([
  ['play', play],
  // It must not undo the later click that a waiting frame needs.
  ['pause', () => command({ isPaused: isStarted.peek() })],
  ['mute', () => command({ isMuted: true })],
  ['unmute', () => command({ isMuted: false })],
  ['setVolume', (request) => command({ volume: numberOf(request, 100) / 100 })],
  ['setCurrentTime', (request) => command({ position: numberOf(request) })],
  ['setLoop', setLoop],
]);

/** The video element outlasts its sources, and keeps their volume. */
let lastVideo: HTMLVideoElement | undefined;

function isMuted(): boolean {
  const atFirst = isMutedBy(new URLSearchParams(location.search)) || recall('muted') === 'true';
  return pending.isMuted ?? lastVideo?.muted ?? atFirst;
}

const volume = () => pending.volume ?? lastVideo?.volume ?? Number(recall('volume') ?? 1);
const position = () => pending.position ?? current.peek()?.position() ?? 0;
const duration = () => current.peek()?.duration() || (shown.peek()?.durationMs ?? 0) / 1000;

export const GETTERS = new Map<string, () => number | boolean>([
  ['getPaused', () => current.peek()?.video.paused ?? true],
  ['getMuted', isMuted],
  ['getVolume', () => Math.round(100 * volume())],
  ['getDuration', duration],
  ['getCurrentTime', position],
  ['getLoop', () => loops],
]);

function followSource(playing: Playing, emit: Emit): () => void {
  const { video } = playing;
  const listening = new AbortController();
  const on = (type: keyof HTMLMediaElementEventMap, listener: () => void) =>
    video.addEventListener(type, listener, { signal: listening.signal });
  // The element also reports `playing` after each stall and each change of mode.
  const tell = (plays: boolean) => {
    if (plays !== isPlaying) emit(plays ? 'play' : 'pause');
    isPlaying = plays;
  };
  lastVideo = video;
  hasStarted = !video.paused || video.played.length > 0;
  hasLoaded = video.readyState >= video.HAVE_CURRENT_DATA;
  on('play', () => {
    hasStarted = true;
    applyPending();
  });
  on('loadeddata', () => {
    hasStarted = hasLoaded = true; // also if the browser has refused to start it
    applyPending();
    if (playing.engine.lacksCodec) {
      emit('error', { code: ERRORS.cannotPlay, msg: "This browser lacks the video's codec." });
    }
  });
  on('playing', () => tell(!video.paused));
  on('pause', () => tell(false));
  on('ended', () => playing.isLive || emit('ended'));
  on('timeupdate', () => {
    if (pending.position !== undefined) return applyPending();
    if (hasLoaded) emit('timeupdate', { seconds: position(), duration: duration() });
  });
  on('progress', () => {
    const all = duration();
    const seconds = Math.min(all, playing.position() + secondsAhead(video));
    if (all > 0) emit('progress', { seconds, duration: all, percent: seconds / all });
  });
  const stops = [
    playing.source.timeline?.overview.subscribe(applyPending),
    playing.isLost.subscribe((isLost) => {
      const msg = 'Playback has failed. The player tries again.';
      if (isLost) emit('error', { code: ERRORS.other, msg });
    }),
  ];
  applyPending();
  tell(!video.paused && hasLoaded);
  return () => {
    listening.abort();
    for (const stop of stops) stop?.();
    tell(false);
    // A stream has ended for a viewer who has seen the end of its last broadcast.
    const status = playing.source.timeline?.status ?? 'live';
    if (playing.isLive && status !== 'live') emit('ended');
  };
}

export function followPlayback(emit: Emit): void {
  effect(() => {
    const playing = current.value;
    return playing && untracked(() => followSource(playing, emit));
  });
}
