// A channel's videos as a table with check boxes.
import { useState } from 'preact/hooks';
import { clock, dateOf, dateOnly, number } from '../../app/format';
import { toast } from '../../app/toast';
import type { Broadcast, BroadcastList } from '../../net/api';
import { Picture } from '../../parts/cards';
import { Icon } from '../../parts/icon';
import { List } from '../../parts/list';
import { explain } from '../../parts/problem';
import { Pager, pagesAt, type Paged } from '../../parts/use_list';
import { t } from '../../text';
import { editorLink, videoLink } from '../links';
import { hasEnded } from '../requests';
import { BulkBar } from './bulk_bar';
import { useSelection, type Selection } from './selection';

function GapsNote({ ms = 0 }: { ms?: number }) {
  const length = `${t.notRecorded}: ${clock(Math.ceil(ms / 1000))}`;
  return (
    <p class="small">
      {t.recordingHasGaps}
      {ms > 0 && ` · ${length}`}
    </p>
  );
}

/** Without an audience of its own, a video has its channel's, which may not be everybody. */
function Visibility({ video }: { video: Broadcast }) {
  if (video.draft) return <span class="mark">{t.uploadDraft}</span>;
  return <>{video.audience ? t.audiences[video.audience] : t.videoIsPublished}</>;
}

function Row({
  channel,
  video,
  selection,
}: {
  channel: string;
  video: Broadcast;
  selection: Selection;
}) {
  const title = video.title || channel;
  return (
    <tr>
      <td>
        <label>
          <input
            type="checkbox"
            aria-label={title}
            checked={selection.has(video)}
            onClick={(e) => selection.toggle(video, e.shiftKey)}
          />
        </label>
      </td>
      <th scope="row">
        <div class="row">
          <div class="small-pic">
            <Picture url={video.thumbnail} />
          </div>
          <div class="grow">
            <a class="plain two" href={videoLink(channel, video.broadcast)}>
              <bdi>{title}</bdi>
            </a>
            <p class="muted small num">
              {clock(video.duration_ms / 1000)}
              {video.peak_viewers > 0 && ` · ${t.most(number(video.peak_viewers))}`}
            </p>
            {video.has_gaps && <GapsNote ms={video.unrecorded_ms} />}
          </div>
        </div>
      </th>
      <td class="small">
        <Visibility video={video} />
      </td>
      <td class="muted small num">{dateOf(video, dateOnly)}</td>
      <td class="muted small r">{t.viewCount(video.views)}</td>
      <td class="r">
        <a
          class="ib"
          href={editorLink(channel, 'videos', video.broadcast)}
          aria-label={t.edit}
          title={t.edit}
        >
          <Icon name="pen" />
        </a>
      </td>
    </tr>
  );
}

function Head({ videos, selection }: { videos: Broadcast[]; selection: Selection }) {
  const hasAll = videos.every(selection.has);
  return (
    <thead>
      <tr>
        <td>
          <label>
            <input
              type="checkbox"
              aria-label={t.selectShownVideos}
              checked={hasAll}
              indeterminate={!hasAll && selection.videos.length > 0}
              onClick={() => (hasAll ? selection.clear() : selection.add(videos))}
            />
          </label>
        </td>
        <th scope="col">{t.videosTab}</th>
        <th scope="col" class="wide">
          {t.videoVisibility}
        </th>
        <th scope="col" class="wide">
          {t.recordingDate}
        </th>
        <th scope="col" class="wide r">
          {t.viewsColumn}
        </th>
        <th scope="col">
          <span class="sr">{t.edit}</span>
        </th>
      </tr>
    </thead>
  );
}

/** Reads all pages without showing them. */
function SelectMatching({
  path,
  total,
  selection,
}: {
  path: string;
  total: number;
  selection: Selection;
}) {
  const [isBusy, setBusy] = useState(false);
  const hasAll = selection.videos.length >= total;
  const select = async () => {
    if (hasAll) return selection.clear();
    if (isBusy) return;
    setBusy(true);
    const pager = new Pager(pagesAt<Broadcast>(path, 'broadcasts', { size: 100 }));
    const all = await pager.extend(Infinity);
    setBusy(false);
    if (all) selection.add(all.filter(hasEnded));
    else toast(explain(pager.problem.value!));
  };
  const label = hasAll ? t.clearVideoSelection : t.selectMatching(total);
  return (
    <button type="button" class="btn line" aria-busy={isBusy} onClick={() => void select()}>
      {isBusy ? t.wait : label}
    </button>
  );
}

interface Props {
  channel: string;
  /** Of the list's requests. */
  path: string;
  list: Paged<Broadcast, BroadcastList>;
  empty: string;
}

export function VideoTable({ channel, path, list, empty }: Props) {
  const items = list.items?.filter(hasEnded);
  const selection = useSelection(items ?? []);
  const total = list.first?.total ?? 0;
  const changed = (ids: string[]) => {
    selection.remove(ids);
    list.again();
  };
  return (
    <>
      {Boolean(items?.length || selection.videos.length) && (
        <BulkBar channel={channel} videos={selection.videos} changed={changed}>
          {total > 1 && <SelectMatching path={path} total={total} selection={selection} />}
        </BulkBar>
      )}
      <List list={{ ...list, items }} empty={empty}>
        {(videos) => (
          <table class="video-table">
            <Head videos={videos} selection={selection} />
            <tbody>
              {videos.map((video) => (
                <Row key={video.broadcast} channel={channel} video={video} selection={selection} />
              ))}
            </tbody>
          </table>
        )}
      </List>
    </>
  );
}
