// The tab on which an owner decides who may watch.
import { t } from '../text';
import { AudienceChoice } from './choice';

export function AudienceSettings({ channel }: { channel: string }) {
  return (
    <div class="side">
      <div class="stack wide-gap">
        <div class="box stack">
          <h2>{t.nextBroadcasts}</h2>
          <AudienceChoice channel={channel} broadcast="live" />
        </div>
        <div class="box stack">
          <h2>{t.wholeChannel}</h2>
          <AudienceChoice channel={channel} />
        </div>
      </div>
    </div>
  );
}
