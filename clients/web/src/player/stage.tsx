// The player's place in a screen. When playing fails it says so, and begins again where it was.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { siteCover } from '../brand/brand';
import type { Stream } from '../net/api';
import { backoffMs } from 'weir-client/net/backoff';
import { SiteImage } from '../parts/site_image';
import { t } from '../text';
import { noteAudience } from '../net/crowd';
import { followViewing } from '../videos/viewing';
import { findPoster, picture } from './picture';
import { Player } from './player';
import { Reporter } from './quality/reporter';
import type { Timeline } from './timeline';

const RESTARTS = { firstMs: 1000, maxMs: 8000, factor: 1.5 };

interface Props {
  url: string;
  live: boolean;
  channel: string;
  thumbnail: string | null;
  start?: number;
  timeline?: Timeline;
  hasTheatre?: boolean;
  isMuted?: boolean;
  /** Of a live stream. Only a sample of a large audience reports. */
  viewers?: number;
  /** Leads to the next video when a recording has played to its end. */
  ended?: () => void;
}

/** A position past the start needs the timeline, which says what the playlist leaves out. */
function usePlaced(timeline: Timeline | undefined, start: number): boolean {
  const [isGone, noteGone] = useState(false);
  const isNeeded = useRef(start > 0).current;
  const isPlaced = !isNeeded || !timeline || isGone || timeline.overview.value !== undefined;
  useLayoutEffect(() => {
    if (!isPlaced) void timeline?.load().then(() => noteGone(timeline.isGone));
  }, [timeline]);
  return isPlaced;
}

export function Stage({
  url,
  live,
  channel,
  thumbnail,
  start = 0,
  timeline,
  hasTheatre = false,
  isMuted = false,
  viewers = 0,
  ended,
}: Props) {
  const onEnd = useRef(ended);
  onEnd.current = ended;
  const host = useRef<HTMLDivElement>(null);
  const at = useRef(start);
  const restarts = useRef(0); // since it last played
  const [isLost, lose] = useState(false);
  const [turn, again] = useState(0);
  const reporter = useRef<Reporter | null>(null); // outlives a failed player, so that the wait for the next one counts
  useLayoutEffect(() => {
    const own = (reporter.current = new Reporter(channel, live));
    return () => own.close();
  }, [url]);
  useLayoutEffect(() => {
    reporter.current!.viewers = viewers;
  }, [url, viewers]);
  useLayoutEffect(() => noteAudience(channel, viewers), [channel, viewers]);
  useLayoutEffect(() => {
    if (!live || !timeline) return undefined;
    timeline.isWatched.value = true;
    return () => {
      timeline.isWatched.value = false;
    };
  }, [timeline]);
  // A player that keeps failing must not load them each time.
  const tile = useMemo(() => picture(channel, thumbnail), [channel, thumbnail]);
  const poster = useMemo(() => (thumbnail ? findPoster(thumbnail) : undefined), [thumbnail]);
  const isPlaced = usePlaced(live ? undefined : timeline, start);
  useLayoutEffect(() => {
    if (!isPlaced) return undefined;
    let timer: number | undefined;
    const player = new Player({
      url,
      live,
      timeline,
      hasTheatre,
      isMuted,
      start: live ? undefined : at.current,
      picture: tile,
      hasSequel: () => onEnd.current !== undefined,
      lost: () => {
        if (timer !== undefined) return;
        const time = player.video.currentTime;
        if (time > 0) at.current = timeline?.overview.peek() ? timeline.position.peek() : time;
        lose(true);
        reporter.current!.countError();
        timer = window.setTimeout(
          () => again((n) => n + 1),
          backoffMs(RESTARTS, restarts.current++),
        );
      },
    });
    void poster?.then((address) => {
      player.video.poster = address;
    });
    host.current!.replaceChildren(player.element);
    reporter.current!.follow(player.video);
    if (timeline && !live) followViewing(player.video, timeline, () => onEnd.current?.());
    player.video.addEventListener('playing', () => {
      restarts.current = 0;
      lose(false);
    });
    return () => {
      clearTimeout(timer);
      player.close();
    };
  }, [url, turn, isPlaced]);
  return (
    <div class="stage">
      <div class="inner" ref={host} />
      {isLost && (
        <div class="over" role="status">
          <strong>{t.stopped}</strong>
          <span>{t.stoppedText}</span>
        </div>
      )}
    </div>
  );
}

/** The player of a live stream. It plays on when the stream is divided into another broadcast. */
export function LiveStage({
  stream,
  ...more
}: { stream: Stream } & Pick<Props, 'timeline' | 'hasTheatre' | 'isMuted'>) {
  return (
    <Stage
      key={stream.started_ms}
      url={stream.playlist}
      live
      channel={stream.channel}
      thumbnail={stream.thumbnail}
      viewers={stream.viewers}
      {...more}
    />
  );
}

/** What stands in the player's place while nothing plays. */
export function StageMessage({
  title,
  text,
  picture,
  isBusy = false,
  isTall = isBusy,
  children,
}: {
  children?: ComponentChildren;
  title: string;
  text?: string;
  picture?: string;
  isBusy?: boolean;
  isTall?: boolean;
}) {
  return (
    <div class={isTall ? 'stage' : 'stage low'}>
      <div class={picture ? 'player still own' : 'player still'} role="status">
        <SiteImage path={picture ?? siteCover()} />
        <div class="over">
          {isBusy ? <span class="live flow">{title}</span> : <h2 class="big">{title}</h2>}
          {text && <p>{text}</p>}
          {children}
        </div>
      </div>
    </div>
  );
}
