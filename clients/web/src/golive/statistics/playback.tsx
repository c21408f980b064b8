// How the audience fared: the columns of a table.
import type { ComponentChildren } from 'preact';
import { number } from '../../app/format';
import type { Playback } from '../../net/api';
import { t } from '../../text';
import { qualityShares, stalledShare, type Period } from './periods';

export interface Column {
  name: string;
  text(period: Period): ComponentChildren;
}

const NONE = '–';

function seconds(ms: number | null): string {
  return ms === null ? NONE : t.withUnit(number(Math.round(ms / 100) / 10), t.seconds);
}

function percent(share: number | undefined, maximumFractionDigits: number): string {
  const options = { style: 'percent', maximumFractionDigits } as const;
  return share?.toLocaleString(document.documentElement.lang, options) ?? NONE;
}

function Qualities({ playback }: { playback: Playback }) {
  if (playback.qualities.length === 0) return <>{NONE}</>;
  return (
    <ul class="shares">
      {qualityShares(playback).map(({ lines, share }) => (
        <li key={lines}>
          <bdi>{lines > 0 ? `${lines}p` : t.soundOnly}</bdi>
          <i style={{ '--share': share }} />
          <span>{percent(share, 0)}</span>
        </li>
      ))}
    </ul>
  );
}

export function playbackColumns(): Column[] {
  return [
    { name: t.firstPicture, text: (p) => seconds(p.playback.median_start_ms) },
    { name: t.firstPictureOfMost, text: (p) => seconds(p.playback.p90_start_ms) },
    { name: t.timeStalled, text: (p) => percent(stalledShare(p.playback), 2) },
    { name: t.quality, text: (p) => <Qualities playback={p.playback} /> },
  ];
}
