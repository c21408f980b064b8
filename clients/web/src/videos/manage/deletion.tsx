// Moves videos to the trash, or erases them. Their clips stay, so it asks about those.
import { useState } from 'preact/hooks';
import { span } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { toast } from '../../app/toast';
import { ask, type Clip, type StorageUse } from '../../net/api';
import { Dialog } from '../../parts/dialog';
import { NoAnswer } from '../../parts/empty';
import { Switch } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { Pager, pagesAt } from '../../parts/use_list';
import { t } from '../../text';
import { changeVideos, type BulkProps, type BulkRequest, type Outcome } from './bulk';

interface Facts {
  clips: Clip[];
  /** How long the trash keeps a video; 0: the site has none. */
  keepMs: number;
}

async function loadFacts({ channel, videos }: BulkProps): Promise<Facts> {
  const path = `/api/channels/${channel}`;
  const [storage, clips] = await Promise.all([
    ask<StorageUse>('GET', `${path}/storage`),
    new Pager(pagesAt<Clip>(`${path}/clips?personal=1`, 'clips', { size: 100 })).extend(Infinity),
  ]);
  if (!storage.ok || !clips) throw new Error('the storage or the clips could not be read');
  const ids = new Set(videos.map((video) => video.broadcast));
  return {
    clips: clips.filter((clip) => ids.has(clip.broadcast ?? '')),
    keepMs: storage.value.trash_keep_ms ?? 0,
  };
}

function requestFor(channel: string, erases: boolean): BulkRequest {
  const path = `/api/channels/${channel}` as const;
  return {
    method: 'POST',
    path: `${path}/bulk/${erases ? 'delete' : 'trash'}`,
    single: (id) =>
      erases ? ask('DELETE', `${path}/broadcasts/${id}`) : ask('PUT', `${path}/trash/${id}`),
  };
}

function Choices({ clips, keepMs, ...props }: BulkProps & Facts) {
  const { channel, videos, changed, close } = props;
  const [withClips, setWithClips] = useState(false);
  // Clips go first: without the video, nothing says which ones were made of it.
  const send = async ({ erase }: Values) => {
    const doomed = withClips ? (await loadFacts(props).catch(() => ({ clips }))).clips : [];
    for (const { clip } of doomed) {
      const answer = await ask('DELETE', `/api/channels/${channel}/clips/${clip}`);
      if (!answer.ok && answer.status !== 404) return answer;
    }
    const result = await changeVideos(videos, requestFor(channel, Boolean(erase)), changed);
    if (result.ok) toast(erase ? t.deleted : t.movedToTrash);
    return result;
  };
  const done = (outcome: Outcome) => {
    if (outcome.untraced_reruns) toast(t.checkOldReruns);
    close();
  };
  return (
    <CustomForm send={send} done={done} button={false} isDisposable>
      <p>{keepMs > 0 ? t.trashKeeps(span(Math.ceil(keepMs / 1000))) : t.erasingIsFinal}</p>
      <p>{t.deletionReachesReruns}</p>
      {clips.length > 0 && (
        <>
          <p class="note warn">{t.clipsRemain(clips.length)}</p>
          <Switch isOn={withClips} change={setWithClips}>
            {t.deleteTheClips}
          </Switch>
          {withClips && keepMs > 0 && <p class="muted small">{t.clipsHaveNoTrash}</p>}
        </>
      )}
      {keepMs > 0 && <button class="btn main">{t.moveToTrash}</button>}
      <button class="btn line danger" name="erase" value="yes">
        {t.deleteForever}
      </button>
    </CustomForm>
  );
}

export function Deletion(props: BulkProps) {
  const { value: facts, failed, again } = useLoaded(() => loadFacts(props), props.channel);
  const waiting = failed ? <NoAnswer again={again} /> : <p class="muted">{t.loading}</p>;
  return (
    <Dialog title={t.deleteVideos(props.videos.length)} close={props.close}>
      {facts ? <Choices {...props} {...facts} /> : waiting}
    </Dialog>
  );
}
