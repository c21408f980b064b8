// Tells of video that was live, but that a recording lacks, or has only in memory.
import { Fragment } from 'preact';
import { clock } from '../app/format';
import type { Overview } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';

const LISTED_MAX = 8;

type Gap = NonNullable<Overview['gaps']>[number];

/** Video that the log has never heard of takes up no positions. */
function Span({ gap: { from_ms: from, to_ms: to, length_ms: length } }: { gap: Gap }) {
  if (to > from) {
    return (
      <bdi class="num" dir="ltr">
        {clock(from / 1000)}–{clock(to / 1000)}
      </bdi>
    );
  }
  const at = clock(from / 1000);
  return <bdi>{length ? t.gapAt(clock(Math.ceil(length / 1000)), at) : t.unknownGapAt(at)}</bdi>;
}

export function Gaps({ gaps }: { gaps: Gap[] }) {
  return (
    <p class="note missed">
      <Icon name="warn" />
      <span>
        <strong>{t.notRecorded}</strong>{' '}
        {gaps.slice(0, LISTED_MAX).map((gap, i) => (
          <Fragment key={i}>
            {i > 0 && ', '}
            <Span gap={gap} />
          </Fragment>
        ))}
        {gaps.length > LISTED_MAX && ', …'}
      </span>
    </p>
  );
}

export function PendingNote() {
  return (
    <p class="note missed" role="status">
      <Icon name="warn" />
      <span>{t.pendingVideo}</span>
    </p>
  );
}
