// A channel's videos as cards.
import type { Broadcast } from '../net/api';
import { BroadcastCard } from '../parts/cards';
import { CardsLoading } from '../parts/cards_loading';
import { Empty } from '../parts/empty';
import { List } from '../parts/list';
import { t } from '../text';
import { Filters } from './filters';
import { hasPassages, Passages } from './passages';
import { choiceOf, ORDERS, searchOf, usePageInUrl } from './query';
import { useVideos } from './requests';

/** Fills rows of two, three, four and six cards. */
export const CARDS_PAGE = 24;

interface CardsProps {
  channel: string;
  videos: Broadcast[];
  /** The videos are the first ones of this collection. */
  collection?: string;
  playing?: string;
  /** What was searched for. */
  words?: string;
}

export function VideoCards({ channel, videos, collection, playing, words = '' }: CardsProps) {
  return (
    <div class={hasPassages(videos) ? 'cards found-videos' : 'cards video-cards'}>
      {videos.map((video, i) => (
        <BroadcastCard
          key={video.broadcast}
          channel={channel}
          broadcast={video}
          place={collection ? { collection, position: i + 1 } : undefined}
          by={video.broadcast === playing && <span class="good">{t.nowPlaying}</span>}
        >
          <Passages channel={channel} video={video} words={words} />
        </BroadcastCard>
      ))}
    </div>
  );
}

export function Library({ channel, query }: { channel: string; query: URLSearchParams }) {
  const q = searchOf(query);
  const filter = { order: choiceOf(query, 'order', ORDERS), q, passages: q && '1' };
  const list = usePageInUrl(useVideos(channel, filter, CARDS_PAGE), query, CARDS_PAGE);
  const isEmpty = filter.q === '' && list.items?.length === 0;
  if (isEmpty)
    return (
      <Empty title={t.noBroadcasts}>
        <p>{t.noBroadcastsText}</p>
      </Empty>
    );
  return (
    <div class="stack video-library">
      <h2 class="sr">{t.videosTab}</h2>
      <Filters query={query} total={list.first?.total} />
      <List list={list} empty={<Empty title={t.nothingFound} />} loading={<CardsLoading n={4} />}>
        {(videos) => <VideoCards channel={channel} videos={videos} words={q} />}
      </List>
    </div>
  );
}

/** Below a player: the videos of its collection, or else the channel's other ones. */
export function MoreVideos(props: Omit<CardsProps, 'videos'>) {
  const { channel, collection, playing } = props;
  const list = useVideos(channel, collection ? { collection } : { order: 'newest' }, CARDS_PAGE);
  const items = list.items?.filter((video) => collection || video.broadcast !== playing);
  return (
    <>
      <h2 class="sr">{t.videosTab}</h2>
      <List list={{ ...list, items }} empty={t.noOtherVideos} loading={<CardsLoading n={4} />}>
        {(videos) => <VideoCards {...props} videos={videos} />}
      </List>
    </>
  );
}
