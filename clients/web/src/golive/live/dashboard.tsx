// What a streamer needs: server and key, preview, title, health, viewers and what just happened.
import { clock, number } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { me } from '../../app/session';
import { toast } from '../../app/toast';
import { ask, channel, listFor, stream, type BroadcastList, type Viewers } from '../../net/api';
import { siteTime } from '../../net/clock';
import { later } from '../../parts/later';
import { explain } from '../../parts/problem';
import { Room } from '../../parts/room';
import { LiveStage, StageMessage } from '../../player/stage';
import { CutButton } from '../../recording/cut';
import { phase, studioChannel } from '../../studio/state';
import { t, withTexts } from '../../text';
import { EncoderNote, Health, RecordingNote, useHealth } from '../health';
import { Key } from '../key';

const Source = later(
  async () => (await withTexts('source', import('../source'))).Source,
  () => null,
);
const Restream = later(
  async () => (await withTexts('restream', import('../restream'))).Restream,
  () => null,
);
const Chart = later(
  async () => (await import('../../parts/chart')).Chart,
  () => <div class="chart-bed" aria-busy="true" />,
);
const BrowserStudio = later(
  async () => (await withTexts('panel', import('../../studio/panel'))).Panel,
  () => null,
);
const About = later(
  async () => (await import('../about')).About,
  () => null,
);
const Activity = later(
  async () => (await import('../activity')).Activity,
  () => null,
);
const PlaybackFigures = later(
  async () => (await import('../../parts/playback')).PlaybackFigures,
  () => null,
);
const LiveAudienceNote = later(
  async () => (await import('../../audience/note')).LiveAudienceNote,
  () => null,
);
const OutageNote = later(
  async () => (await import('../outage')).OutageNote,
  () => null,
);

const LIVE_MS = 3000;
const CHANNEL_MS = 10_000;
const VIEWERS_MS = 30_000;

/** Of the newest broadcast; null if there is none. */
async function viewersOf(name: string) {
  const list = await listFor<BroadcastList>(`/api/channels/${name}/broadcasts?limit=1`);
  return list?.broadcasts.length ? ask<Viewers>('GET', `/api/channels/${name}/viewers`) : null;
}

/** `stream` is undefined while it is not known, and null if there is none. */
function NoPicture({ stream, isHeld }: { stream: object | null | undefined; isHeld: boolean }) {
  if (isHeld) return <StageMessage title={t.holdTitle} />;
  if (stream === undefined) return <StageMessage title={t.loading} isBusy />;
  if (stream === null)
    return <StageMessage title={t.waitingForPicture} text={t.pressStart} isBusy />;
  return <StageMessage title={t.starting} isBusy />;
}

export function Dashboard({ name }: { name: string }) {
  const now = useLoaded(async () => (await stream(name)) ?? null, name, LIVE_MS).value;
  const live = now ?? undefined;
  const known = useLoaded(async () => (await channel(name)) ?? null, name, CHANNEL_MS).value;
  const past = useLoaded(
    () => viewersOf(name),
    `${name} ${live?.broadcast ?? ''}`,
    live ? VIEWERS_MS : 0,
  ).value;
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
            <div>
              <span class="big">{number(live.viewers ?? 0)}</span>{' '}
              <span class="muted">{t.watchingNow}</span>
            </div>
            <div>
              <span class="big">{clock((siteTime() - live.started_ms) / 1000)}</span>
            </div>
            <span class="grow" />
            <CutButton channel={name} broadcast={live.broadcast} />
            {!isFromHere && (
              <button type="button" class="btn line danger" onClick={() => void end()}>
                {t.endBroadcast}
              </button>
            )}
          </div>
        )}
        <div class={isFromHere ? 'with-chat first' : 'with-chat'}>
          <div class="frame">
            {(mayBroadcast || hasPreview) && <BrowserStudio channel={name} isTaken={isTaken} />}
            {!hasPreview &&
              (live?.ready ? (
                <LiveStage stream={live} isMuted />
              ) : (
                <NoPicture stream={now} isHeld={!live && Boolean(measured?.hold)} />
              ))}
          </div>
          <Room channel={name} owner={known?.owner ?? ''} />
        </div>
        {viewers && (
          <div class="box">
            <h2>{t.viewers}</h2>
            <Chart
              label={t.viewersMost(viewers.peak_viewers)}
              startMs={viewers.started_ms}
              stepMs={viewers.step_ms}
              values={viewers.viewers}
            />
          </div>
        )}
        {known && <About channel={known} />}
      </div>
      <div class="stack wide-gap">
        {!isFromHere && <LiveAudienceNote channel={name} />}
        {measured?.live && measured.protocol !== 'browser' && !isFromHere && (
          <Health measured={measured} />
        )}
        {live ? <Restream channel={name} /> : null}
        {!isFromHere && <Key channel={name} isLive={Boolean(live) && !live?.rerun} />}
        <Source channel={name} />
        <PlaybackFigures channel={name} />
        <Activity channel={name} />
      </div>
    </div>
  );
}
