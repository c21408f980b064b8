// Past broadcasts of an own channel: what they were, exporting and deleting them.
import { useState } from 'preact/hooks';
import { clock, dateOf, number } from '../app/format';
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { AudienceButton } from '../audience/recording';
import { broadcasts } from '../net/api';
import { Picture } from '../parts/cards';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { DateButton } from './date';
import { DeleteBroadcast } from './deletion';
import { RenameButton } from './rename';
import { ExportButton, Storage, useLimits } from './storage';
import { Trash } from './trash';
import { PublishButton, Uploads } from './uploads';

const LIST_MS = 5000;

function GapsNote({ ms = 0 }: { ms?: number }) {
  const length = `${t.notRecorded}: ${clock(Math.ceil(ms / 1000))}`;
  return <p class="small">{t.recordingHasGaps}{ms > 0 && ` · ${length}`}</p>;
}

export function Broadcasts({ channel }: { channel: string }) {
  const { value, again } = useLoaded(() => broadcasts(channel), channel, LIST_MS);
  const list = value?.filter((b) => !b.live);
  const limits = useLimits(channel, list?.length ?? 0);
  const [doomed, doom] = useState<string>();
  const isOwner = me.value?.channels.includes(channel) === true;
  const closeDialog = () => {
    doom(undefined);
    again();
  };
  return (
    <div class="side">
      <div class="stack wide-gap">
        <Uploads channel={channel} changed={again} deleteRecording={doom} />
        <div class="box">
          {list?.length === 0 && <p class="muted">{t.noBroadcastsText}</p>}
          <ul class="list">
            {list?.map((b) => (
              <li key={b.broadcast} class="wrap">
                <div class="small-pic"><Picture url={b.thumbnail} /></div>
                <div class="grow">
                  <strong><a class="plain" href={`/${channel}/vod/${b.broadcast}`}><bdi>{b.title || channel}</bdi></a></strong>
                  <p class="muted small num">{dateOf(b)} · {clock(b.duration_ms / 1000)}{b.views ? ` · ${t.watched(b.views)} · ${t.most(number(b.peak_viewers ?? 0))}` : ''}</p>
                  {b.has_gaps && <GapsNote ms={b.unrecorded_ms} />}
                  {b.draft && <p class="small">{t.draftAudience}</p>}
                  {b.audience && !b.draft && <p class="small">{t.whoMayWatch}: {t.audiences[b.audience]}</p>}
                </div>
                <div class="row wrap">
                  {isOwner && b.draft && <PublishButton channel={channel} broadcast={b.broadcast} changed={again} />}
                  <RenameButton channel={channel} broadcast={b} renamed={again} />
                  <DateButton channel={channel} broadcast={b} changed={again} />
                  {isOwner && <AudienceButton channel={channel} broadcast={b} changed={again} />}
                  <ExportButton channel={channel} broadcast={b.broadcast} exported={limits?.exports.includes(b.broadcast) === true} />
                  <button type="button" class="btn danger" onClick={() => doom(b.broadcast)}><Icon name="bin" />{t.delete}</button>
                </div>
              </li>
            ))}
          </ul>
        </div>
      </div>
      {doomed && limits && <DeleteBroadcast channel={channel} broadcast={doomed} keepMs={limits.trash_keep_ms ?? 0} close={closeDialog} />}
      <div class="stack wide-gap">
        <Trash channel={channel} turn={list?.length} changed={again} />
        {limits && <Storage channel={channel} limits={limits} />}
      </div>
    </div>
  );
}
