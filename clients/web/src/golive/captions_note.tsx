// Why automatic captions are late or missing.
import type { StreamHealth } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';

export function CaptionsNote({ state, reason }: NonNullable<StreamHealth['captions']>) {
  if (!reason || state === 'starting' || state === 'working') return null;
  const isProblem = state !== 'paused';
  return (
    <p class={isProblem ? 'note warn' : 'note'} role="status">
      {isProblem && <Icon name="warn" />}
      <span>
        <strong>{t.liveCaptionStates[state]}</strong> {t.liveCaptionReasons[reason]}
      </span>
    </p>
  );
}
