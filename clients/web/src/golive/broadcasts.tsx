// Past broadcasts of an own channel: what they were, exporting and deleting them.
import { clock, day, number } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, broadcasts, type Broadcast } from '../net/api';
import { Picture } from '../parts/cards';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { ExportButton, Storage, useLimits } from './storage';

const LIST_MS = 5000;

export function Broadcasts({ channel }: { channel: string }) {
  const { value, again } = useLoaded(() => broadcasts(channel), channel, LIST_MS);
  const list = value?.filter((b) => !b.live);
  const limits = useLimits(channel, list?.length ?? 0);
  const remove = async (b: Broadcast) => {
    if (!confirm(t.deleteBroadcastSure)) return;
    const answer = await ask('DELETE', `/api/channels/${channel}/broadcasts/${b.broadcast}`);
    toast(answer.ok ? t.deleted : explain(answer));
    again();
  };
  return (
    <div class="side">
      <div class="box">
        {list?.length === 0 && <p class="muted">{t.noBroadcastsText}</p>}
        <ul class="list">
          {list?.map((b) => (
            <li key={b.broadcast} class="wrap">
              <div class="small-pic"><Picture url={b.thumbnail} /></div>
              <div class="grow">
                <strong><a class="plain" href={`/${channel}/vod/${b.broadcast}`}><bdi>{b.title || channel}</bdi></a></strong>
                <p class="muted small num">{day(b.started_ms)} · {clock(b.duration_ms / 1000)}{b.views ? ` · ${t.watched(b.views)} · ${t.most(number(b.peak_viewers ?? 0))}` : ''}</p>
              </div>
              <ExportButton channel={channel} broadcast={b.broadcast} exported={limits?.exports.includes(b.broadcast) === true} />
              <button type="button" class="btn danger" onClick={() => void remove(b)}><Icon name="bin" />{t.delete}</button>
            </li>
          ))}
        </ul>
      </div>
      {limits && <Storage channel={channel} limits={limits} />}
    </div>
  );
}
