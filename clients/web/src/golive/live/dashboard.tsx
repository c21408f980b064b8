// The studio's first page. While the channel is offline, it prepares a broadcast. During a show, it
// is one screen (style/show.css). Both have the same elements, so chat and camera keep running.
import { useRef, useState } from 'preact/hooks';
import { isOff } from '../../app/features';
import { useLoaded } from '../../app/hooks';
import { me } from '../../app/session';
import { hasUnsaved } from '../../app/unsaved';
import { isChatOff } from '../../chat/off';
import type { RoomState } from '../../chat/state';
import { ask, channel, stream, type Pull, type Stream } from '../../net/api';
import { Room } from '../../parts/room';
import { StageMessage } from '../../player/stage_frame';
import { phase, studioChannel } from '../../studio/state';
import { t } from '../../text';
import { CaptionsNote, EncoderNote, RecordingNote, useHealth } from '../health';
import { Activity } from './activity';
import {
  About,
  BrowserStudio,
  Key,
  LiveAudienceNote,
  OutageNote,
  PlaybackFigures,
  Restream,
  Source,
  StageBox,
} from './parts';
import { Health, LiveStage, OnAir, QuickActions } from './show_parts';
import { useViewers, ViewersChart } from './viewers';
import '../../style/show.css';

const LIVE_MS = 3000;
const CHANNEL_MS = 10_000;

/** `stream` is undefined while it is not known, and null if there is none. */
function Picture({ stream, isHeld }: { stream: Stream | null | undefined; isHeld: boolean }) {
  if (stream?.ready) return <LiveStage stream={stream} isPreview />;
  if (isHeld) return <StageMessage title={t.holdTitle} />;
  if (stream === undefined) return <StageMessage title={t.loading} isBusy />;
  if (stream === null)
    return <StageMessage title={t.waitingForPicture} text={t.pressStart} isBusy />;
  return <StageMessage title={t.starting} isBusy />;
}

/** The show replaces the form for the title, so it waits until edits there are saved. */
function useIsShow(isLive: boolean, area: HTMLElement | null): boolean {
  const isShow = useRef(false);
  const form = area?.querySelector('.about-broadcast');
  isShow.current = isLive && (isShow.current || !form || !hasUnsaved(form));
  return isShow.current;
}

/** For a part that loads when it is first needed, and then keeps its messages and dialogs. */
function useWasNeeded(isNeeded: boolean): boolean {
  const wasNeeded = useRef(false);
  wasNeeded.current ||= isNeeded;
  return wasNeeded.current;
}

/** Most channels have no pulled source, and need not load its status. */
function useHasSource(name: string): boolean {
  const answer = useLoaded(() => ask<Pull>('GET', `/api/channels/${name}/pull`), name).value;
  return answer !== undefined && (!answer.ok || answer.value.source !== null);
}

export function Dashboard({ name }: { name: string }) {
  const element = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState<RoomState>();
  const now = useLoaded(async () => (await stream(name)) ?? null, name, LIVE_MS).value;
  const live = now ?? undefined;
  const loaded = useLoaded(async () => (await channel(name)) ?? null, name, CHANNEL_MS);
  const known = loaded.value ?? undefined;
  const viewers = useViewers(name, live);
  const chart = (viewers || live) && <ViewersChart viewers={viewers} />;
  const health = useHealth(name);
  const measured = health.value?.ok ? health.value.value : undefined;
  const mayBroadcast = me.value?.channels.includes(name) || me.value?.role === 'operator';
  const hasPreview = studioChannel.value === name;
  const isFromHere = hasPreview && phase.value !== 'off';
  const mayBePrimary = !health.value || health.failed || measured?.source === 'primary';
  const isTaken = Boolean(live) && mayBePrimary;
  const isShow = useIsShow(Boolean(live), element.current);
  const isFree = Boolean(mayBroadcast) && now !== undefined && !isTaken;
  const hasBrowserStudio = useWasNeeded(isFree || hasPreview);
  const hasQuickActions = useWasNeeded(isShow);
  const hasSource = useHasSource(name);
  const hasForms = !isShow && now !== undefined;
  return (
    <div ref={element} class={isShow ? 'show' : 'side'}>
      <div class="stack wide-gap show-main">
        <div class="stack show-notes">
          {health.failed && <OutageNote />}
          <EncoderNote channel={name} health={health} />
          {measured?.recording && <RecordingNote health={measured} />}
          {measured?.captions?.reason && <CaptionsNote {...measured.captions} />}
        </div>
        {live && <OnAir live={live} known={known} hasEnd={!isFromHere} />}
        <div class={isFromHere ? 'with-chat first' : 'with-chat'}>
          <div class="frame">
            {hasBrowserStudio && <BrowserStudio channel={name} isTaken={isTaken} />}
            {!hasPreview && <Picture stream={now} isHeld={!live && Boolean(measured?.hold)} />}
          </div>
          {hasQuickActions && (
            <QuickActions
              name={name}
              known={known}
              room={room}
              isShown={isShow}
              isRerun={Boolean(live?.rerun)}
              chart={chart}
              changed={loaded.again}
            />
          )}
          <Room
            channel={name}
            owner={known?.owner ?? ''}
            isOff={isChatOff(known)}
            options={{ panel: (panel) => setRoom(panel.state) }}
          />
        </div>
        {chart && <div class="show-chart">{chart}</div>}
        {hasForms && known && <About channel={known} saved={loaded.again} />}
      </div>
      <div class="stack wide-gap show-side">
        <section
          class="stack wide-gap show-health"
          aria-label={t.showHealth}
          tabIndex={isShow ? 0 : undefined}
        >
          {mayBroadcast && !isOff('stage') && <StageBox channel={name} />}
          {measured?.live && measured.protocol !== 'browser' && !isFromHere && (
            <Health measured={measured} />
          )}
          {live && <Restream channel={name} />}
          {hasSource && <Source channel={name} />}
          {!isFromHere && <LiveAudienceNote channel={name} />}
          {hasForms && !isFromHere && <Key channel={name} isLive={Boolean(live && !live.rerun)} />}
          {hasForms && <PlaybackFigures channel={name} />}
        </section>
        <Activity channel={name} room={room} />
      </div>
    </div>
  );
}
