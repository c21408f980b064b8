// The frames of a video and of a clip.
import type { ComponentChildren } from 'preact';
import { clock, dateOf } from '../app/format';
import { useLoaded } from '../app/hooks';
import { isFinished } from '../home/position_list';
import { loadPositions } from '../home/positions';
import * as api from '../net/api';
import { channelLabel } from '../parts/channel_identity';
import { Stage } from '../player/stage';
import { StageMessage } from '../player/stage_frame';
import type { Timeline } from '../player/timeline';
import { useTimeline } from '../player/use_timeline';
import { t } from '../text';
import { startOf } from '../text/forms';
import { Frame, Poster, type Framed } from './frame';
import { useMessages } from './messages/use_messages';
import { isMutedBy } from './options';
import { isStarted } from './start';

export function Loading({ failed }: { failed: boolean }) {
  return <StageMessage title={failed ? t.noAnswerTrying : t.loading} isBusy />;
}

/** In seconds: where the URL says, or else where the viewer has stopped. */
function startIn(video: api.Video, timeline: Timeline, query: URLSearchParams): number {
  const asked = startOf(query.get('t') ?? '');
  const duration_ms = video.live ? Infinity : video.duration_ms;
  if (asked * 1000 < duration_ms) return asked;
  return isFinished({ position_ms: timeline.left * 1000, duration_ms }) ? 0 : timeline.left;
}

interface VideoProps extends Framed {
  id: string;
  tools?: ComponentChildren;
  /** Replaces the date and the length on the poster. */
  note?: ComponentChildren;
  ended?: () => void;
}

export function VideoFrame({ name, channel, query, id, tools, note, ended }: VideoProps) {
  const { value: video, failed } = useLoaded(async () => {
    const [found] = await Promise.all([api.broadcast(name, id), loadPositions()]);
    return found ?? null;
  }, `${name}/${id}`);
  const timeline = useTimeline(name, video?.broadcast);
  useMessages(video ? { channel: name, broadcast: id, durationMs: video.duration_ms } : undefined);
  const page = `/${name}/vod/${id}`;
  const isAllCut =
    timeline?.overview.value?.live === false && timeline.playable(0) > timeline.duration;
  const stage = () => {
    if (video === null) return <StageMessage title={t.noBroadcast} text={t.noBroadcastText} />;
    if (!video || !timeline) return <Loading failed={failed} />;
    if (isAllCut) return <StageMessage title={timeline.isGap(0) ? t.notRecorded : t.wasCut} />;
    if (!isStarted.value) {
      const facts = (
        <>
          <bdi>{dateOf(video)}</bdi> · {clock(video.duration_ms / 1000)}
        </>
      );
      return <Poster picture={video.thumbnail} title={video.title} note={note ?? facts} />;
    }
    return (
      <Stage
        url={video.playlist}
        live={false}
        channel={name}
        thumbnail={video.thumbnail}
        timeline={timeline}
        isMuted={isMutedBy(query)}
        start={startIn(video, timeline, query)}
        ended={ended}
        about={{ title: video.title, who: channelLabel(name, channel), page }}
      />
    );
  };
  const isPlaying = Boolean(video) && !isAllCut && isStarted.value;
  return (
    <Frame name={name} channel={channel} page={page} isPlaying={isPlaying} tools={tools}>
      {stage()}
    </Frame>
  );
}

export function ClipFrame({ name, channel, query, id }: Framed & { id: string }) {
  const { value: clip, failed } = useLoaded(async () => (await api.clip(name, id)) ?? null, id);
  const facts = { broadcast: clip?.broadcast ?? undefined, durationMs: clip?.duration_ms };
  useMessages(clip ? { channel: name, clip: id, ...facts } : undefined);
  const page = `/${name}/clip/${id}`;
  const stage = () => {
    if (clip === null) return <StageMessage title={t.noClip} />;
    if (!clip) return <Loading failed={failed} />;
    if (!isStarted.value) {
      const length = clock(clip.duration_ms / 1000);
      return <Poster picture={clip.thumbnail} title={clip.title} note={length} />;
    }
    return (
      <Stage
        url={clip.playlist}
        live={false}
        channel={name}
        thumbnail={clip.thumbnail}
        isMuted={isMutedBy(query)}
        start={startOf(query.get('t') ?? '') || 0}
        about={{ title: clip.title, who: channelLabel(name, channel), page }}
      />
    );
  };
  return (
    <Frame name={name} channel={channel} page={page} isPlaying={Boolean(clip) && isStarted.value}>
      {stage()}
    </Frame>
  );
}
