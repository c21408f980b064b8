// A channel's collections, and one of them with its videos.
import { clock } from '../app/format';
import { useLoaded } from '../app/hooks';
import { positions, progressOf } from '../home/positions';
import { listFor, type Broadcast, type Collection } from '../net/api';
import { Picture } from '../parts/cards';
import { CardsLoading } from '../parts/cards_loading';
import { Empty, NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { LinkedText } from '../parts/linked_text';
import { List } from '../parts/list';
import type { Paged } from '../parts/use_list';
import { t } from '../text';
import { CARDS_PAGE, VideoCards } from './library';
import { collectionLink, tabLink, videoLink } from './links';
import { usePageInUrl } from './query';
import { collectionsPath, placesOf, useCollections, useVideos } from './requests';

/** How many of the viewer's latest videos are looked up in the pages that are not loaded. */
const LOOKUPS_MAX = 5;

export function CollectionCards({ channel, items }: { channel: string; items: Collection[] }) {
  return (
    <div class="cards video-cards">
      {items.map(({ collection, title, description, first, videos }) => (
        <article key={collection} class="card">
          <Picture url={first?.thumbnail}>
            <span class="mark">{t.videoCount(videos)}</span>
          </Picture>
          <div class="text">
            <div class="grow">
              <h3 class="two" dir="auto">
                <a href={collectionLink(channel, collection)}>{title}</a>
              </h3>
              <p class="muted small two" dir="auto">
                {description}
              </p>
            </div>
          </div>
        </article>
      ))}
    </div>
  );
}

export function Collections({ channel }: { channel: string }) {
  const list = useCollections(channel, CARDS_PAGE);
  return (
    <>
      <h2 class="sr">{t.collections}</h2>
      <List list={list} empty={<Empty title={t.noCollections} />} loading={<CardsLoading n={4} />}>
        {(items) => <CollectionCards channel={channel} items={items} />}
      </List>
    </>
  );
}

interface Named {
  channel: string;
  collection: string;
}

/** The first of `watched` that is in the collection, or its successor if it was finished. */
async function findContinuation({ channel, collection }: Named, watched: string[]) {
  for (const video of watched) {
    const place = (await placesOf(channel, video)).find((p) => p.collection === collection);
    if (!place) continue;
    if (progressOf(channel, video) < 1) return { video, position: place.position };
    return place.next && { video: place.next.broadcast, position: place.position + 1 };
  }
  return null;
}

/** Where the viewer continues. null: at the start. undefined: not known yet. */
export function useContinuation(named: Named, list: Paged<Broadcast>) {
  const loaded = list.items?.map((video) => video.broadcast) ?? [];
  const watched = positions.value
    .filter((position) => position.channel === named.channel)
    .map((position) => position.broadcast)
    .filter((video, i) => loaded.includes(video) || (list.hasMore && i < LOOKUPS_MAX));
  return useLoaded(() => findContinuation(named, watched), watched.join()).value;
}

function PlayButton({ list, ...named }: Named & { list: Paged<Broadcast> }) {
  const next = useContinuation(named, list);
  const video = next?.video ?? list.items?.[0]?.broadcast;
  if (video === undefined || next === undefined) return null;
  return (
    <a class="btn main" href={videoLink(named.channel, video, named.collection)}>
      <Icon name="play" />
      {next ? t.continueWithVideo(next.position) : t.playAll}
    </a>
  );
}

export function OneCollection({ query, ...named }: Named & { query: URLSearchParams }) {
  const { channel, collection } = named;
  const path = `${collectionsPath(channel)}/${collection}`;
  const {
    value: one,
    failed,
    again,
  } = useLoaded(async () => (await listFor<Collection>(path)) ?? null, path);
  const list = usePageInUrl(useVideos(channel, { collection }, CARDS_PAGE), query, CARDS_PAGE);
  if (one === undefined) return failed ? <NoAnswer again={again} /> : <CardsLoading n={4} />;
  if (one === null) {
    return (
      <Empty title={t.noSuchCollection}>
        <a class="btn" href={tabLink(channel, 'collections')}>
          {t.allCollections}
        </a>
      </Empty>
    );
  }
  return (
    <div class="stack">
      <div class="head">
        <div>
          <h2>
            <bdi>{one.title}</bdi>
          </h2>
          <p class="muted num">
            {t.videoCount(one.videos)} · {clock(one.duration_ms / 1000)}
          </p>
        </div>
        <PlayButton {...named} list={list} />
      </div>
      {one.description && (
        <p class="text" dir="auto">
          <LinkedText text={one.description} />
        </p>
      )}
      <List list={list} empty={t.noBroadcasts} loading={<CardsLoading n={4} />}>
        {(videos) => <VideoCards {...named} videos={videos} />}
      </List>
    </div>
  );
}
