// What a returning viewer has missed.
import { useState } from 'preact/hooks';
import { clock, since } from '../app/format';
import { Icon } from '../parts/icon';
import type { Timeline } from '../player/timeline';
import { t } from '../text';

const AWAY_MS = 60_000;
const CATCH_UP_RATE = 1.25;
const NEWS_MAX = 4;

/** Needs the loaded timeline. */
export function Missed({ timeline }: { timeline: Timeline }) {
  const [o, show] = useState(timeline.overview.peek());
  const leftMs = timeline.left * 1000;
  if (!o || leftMs === 0 || o.duration_ms - leftMs < AWAY_MS) return null;
  const news = [...o.chapters, ...o.chat.busy_ms.map((at_ms) => ({ at_ms, title: t.busyChat }))]
    .filter((x) => x.at_ms > leftMs)
    .sort((a, b) => a.at_ms - b.at_ms);
  return (
    <div class="note missed">
      <Icon name="clock" />
      <div class="grow">
        <strong>{t.away(since(leftMs, o.duration_ms))}</strong>
        {news.slice(-NEWS_MAX).map((x) => (
          <button type="button" class="quiet" onClick={() => timeline.jump(x.at_ms / 1000)}>
            {clock(x.at_ms / 1000)} <bdi>{x.title}</bdi>
          </button>
        ))}
      </div>
      <button
        type="button"
        class="btn"
        onClick={() => {
          timeline.jump(timeline.left, CATCH_UP_RATE);
          show(undefined);
        }}
      >
        {t.catchUp}
      </button>
      <button type="button" class="ib" aria-label={t.close} onClick={() => show(undefined)}>
        <Icon name="x" />
      </button>
    </div>
  );
}
