// The chapters of a broadcast, and what a returning viewer has missed.
import { useState } from 'preact/hooks';
import { clock, since } from '../app/format';
import { Picture } from '../parts/cards';
import { Icon } from '../parts/icon';
import { later } from '../parts/later';
import type { Timeline } from '../player/timeline';
import { t } from '../text';

const RemoveChapter = later(
  async () => (await import('./remove_chapter')).RemoveChapter,
  () => null,
);

const AWAY_MS = 60_000;
const CATCH_UP_RATE = 1.25;
const NEWS_MAX = 4;
const INTO_S = 5; // the nearest picture is then of this chapter

export function Chapters({ timeline, isEditor }: { timeline: Timeline; isEditor: boolean }) {
  const now = timeline.chapterAt(timeline.position.value);
  return (
    <ol class="cards video-cards">
      {timeline.overview.value?.chapters.map((c) => (
        <li key={c.at_ms} class="card">
          <Picture url={timeline.picture(c.at_ms / 1000 + INTO_S)}>
            <span class="mark">{clock(c.at_ms / 1000)}</span>
          </Picture>
          <div class="text">
            <div class="grow">
              <h3 class="two" dir="auto">
                <a
                  href={`?t=${Math.ceil(c.at_ms / 1000)}`}
                  aria-current={c === now}
                  onClick={(e) => {
                    e.preventDefault();
                    timeline.jump(c.at_ms / 1000);
                    window.scrollTo(0, 0);
                  }}
                >
                  {c.title || timeline.channel}
                </a>
              </h3>
              <p class="muted small">
                <bdi>{c.category}</bdi> {c === now && <span class="good">{t.nowPlaying}</span>}
              </p>
            </div>
            {isEditor && <RemoveChapter timeline={timeline} chapter={c} />}
          </div>
        </li>
      ))}
    </ol>
  );
}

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
