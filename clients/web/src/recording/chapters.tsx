// The chapters of a video, as a list.
import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { clock } from '../app/format';
import { later } from '../parts/later';
import type { Timeline } from '../player/timeline';
import { MomentLink } from './moment_link';
import { playheadOf, SEEK_ERROR_S } from './playhead';

const RemoveChapter = later(
  async () => (await import('./remove_chapter')).RemoveChapter,
  () => null,
);

export function Chapters({ timeline, isEditor }: { timeline: Timeline; isEditor: boolean }) {
  const { overview, position } = timeline;
  const playhead = playheadOf(timeline);
  const chapters = overview.value?.chapters ?? [];
  const current = useMemo(
    () => computed(() => timeline.chapterAt(position.value + SEEK_ERROR_S)),
    [chapters],
  ).value;
  return (
    <ol class="moments chapter-list">
      {chapters.map((chapter) => (
        <li key={chapter.at_ms}>
          <MomentLink playhead={playhead} atMs={chapter.at_ms} aria-current={chapter === current}>
            <time>{clock(chapter.at_ms / 1000)}</time>{' '}
            <span class="grow">
              <bdi>{chapter.title || timeline.channel}</bdi>{' '}
              {chapter.category && <bdi class="muted small">{chapter.category}</bdi>}
            </span>
          </MomentLink>
          {isEditor && <RemoveChapter timeline={timeline} chapter={chapter} />}
        </li>
      ))}
    </ol>
  );
}
