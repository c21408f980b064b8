// All statistics of one kind as a file for spreadsheets.
import { toast } from '../../app/toast';
import { explain } from '../../parts/problem';
import { saveCsv } from '../csv';
import {
  allPeriods,
  currenciesOf,
  HOUR_MS,
  incomeOf,
  qualityShares,
  stalledShare,
} from './periods';
import type { Currency, Kind, Period } from './periods';

const OWN_COLUMNS = {
  broadcasts: ['started', 'broadcast', 'title', 'different_viewers'],
  months: ['month', 'broadcasts'],
};
const COLUMNS = ['live_hours', 'watch_hours', 'average_viewers', 'peak_viewers', 'follows'];
const PLAYBACK_COLUMNS = ['median_start_ms', 'p90_start_ms', 'stalled_share', 'qualities'];

function playbackCells({ playback }: Period) {
  const qualities = qualityShares(playback).map(
    ({ lines, share }) => `${lines > 0 ? `${lines}p` : 'audio'}:${share.toFixed(4)}`,
  );
  return [
    playback.median_start_ms ?? '',
    playback.p90_start_ms ?? '',
    stalledShare(playback)?.toFixed(6) ?? '',
    qualities.join(' '),
  ];
}

function ownCells(period: Period) {
  if ('month' in period) return [period.month, period.broadcasts];
  return [new Date(period.started_ms).toISOString(), period.broadcast, period.title, period.views];
}

function cells(period: Period, currencies: Currency[]) {
  return [
    ...ownCells(period),
    (period.live_ms / HOUR_MS).toFixed(4),
    (period.watch_ms / HOUR_MS).toFixed(4),
    period.average_viewers,
    period.peak_viewers,
    period.follows,
    ...playbackCells(period),
    ...currencies.map((c) => (incomeOf(period, c) / 10 ** c.digits).toFixed(c.digits)),
    ...('month' in period ? [period.video_views ?? 0] : []),
  ];
}

export async function download(channel: string, kind: Kind): Promise<void> {
  const answer = await allPeriods(channel, kind);
  if (!answer.ok) return toast(explain(answer));
  const periods = answer.value;
  const currencies = currenciesOf(periods);
  const head = [
    ...OWN_COLUMNS[kind],
    ...COLUMNS,
    ...PLAYBACK_COLUMNS,
    ...currencies.map((c) => `income_${c.currency}`),
    ...(kind === 'months' ? ['video_views'] : []),
  ];
  saveCsv(`${channel}-${kind}.csv`, [head, ...periods.map((period) => cells(period, currencies))]);
}
