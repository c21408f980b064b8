// Who is live: followed channels first, then categories, then everybody.
import { useState } from 'preact/hooks';
import { useLoaded, useSteady, useTitle } from '../app/hooks';
import { languageName, number } from '../app/format';
import { isKnown, news } from '../app/news';
import { categoryPath } from '../app/router';
import { me } from '../app/session';
import { takeFirst } from '../app/state';
import { Welcome } from '../brand/parts';
import { categories, streams, type Category, type Stream, type StreamQuery } from '../net/api';
import { CardsLoading, StreamCard } from '../parts/cards';
import { Empty, NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { Offline } from '../parts/offline';
import { SiteImage } from '../parts/site_image';
import { t } from '../text';
import { comparable } from '../text/forms';

const REFRESH_MS = 5000;
const PAGE = 24;
const MOST = 480;
const POOLS = 8;

type Order = NonNullable<StreamQuery['order']>;

function Followed({ all }: { all: Stream[] }) {
  const live = news.value.map((n) => all.find((s) => s.channel === n.channel) ?? { ...n, thumbnail: `/hls/${n.channel}/thumb.jpg` });
  const [first, ...others] = live;
  if (!first) return null;
  return (
    <section>
      <div class="head"><h2 class="title">{t.liveFollowed}</h2><a href="/-/account/notifications">{t.tellMe}</a></div>
      <div class={others.length > 0 ? 'hero' : 'cards'}>
        <StreamCard key={first.channel} stream={first} />
        {others.length > 0 && <div class="up-next">{others.slice(0, 3).map((s) => <StreamCard key={s.channel} stream={s} />)}</div>}
      </div>
    </section>
  );
}

/** The categories of some streams, until the node has answered. */
function categoriesOf(list: Stream[]): Category[] {
  const all = new Map<string, Category>();
  for (const s of list.filter((x) => x.category !== '')) {
    const c = all.get(comparable(s.category)) ?? { name: s.category, channels: 0, viewers: 0, thumbnail: s.thumbnail };
    all.set(comparable(s.category), { ...c, channels: c.channels + 1, viewers: c.viewers + (s.viewers ?? 0) });
  }
  return [...all.values()];
}

function Pools({ streams: list }: { streams: Stream[] }) {
  const [isAll, all] = useState(false);
  const loaded = useLoaded(categories, 'categories', REFRESH_MS * 4, categoriesOf(list));
  const value = useSteady(loaded.value, (c) => c.name, '');
  if (!value || value.length === 0) return null;
  return (
    <section>
      <div class="head"><h2>{t.categories}</h2>{value.length > POOLS && !isAll && <button type="button" class="btn" onClick={() => all(true)}>{t.more}</button>}</div>
      <div class="pools">
        {value.slice(0, isAll ? undefined : POOLS).map((c) => (
          <a key={c.name} class="pool" href={categoryPath(c.name)}>
            {c.thumbnail && <SiteImage path={c.thumbnail} width="640" height="360" loading="lazy" />}
            <strong><bdi>{c.name}</bdi></strong><span class="small num">{t.watching(c.viewers)}</span>
          </a>
        ))}
      </div>
    </section>
  );
}

export function OrderChips({ order, choose }: { order: Order; choose(order: Order): void }) {
  const orders: [Order, string, string?][] = [['viewers', t.mostWatched], ['newest', t.justStarted], ['small', t.smallRooms, t.smallRoomsText]];
  return (
    <div class="scroll" role="group" aria-label={t.order}>
      {orders.map(([id, text, title]) => (
        <button key={id} type="button" class="chip" aria-pressed={id === order} title={title} onClick={() => choose(id)}>{text}</button>
      ))}
    </div>
  );
}

export default function Home() {
  useTitle(undefined);
  const [first] = useState(takeFirst);
  const [order, choose] = useState<Order>('viewers');
  const [language, speak] = useState('');
  const [limit, show] = useState(PAGE);
  const { value, failed, again } = useLoaded(async (isRefresh) => ({ ...(await streams({ order, language, limit }, isRefresh)), of: `${order} ${language}` }), `${order} ${language} ${limit}`,
    REFRESH_MS, first.streams && { streams: first.streams.slice(0, PAGE), total: first.total, of: 'viewers ' }, true);
  const [known, know] = useState<string[]>([]);
  const list = useSteady(isKnown.value ? value?.streams : undefined, (s) => s.channel, value?.of ?? ''); // all at once, so that nothing moves
  const languages = [...new Set([...known, ...(list ?? []).map((s) => s.language ?? '')])].filter((l) => l !== '').sort();
  if (languages.length > known.length) know(languages);
  const total = value?.total ?? list?.length ?? 0;
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1 class="sr">{t.home}</h1>
      <Welcome />
      {me.value && <Followed all={list ?? []} />}
      {list && list.length > 0 && <Pools streams={list} />}
      <section key={list ? 'list' : 'loading'}>
        <div class="head">
          <h2>{t.everyoneLive}</h2>
          {(total > 1 || language !== '') && <OrderChips order={order} choose={choose} />}
          {languages.length > 1 && (
            <select class="round" aria-label={t.language} value={language} onChange={(e) => speak(e.currentTarget.value)}>
              <option value="">{t.anyLanguage}</option>
              {languages.map((l) => <option key={l} value={l}>{languageName(l)}</option>)}
            </select>
          )}
        </div>
        {failed && !list && <NoAnswer again={again} />}
        {failed && list && <p class="note warn" role="status"><Icon name="warn" /><span>{t.noAnswerTrying}</span></p>}
        {!list && !failed && <CardsLoading />}
        {list?.length === 0 && <Empty title={t.nobodyLive}><p>{t.nobodyLiveText}</p></Empty>}
        {list && list.length > 0 && <div class="cards">{list.slice(0, limit).map((s) => <StreamCard key={s.channel} stream={s} />)}</div>}
        {total > limit && limit < MOST && (
          <p class="more"><button type="button" class="btn" onClick={() => show(limit * 2)}>{t.showMore(number(total - limit))}</button></p>
        )}
      </section>
      {list && me.value !== undefined && <Offline isQuiet={total === 0} />}
    </main>
  );
}
