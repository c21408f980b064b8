// A video: a past broadcast or an upload.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useLoaded, useTitle } from '../app/hooks';
import { clock, dateOf, hue } from '../app/format';
import { categoryPath, type Place } from '../app/router';
import { useEditor } from '../app/use_editor';
import { useKept } from '../app/visit';
import { isFinished } from '../home/position_list';
import { loadPositions } from '../home/positions';
import { useChatOff } from '../chat/off';
import * as api from '../net/api';
import { ChannelAvatar, channelLabel, ChannelName } from '../parts/channel_identity';
import { Empty, NoAnswer } from '../parts/empty';
import { FollowButton } from '../parts/follow';
import { Icon } from '../parts/icon';
import { later } from '../parts/later';
import { ReportButton } from '../parts/report';
import { ShareButton } from '../parts/share';
import { SupportButtons } from '../parts/subscribe';
import { Tabs } from '../parts/tabs';
import { useThanks } from '../parts/thanks';
import { current } from '../player/current';
import { Stage, StageMessage } from '../player/stage';
import { OverStage } from '../player/stage_frame';
import type { Timeline } from '../player/timeline';
import { useTimeline } from '../player/use_timeline';
import { ClipButton } from '../recording/clips';
import { CutButton } from '../recording/cut';
import { Description } from '../recording/description';
import { usePanes } from '../recording/panes';
import { playheadOf } from '../recording/playhead';
import { t, withTexts } from '../text';
import { startOf } from '../text/forms';
import { MoreVideos } from '../videos/library';
import { editorLink, videoLink } from '../videos/links';
import { SeriesBar, useSeries, useUpNext } from '../videos/series';

const Captions = later(
  async () => (await withTexts('captions', import('../recording/captions'))).Captions,
);
const Appearances = later(
  async () => (await withTexts('appearances', import('../stage/appearances'))).Appearances,
  () => null,
);
const Gaps = later(
  async () => (await import('../recording/gaps')).Gaps,
  () => null,
);
const PendingNote = later(
  async () => (await import('../recording/gaps')).PendingNote,
  () => null,
);
const Ladder = later(
  async () => (await import('../recording/ladder')).Ladder,
  () => null,
);

const CACHED_MS = 2000; // a relay and the browser each keep the master playlist for a second

/** The player reads its master playlist once, but a transcription can add a language later. */
function useNewLanguages(timeline: Timeline): void {
  const languages = timeline.overview.value?.captions?.map((track) => track.language).join();
  const known = useRef(languages);
  useEffect(() => {
    const isNew = known.current !== undefined && languages !== known.current;
    known.current = languages;
    if (!isNew) return undefined;
    const timer = setTimeout(() => void current.peek()?.engine.learn(), CACHED_MS);
    return () => clearTimeout(timer);
  }, [languages]);
}

export default function PastBroadcast({ name, id, query }: Place) {
  useThanks(query);
  const { value, failed, again } = useLoaded(async () => {
    const [channel, one] = await Promise.all([
      api.channel(name),
      api.broadcast(name, id),
      loadPositions(),
    ]);
    return { channel, one };
  }, `${name}/${id}`);
  const one = value?.one;
  const who = channelLabel(name, value?.channel);
  const title = one?.title || value?.channel?.title || name;
  useTitle(title);
  const timeline = useTimeline(name, id)!;
  const isEditor = useEditor(name, value?.channel?.owner);
  // It decides about the column beside the player, so it must not wait for the first picture.
  useLayoutEffect(() => void timeline.load(true), [timeline]);
  useNewLanguages(timeline);
  const [wanted, choose] = useKept('tab', query.has('transcript') ? 'transcript' : 'chapters');
  const mayEdit = isEditor && one?.live === false;
  const [revision, revise] = useState(0); // new captions need a new player
  const reloadPlayer = () => {
    timeline.left = timeline.position.peek();
    revise((n) => n + 1);
  };
  const isOff = useChatOff(one?.uploaded ? undefined : value?.channel);
  const hasChat = !one?.uploaded && !isOff;
  const series = useSeries(name, id, query.get('collection'));
  const upNext = useUpNext(name, series);
  const panes = usePanes(
    { timeline, hasChat, isEditor, hasEnded: one?.live === false, asked: query.get('transcript') },
    choose,
  );
  const isOffered: Record<string, boolean> = {
    series: Boolean(series),
    past: true,
    captions: mayEdit,
  };
  const asked = startOf(query.get('t') ?? '');
  const length = one?.live ? Infinity : (one?.duration_ms ?? 0) / 1000;
  // A position from the live stream was stored without the video's length.
  const sawAll = isFinished({ position_ms: timeline.left * 1000, duration_ms: length * 1000 });
  const resumed = sawAll ? 0 : timeline.left;
  const start = asked < length ? asked : resumed;
  const isAllCut =
    timeline.overview.value?.live === false && timeline.playable(0) > timeline.duration;
  const gaps = timeline.overview.value?.gaps ?? [];
  const ownTabs = [
    {
      id: 'series',
      title: t.collection,
      content: <MoreVideos channel={name} playing={id} collection={series?.collection} />,
    },
    {
      id: 'past',
      title: `${t.moreOf} ${who}`,
      content: <MoreVideos channel={name} playing={id} />,
    },
    {
      id: 'captions',
      title: t.captionsTab,
      content: (
        <Captions
          channel={name}
          broadcast={id}
          changed={() => setTimeout(reloadPlayer, CACHED_MS)}
          correct={panes.openTranscript}
        />
      ),
    },
  ].filter((each) => isOffered[each.id]);
  const tabs = [...panes.below, ...ownTabs];
  const tab =
    [wanted, 'chapters', 'series'].find((id) => tabs.some((each) => each.id === id)) ?? 'past';
  if (value && !one) {
    return (
      <main class="page" id="main" tabIndex={-1}>
        <Empty title={t.noBroadcast} level={1}>
          <p>{t.noBroadcastText}</p>
          <a class="btn main" href={`/${name}`}>
            {t.toChannel}
          </a>
        </Empty>
      </main>
    );
  }
  const stage = () => {
    if (isAllCut)
      return <StageMessage title={timeline.isGap(0) ? t.notRecorded : t.wasCut} isTall />;
    if (!one)
      return failed ? <NoAnswer again={again} /> : <StageMessage title={t.loading} isBusy />;
    return (
      <Stage
        key={revision}
        url={one.playlist}
        live={false}
        channel={name}
        thumbnail={one.thumbnail}
        about={{ title, who, page: videoLink(name, id, query.get('collection') ?? undefined) }}
        start={start}
        asked={asked < length ? asked : undefined}
        timeline={timeline}
        hasTheatre
        ended={upNext.begin}
      />
    );
  };
  return (
    <div
      class={panes.beside ? 'watch' : 'watch alone'}
      style={{ '--hue': hue(name) }}
      data-tab={tab}
    >
      <main id="main" tabIndex={-1}>
        <OverStage.Provider value={upNext.notice}>{stage()}</OverStage.Provider>
        <div class="info">
          <ChannelAvatar name={name} of={value?.channel} size="l" />
          <div class="grow">
            <h1 class="two" dir="auto">
              <bdi>{title}</bdi>
            </h1>
            <p class="one">
              <a class="plain" href={`/${name}`}>
                <strong>
                  <ChannelName name={name} of={value?.channel} />
                </strong>
              </a>
              {one?.category && (
                <>
                  {' '}
                  ·{' '}
                  <a href={categoryPath(one.category)}>
                    <bdi>{one.category}</bdi>
                  </a>
                </>
              )}
            </p>
            {one && (
              <p class="muted small num one">
                {one.draft && <strong>{t.uploadDraft} · </strong>}
                <bdi>{dateOf(one)}</bdi> · {clock(one.duration_ms / 1000)} ·{' '}
                <bdi>{t.viewCount(one.views)}</bdi>
              </p>
            )}
          </div>
          <div class="row acts">
            {isEditor ? (
              <CutButton channel={name} broadcast={id} timeline={timeline} />
            ) : (
              <FollowButton channel={name} />
            )}
            {mayEdit && (
              <a class="btn" href={editorLink(name, 'videos', id)}>
                <Icon name="pen" />
                {t.edit}
              </a>
            )}
            {!isEditor && <SupportButtons channel={name} title={who} />}
            <ClipButton timeline={timeline} />
            <ReportButton channel={name} broadcast={id} />
            <ShareButton
              path={`/${name}/vod/${id}`}
              embed={`/embed/${name}/${id}`}
              playlist={timeline.playlist}
              title={title}
              position={() => timeline.position.peek()}
            />
          </div>
        </div>
        <div class="stack video-about">
          {series && <SeriesBar channel={name} place={series} />}
          {one?.description && (
            <Description
              text={one.description}
              playhead={playheadOf(timeline)}
              lengthMs={one.duration_ms}
            />
          )}
        </div>
        {gaps.length > 0 && <Gaps gaps={gaps} />}
        {isEditor && timeline.overview.value?.has_pending && <PendingNote />}
        {isEditor && one?.live === false && <Ladder channel={name} broadcast={id} />}
        {isEditor && one && !one.uploaded && <Appearances timeline={timeline} />}
        <Tabs label={t.channel} tabs={tabs} chosen={tab} choose={choose} />
      </main>
      {panes.beside}
    </div>
  );
}
