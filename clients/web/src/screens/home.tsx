// The home screen: what is live for the viewer, coming up, unfinished videos, channels and new
// videos. A viewer without channels gets the site's live streams first, and others get them last.
import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import { languageName } from '../app/format';
import { useTitle } from '../app/hooks';
import { isKnown, news } from '../app/news';
import { takeFirst } from '../app/state';
import { useKept } from '../app/visit';
import { Welcome } from '../brand/parts';
import type { Content } from '../home/content';
import { FEATURED, LeadingStreams } from '../home/leading';
import { Categories, NobodyLive, OrderChips, StreamCards, StreamList } from '../home/live';
import { viewer } from '../home/positions';
import { RecentClips, Shelves } from '../home/shelves';
import { useContent } from '../home/use_content';
import { asLive, useStreams, type Live, type Order } from '../home/use_streams';
import { CardsLoading } from '../parts/cards_loading';
import { Icon } from '../parts/icon';
import { NoOperator } from '../parts/no_operator';
import { Shelf } from '../parts/shelf';
import { t } from '../text';
import { isUnanswered, sharePlaces } from '../ties/order';

const PAGE = 24;
/** More streams than these fill the screen as equal cards. */
const FEW = 8;

/** All streams of the user's channels. Others fill the first row, before unanswered ties. */
function streamsForUser(live: Live[], content: Content | undefined): Live[] {
  const inNews = news.value.map((n) => live.find((s) => s.channel === n.channel) ?? asLive(n));
  const rest = live.filter((s) => !inNews.includes(s));
  const channelOf = (s: Live) => content?.channels.find(({ name }) => name === s.channel);
  const isOwn = (s: Live) => channelOf(s) !== undefined;
  const own = [...inNews, ...rest.filter(isOwn)];
  const comesLast = (s: Live) => isUnanswered(channelOf(s) ?? s);
  const accepted = own.filter((s) => !comesLast(s));
  const others = rest.filter((s) => !isOwn(s));
  const free = Math.max(FEATURED - accepted.length, 0);
  const fillers = sharePlaces(others, free, (s) => s.owner ?? s.channel);
  return [...accepted, ...fillers, ...own.filter(comesLast)];
}

function LiveForYou({ streams }: { streams: Live[] }) {
  return (
    <Shelf title={t.homeLive} tools={<a href="/-/account/notifications">{t.tellMe}</a>}>
      <LeadingStreams streams={streams} />
    </Shelf>
  );
}

function useSiteStreams() {
  const [first] = useState(takeFirst);
  const [order, chooseOrder] = useKept<Order>('order', 'viewers');
  const [language, chooseLanguage] = useKept('language', '');
  const list = useStreams({ order, language, limit: PAGE }, first.streams?.slice(0, PAGE));
  return { list, order, chooseOrder, language, chooseLanguage };
}

function AllLive(props: ReturnType<typeof useSiteStreams> & { isFirst?: boolean }) {
  const { list, order, chooseOrder, language, chooseLanguage, isFirst } = props;
  const [languages] = useState(new Set([language])); // a filter must not remove its alternatives
  const live = list.items ?? [];
  for (const stream of live) languages.add(stream.language ?? '');
  languages.delete('');
  const Layout = isFirst && live.length <= FEW ? LeadingStreams : StreamCards;
  const empty = <NobodyLive hint={t.nobodyLiveText} />;
  const streams = <StreamList list={list} empty={empty} Layout={Layout} />;
  if (live.length === 0 && language === '') return streams;
  const tools = (
    <>
      {live.length > 1 && <OrderChips order={order} choose={chooseOrder} />}
      {(languages.size > 1 || language !== '') && (
        <select
          class="round"
          aria-label={t.language}
          value={language}
          onChange={(e) => chooseLanguage(e.currentTarget.value)}
        >
          <option value="">{t.anyLanguage}</option>
          {[...languages].sort().map((code) => (
            <option key={code} value={code}>
              {languageName(code)}
            </option>
          ))}
        </select>
      )}
    </>
  );
  return (
    <>
      <Shelf title={t.everyoneLive} tools={tools}>
        {streams}
      </Shelf>
      {(live.length > 1 || language !== '') && <Categories streams={live} />}
    </>
  );
}

function Sections({ user }: { user: string }) {
  const site = useSiteStreams();
  const { content, isLate, again } = useContent(user);
  // A user's sections appear all at once, so that nothing moves.
  const awaitsOwn = user !== '' && !(isKnown.value && content);
  const awaitsLive = !site.list.items && !site.list.problem;
  if ((awaitsOwn || awaitsLive) && !isLate) return <CardsLoading />;

  const live = site.list.items ?? [];
  const hasUnfinished = user !== '' && Boolean(content?.unfinished.length);
  const isPersonal = content?.hasOwnChannels || hasUnfinished || news.value.length > 0;
  const forUser = isPersonal ? streamsForUser(live, content) : [];
  const hasMoreLive = live.some((s) => !forUser.includes(s)) || site.list.hasMore;
  const endsWithLive = forUser.length > 0 && (hasMoreLive || site.language !== '');
  return (
    <Fragment key="loaded">
      {forUser.length > 0 ? <LiveForYou streams={forUser} /> : <AllLive {...site} isFirst />}
      {content?.isIncomplete && !site.list.problem && (
        <p class="note warn wrap">
          <Icon name="warn" />
          <span class="grow">{t.listIncomplete}</span>
          <button type="button" class="btn" onClick={again}>
            {t.tryNow}
          </button>
        </p>
      )}
      {content && <Shelves content={content} live={[...forUser, ...live]} changed={again} />}
      {endsWithLive && <AllLive {...site} />}
      {forUser.length > 1 && !endsWithLive && <Categories streams={live} />}
      {content && (content.hasOwnChannels || live.length === 0) && (
        <RecentClips content={content} />
      )}
      {content?.channels.length === 0 && user === '' && <NoOperator />}
    </Fragment>
  );
}

export default function Home() {
  useTitle(undefined);
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1 class="sr">{t.home}</h1>
      <Welcome />
      <Sections key={viewer.value} user={viewer.value} />
    </main>
  );
}
