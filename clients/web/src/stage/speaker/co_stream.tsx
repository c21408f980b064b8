// With the host's consent, a speaker broadcasts the stage on a channel of their own.
import { useRef, useState } from 'preact/hooks';
import { me } from '../../app/session';
import { LiveAudienceNote } from '../../audience/note';
import { ask } from '../../net/api';
import { start, stop } from '../../studio/broadcast';
import { Choice } from '../../studio/device_controls';
import { phase } from '../../studio/state';
import { capture, closeDevices, warn } from '../../studio/studio';
import { checkBrowser } from '../../studio/support';
import { t } from '../../text';
import { stagePath, succeeds } from '../requests';
import type { Visit } from './visit';

/** It returns when the broadcast has ended. */
async function broadcast(visit: Visit, id: number, channel: string): Promise<void> {
  const path = `${stagePath(visit.channel)}/speakers/${id}/broadcast` as const;
  const unfit = await checkBrowser();
  if (unfit) return warn(unfit);
  if (!(await succeeds(ask('PUT', path, { channel })))) return;
  visit.ownChannel.value = channel;
  if (visit.mixes.peek()) {
    const unsubscribe = visit.mixes.subscribe((mixes) => mixes || stop());
    await start(channel);
    unsubscribe();
  }
  visit.ownChannel.value = undefined;
  if (visit.talk.peek()) await ask('DELETE', path);
  else closeDevices();
}

export function CoStream({ visit, id }: { visit: Visit; id: number }) {
  const channels = (me.value?.channels ?? []).filter((name) => name !== visit.channel);
  const [channel = channels[0], chooseChannel] = useState<string>();
  const isRunning = useRef(false);
  const isOff = phase.value === 'off';
  if (channel === undefined || !capture.value) return null;
  const press = async () => {
    if (!isOff && confirm(t.studioEndSure)) stop();
    if (isRunning.current) return;
    isRunning.current = true;
    await broadcast(visit, id, channel).finally(() => (isRunning.current = false));
  };
  return (
    <section class="box stack co-stream" aria-label={t.stageCoStream}>
      <div class="row wrap">
        <h2 class="grow">{t.stageCoStream}</h2>
        <span class={phase.value === 'live' ? 'live' : 'small'} role="status">
          {!isOff && t.studioPhases[phase.value]}
        </span>
      </div>
      <p class="muted small">{t.stageCoStreamText(channel)}</p>
      {channels.length > 1 && (
        <Choice
          label={t.channel}
          value={channel}
          disabled={!isOff}
          options={channels.map((name) => [name, name])}
          change={chooseChannel}
        />
      )}
      {isOff && <LiveAudienceNote channel={channel} />}
      <button
        type="button"
        class={isOff ? 'btn main' : 'btn line danger'}
        onClick={() => void press()}
      >
        {isOff ? t.studioStart : t.endBroadcast}
      </button>
    </section>
  );
}
