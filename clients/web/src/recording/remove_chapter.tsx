// Removes a chapter, and keeps its video.
import { toast } from '../app/toast';
import { ask, type Chapter } from '../net/api';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import type { Timeline } from '../player/timeline';
import { t } from '../text';

export function RemoveChapter({ timeline, chapter }: { timeline: Timeline; chapter: Chapter }) {
  const { channel, broadcast, overview } = timeline;
  const remove = async () => {
    if (!confirm(t.removeChapterSure)) return;
    const answer = await ask(
      'DELETE',
      `/api/channels/${channel}/broadcasts/${broadcast}/chapters`,
      { at_ms: chapter.at_ms },
    );
    toast(answer.ok ? t.deleted : explain(answer));
    const old = overview.peek();
    if (!answer.ok || !old) return;
    overview.value = { ...old, chapters: old.chapters.filter((c) => c.at_ms !== chapter.at_ms) };
  };
  return (
    <button
      type="button"
      class="ib"
      aria-label={`${t.remove}: ${chapter.title || channel}`}
      onClick={() => void remove()}
    >
      <Icon name="bin" />
    </button>
  );
}
