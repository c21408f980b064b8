// Shows on every other screen that this page broadcasts, and leads back to its studio.
import { t } from '../text';
import { phase, shownChannel, studioChannel } from './state';

export function OnAirBadge() {
  if (phase.value === 'off' || shownChannel.value === studioChannel.value) return null;
  return (
    <aside class="on-air" aria-label={t.studioTitle}>
      <a class="btn main" href={`/-/go-live/${studioChannel.value}`}>
        {t.studioPhases[phase.value]} · {t.studioBack}
      </a>
    </aside>
  );
}
