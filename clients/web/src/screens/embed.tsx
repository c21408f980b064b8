// The player alone, for other pages.
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { siteName } from '../brand/brand';
import { flag } from '../embed/options';
import { isStarted } from '../embed/start';
import * as api from '../net/api';
import { Picture } from '../parts/cards';
import { ChannelAvatar } from '../parts/channel_identity';
import { Icon } from '../parts/icon';
import { LiveStage, Stage, StageMessage } from '../player/stage';
import { useTimeline } from '../player/use_timeline';
import { useWatched } from '../player/watched';
import { t } from '../text';
import { startOf } from '../text/forms';

const LIVE_MS = 3000;

/** Nothing of the stream is loaded before the click. */
function Poster({ url, play }: { url: string | null; play(): void }) {
  return (
    <div class="stage poster">
      <Picture url={url} />
      <div class="over">
        <button type="button" class="btn main" onClick={play}>
          <Icon name="play" />
          {t.play}
        </button>
      </div>
    </div>
  );
}

function find(
  name: string,
  id: string,
  isRefresh: boolean,
): Promise<api.Clip | api.Broadcast | api.Stream | undefined> {
  const clip = id.split('-')[1];
  if (clip) return api.clip(name, clip);
  return id === '' ? api.stream(name, isRefresh) : api.broadcast(name, id);
}

function pageOf(name: string, id: string): string {
  const clip = id.split('-')[1];
  if (clip) return `/${name}/clip/${clip}`;
  return id === '' ? `/${name}` : `/${name}/vod/${id}`;
}

/** `found` is false without such a channel, and null without such a video. */
function whyNotReady(name: string, id: string, found: unknown): string {
  if (found === false) return t.noChannel;
  if (found !== null) return t.loading;
  if (id.split('-')[1]) return t.noClip;
  return id === '' ? t.isOffline(name) : t.noBroadcast;
}

export default function Embed({ name, id, query }: Place) {
  const isPast = id !== '';
  const clip = id.split('-')[1];
  const { value, failed } = useLoaded(
    async (isRefresh) => {
      const found = await find(name, id, isRefresh);
      if (found) return found;
      return (await api.channel(name, isRefresh)) ? null : false; // false: there is no such channel
    },
    `${name}/${id}`,
    isPast ? 0 : LIVE_MS,
  );
  useTitle(name);
  const timeline = useTimeline(name, (isPast && !clip && value && value.broadcast) || undefined);
  const watched = useWatched(!isPast && value ? (value as api.Stream) : undefined);
  const video = isPast ? value : value !== false && watched?.stream.ready && watched.stream;
  const isMuted = flag(query, 'muted', flag(query, 'mute', false));
  const stage = () => {
    if (!video)
      return (
        <StageMessage
          title={failed ? t.noAnswerTrying : whyNotReady(name, id, value)}
          isBusy={value === undefined}
        />
      );
    if (!isStarted.value)
      return <Poster url={video.thumbnail} play={() => (isStarted.value = true)} />;
    if (watched)
      return <LiveStage stream={watched.stream} timeline={watched.timeline} isMuted={isMuted} />;
    return (
      <Stage
        key={video.broadcast}
        url={video.playlist}
        live={false}
        channel={name}
        thumbnail={video.thumbnail}
        timeline={timeline}
        isMuted={isMuted}
        start={startOf(query.get('t') ?? '') || 0}
      />
    );
  };
  return (
    <main id="main" class="embed">
      <h1 class="sr">{t.onWeir(name, siteName())}</h1>
      {stage()}
      <a class="btn from" href={pageOf(name, id)} target="_blank" rel="noopener">
        <ChannelAvatar name={name} of={watched?.stream} size="s" />
        <span class="one">{t.onWeir(name, siteName())}</span>
      </a>
    </main>
  );
}
