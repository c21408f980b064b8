// The recordings of an event, or of one of its dates.
import { day } from '../app/format';
import { logInPath, me } from '../app/session';
import { listFor, type EventVideo, type EventVideoList } from '../net/api';
import { BroadcastCard } from '../parts/cards';
import { List } from '../parts/list';
import { useList, type Paged } from '../parts/use_list';
import { t } from '../text';
import { schedulePath } from './events';

const PAGE_SIZE = 24;

export type Videos = Paged<EventVideo, EventVideoList>;

export function useVideos(channel: string, id: string, date: string | undefined): Videos {
  const path = `${schedulePath(channel)}/${id}/videos${date ? `?date=${date}` : ''}`;
  return useList(path, 'videos', { size: PAGE_SIZE, get: (url) => listFor(url) });
}

/** The newest date comes first, and its parts in their order. */
function inOrder(videos: EventVideo[]): EventVideo[] {
  return videos
    .filter((video) => !video.live)
    .sort((a, b) => b.date.localeCompare(a.date) || a.started_ms - b.started_ms);
}

function labelOf(video: EventVideo, all: EventVideo[]): string {
  const parts = all.filter((other) => other.date === video.date);
  const start = day(video.started_ms);
  return parts.length > 1 ? `${start} · ${t.eventPart(parts.indexOf(video) + 1)}` : start;
}

function NoVideo({ isProtected }: { isProtected: boolean }) {
  return (
    <p class="note wrap">
      <span class="grow">{isProtected ? t.eventVideoProtected : t.eventNoVideo}</span>
      {isProtected && me.value === null && (
        <a class="btn" href={logInPath()}>
          {t.logIn}
        </a>
      )}
    </p>
  );
}

interface Props {
  channel: string;
  videos: Videos;
  /** The event has taken place, so the reader looks for a video. */
  isExpected: boolean;
}

export function EventVideos({ channel, videos, isExpected }: Props) {
  const isProtected = videos.first?.is_partial === true;
  const shown = inOrder(videos.items ?? []);
  if (shown.length === 0 && !videos.problem) {
    const isMissed = videos.first && (isExpected || isProtected);
    return isMissed ? <NoVideo isProtected={isProtected} /> : null;
  }
  return (
    <section class="stack" aria-label={t.eventVideos}>
      <h2>{t.eventVideos}</h2>
      <List list={videos} empty={null}>
        {() => (
          <div class="cards">
            {shown.map((video) => (
              <BroadcastCard
                key={video.broadcast}
                channel={channel}
                broadcast={video}
                by={labelOf(video, shown)}
              />
            ))}
          </div>
        )}
      </List>
    </section>
  );
}
