// What the viewers' players have reported in the last hour, for a channel or for the site.
import { clock, number } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type RecentPlayback } from '../net/api';
import { t } from '../text';
import { Icon } from './icon';

const REFRESH_MS = 10_000;
const GOAL = 0.9999;
const DIGITS = 3;

/** Rounds down, so that a share below the goal never looks like the goal. */
function percent(share: number, digits: number): string {
  const steps = 10 ** (digits + 2);
  const options = { style: 'percent', minimumFractionDigits: digits } as const;
  const rounded = Math.floor(share * steps + 1e-6) / steps;
  return rounded.toLocaleString(document.documentElement.lang, options);
}

function Share({ share, figures }: { share: number; figures: RecentPlayback }) {
  const { viewing_ms: viewingMs, stalls, errors, mean_start_ms: startMs } = figures;
  const isGood = share >= GOAL;
  const rows = [
    [t.viewingTime, clock(viewingMs / 1000)],
    [t.stalls, number(stalls)],
    [t.playerErrors, number(errors)],
  ];
  if (startMs !== null)
    rows.push([t.startTime, t.withUnit(number(Math.round(startMs / 100) / 10), t.seconds)]);
  return (
    <>
      <p>
        <span class="big">{percent(share, DIGITS)}</span>{' '}
        <span class="muted">{t.withoutStalls}</span>
      </p>
      <p class={isGood ? 'note' : 'note warn'}>
        <Icon name={isGood ? 'check' : 'warn'} />
        <span>{(isGood ? t.stallGoalMet : t.stallGoalMissed)(percent(GOAL, 2))}</span>
      </p>
      <ul class="list">
        {rows.map(([name, value]) => (
          <li key={name}>
            <span class="grow">{name}</span>
            <span class="num">{value}</span>
          </li>
        ))}
      </ul>
    </>
  );
}

/** Without `channel`: of the whole site. */
export function PlaybackFigures({ channel }: { channel?: string }) {
  const path = channel ? `/api/channels/${channel}/playback` : '/api/admin/playback';
  const { value } = useLoaded(() => ask<RecentPlayback>('GET', path), path, REFRESH_MS);
  if (!value?.ok) return null;
  const { stall_free: share, nodes_missing: missing } = value.value;
  return (
    <section class="box stack" id="playback">
      <h2>{t.playback}</h2>
      {share === null ? (
        <p class="muted">{t.noPlayback}</p>
      ) : (
        <Share share={share} figures={value.value} />
      )}
      {missing > 0 && <p class="muted small">{t.playbackIncomplete}</p>}
    </section>
  );
}
