// The mini player: what a viewer was watching plays on in a corner while they browse.
import { signal } from '@preact/signals';
import { render } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useChannelState } from '../app/channel_state';
import { h } from '../app/dom';
import { address, placeOf } from '../app/router';
import { beforeLogOut } from '../app/session';
import { RightCheck } from '../audience/guard';
import { pastOf } from '../audience/past';
import * as api from '../net/api';
import { liveRefusal, refusal, tickets } from '../net/tickets';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { isTv } from '../tv/mode';
import { current } from './current';
import { isFull } from './full_screen';
import { thePlayer } from './player';
import type { About, Playing, Source } from './playing';
import { useRefreshed } from './use_timeline';
import { useWatched } from './watched';
import '../style/mini.css';

const LIVE_MS = 3000;
/** A microphone would pick up the sound. */
const SILENT_SCREEN = 'go-live';

/** What played when the viewer left its screen. */
const left = signal<Playing | undefined>(undefined);
let root: HTMLElement | undefined;

export function closeMini(): void {
  left.value = undefined;
}

/** The viewer wants no more of it. */
function dismiss(): void {
  const player = thePlayer();
  if (!left.peek()) return;
  if (document.pictureInPictureElement) void document.exitPictureInPicture().catch(() => undefined);
  closeMini();
  player.putAside();
  player.stop();
}

function Picture({ source, about, stream }: { source: Source; about: About; stream?: api.Stream }) {
  const host = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const player = thePlayer();
    if (!left.peek()) return undefined; // a stage has been quicker
    const slot = { element: host.current!, hasTheatre: false, isMini: true };
    player.show(slot, source, about);
    return () => {
      if (player.slot !== slot) return;
      player.putAside();
      player.stop();
    };
  }, [source.revision]);
  useLayoutEffect(() => {
    const playing = thePlayer().slot?.isMini ? current.peek() : undefined;
    playing?.describe(about);
    if (playing) playing.stream = stream;
  });
  return <div class="inner" ref={host} inert />;
}

function Recording({ from }: { from: Playing }) {
  useRefreshed(from.source.timeline);
  return <Picture source={from.source} about={from.about} />;
}

/** It also shows the channel's next stream. */
function Live({ from }: { from: Playing }) {
  const { channel, who } = from.about;
  const load = async (isRefresh: boolean) => (await api.stream(channel, isRefresh)) ?? null;
  const live = useChannelState(channel, load, LIVE_MS, from.stream).value;
  const watched = useWatched(live ?? undefined);
  if (!watched?.stream.ready) return <p class="inner small">{t.isOffline(who)}</p>;
  const { stream, timeline } = watched;
  return (
    <Picture
      source={{ ...from.source, url: stream.playlist, timeline, revision: stream.started_ms }}
      about={{ ...from.about, title: stream.title || who, thumbnail: stream.thumbnail }}
      stream={stream}
    />
  );
}

function PlayButton({ playing }: { playing: Playing }) {
  const { video } = playing;
  const [isPaused, notePaused] = useState(video.paused);
  useLayoutEffect(() => {
    const listeners = new AbortController();
    for (const type of ['play', 'pause'])
      video.addEventListener(type, () => notePaused(video.paused), { signal: listeners.signal });
    return () => listeners.abort();
  }, []);
  const name = isPaused ? t.play : t.miniPause;
  const toggle = () => (isPaused ? playing.play() : playing.pause());
  return (
    <button type="button" class="ib" aria-label={name} title={name} onClick={toggle}>
      <Icon name={isPaused ? 'play' : 'pause'} />
    </button>
  );
}

/** As on its own screen, the video stops when its viewer loses the right to it. */
function Right({ about: { channel, page } }: { about: About }) {
  const past = pastOf(placeOf(new URL(page, location.href).href));
  const isPast = Object.keys(past).length > 0;
  const why = refusal.value?.channel === channel ? refusal.value : undefined;
  const isRefused = isPast
    ? why !== undefined && [undefined, past.broadcast].includes(why.broadcast)
    : liveRefusal.value?.channel === channel || (why !== undefined && why.broadcast === undefined);
  useLayoutEffect(() => {
    if (isRefused) dismiss();
  }, [isRefused]);
  return isPast || tickets.value.has(channel) ? <RightCheck channel={channel} past={past} /> : null;
}

function Mini() {
  const from = left.value;
  if (!from) return null;
  const playing = current.value;
  const about = playing?.about ?? from.about;
  const close = () => {
    dismiss();
    document.getElementById('main')?.focus({ preventScroll: true });
  };
  return (
    <aside class="mini" aria-label={t.miniPlayer}>
      {from.isLive ? <Live from={from} /> : <Recording from={from} />}
      <a class="plain" href={about.page}>
        <strong class="one" dir="auto">
          {about.title}
        </strong>
        {about.who !== about.title && (
          <span class="one small">
            <bdi>{about.who}</bdi>
          </span>
        )}
      </a>
      {playing && <PlayButton playing={playing} />}
      <button type="button" class="ib" aria-label={t.miniClose} title={t.miniClose} onClick={close}>
        <Icon name="x" />
      </button>
      <Right about={about} />
    </aside>
  );
}

const isSilent = (href: string) => placeOf(href).screen === SILENT_SCREEN;

function mount(): HTMLElement {
  const element = document.body.appendChild(h('div', {}));
  beforeLogOut.add(dismiss);
  address.subscribe((href) => isSilent(href) && dismiss());
  queueMicrotask(() => render(<Mini />, element)); // Preact is still changing the screen
  return element;
}

/** The screen of `playing` has gone. False: it should stop. */
export function playOnInMini(playing: Playing): boolean {
  const { video, source } = playing;
  const hasNoCorner = isTv.peek() || isFull.peek() || isSilent(address.peek());
  const isWatched = !video.paused && !video.ended && video.played.length > 0;
  if (source.isPreview || hasNoCorner || !(isWatched || thePlayer().isFloating)) return false;
  playing.ended = undefined;
  root ??= mount();
  left.value = playing;
  return true;
}
