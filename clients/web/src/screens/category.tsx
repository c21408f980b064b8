// Live channels of a category.
import { useState } from 'preact/hooks';
import { useLoaded, useSteady, useTitle } from '../app/hooks';
import { hue } from '../app/format';
import { Name } from '../parts/name';
import { comparable } from '../text/forms';
import type { Place } from '../app/router';
import { search, streams, type StreamQuery } from '../net/api';
import { BroadcastCard, CardsLoading, StreamCard } from '../parts/cards';
import { Empty, NoAnswer } from '../parts/empty';
import { SiteImage } from '../parts/site_image';
import { t } from '../text';
import { OrderChips } from './home';

const REFRESH_MS = 5000;
const MOST = 200;
const TAGS = 12;

export default function Category({ name }: Place) {
  useTitle(name);
  const [order, choose] = useState<NonNullable<StreamQuery['order']>>('viewers');
  const [tag, want] = useState('');
  const { value, failed, again } = useLoaded(async (isRefresh) => ({ ...(await streams({ order, category: name, limit: MOST }, isRefresh)), of: `${name} ${order}` }), `${name} ${order}`, REFRESH_MS, undefined, true);
  const past = useLoaded(() => search(name, 12), name).value?.broadcasts.filter((b) => comparable(b.category) === comparable(name)) ?? [];
  const all = useSteady(value?.streams, (s) => s.channel, value?.of ?? '') ?? [];
  const found = [...new Set(all.flatMap((s) => s.tags ?? []))];
  const tags = found.filter((x, i) => i < TAGS || x === tag);
  const list = found.includes(tag) ? all.filter((s) => s.tags?.includes(tag)) : all;
  const top = all.find((s) => s.thumbnail)?.thumbnail;
  return (
    <main id="main" tabIndex={-1}>
      <div class="pool wide-pool" style={{ '--hue': hue(name) }}>
        {top && <SiteImage path={top} width="640" height="360" />}
        <h1 class="big"><bdi>{name}</bdi></h1>
        {value && <p>{t.watching(all.reduce((n, s) => n + (s.viewers ?? 0), 0))} · {t.channelsLive(all.length)}</p>}
      </div>
      <div class="page">
        <section>
          <div class="head"><h2>{t.liveNow}</h2>{all.length > 1 && <OrderChips order={order} choose={choose} />}</div>
          {tags.length > 0 && (
            <div class="scroll tags" role="group" aria-label={t.tags}>
              {tags.map((x) => <button key={x} type="button" class="chip" aria-pressed={x === tag} onClick={() => want(x === tag ? '' : x)}><bdi>{x}</bdi></button>)}
            </div>
          )}
          {failed && !value && <NoAnswer again={again} />}
          {!value && !failed && <CardsLoading n={4} />}
          {value && all.length === 0 && <Empty title={t.nobodyLive}><p>{t.nobodyHereText}</p><a class="btn main" href="/">{t.allLive}</a></Empty>}
          <div class="cards">{list.map((s) => <StreamCard key={s.channel} stream={s} />)}</div>
        </section>
        {past.length > 0 && (
          <section>
            <div class="head"><h2>{t.pastBroadcasts}</h2></div>
            <div class="cards">{past.map((b) => <BroadcastCard key={b.broadcast} channel={b.channel} broadcast={b} by={<Name account={b.display_name} shown={b.shown_name} />} />)}</div>
          </section>
        )}
      </div>
    </main>
  );
}
