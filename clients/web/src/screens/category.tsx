// The live streams and the videos of a category.
import { useRef } from 'preact/hooks';
import { hue } from '../app/format';
import { useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { useKept } from '../app/visit';
import { NobodyLive, OrderChips, StreamList } from '../home/live';
import { unlistedStreams, useStreams, type Order } from '../home/use_streams';
import { search } from '../net/api';
import { BroadcastCard } from '../parts/cards';
import { ChannelName } from '../parts/channel_identity';
import { List } from '../parts/list';
import { SiteImage } from '../parts/site_image';
import { firstOfEach, usePages } from '../parts/use_list';
import { Shelf } from '../parts/shelf';
import { t } from '../text';
import { comparable } from '../text/forms';

const STREAMS = 200;
const VIDEOS = 24;
const EMPTY_PAGES = 10;
const TAGS = 12;

function Videos({ category }: { category: string }) {
  const emptyPages = useRef(0);
  const list = usePages('videos', async (after) => {
    const found = await search(category, VIDEOS, after);
    const items = found.broadcasts.filter((b) => comparable(b.category) === comparable(category));
    // A common word in titles must not make the list read all results.
    emptyPages.current = items.length === 0 && after !== '' ? emptyPages.current + 1 : 0;
    const isCut = emptyPages.current > EMPTY_PAGES;
    const incomplete = isCut || found.incomplete;
    return {
      ok: true,
      value: { items, incomplete, next: isCut ? null : found.next?.broadcasts },
    };
  });
  if (!list.items?.length && !list.problem && !list.isIncomplete) return null;
  return (
    <Shelf title={t.videosTab}>
      <List list={list} empty={null}>
        {(videos) => (
          <div class="cards">
            {firstOfEach(videos, (video) => video.broadcast).map((b) => (
              <BroadcastCard
                key={b.broadcast}
                channel={b.channel}
                broadcast={b}
                by={<ChannelName name={b.channel} of={b} />}
              />
            ))}
          </div>
        )}
      </List>
    </Shelf>
  );
}

export default function Category({ name }: Place) {
  useTitle(name);
  const [order, choose] = useKept<Order>('order', 'viewers');
  const [tag, want] = useKept('tag', '');
  const list = useStreams({ order, category: name, limit: STREAMS });
  const all = list.items ?? [];
  const total = (list.first?.total ?? 0) + unlistedStreams({ category: name }).length;
  const viewers = all.reduce((n, s) => n + (s.viewers ?? 0), 0);
  const found = [...new Set(all.flatMap((s) => s.tags ?? []))];
  const tags = found.filter((x, i) => i < TAGS || x === tag);
  const items = found.includes(tag) ? all.filter((s) => s.tags?.includes(tag)) : list.items;
  const top = all.find((s) => s.thumbnail)?.thumbnail;
  const tools =
    all.length > 1 ? <OrderChips order={order} choose={choose} /> : <a href="/">{t.allLive}</a>;
  return (
    <main id="main" tabIndex={-1}>
      <div class="pool wide-pool" style={{ '--hue': hue(name) }}>
        {top && <SiteImage path={top} width="640" height="360" />}
        <h1 class="big">
          <bdi>{name}</bdi>
        </h1>
        {list.items && (
          <p>
            {t.watching(viewers)} · {t.channelsLive(Math.max(total, all.length))}
          </p>
        )}
      </div>
      <div class="page">
        <Shelf title={t.liveNow} tools={tools}>
          {tags.length > 0 && (
            <div class="scroll tags" role="group" aria-label={t.tags}>
              {tags.map((x) => (
                <button
                  key={x}
                  type="button"
                  class="chip"
                  aria-pressed={x === tag}
                  onClick={() => want(x === tag ? '' : x)}
                >
                  <bdi>{x}</bdi>
                </button>
              ))}
            </div>
          )}
          <StreamList list={{ ...list, items }} empty={<NobodyLive hint={t.nobodyHereText} />} />
        </Shelf>
        <Videos category={name} />
      </div>
    </main>
  );
}
