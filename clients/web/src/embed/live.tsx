// The frame of a channel: its stream, or else its next event and its latest video.
import { useRef } from 'preact/hooks';
import { useChannelState } from '../app/channel_state';
import { useLoaded } from '../app/hooks';
import * as api from '../net/api';
import { channelLabel } from '../parts/channel_identity';
import { Icon } from '../parts/icon';
import { LiveStage } from '../player/stage';
import { OverStage, StageMessage } from '../player/stage_frame';
import { useWatched } from '../player/watched';
import { t } from '../text';
import { OfflineStage } from '../videos/offline';
import { hasEnded, videosPath } from '../videos/requests';
import { Frame, LeaveButton, Poster, type Framed } from './frame';
import { useLiveMessages, useMessages } from './messages/use_messages';
import { leaveVideo, playVideo } from './moves';
import { isMutedBy } from './options';
import { useFramedRaid } from './raid';
import { isStarted } from './start';
import { Loading, VideoFrame } from './video';

const LIVE_MS = 3000;
const LATEST_MS = 60_000;
/** A recording is listed a moment after its stream has ended. */
const AFTER_END_MS = 6000;

export function PlayVideoButton({ video }: { video: api.Broadcast }) {
  return (
    <button type="button" class="btn main latest" onClick={() => playVideo(video.broadcast)}>
      <Icon name="play" />
      <span class="one">
        {t.latestVideo}
        {video.title && ': '}
        <bdi>{video.title}</bdi>
      </span>
    </button>
  );
}

/** All open frames ask, so they share the list that a relay keeps. */
function LatestVideo({ name, wasLive }: { name: string; wasLive: boolean }) {
  const load = async () => {
    const path = `${videosPath(name, { order: 'newest' })}&limit=1`;
    return (await api.json<api.BroadcastList>(path, true))?.broadcasts.find(hasEnded) ?? null;
  };
  const video = useLoaded(load, name, wasLive ? AFTER_END_MS : LATEST_MS).value;
  return video ? <PlayVideoButton video={video} /> : null;
}

interface LiveProps extends Framed {
  /** null: offline. undefined: not known yet. */
  stream: api.Stream | null | undefined;
  failed: boolean;
}

function Live({ name, channel, query, stream, failed }: LiveProps) {
  const watched = useWatched(stream ?? undefined);
  const wasLive = useRef(false);
  if (stream) wasLive.current = true;
  const facts = channel ?? watched?.stream;
  const who = channelLabel(name, facts);
  const page = `/${channel?.address ?? name}`;
  const isPlaying = watched?.stream.ready === true && isStarted.value;
  const raid = useFramedRaid(name, who, isPlaying && channel?.settings.chat_off !== true);
  const broadcast = watched?.stream.broadcast;
  useMessages(stream === undefined ? undefined : { channel: name, broadcast });
  const stage = () => {
    if (isPlaying) {
      return (
        <LiveStage
          stream={watched.stream}
          timeline={watched.timeline}
          isMuted={isMutedBy(query)}
          about={{ title: watched.stream.title, who, page }}
        />
      );
    }
    if (stream?.ready) {
      const note = stream.rerun ? t.rerun : t.live;
      return <Poster picture={stream.thumbnail} title={stream.title} note={note} isLive />;
    }
    if (stream) return <StageMessage title={t.starting} isBusy />;
    if (failed || stream === undefined || !channel) return <Loading failed={failed} />;
    return (
      <OfflineStage
        channel={name}
        who={who}
        picture={channel.artwork?.offline}
        wasLive={wasLive.current}
        offer={<LatestVideo name={name} wasLive={wasLive.current} />}
      />
    );
  };
  return (
    <Frame name={name} channel={facts} page={page} isPlaying={isPlaying}>
      <OverStage.Provider value={raid}>{stage()}</OverStage.Provider>
    </Frame>
  );
}

function watchLive(): void {
  isStarted.value = true;
  leaveVideo();
}

interface Props extends Framed {
  /** The recording that the viewer has chosen. */
  video: string | undefined;
  first: api.Stream | null | undefined;
}

/** A stream that begins does not interrupt a recording. The bar offers it. */
export function ChannelFrame({ video, first, ...framed }: Props) {
  const { name } = framed;
  const load = async (isRefresh: boolean) => (await api.stream(name, isRefresh)) ?? null;
  const { value: stream, failed } = useChannelState(name, load, LIVE_MS, first);
  useLiveMessages(stream === undefined ? undefined : stream?.ready === true);
  if (!video) return <Live {...framed} stream={stream} failed={failed} />;
  const tools = stream ? (
    <button type="button" class="btn main lasting" onClick={watchLive}>
      <span class="one">{t.watchLiveNow}</span>
    </button>
  ) : (
    <LeaveButton label={t.leaveVideo} />
  );
  return <VideoFrame {...framed} id={video} tools={tools} ended={leaveVideo} />;
}
