// The URLs with which OBS shows the stage's seats.
import { useLoaded } from '../../app/hooks';
import { toast } from '../../app/toast';
import { ask, type StageSources } from '../../net/api';
import { CopyField } from '../../parts/field';
import { Icon } from '../../parts/icon';
import { Problem } from '../../parts/problem';
import { t } from '../../text';
import { stagePath, succeeds } from '../requests';

export function ObsSources({ channel }: { channel: string }) {
  const path = `${stagePath(channel)}/sources` as const;
  const { value, again } = useLoaded(() => ask<StageSources>('GET', path), path);
  const reset = async () => {
    if (!confirm(t.stageObsResetSure)) return;
    if (await succeeds(ask('POST', `${path}/reset`))) toast(t.saved);
    again();
  };
  return (
    <>
      <p>{t.stageObsText}</p>
      <p class="note warn">
        <Icon name="warn" />
        <span>{t.stageObsAudio}</span>
      </p>
      {value?.ok === false && <Problem why={value} />}
      {value?.ok &&
        value.value.sources.map(({ seat, url }) => (
          <CopyField key={seat} label={t.stageSeat(seat)} value={url} isSecret />
        ))}
      <button type="button" class="btn danger" onClick={() => void reset()}>
        {t.stageObsReset}
      </button>
    </>
  );
}
