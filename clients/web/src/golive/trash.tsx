// Videos in the trash: of one channel for its editors, or of all channels for the staff.
import { useState } from 'preact/hooks';
import { clock, dateOf, day } from '../app/format';
import { toast } from '../app/toast';
import { resultOf } from '../audience/result';
import { ask, type TrashedBroadcast } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Form } from '../parts/form';
import { Rows } from '../parts/list';
import { explain, Problem, type Why } from '../parts/problem';
import { useList, type Paged } from '../parts/use_list';
import { t } from '../text';
import { changeVideos } from '../videos/manage/bulk';

const LIST_MS = 5000;

export const keptUntil = (ms: number) => t.keptUntil(day(ms));

async function audienceOf(video: TrashedBroadcast): Promise<string> {
  return video.draft ? t.draftAudience : resultOf(video.channel, video.audience);
}

function WholeTrash({ channel, list }: { channel: string; list: Paged<TrashedBroadcast> }) {
  const [problem, setProblem] = useState<Why>();
  const change = async (videos: TrashedBroadcast[], action: string, success: string) => {
    const path = `/api/channels/${channel}/bulk/${action}`;
    const body = action === 'delete' ? { only_trashed: true } : {};
    const result = await changeVideos(videos, { method: 'POST', path, body }, list.again);
    setProblem(result.ok ? undefined : result);
    if (result.ok) toast(success);
  };
  const restore = async () => {
    const videos = await list.all();
    if (!videos) return;
    const kinds = new Map(videos.map((video) => [video.draft || video.audience, video]));
    const audiences = await Promise.all([...kinds.values()].map(audienceOf));
    const question = [t.restoreAllSure(videos.length), ...new Set(audiences)].join('\n');
    if (confirm(question)) await change(videos, 'restore', t.restored);
  };
  const erase = async () => {
    const videos = await list.all();
    if (videos && confirm(`${t.deleteVideos(videos.length)}\n${t.erasingIsFinal}`))
      await change(videos, 'delete', t.deleted);
  };
  return (
    <>
      {(list.items?.length ?? 0) > 1 && (
        <div class="row wrap">
          <button type="button" class="btn" onClick={() => void restore()}>
            {t.restoreAll}
          </button>
          <button type="button" class="btn danger" onClick={() => void erase()}>
            {t.emptyTrash}
          </button>
        </div>
      )}
      {problem && <Problem why={problem} />}
    </>
  );
}

function Row({
  video,
  isStaff,
  changed,
}: {
  video: TrashedBroadcast;
  isStaff: boolean;
  changed: () => void;
}) {
  const [isErasing, setErasing] = useState(false);
  const path =
    `/api/${isStaff ? 'admin/' : ''}channels/${video.channel}/trash/${video.broadcast}` as const;
  const finish = (text: string) => {
    toast(text);
    setErasing(false);
    changed();
  };
  const restore = async () => {
    if (!confirm(t.restoreSure(await audienceOf(video)))) return;
    const answer = await ask('POST', `${path}/restore`, {});
    finish(answer.ok ? t.restored : explain(answer));
  };
  return (
    <li class="wrap">
      <div class="grow">
        <strong>
          <bdi>{video.title || video.channel}</bdi>
        </strong>
        <p class="muted small num">
          {isStaff && (
            <>
              <bdi>{video.channel}</bdi> ·{' '}
            </>
          )}
          {dateOf(video)} · {clock(video.duration_ms / 1000)} · {keptUntil(video.until_ms)}
          {video.by_staff && ` · ${t.removedByStaff}`}
        </p>
      </div>
      {(isStaff || !video.by_staff) && (
        <button type="button" class="btn" onClick={() => void restore()}>
          {t.restoreIt}
        </button>
      )}
      <button type="button" class="btn danger" onClick={() => setErasing(true)}>
        {t.eraseNow}
      </button>
      {isErasing && (
        <Dialog title={t.deleteVideos(1)} close={() => setErasing(false)}>
          <Form method="DELETE" path={path} button={t.deleteForever} done={() => finish(t.deleted)}>
            <p>{t.erasingIsFinal}</p>
            <p>{t.deletionReachesReruns}</p>
          </Form>
        </Dialog>
      )}
    </li>
  );
}

/** Without a channel it is the staff's list, which is hidden while it is empty. */
export function Trash({ channel }: { channel?: string }) {
  const isStaff = channel === undefined;
  const path = isStaff ? '/api/admin/trash/broadcasts' : `/api/channels/${channel}/trash`;
  const list = useList<TrashedBroadcast>(`${path}?partial=1`, 'broadcasts', { everyMs: LIST_MS });
  if (isStaff && !list.items?.length && !list.isIncomplete) return null;
  return (
    <div
      class="box stack"
      role={isStaff ? 'region' : undefined}
      aria-label={isStaff ? t.trash : undefined}
    >
      {isStaff ? <h2>{t.trash}</h2> : <WholeTrash channel={channel} list={list} />}
      <Rows list={list} empty={t.trashIsEmpty}>
        {(video) => (
          <Row key={video.broadcast} video={video} isStaff={isStaff} changed={list.again} />
        )}
      </Rows>
    </div>
  );
}
