// The tabs of a channel. Each has a URL.
import { useEffect, useState } from 'preact/hooks';
import { languageName } from '../app/format';
import { go, type Place } from '../app/router';
import { brand } from '../brand/brand';
import { PageList, Welcome } from '../brand/parts';
import type { Channel } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { channelLabel } from '../parts/channel_identity';
import { GoalBar } from '../parts/goal';
import { LinkedText } from '../parts/linked_text';
import { SiteImage } from '../parts/site_image';
import { Tabs } from '../parts/tabs';
import { useCalm } from '../player/calm';
import { Clips } from '../recording/clips';
import { Upcoming } from '../schedule/upcoming';
import { t } from '../text';
import { Collections, OneCollection } from './collections';
import { Library } from './library';
import { tabLink } from './links';
import { Latest } from './offline';

const PHONE = '(max-width: 860px), (max-height: 480px)';

/** The chat is a tab on phones only. */
export function useIsPhone(): boolean {
  const [isPhone, turn] = useState(matchMedia(PHONE).matches);
  useEffect(() => {
    const query = matchMedia(PHONE);
    const changed = () => turn(query.matches);
    query.addEventListener('change', changed);
    return () => query.removeEventListener('change', changed);
  }, []);
  return isPhone;
}

export interface Showing {
  /** `live` lasts after the stream's end, so that nobody is taken out of the chat. */
  state: 'unknown' | 'offline' | 'live';
  hasChat: boolean;
}

/** The tab that the URL's `id` names, or else the one that suits the channel now. */
export function useChannelTab(id: string, { state, hasChat }: Showing): string {
  const hasChatTab = useIsPhone() && hasChat;
  if (id.startsWith('collection/')) return 'collections';
  if (id !== '' && (id !== 'chat' || hasChatTab)) return id;
  if (state !== 'live') return 'home';
  return hasChatTab ? 'chat' : 'about';
}

function About({ channel }: { channel: Channel }) {
  const { tags, language, artwork, description } = channel;
  const marks = tags.map((text) => ({
    text,
    href: `/-/search?${new URLSearchParams({ q: text })}`,
  }));
  if (language)
    marks.unshift({
      text: languageName(language),
      href: `/-/channels?${new URLSearchParams({ language })}`,
    });
  return (
    <div class="box stack">
      {artwork?.banner && <SiteImage class="artwork banner" path={artwork.banner} />}
      <h2>
        {t.about} <bdi>{channelLabel(channel.name, channel)}</bdi>
      </h2>
      <p class="text" dir="auto">
        {description === '' ? t.noDescription : <LinkedText text={description} />}
      </p>
      {marks.length > 0 && (
        <p class="row wrap">
          {marks.map((x) => (
            <a key={x.href} class="chip" href={x.href}>
              <bdi>{x.text}</bdi>
            </a>
          ))}
        </p>
      )}
    </div>
  );
}

interface Props extends Showing {
  place: Place;
  channel: Channel | undefined;
  tab: string;
}

export function ChannelTabs({ place: { name, id, query }, channel, tab, state, hasChat }: Props) {
  const isCalm = useCalm();
  const [, collection] = id.split('/');
  const overview = isCalm && (
    <div class="stack wide-gap">
      {brand.value.home_channel === name && <Welcome />}
      {tab === 'home' && state === 'offline' && <Latest channel={name} />}
      <Upcoming channel={name} />
      {channel ? <About channel={channel} /> : <CardsLoading n={1} />}
      <GoalBar channel={name} />
      <PageList />
    </div>
  );
  const collections = collection ? (
    <OneCollection channel={name} collection={collection} query={query} />
  ) : (
    <Collections channel={name} />
  );
  const isOffered: Record<string, boolean> = { home: state !== 'live', chat: hasChat };
  const tabs = [
    { id: 'home', title: t.home, content: overview },
    { id: 'chat', title: t.chat, class: 'phone', content: null },
    { id: 'about', title: t.aboutTab, content: overview },
    { id: 'videos', title: t.videosTab, content: <Library channel={name} query={query} /> },
    { id: 'collections', title: t.collections, content: collections },
    {
      id: 'clips',
      title: t.clips,
      content: (
        <>
          <h2 class="sr">{t.clips}</h2>
          <Clips channel={name} />
        </>
      ),
    },
  ].filter((each) => isOffered[each.id] ?? true);
  const choose = (chosen: string) => go(tabLink(channel?.address ?? name, chosen));
  return <Tabs label={t.channel} tabs={tabs} chosen={tab} choose={choose} />;
}
