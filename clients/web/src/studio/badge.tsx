// Shows on every other screen that this page broadcasts or talks on a stage, and leads back.
import { t } from '../text';
import { phase, shownChannel, shownStage, studioChannel, talkChannel } from './state';

export function OnAirBadge() {
  const isOff = phase.value === 'off';
  const channel = (isOff ? talkChannel : studioChannel).value;
  if (!channel || channel === (isOff ? shownStage : shownChannel).value) return null;
  return (
    <aside class="on-air" aria-label={t.studioTitle}>
      <a class="btn main" href={`/-/go-live/${channel}`}>
        {isOff ? t.stageInTalk : t.studioPhases[phase.value]} · {t.studioBack}
      </a>
    </aside>
  );
}
