// The chat alone: a dock in OBS, or a window of its own.
import { useChannelState } from '../app/channel_state';
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { useChatOff } from '../chat/off';
import { channel, stream } from '../net/api';
import { Room } from '../parts/room';
import { t } from '../text';

const LIVE_MS = 10_000;

export default function Dock({ name }: Place) {
  const known = useLoaded(async () => (await channel(name)) ?? null, name).value;
  const live = useChannelState(
    name,
    async (isRefresh) => (await stream(name, isRefresh)) ?? null,
    LIVE_MS,
  ).value;
  const isOff = useChatOff(known);
  useTitle(`${t.chat}: ${name}`);
  return (
    <main id="main" class="dock">
      <h1 class="sr">
        {t.chat}: {name}
      </h1>
      {live && (
        <p class="row small">
          <span class="live flow">{live.rerun ? t.rerun : t.live}</span>
          {t.watching(live.viewers ?? 0)}
        </p>
      )}
      {known === null ? (
        <p class="note err">{t.noChannel}</p>
      ) : (
        <Room channel={name} owner={known?.owner ?? ''} isOff={isOff} />
      )}
    </main>
  );
}
