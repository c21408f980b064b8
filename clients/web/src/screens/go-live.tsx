// What a streamer needs: server and key, preview, title, health, viewers and what just happened.
import type { ComponentChildren } from 'preact';
import { useLoaded, useTitle } from '../app/hooks';
import { clock, number } from '../app/format';
import { go, type Place } from '../app/router';
import { hasMeFailed, loadMe, me } from '../app/session';
import { toast } from '../app/toast';
import { LiveAudienceNote } from '../audience/note';
import { useUser } from '../app/use_user';
import { EncoderNote, Health, RecordingNote, useHealth } from '../golive/health';
import { Key } from '../golive/key';
import { tabsOf } from '../golive/tabs';
import { ask, channel, listFor, site, stream, type BroadcastList, type Viewers } from '../net/api';
import { siteTime } from '../net/clock';
import { CardsLoading } from '../parts/cards';
import { Empty } from '../parts/empty';
import { Icon } from '../parts/icon';
import { later } from '../parts/later';
import { explain } from '../parts/problem';
import { Room } from '../parts/room';
import { Tabs } from '../parts/tabs';
import { LiveStage, StageMessage } from '../player/stage';
import { CutButton } from '../recording/cut';
import { phase, studioChannel } from '../studio/state';
import { t } from '../text';

const Source = later(async () => (await import('../golive/source')).Source, () => null);
const Restream = later(async () => (await import('../golive/restream')).Restream, () => null);
const FirstStepsNote = later(async () => (await import('../admin/steps')).FirstStepsNote, () => null);
const Chart = later(async () => (await import('../parts/chart')).Chart, () => <div class="chart-bed" aria-busy="true" />);
const BrowserStudio = later(async () => (await import('../studio/panel')).Panel, () => null);
const About = later(async () => (await import('../golive/about')).About, () => null);
const Activity = later(async () => (await import('../golive/activity')).Activity, () => null);
const PlaybackFigures = later(
  async () => (await import('../parts/playback')).PlaybackFigures,
  () => null,
);
const OutageNote = later(async () => (await import('../golive/outage')).OutageNote, () => null);
const OutageStudio = later(async () => (await import('../golive/outage')).OutageStudio);

const LIVE_MS = 3000;
const CHANNEL_MS = 10_000;
const VIEWERS_MS = 30_000;

/** Of the newest broadcast; null if there is none. */
async function viewersOf(name: string) {
  const list = await listFor<BroadcastList>(`/api/channels/${name}/broadcasts?limit=1`);
  return list?.broadcasts.length ? ask<Viewers>('GET', `/api/channels/${name}/viewers`) : null;
}

function Start() {
  const isChosen = useLoaded(site, 'site').value?.streamers === 'chosen';
  const create = async () => {
    const answer = await ask('POST', '/api/channels', {});
    if (answer.ok) await loadMe();
    else toast(explain(answer));
  };
  if (isChosen && me.value?.role !== 'operator') {
    return <div class="box stack"><h2>{t.noOwnChannel}</h2><p>{t.problems.streamers_chosen}</p></div>;
  }
  return (
    <div class="box stack">
      <h2>{t.noOwnChannel}</h2><p>{t.noOwnChannelText}</p>
      <p><button type="button" class="btn main" onClick={() => void create()}><Icon name="cam" />{t.createChannel}</button></p>
    </div>
  );
}

/** `stream` is undefined while it is not known, and null if there is none. */
function NoPicture({ stream, isHeld }: { stream: object | null | undefined; isHeld: boolean }) {
  if (isHeld) return <StageMessage title={t.holdTitle} />;
  if (stream === undefined) return <StageMessage title={t.loading} isBusy />;
  if (stream === null) return <StageMessage title={t.waitingForPicture} text={t.pressStart} isBusy />;
  return <StageMessage title={t.starting} isBusy />;
}

function Studio({ name }: { name: string }) {
  const now = useLoaded(async () => (await stream(name)) ?? null, name, LIVE_MS).value;
  const live = now ?? undefined;
  const known = useLoaded(async () => (await channel(name)) ?? null, name, CHANNEL_MS).value;
  const past = useLoaded(() => viewersOf(name), `${name} ${live?.broadcast ?? ''}`, live ? VIEWERS_MS : 0).value;
  const viewers = past?.ok && past.value.viewers.length > 1 ? past.value : undefined;
  const health = useHealth(name);
  const measured = health.value?.ok ? health.value.value : undefined;
  const mayBroadcast = me.value?.channels.includes(name) || me.value?.role === 'operator';
  const hasPreview = studioChannel.value === name;
  const isFromHere = hasPreview && phase.value !== 'off';
  const mayBePrimary = !health.value || health.failed || measured?.source === 'primary';
  const isTaken = Boolean(live) && mayBePrimary;
  const end = async () => {
    if (!confirm(t.endSure)) return;
    const answer = await ask('POST', `/api/channels/${name}/end`);
    toast(answer.ok ? t.ended : explain(answer));
  };
  return (
    <div class="side">
      <div class="stack wide-gap">
        {health.failed && <OutageNote />}
        <EncoderNote channel={name} health={health} />
        {measured?.recording && <RecordingNote health={measured} />}
        {live && (
          <div class="box row wrap figures">
            <span class="live flow">{live.rerun ? t.rerun : t.youAreLive}</span>
            <div><span class="big">{number(live.viewers ?? 0)}</span> <span class="muted">{t.watchingNow}</span></div>
            <div><span class="big">{clock((siteTime() - live.started_ms) / 1000)}</span></div>
            <span class="grow" />
            <CutButton channel={name} broadcast={live.broadcast} />
            {!isFromHere && <button type="button" class="btn line danger" onClick={() => void end()}>{t.endBroadcast}</button>}
          </div>
        )}
        <div class={isFromHere ? 'with-chat first' : 'with-chat'}>
          <div class="frame">
            {(mayBroadcast || hasPreview) && <BrowserStudio channel={name} isTaken={isTaken} />}
            {!hasPreview && (live?.ready ? <LiveStage stream={live} isMuted />
              : <NoPicture stream={now} isHeld={!live && Boolean(measured?.hold)} />)}
          </div>
          <Room channel={name} owner={known?.owner ?? ''} />
        </div>
        {viewers && (
          <div class="box"><h2>{t.viewers}</h2>
            <Chart label={t.viewersMost(viewers.peak_viewers)} startMs={viewers.started_ms} stepMs={viewers.step_ms} values={viewers.viewers} /></div>
        )}
        {known && <About channel={known} />}
      </div>
      <div class="stack wide-gap">
        <LiveAudienceNote channel={name} />
        {measured?.live && measured.protocol !== 'browser' && !isFromHere && <Health measured={measured} />}
        {live ? <Restream channel={name} /> : null}
        {!isFromHere && <Key channel={name} isLive={Boolean(live) && !live?.rerun} />}
        <Source channel={name} />
        <PlaybackFigures channel={name} />
        <Activity channel={name} />
      </div>
    </div>
  );
}

function LiveCut({ name }: { name: string }) {
  const live = useLoaded(async () => (await stream(name)) ?? null, name, LIVE_MS).value;
  return live ? <CutButton channel={name} broadcast={live.broadcast} /> : null;
}

/** Only for those who may change the channel. */
function Gate({ name, children }: { name: string; children: ComponentChildren }) {
  const { value } = useLoaded(() => ask('GET', `/api/channels/${name}/health`), name);
  if (!value) return <CardsLoading n={2} />;
  if (value.ok || value.status === 0 || value.status >= 500) return <>{children}</>;
  if (value.status === 404) return <Empty title={t.noChannel}><p>{t.noChannelText}</p></Empty>;
  return <Empty title={t.notYours}><p>{t.notYoursText}</p></Empty>;
}

export default function GoLive({ name, id }: Place) {
  useTitle(t.goLive);
  useUser();
  const user = me.value;
  if (!user) {
    const waiting = hasMeFailed.value ? <OutageStudio name={name} /> : <CardsLoading n={2} />;
    return <main class="page" id="main" tabIndex={-1}><h1>{t.goLive}</h1>{waiting}</main>;
  }
  const own = name || user.channels[0];
  const tabs = own ? [{ id: 'studio', title: t.goLive, content: <Studio name={own} /> }, ...tabsOf(user, own)] : [];
  const tab = tabs.find((x) => x.id === id)?.id ?? 'studio';
  return (
    <main class="page" id="main" tabIndex={-1}>
      <div class="head">
        <h1>{own ? <bdi>{own}</bdi> : t.goLive}</h1>
        {user.channels.length > 1 && (
          <select class="round" aria-label={t.channel} value={own} onChange={(e) => go(`/-/go-live/${e.currentTarget.value}`)}>
            {user.channels.map((c) => <option key={c}>{c}</option>)}
          </select>
        )}
        {own && tab !== 'studio' && <LiveCut name={own} />}
        {own && <a class="btn" href={`/${own}`}><Icon name="eye" />{t.toChannel}</a>}
        {own && <a class="btn" href={`/-/moderate/${own}`}><Icon name="shield" />{t.moderate}</a>}
      </div>
      {user.role === 'operator' && <FirstStepsNote />}
      {own && user.suspended_channels?.[own] !== undefined && (
        <p class="note err" role="alert"><Icon name="warn" /><span>{t.channelSuspended} <bdi>{user.suspended_channels[own]}</bdi></span></p>
      )}
      {own ? <Gate name={own}><div><Tabs key={own} label={t.goLive} tabs={tabs} chosen={tab} choose={(x) => go(`/-/go-live/${own}/${x}`)} /></div></Gate> : <Start />}
    </main>
  );
}
