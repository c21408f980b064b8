// Lists of live streams, with their order and their categories.
import type { ComponentChildren } from 'preact';
import { useLoaded, useSteady } from '../app/hooks';
import { categoryPath } from '../app/router';
import { useKept } from '../app/visit';
import { categories, type Category } from '../net/api';
import { StreamCard } from '../parts/cards';
import { CardsLoading } from '../parts/cards_loading';
import { NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { List } from '../parts/list';
import { SiteImage } from '../parts/site_image';
import type { Paged } from '../parts/use_list';
import { t } from '../text';
import { comparable } from '../text/forms';
import { REFRESH_MS, unlistedStreams, type Live, type Order } from './use_streams';
import '../style/home.css';

const POOLS = 8;

export function StreamCards({ streams }: { streams: Live[] }) {
  return (
    <div class="cards">
      {streams.map((s) => (
        <StreamCard key={s.channel} stream={s} />
      ))}
    </div>
  );
}

export function NobodyLive({ hint }: { hint: string }) {
  return (
    <p class="nobody-live">
      <strong>{t.nobodyLive}</strong> <span class="muted">{hint}</span>
    </p>
  );
}

interface StreamListProps {
  list: Paged<Live>;
  empty: ComponentChildren;
  Layout?: typeof StreamCards;
}

/** It refreshes by itself, so a failure needs no button while there is something to show. */
export function StreamList({ list, empty, Layout = StreamCards }: StreamListProps) {
  if (list.problem && !list.items) return <NoAnswer again={list.again} />;
  return (
    <div class="stack">
      {list.problem && (
        <p class="note warn" role="status">
          <Icon name="warn" />
          <span>{t.noAnswerTrying}</span>
        </p>
      )}
      <List list={{ ...list, problem: undefined }} empty={empty} loading={<CardsLoading />}>
        {(streams) => <Layout streams={streams} />}
      </List>
    </div>
  );
}

export function OrderChips({ order, choose }: { order: Order; choose: (order: Order) => void }) {
  const orders: [Order, string, string?][] = [
    ['viewers', t.mostWatched],
    ['newest', t.justStarted],
    ['small', t.smallRooms, t.smallRoomsText],
  ];
  return (
    <div class="scroll" role="group" aria-label={t.order}>
      {orders.map(([id, text, title]) => (
        <button
          key={id}
          type="button"
          class="chip"
          aria-pressed={id === order}
          title={title}
          onClick={() => choose(id)}
        >
          {text}
        </button>
      ))}
    </div>
  );
}

function withStreams(counted: Category[], streams: Live[]): Category[] {
  const all = new Map(counted.map((c) => [comparable(c.name), c]));
  for (const { category: name, thumbnail, viewers = 0 } of streams) {
    if (name === '') continue;
    const c = all.get(comparable(name)) ?? { name, channels: 0, viewers: 0, thumbnail };
    all.set(comparable(name), { ...c, channels: c.channels + 1, viewers: c.viewers + viewers });
  }
  return [...all.values()];
}

/** Those of `streams` stand in until the node has answered. A single one offers no choice. */
export function Categories({ streams }: { streams: Live[] }) {
  const [showsAll, showAll] = useKept('categories', false);
  const listed = useLoaded(categories, 'categories', REFRESH_MS * 4).value;
  const all = listed ? withStreams(listed, unlistedStreams()) : withStreams([], streams);
  const steady = useSteady(all, (c) => c.name, '') ?? [];
  if (steady.length < 2) return null;
  return (
    <section>
      <div class="head">
        <h2>{t.categories}</h2>
        {steady.length > POOLS && !showsAll && (
          <button type="button" class="btn" onClick={() => showAll(true)}>
            {t.more}
          </button>
        )}
      </div>
      <div class="pools">
        {steady.slice(0, showsAll ? undefined : POOLS).map((c) => (
          <a key={c.name} class="pool" href={categoryPath(c.name)}>
            {c.thumbnail && (
              <SiteImage path={c.thumbnail} width="640" height="360" loading="lazy" />
            )}
            <strong>
              <bdi>{c.name}</bdi>
            </strong>
            <span class="small num">{t.watching(c.viewers)}</span>
          </a>
        ))}
      </div>
    </section>
  );
}
