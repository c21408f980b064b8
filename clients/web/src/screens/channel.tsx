// A channel: its player while it is live, what it has shown while it is not, and its chat.
import { useEffect, useRef, useState } from 'preact/hooks';
import { useChannelState } from '../app/channel_state';
import { useTitle } from '../app/hooks';
import { hue, since } from '../app/format';
import { loadChannel, useAddress } from '../app/moved';
import { categoryPath, go, pageNamed, type Place } from '../app/router';
import { expectedUser } from '../app/session';
import { takeFirst } from '../app/state';
import { useEditor } from '../app/use_editor';
import { LiveRefused, liveRefusalOf } from '../audience/guard';
import { isChatOff } from '../chat/off';
import type { ChatPanel } from '../chat/panel';
import * as api from '../net/api';
import { ChannelAvatar, channelLabel, ChannelName } from '../parts/channel_identity';
import { Empty } from '../parts/empty';
import { FollowButton } from '../parts/follow';
import { Icon } from '../parts/icon';
import { Room } from '../parts/room';
import { ReportButton } from '../parts/report';
import { SupportButtons } from '../parts/subscribe';
import { useThanks } from '../parts/thanks';
import { Raid } from '../player/raid';
import { Replay } from '../player/replay';
import { LiveStage, StageMessage } from '../player/stage';
import { OverStage, StageFrame } from '../player/stage_frame';
import type { Timeline } from '../player/timeline';
import { playedStream, useWatched } from '../player/watched';
import { Missed } from '../recording/missed';
import { ClipButton } from '../recording/clips';
import { CutButton } from '../recording/cut';
import { t } from '../text';
import { ChannelTabs, useChannelTab, type Showing } from '../videos/channel_tabs';
import { OfflineStage } from '../videos/offline';
import { ShareChannel } from '../videos/share_channel';

export { preparePlayer as prepare } from '../player/stage';

const LIVE_MS = 3000;
const CHANNEL_MS = 30_000;
/** People come to these for the videos, so only a stream takes the place above them. */
const LIBRARY_TABS = ['videos', 'collections', 'clips'];

function Info({
  name,
  channel,
  stream,
  timeline,
  id,
}: {
  name: string;
  id: string;
  channel?: api.Channel;
  stream?: api.Stream;
  timeline?: Timeline;
}) {
  const user = expectedUser();
  const isEditor = useEditor(name, channel?.owner);
  const who = channelLabel(name, channel ?? stream);
  const category = stream?.category || channel?.category;
  const title = stream?.title || channel?.title;
  const named = <ChannelName name={name} of={channel ?? stream} />;
  const viewers = Math.max(1, stream?.viewers ?? 0); // the count includes this viewer only after some seconds
  return (
    <div class="info">
      <ChannelAvatar name={name} of={channel ?? stream} size="l" />
      <div class="grow">
        <h1 class="two" dir="auto">
          {title ? <bdi>{title}</bdi> : named}
        </h1>
        <p class="one">
          {title && <strong>{named}</strong>}
          {title && category && ' · '}
          {category && (
            <a href={categoryPath(category)}>
              <bdi>{category}</bdi>
            </a>
          )}
        </p>
        <p class="muted small num one">
          {stream ? (
            <>
              {stream.rerun && (
                <>
                  <span class="mark">{t.rerun}</span>{' '}
                </>
              )}
              <span class="live flow">{t.watching(viewers)}</span>{' '}
              {t.forTime(since(stream.started_ms))}
            </>
          ) : (
            channel?.followers !== undefined && t.followers(channel.followers)
          )}
        </p>
      </div>
      <div class="row acts">
        {isEditor ? (
          <a class="btn" href={`/-/go-live/${name}`}>
            <Icon name="cam" />
            {t.manage}
          </a>
        ) : (
          <FollowButton channel={name} />
        )}
        {!isEditor && <SupportButtons channel={name} title={who} />}
        {isEditor && timeline && (
          <CutButton
            channel={name}
            broadcast={timeline.broadcast}
            timeline={timeline.isRewound.value ? timeline : undefined}
          />
        )}
        {timeline && <ClipButton timeline={timeline} />}
        {(user === undefined || user !== channel?.owner) && (
          <ReportButton channel={name} broadcast={stream?.broadcast} />
        )}
        <ShareChannel name={name} address={channel?.address ?? name} who={who} tab={id} />
      </div>
    </div>
  );
}

/** A viewer who has gone back continues on the recording's page when the broadcast ends. */
function useEnding(ended: Timeline | undefined): void {
  const playsBehind = ended?.isRewound.value && !ended.isPaused.value;
  useEffect(() => {
    if (!playsBehind || ended.broadcast !== ended.newest) return;
    go(`/${ended.channel}/vod/${ended.broadcast}?t=${Math.floor(ended.position.peek())}`);
  }, [playsBehind, ended?.broadcast]);
}

export default function Channel(place: Place) {
  const { name, id, query } = place;
  useThanks(query);
  const [first] = useState(takeFirst);
  const isFirst = first.channel?.name === name;
  const channel = useChannelState(
    name,
    (isRefresh) => loadChannel(name, isRefresh),
    CHANNEL_MS,
    isFirst ? first.channel : undefined,
  );
  const live = useChannelState(
    name,
    async (isRefresh) => (await api.stream(name, isRefresh)) ?? null,
    LIVE_MS,
    isFirst ? first.stream : (playedStream(name) ?? api.justListed(name)),
  );
  const refused = liveRefusalOf(name);
  const stream = refused ? undefined : (live.value ?? undefined);
  const watched = useWatched(stream);
  const timeline = watched?.timeline;
  const isLive = watched?.status === 'live';
  const isRewound = timeline?.isRewound.value === true;
  const [hasLiveChat, showLiveChat] = useState(false);
  useEffect(() => showLiveChat(false), [isRewound]);
  const [panel, notePanel] = useState<ChatPanel>();
  useEnding(isLive ? undefined : timeline);
  const wasLive = useRef(false); // the picture's place keeps its size when the stream ends
  if (stream) wasLive.current = true;
  const otherwise = live.value === undefined && !refused ? 'unknown' : 'offline';
  const hasChat = !refused && !isChatOff(channel.value);
  const showing: Showing = { state: wasLive.current ? 'live' : otherwise, hasChat };
  const tab = useChannelTab(id, showing);
  const known = channel.value ?? undefined;
  useAddress(known);
  const who = channelLabel(name, known);
  useTitle(stream?.title || known?.title || who);
  if (known?.closed) {
    return (
      <main class="page" id="main" tabIndex={-1}>
        <Empty title={t.closed} level={1}>
          <p>{t.closedText}</p>
          <a class="btn main" href="/">
            {t.allLive}
          </a>
        </Empty>
      </main>
    );
  }
  if (channel.value === null) {
    const page = pageNamed(name);
    if (page) {
      go(page + location.search, 'replace');
      return <main id="main" />;
    }
    return (
      <main class="page" id="main" tabIndex={-1}>
        <Empty title={t.noChannel} level={1}>
          <p>{t.noChannelText}</p>
          <a class="btn main" href="/">
            {t.allLive}
          </a>
        </Empty>
      </main>
    );
  }
  const isLibrary = LIBRARY_TABS.includes(tab);
  const raid = panel && <Raid room={panel.state} who={who} timeline={timeline} />;
  const stage = () => {
    if (isLibrary && !stream && !watched && !wasLive.current) return null;
    if (refused)
      return (
        <StageFrame class="refused">
          <LiveRefused why={refused} />
        </StageFrame>
      );
    if (watched?.stream.ready)
      return <LiveStage stream={watched.stream} timeline={timeline} about={{ who }} hasTheatre />;
    if (stream) return <StageMessage title={t.starting} isBusy />;
    if (live.failed) return <StageMessage title={t.noAnswerTrying} isBusy />;
    if (live.value === null)
      return (
        <OfflineStage
          channel={name}
          who={who}
          picture={known?.artwork?.offline}
          wasLive={wasLive.current}
        />
      );
    return <StageMessage title={t.loading} isBusy />;
  };
  return (
    <div
      class={`watch ${hasChat ? '' : 'alone'} ${watched ? '' : 'not-live'}`}
      style={{ '--hue': hue(name) }}
      data-tab={tab}
    >
      <main id="main" tabIndex={-1}>
        <OverStage.Provider value={raid}>{stage()}</OverStage.Provider>
        <Info
          name={name}
          id={id}
          channel={known}
          stream={stream}
          timeline={isLive ? timeline : undefined}
        />
        {timeline?.overview.value && <Missed key={timeline.broadcast} timeline={timeline} />}
        <ChannelTabs place={place} channel={known} tab={tab} {...showing} />
      </main>
      {hasChat && isRewound && !hasLiveChat && (
        <Replay key={timeline.broadcast} timeline={timeline} toLive={() => showLiveChat(true)} />
      )}
      {hasChat && (
        <Room
          channel={name}
          owner={known?.owner ?? ''}
          options={{ links: true, panel: notePanel }}
        />
      )}
    </div>
  );
}
