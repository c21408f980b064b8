// The studio while no node can confirm the log-in, as when the cluster has no quorum.
import { useLoaded } from '../app/hooks';
import { userName } from '../app/session';
import { channel, stream } from '../net/api';
import { Icon } from '../parts/icon';
import { LiveStage } from '../player/stage';
import { t } from '../text';

const LIVE_MS = 3000;

export function OutageNote() {
  return (
    <p class="note warn" role="status">
      <Icon name="warn" />
      <span>
        <strong>{t.siteOutage}</strong> {t.siteOutageText}
      </span>
    </p>
  );
}

/** The user's channels are unknown, but the first one usually has the user's name. */
async function ownStream(name: string) {
  if (name) return stream(name);
  const user = userName();
  return user && (await channel(user))?.owner === user ? stream(user) : undefined;
}

/** For a page that was opened during the outage. It shows only what is public. */
export function OutageStudio({ name }: { name: string }) {
  const live = useLoaded(async () => (await ownStream(name)) ?? null, name, LIVE_MS).value;
  return (
    <div class="side">
      <div class="stack wide-gap">
        <OutageNote />
        <div class="frame">{live?.ready && <LiveStage stream={live} isPreview />}</div>
      </div>
    </div>
  );
}
