// Lists the video that was live, but is missing from a recording.
import { clock } from '../app/format';
import type { Overview } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';

const LISTED_MAX = 8;

export function Gaps({ gaps }: { gaps: Overview['cuts'] }) {
  const spans = gaps.slice(0, LISTED_MAX).map(({ from_ms: from, to_ms: to }) => {
    return to > from ? `${clock(from / 1000)}–${clock(to / 1000)}` : clock(from / 1000);
  });
  if (gaps.length > LISTED_MAX) spans.push('…');
  return (
    <p class="note missed">
      <Icon name="warn" />
      <span>
        <strong>{t.notRecorded}</strong>{' '}
        <bdi class="num" dir="ltr">
          {spans.join(', ')}
        </bdi>
      </span>
    </p>
  );
}
