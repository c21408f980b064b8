// The channel that is moderated: its name, and what its viewers see.
import { useLoaded } from '../app/hooks';
import { stream, type Channel } from '../net/api';
import { ChannelName, channelLabel } from '../parts/channel_identity';
import { LiveStage } from '../player/stage';
import { t } from '../text';

const LIVE_MS = 3000;

export function Watched({ name, known }: { name: string; known?: Channel }) {
  const live = useLoaded(async () => (await stream(name)) ?? null, name, LIVE_MS).value;
  return (
    <div class="watched stack">
      <div>
        <h1>
          {t.moderate}:{' '}
          <a href={`/${name}`}>
            <ChannelName name={name} of={known} />
          </a>
        </h1>
        <p class="muted two">
          <bdi>{live === null ? t.isOffline(channelLabel(name, known)) : live?.title}</bdi>
        </p>
      </div>
      {live?.ready && (
        <div class="frame">
          <LiveStage stream={live} isPreview />
        </div>
      )}
    </div>
  );
}
