// Edits one collection: its texts, and which videos it has in which order.
import { useLayoutEffect, useState } from 'preact/hooks';
import { clock, dateOf, dateOnly } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { go } from '../../app/router';
import { toast } from '../../app/toast';
import { ask, type Broadcast, type Collection, type Result } from '../../net/api';
import { Picture } from '../../parts/cards';
import { CardsLoading } from '../../parts/cards_loading';
import { CustomForm, Form } from '../../parts/form';
import { FormGroup } from '../../parts/form_group';
import { Icon } from '../../parts/icon';
import { Menu } from '../../parts/menu';
import { explain, Problem } from '../../parts/problem';
import { useList } from '../../parts/use_list';
import { t } from '../../text';
import { collectionLink, editorLink } from '../links';
import { collectionsPath, videosPath } from '../requests';
import { changeVideos } from './bulk';
import { CollectionFields } from './collection_fields';
import { movedRuns, sorted, SORTINGS } from './order';
import { OrderedList } from './ordered_list';

interface Props {
  channel: string;
  id: string;
}

interface Changes {
  moved: Broadcast[];
  removed: Broadcast[];
}

const UNCHANGED: Changes = { moved: [], removed: [] };

async function store(
  path: string,
  videos: Broadcast[],
  { moved, removed }: Changes,
): Promise<Result<object>> {
  const movedIds = new Set(moved.map((video) => video.broadcast));
  for (const { run, before } of movedRuns(videos, (video) => movedIds.has(video.broadcast))) {
    const result = await changeVideos(run, {
      method: 'POST',
      path,
      body: { before: before?.broadcast },
    });
    if (!result.ok) return result;
  }
  return changeVideos(removed, { method: 'DELETE', path });
}

function Member({ channel, video }: { channel: string; video: Broadcast }) {
  return (
    <>
      <div class="small-pic">
        <Picture url={video.thumbnail} />
      </div>
      <div class="grow">
        <strong class="two">
          <bdi>{video.title || channel}</bdi>
        </strong>
        <p class="muted small num">
          <bdi>{video.draft ? t.uploadDraft : dateOf(video, dateOnly)}</bdi> ·{' '}
          {clock(video.duration_ms / 1000)}
        </p>
      </div>
    </>
  );
}

function Members({ channel, id }: Props) {
  const list = useList<Broadcast>(
    videosPath(channel, { collection: id, personal: '1' }),
    'broadcasts',
    { size: 100 },
  );
  const [changes, setChanges] = useState(UNCHANGED);
  const note = (kind: keyof Changes, videos: Broadcast[]) =>
    setChanges((old) => ({ ...old, [kind]: [...old[kind], ...videos] }));
  const sort = async (by: string) => {
    const all = await list.all();
    if (!all) return;
    list.change(() => sorted(all, by, document.documentElement.lang));
    note('moved', all);
  };
  const remove = (video: Broadcast) => {
    list.change((videos) => videos.filter((other) => other !== video));
    note('removed', [video]);
  };
  const send = async () => {
    const all = await list.all(); // the list shows a failure
    const result = all && (await store(`${collectionsPath(channel)}/${id}/videos`, all, changes));
    return result?.ok ? { ...result, value: changes } : result;
  };
  // Changes during the request are still unsaved.
  const done = (stored: Changes) => setChanges((now) => (now === stored ? UNCHANGED : now));
  const removeButton = (video: Broadcast) => (
    <button
      type="button"
      class="ib"
      aria-label={`${t.remove}: ${video.title}`}
      onClick={() => remove(video)}
    >
      <Icon name="x" />
    </button>
  );
  return (
    <CustomForm class="box stack" send={send} done={done}>
      <input type="hidden" name="changes" value={changes.moved.length + changes.removed.length} />
      <div class="row">
        <h3 class="grow">{t.videosTab}</h3>
        <Menu label={t.sortVideos} class="btn">
          {SORTINGS.map((by) => (
            <button key={by} type="button" onClick={() => void sort(by)}>
              {t.collectionOrders[by]}
            </button>
          ))}
        </Menu>
      </div>
      <OrderedList
        list={list}
        empty={t.noBroadcasts}
        idOf={(video) => video.broadcast}
        moved={(video) => note('moved', [video])}
        action={removeButton}
      >
        {(video) => <Member channel={channel} video={video} />}
      </OrderedList>
      <a href={editorLink(channel, 'videos')}>{t.howToCollect}</a>
    </CustomForm>
  );
}

export function CollectionEditor({ channel, id }: Props) {
  const path = `${collectionsPath(channel)}/${id}` as const;
  const { value: answer, again } = useLoaded(
    () => ask<Collection>('GET', `${path}?personal=1`),
    path,
  );
  useLayoutEffect(() => scrollTo(0, 0), []);
  const remove = async () => {
    if (!confirm(t.deleteCollectionSure)) return;
    const result = await ask('DELETE', path);
    toast(result.ok ? t.deleted : explain(result));
    if (result.ok) go(editorLink(channel, 'collections'), 'replace');
  };
  if (!answer) return <CardsLoading n={2} />;
  if (!answer.ok) return <Problem why={answer} />;
  return (
    <FormGroup>
      <div class="row wrap">
        <h2 class="grow">
          <bdi>{answer.value.title}</bdi>
        </h2>
        <a href={editorLink(channel, 'collections')}>{t.allCollections}</a>
      </div>
      <div class="row wrap">
        <a class="btn" href={collectionLink(channel, id)}>
          <Icon name="play" />
          {t.watch}
        </a>
        <button type="button" class="btn danger" onClick={() => void remove()}>
          <Icon name="bin" />
          {t.delete}
        </button>
      </div>
      <Form
        class="box stack"
        method="PUT"
        path={path}
        fixed={{ description: '' }}
        isPatch
        done={again}
      >
        <CollectionFields stored={answer.value} />
      </Form>
      <Members channel={channel} id={id} />
    </FormGroup>
  );
}
