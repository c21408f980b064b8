// A channel: its player while it is live, what it has shown while it is not, and its chat.
import { useEffect, useRef, useState } from 'preact/hooks';
import { useChannelState } from '../app/channel_state';
import { useLoaded, useTitle } from '../app/hooks';
import { ago, hue, languageName, since } from '../app/format';
import { loadChannel, useAddress } from '../app/moved';
import { categoryPath, go, pageNamed, type Place } from '../app/router';
import { expectedUser } from '../app/session';
import { takeFirst } from '../app/state';
import { LiveRefused, liveRefusalOf } from '../audience/guard';
import { brand } from '../brand/brand';
import { PageList, Welcome } from '../brand/parts';
import { pieces } from '../chat/text';
import * as api from '../net/api';
import type { OwnRoles } from '../net/api';
import { BroadcastCard, CardsLoading } from '../parts/cards';
import { Empty } from '../parts/empty';
import { FollowButton } from '../parts/follow';
import { GoalBar } from '../parts/goal';
import { Icon } from '../parts/icon';
import { Name } from '../parts/name';
import { Pebble } from '../parts/pebble';
import { Room } from '../parts/room';
import { ReportButton } from '../parts/report';
import { ShareButton } from '../parts/share';
import { SupportButtons } from '../parts/subscribe';
import { useThanks } from '../parts/thanks';
import { SiteImage } from '../parts/site_image';
import { Tabs } from '../parts/tabs';
import { useCalm } from '../player/calm';
import { Replay } from '../player/replay';
import { LiveStage, StageMessage } from '../player/stage';
import type { Timeline } from '../player/timeline';
import { useWatched } from '../player/watched';
import { Missed } from '../recording/chapters';
import { ClipButton, Clips } from '../recording/clips';
import { CutButton } from '../recording/cut';
import { Upcoming } from '../schedule/upcoming';
import { t } from '../text';

const LIVE_MS = 3000;
const CHANNEL_MS = 30_000;
const PHONE = '(max-width: 860px)';

/** Owners and editors manage the channel. */
export function useEditor(name: string, owner: string | undefined): boolean {
  const user = expectedUser();
  const roles = useLoaded(async () => (user && user !== owner ? api.ask<OwnRoles>('GET', '/api/me/roles') : null), `${user} ${user === owner}`).value;
  return user !== undefined && (user === owner || (roles?.ok === true && roles.value.roles.some((r) => r.channel === name && r.role === 'editor')));
}

function Info({ name, channel, stream, timeline }: { name: string; channel?: api.Channel; stream?: api.Stream; timeline?: Timeline }) {
  const user = expectedUser();
  const isEditor = useEditor(name, channel?.owner);
  const who = channel?.owner_display_name ?? stream?.display_name ?? name;
  const category = stream?.category || channel?.category;
  const viewers = Math.max(1, stream?.viewers ?? 0); // the count includes this viewer only after some seconds
  return (
    <div class="info">
      <Pebble user={channel?.owner ?? name} text={who} size="l" />
      <div class="grow">
        <h1 class="two" dir="auto"><bdi>{stream?.title || channel?.title || name}</bdi></h1>
        <p class="one"><strong><Name account={who} shown={channel ? channel.owner_shown_name : stream?.shown_name} /></strong>{category && <> · <a href={categoryPath(category)}><bdi>{category}</bdi></a></>}</p>
        <p class="muted small num one">
          {stream ? <>{stream.rerun && <><span class="mark">{t.rerun}</span> </>}<span class="live flow">{t.watching(viewers)}</span> {t.forTime(since(stream.started_ms))}</>
            : channel?.followers !== undefined && t.followers(channel.followers)}
        </p>
      </div>
      <div class="row acts">
        {isEditor ? <a class="btn" href={`/-/go-live/${name}`}><Icon name="cam" />{t.manage}</a> : <FollowButton channel={name} />}
        {!isEditor && <SupportButtons channel={name} title={who} />}
        {isEditor && timeline && <CutButton channel={name} broadcast={timeline.broadcast} timeline={timeline.isRewound.value ? timeline : undefined} />}
        {timeline && <ClipButton timeline={timeline} />}
        {(user === undefined || user !== channel?.owner) && <ReportButton channel={name} broadcast={stream?.broadcast} />}
        <ShareButton path={`/${channel?.address ?? name}`} embed={`/embed/${name}`} title={who} />
      </div>
    </div>
  );
}

function About({ channel }: { channel: api.Channel | undefined }) {
  if (!channel) return <CardsLoading n={1} />;
  const marks = channel.tags.map((text) => ({ text, href: `/-/search?${new URLSearchParams({ q: text })}` }));
  if (channel.language) marks.unshift({ text: languageName(channel.language), href: `/-/channels?${new URLSearchParams({ language: channel.language })}` });
  return (
    <div class="box stack">
      {channel.artwork?.banner && <SiteImage class="artwork banner" path={channel.artwork.banner} />}
      <h2>{t.about} <bdi>{channel.owner_shown_name ?? channel.owner_display_name}</bdi></h2>
      <p class="text" dir="auto">
        {channel.description === '' ? t.noDescription : pieces(channel.description).map((p) => (p.href ? <a href={p.href} target="_blank" rel="noopener noreferrer nofollow">{p.text}</a> : p.text))}
      </p>
      {marks.length > 0 && <p class="row wrap">{marks.map((x) => <a key={x.href} class="chip" href={x.href}><bdi>{x.text}</bdi></a>)}</p>}
    </div>
  );
}

export function Past({ name, without = '' }: { name: string; without?: string }) {
  const { value } = useChannelState(name, (isRefresh) => api.broadcasts(name, isRefresh), CHANNEL_MS);
  const list = value?.filter((b) => !b.live && b.broadcast !== without);
  if (!list) return <CardsLoading n={4} />;
  if (list.length === 0) return <Empty title={t.noBroadcasts}><p>{t.noBroadcastsText}</p></Empty>;
  return <div class="cards">{list.map((b) => <BroadcastCard key={b.broadcast} channel={name} broadcast={b} />)}</div>;
}

/** The chat is a tab on phones only. */
export function useTab(first: string): [string, (tab: string) => void] {
  const [isPhone, turn] = useState(matchMedia(PHONE).matches);
  useEffect(() => {
    const query = matchMedia(PHONE);
    const changed = () => turn(query.matches);
    query.addEventListener('change', changed);
    return () => query.removeEventListener('change', changed);
  }, []);
  const [wanted, choose] = useState(isPhone ? 'chat' : first);
  return [wanted === 'chat' && !isPhone ? first : wanted, choose];
}

/** A viewer who has gone back continues on the recording's page when the broadcast ends. */
function useEnding(ended: Timeline | undefined): void {
  const playsBehind = ended?.isRewound.value && !ended.isPaused.value;
  useEffect(() => {
    if (!playsBehind || ended.broadcast !== ended.newest) return;
    go(`/${ended.channel}/vod/${ended.broadcast}?t=${Math.floor(ended.position.peek())}`);
  }, [playsBehind, ended?.broadcast]);
}

export default function Channel({ name, query }: Place) {
  useThanks(query);
  const [first] = useState(takeFirst);
  const isFirst = first.channel?.name === name;
  const channel = useChannelState(name, (isRefresh) => loadChannel(name, isRefresh), CHANNEL_MS, isFirst ? first.channel : undefined);
  const live = useChannelState(name, async (isRefresh) => (await api.stream(name, isRefresh)) ?? null, LIVE_MS, isFirst ? first.stream : api.justListed(name));
  const isCalm = useCalm();
  const refused = liveRefusalOf(name);
  const [wantedTab, choose] = useTab('about');
  const tab = refused && wantedTab === 'chat' ? 'about' : wantedTab;
  const stream = refused ? undefined : (live.value ?? undefined);
  const watched = useWatched(stream);
  const timeline = watched?.timeline;
  const isLive = watched?.status === 'live';
  const isRewound = timeline?.isRewound.value === true;
  const [hasLiveChat, showLiveChat] = useState(false);
  useEffect(() => showLiveChat(false), [isRewound]);
  useEnding(isLive ? undefined : timeline);
  const wasLive = useRef(false); // the picture's place keeps its size when the stream ends
  if (stream) wasLive.current = true;
  const known = channel.value ?? undefined;
  useAddress(known);
  const who = known?.owner_display_name ?? name;
  useTitle(stream?.title || known?.title || name);
  if (known?.closed) {
    return <main class="page" id="main" tabIndex={-1}><Empty title={t.closed} level={1}><p>{t.closedText}</p><a class="btn main" href="/">{t.allLive}</a></Empty></main>;
  }
  if (channel.value === null) {
    const page = pageNamed(name);
    if (page) {
      go(page + location.search, 'replace');
      return <main id="main" />;
    }
    return (
      <main class="page" id="main" tabIndex={-1}>
        <Empty title={t.noChannel} level={1}><p>{t.noChannelText}</p><a class="btn main" href="/">{t.allLive}</a></Empty>
      </main>
    );
  }
  const isHome = brand.value.home_channel === name;
  const tabs = [
    { id: 'chat', title: t.chat, class: 'phone', content: null },
    { id: 'about', title: t.aboutTab, content: isCalm && <div class="stack wide-gap">{isHome && <Welcome />}<Upcoming channel={name} /><About channel={known} /><GoalBar channel={name} /><PageList /></div> },
    { id: 'past', title: t.pastBroadcasts, content: <><h2 class="sr">{t.pastBroadcasts}</h2><Past name={name} /></> },
    { id: 'clips', title: t.clips, content: <><h2 class="sr">{t.clips}</h2><Clips channel={name} /></> },
  ];
  const stage = () => {
    if (refused) return <LiveRefused why={refused} />;
    if (watched?.stream.ready) return <LiveStage stream={watched.stream} timeline={timeline} hasTheatre />;
    if (stream) return <StageMessage title={t.starting} isBusy />;
    if (live.failed) return <StageMessage title={t.noAnswerTrying} isBusy />;
    if (live.value === null) return <Offline who={known?.owner_shown_name ?? who} name={name} picture={known?.artwork?.offline} isTall={wasLive.current} />;
    return <StageMessage title={t.loading} isBusy />;
  };
  return (
    <div class={refused ? 'watch alone' : 'watch'} style={{ '--hue': hue(name) }} data-tab={tab}>
      <main id="main" tabIndex={-1}>
        {stage()}
        <Info name={name} channel={known} stream={stream} timeline={isLive ? timeline : undefined} />
        {timeline?.overview.value && <Missed key={timeline.broadcast} timeline={timeline} />}
        <Tabs label={t.channel} tabs={refused ? tabs.slice(1) : tabs} chosen={tab} choose={choose} />
      </main>
      {isRewound && !hasLiveChat && <Replay key={timeline.broadcast} timeline={timeline} toLive={() => showLiveChat(true)} />}
      {!refused && <Room channel={name} owner={known?.owner ?? ''} options={{ links: true }} />}
    </div>
  );
}

function Offline({ who, name, picture, isTall }: { who: string; name: string; picture?: string; isTall: boolean }) {
  const { value } = useLoaded(() => api.broadcasts(name, true), name); // all pages do this when a broadcast ends
  const last = value?.find((b) => !b.live);
  return <StageMessage isTall={isTall || Boolean(picture)} picture={picture} title={t.isOffline(who)} text={last ? t.lastLive(ago(last.ended_ms ?? last.started_ms)) : t.startsHere} />;
}
