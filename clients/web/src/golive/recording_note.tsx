// Why video is not being recorded, or soon won't be.
import { since } from '../app/format';
import type { StreamHealth } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';

const STALLED_S = 5; // until an upgrade is finalized, live video waits for the disks

function causeOf({ state, reason }: NonNullable<StreamHealth['recording']>): string {
  if (state === 'low_space') return t.recordingCauses.low;
  return reason === 'no_space' ? t.recordingCauses.full : t.recordingCauses.slow;
}

export function RecordingNote({ health }: { health: StreamHealth }) {
  const { recording, unpublished_s: unpublished = Infinity } = health;
  if (!recording) return null;
  const { state, full_in_s: left } = recording;
  return (
    <p class="note warn">
      <Icon name="warn" />
      <span>
        <span role="status">
          <strong>{t.recordingStates[state]}</strong> {causeOf(recording)}
        </span>{' '}
        {unpublished < STALLED_S && t.liveContinues}{' '}
        {left !== undefined && t.recordingTimeLeft(since(0, left * 1000))}
      </span>
    </p>
  );
}
