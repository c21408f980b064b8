// The figures of a channel's broadcasts and months, as the API has them.
import type { BroadcastFigures, MonthFigures, Playback, Result } from '../../net/api';
import { Pager, pagesAt } from '../../parts/use_list';

export type Kind = 'broadcasts' | 'months';

export type Period = BroadcastFigures | MonthFigures;

export interface Currency {
  currency: string;
  digits: number;
}

export const HOUR_MS = 3_600_000;

const LARGEST_PAGE = 1000;

/** Its list has the newest period first. */
export function pathOf(channel: string, kind: Kind): string {
  return `/api/channels/${channel}/statistics/${kind}`;
}

export async function allPeriods(channel: string, kind: Kind): Promise<Result<Period[]>> {
  const pager = new Pager(pagesAt<Period>(pathOf(channel, kind), kind, { size: LARGEST_PAGE }));
  const periods = await pager.extend(Infinity);
  return periods ? { ok: true, value: periods } : { ...pager.problem.value!, ok: false };
}

/** Only months have them. */
export function videoViewsOf(period: Period): number {
  return 'month' in period ? (period.video_views ?? 0) : 0;
}

/** Those in which any of the periods has income. */
export function currenciesOf(periods: Period[]): Currency[] {
  const all = new Map(periods.flatMap((period) => Object.entries(period.income ?? {})));
  return [...all]
    .map(([currency, { digits }]) => ({ currency, digits }))
    .sort((a, b) => a.currency.localeCompare(b.currency));
}

export function incomeOf(period: Period, { currency }: Currency): number {
  return period.income?.[currency]?.minor ?? 0;
}

/** undefined: no player has reported. */
export function stalledShare(playback: Playback): number | undefined {
  return playback.viewing_ms > 0 ? playback.stalled_ms / playback.viewing_ms : undefined;
}

/** The best first. */
export function qualityShares({ qualities }: Playback): { lines: number; share: number }[] {
  const all = qualities.reduce((ms, quality) => ms + quality.played_ms, 0);
  return qualities
    .map((q) => ({ lines: q.lines, share: q.played_ms / all }))
    .sort((a, b) => b.lines - a.lines);
}
