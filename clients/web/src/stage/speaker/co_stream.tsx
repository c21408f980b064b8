// With the host's consent, a speaker broadcasts the stage on a channel of their own.
import { effect } from '@preact/signals';
import { useRef, useState } from 'preact/hooks';
import { me } from '../../app/session';
import { LiveAudienceNote } from '../../audience/note';
import { ask } from '../../net/api';
import { start, stop } from '../../studio/broadcast';
import { Choice } from '../../studio/device_controls';
import { phase } from '../../studio/state';
import { capture, warn } from '../../studio/studio';
import { checkBrowser } from '../../studio/support';
import { t } from '../../text';
import { stagePath, succeeds } from '../requests';
import type { Visit } from './visit';

/** Waits until the room tells everybody of the broadcast. False: the consent has ended before. */
function beginsToMix(visit: Visit): Promise<boolean> {
  let unsubscribe: () => void;
  return new Promise<boolean>((resolve) => {
    unsubscribe = effect(() => {
      const mixes = visit.mixes.value;
      if (mixes || !visit.talk.value?.self.value?.may_broadcast) resolve(mixes);
    });
  }).finally(() => unsubscribe());
}

/** It returns when the broadcast has ended. */
async function broadcast(visit: Visit, id: number, channel: string): Promise<void> {
  const path = `${stagePath(visit.channel)}/speakers/${id}/broadcast` as const;
  const unfit = await checkBrowser();
  if (unfit) return warn(unfit);
  if (!(await succeeds(ask('PUT', path, { channel })))) return;
  visit.ownChannel.value = channel;
  if (await beginsToMix(visit)) {
    const unsubscribe = visit.mixes.subscribe((mixes) => {
      if (mixes) return;
      visit.ownChannel.value = undefined;
      stop();
    });
    await start(channel);
    unsubscribe();
  }
  visit.ownChannel.value = undefined;
  if (visit.talk.peek()) await ask('DELETE', path);
  else visit.closeDevices();
}

export function CoStream({ visit, id }: { visit: Visit; id: number }) {
  const channels = (me.value?.channels ?? []).filter((name) => name !== visit.channel);
  const [channel = channels[0], chooseChannel] = useState<string>();
  const isRunning = useRef(false);
  const isOff = phase.value === 'off';
  if (channel === undefined || !capture.value) return null;
  const press = async () => {
    if (!isOff) {
      if (confirm(t.studioEndSure)) stop();
      return;
    }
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
