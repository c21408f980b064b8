// What a search finds. One request gives the first page of all four lists.
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import { categoryPath, type Place } from '../app/router';
import { search, type Found, type FoundChannel } from '../net/api';
import { BroadcastCard, ClipCard } from '../parts/cards';
import { CardsLoading } from '../parts/cards_loading';
import { ChannelAvatar, ChannelName } from '../parts/channel_identity';
import { Empty, NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { List } from '../parts/list';
import { firstOfEach, usePages, type Paged } from '../parts/use_list';
import { t } from '../text';
import { hasPassages, Passages, withSpoken } from '../videos/passages';

const FIRST_PAGE = 12;
const LATER_PAGE = 48;
const IN_VIDEOS = { passages: '1' };

type Kind = keyof NonNullable<Found['next']>;
type Find = (after: string) => Promise<Found>;

/** Lists that load at the same time share their first request. */
function finderOf(text: string): Find {
  let first: Promise<Found> | undefined;
  return (after) => {
    if (after) return search(text, LATER_PAGE, after, IN_VIDEOS);
    first ??= search(text, FIRST_PAGE, '', IN_VIDEOS)
      .then(withSpoken)
      .finally(() => (first = undefined));
    return first;
  };
}

function useFound<K extends Kind>(kind: K, text: string, find: Find) {
  return usePages<Found[K][number], Found>(`${kind} ${text}`, async (after) => {
    const answer = await find(after);
    const next = answer.next?.[kind];
    const incomplete = after !== '' && answer.incomplete; // the first page's note is at the top
    return { ok: true, value: { items: answer[kind], next, incomplete, answer } };
  });
}

interface SectionProps<T> {
  title: string;
  list: Paged<T>;
  children: (items: T[]) => ComponentChildren;
}

function Section<T>({ title, list, children }: SectionProps<T>) {
  if (!list.items?.length) return null;
  return (
    <section aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
      </div>
      <List list={list} empty={null}>
        {children}
      </List>
    </section>
  );
}

function ChannelRow({ channel: c }: { channel: FoundChannel }) {
  return (
    <li>
      <ChannelAvatar name={c.name} of={c} />
      <div class="grow">
        <strong>
          <a class="plain" href={`/${c.name}`}>
            <ChannelName name={c.name} of={c} />
          </a>
        </strong>
        <p class="muted small one">
          <bdi>{c.title}</bdi>
        </p>
      </div>
      {c.live && <span class="live flow">{c.rerun ? t.rerun : t.live}</span>}
    </li>
  );
}

const channelRows = (channels: Found['channels']) => (
  <ul class="box list">
    {firstOfEach(channels, (c) => c.name).map((c) => (
      <ChannelRow key={c.name} channel={c} />
    ))}
  </ul>
);

const categoryChips = (categories: Found['categories']) => (
  <div class="row wrap">
    {categories.map(({ name }) => (
      <a key={name} class="chip" href={categoryPath(name)}>
        <Icon name="w2" />
        <bdi>{name}</bdi>
      </a>
    ))}
  </div>
);

const videoCards = (videos: Found['broadcasts'], words: string) => (
  <div class={hasPassages(videos) ? 'cards found-videos' : 'cards'}>
    {firstOfEach(videos, (v) => v.broadcast).map((v) => (
      <BroadcastCard
        key={v.broadcast}
        channel={v.channel}
        broadcast={v}
        by={<ChannelName name={v.channel} of={v} />}
      >
        <Passages channel={v.channel} video={v} words={words} />
      </BroadcastCard>
    ))}
  </div>
);

const clipCards = (clips: Found['clips']) => (
  <div class="cards">
    {firstOfEach(clips, (c) => c.clip).map((c) => (
      <ClipCard
        key={c.clip}
        channel={c.channel}
        clip={c}
        by={<ChannelName name={c.channel} of={c} />}
      />
    ))}
  </div>
);

function NothingFound({ meant }: Pick<Found, 'meant'>) {
  return (
    <Empty title={t.nothingFound}>
      {meant && (
        <p>
          {t.didYouMean}{' '}
          <a href={`/-/search?${new URLSearchParams({ q: meant })}`}>
            <bdi>{meant}</bdi>
          </a>
        </p>
      )}
    </Empty>
  );
}

export default function Search({ query }: Place) {
  const text = query.get('q')?.trim() ?? '';
  useTitle(text === '' ? t.search : `${t.search}: ${text}`);
  const find = useMemo(() => finderOf(text), [text]);
  const channels = useFound('channels', text, find);
  const categories = useFound('categories', text, find);
  const videos = useFound('broadcasts', text, find);
  const clips = useFound('clips', text, find);
  const lists = [channels, categories, videos, clips];
  const { first, problem } = channels;
  const isEmpty = lists.every((list) => list.items?.length === 0);
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1>
        {t.resultsFor}{' '}
        <q>
          <bdi>{text}</bdi>
        </q>
      </h1>
      {!first && problem && <NoAnswer again={() => lists.forEach((list) => list.again())} />}
      {!first && !problem && <CardsLoading n={4} />}
      {first?.incomplete && <p class="muted">{t.listIncomplete}</p>}
      {first && text !== '' && first.captions !== 'all' && (
        <p class="muted">
          {first.captions === 'some' ? t.someCaptionsSearched : t.noCaptionsSearched}
        </p>
      )}
      {first && isEmpty && <NothingFound meant={first.meant} />}
      <Section title={t.channels} list={channels}>
        {channelRows}
      </Section>
      <Section title={t.categories} list={categories}>
        {categoryChips}
      </Section>
      <Section title={t.videosTab} list={videos}>
        {(items) => videoCards(items, text)}
      </Section>
      <Section title={t.clips} list={clips}>
        {clipCards}
      </Section>
    </main>
  );
}
