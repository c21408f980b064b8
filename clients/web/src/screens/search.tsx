// What a search finds.
import { useLoaded, useTitle } from '../app/hooks';
import { categoryPath, type Place } from '../app/router';
import { search } from '../net/api';
import { BroadcastCard, CardsLoading, ClipCard } from '../parts/cards';
import { Empty, NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { Name } from '../parts/name';
import { Pebble } from '../parts/pebble';
import { t } from '../text';

const MOST = 50;

export default function Search({ query }: Place) {
  const text = query.get('q')?.trim() ?? '';
  useTitle(text === '' ? t.search : `${t.search}: ${text}`);
  const { value, failed, again } = useLoaded(() => search(text, MOST), text);
  const n = value ? value.channels.length + value.categories.length + value.broadcasts.length + value.clips.length : 0;
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1>{t.resultsFor} <bdi>“{text}”</bdi></h1>
      {failed && <NoAnswer again={again} />}
      {!value && !failed && <CardsLoading n={4} />}
      {value && n === 0 && (
        <Empty title={t.nothingFound}>
          {value.meant && <p>{t.didYouMean} <a href={`/-/search?${new URLSearchParams({ q: value.meant })}`}><bdi>{value.meant}</bdi></a></p>}
        </Empty>
      )}
      {value && value.channels.length > 0 && (
        <section>
          <div class="head"><h2>{t.channels}</h2></div>
          <ul class="box list">
            {value.channels.map((c) => (
              <li key={c.name}>
                <Pebble user={c.name} text={c.display_name} />
                <div class="grow">
                  <strong><a class="plain" href={`/${c.name}`}><Name account={c.display_name} shown={c.shown_name} /></a></strong>
                  <p class="muted small one" dir="auto">{c.title}</p>
                </div>
                {c.live && <span class="live flow">{c.rerun ? t.rerun : t.live}</span>}
              </li>
            ))}
          </ul>
        </section>
      )}
      {value && value.categories.length > 0 && (
        <section>
          <div class="head"><h2>{t.categories}</h2></div>
          <div class="row wrap">
            {value.categories.map((c) => <a key={c.name} class="chip" href={categoryPath(c.name)}><Icon name="w2" /><bdi>{c.name}</bdi></a>)}
          </div>
        </section>
      )}
      {value && value.broadcasts.length > 0 && (
        <section>
          <div class="head"><h2>{t.pastBroadcasts}</h2></div>
          <div class="cards">{value.broadcasts.map((b) => <BroadcastCard key={b.broadcast} channel={b.channel} broadcast={b} by={<Name account={b.display_name} shown={b.shown_name} />} />)}</div>
        </section>
      )}
      {value && value.clips.length > 0 && (
        <section>
          <div class="head"><h2>{t.clips}</h2></div>
          <div class="cards">{value.clips.map((c) => <ClipCard key={c.clip} channel={c.channel} clip={c} by={<Name account={c.display_name} shown={c.shown_name} />} />)}</div>
        </section>
      )}
    </main>
  );
}
