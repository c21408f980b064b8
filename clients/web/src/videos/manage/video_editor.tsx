// Edits one video. Its forms share one Save.
import { useLayoutEffect, useState } from 'preact/hooks';
import { clock } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { go } from '../../app/router';
import { me } from '../../app/session';
import { ExportButton, useLimits } from '../../golive/storage';
import { ask, json, type Chapter, type Overview, type Result, type Video } from '../../net/api';
import { CardsLoading } from '../../parts/cards_loading';
import { Empty, NoAnswer } from '../../parts/empty';
import { Field, TextField } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { FormGroup } from '../../parts/form_group';
import { Icon } from '../../parts/icon';
import { later } from '../../parts/later';
import { invalid } from '../../parts/problem';
import { t, withTexts } from '../../text';
import { WaitingNote } from '../../upgrade/note';
import { editorLink, videoLink } from '../links';
import { Deletion } from './bulk_bar';
import { chapterLine, filledLines } from './chapter_lines';
import { ThumbnailForm } from './thumbnail';

const AudienceButton = later(
  async () => (await import('../../audience/recording')).AudienceButton,
  () => null,
);

const Captions = later(
  async () => (await withTexts('captions', import('../../recording/captions'))).Captions,
  () => null,
);

interface Props {
  channel: string;
  video: Video;
  changed: () => void;
}

const pathOf = (channel: string, id: string) =>
  `/api/channels/${channel}/broadcasts/${id}` as const;

function localDay(ms: number): string {
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

function atLocalNoon(day: string): string {
  return day && new Date(`${day}T12:00`).toISOString().replace('.000', '');
}

function Details({ channel, video, changed }: Props) {
  const path = pathOf(channel, video.broadcast);
  const send = (values: Values, _: unknown, edited: string[]): Promise<Result<object>> => {
    const { title = '', description = '', date = '' } = values;
    // This route also works during an upgrade from 0.4.
    if (edited.join() === 'title') return ask('PUT', `${path}/title`, { title });
    const all = Object.entries({ title, description, date: atLocalNoon(date) });
    return ask(
      'PUT',
      `${path}/details`,
      Object.fromEntries(all.filter(([name]) => edited.includes(name))),
    );
  };
  return (
    <CustomForm send={send} done={changed}>
      <Field label={t.title} name="title" maxLength={140} dir="auto" defaultValue={video.title} />
      <TextField
        label={t.description}
        name="description"
        rows={5}
        maxLength={5000}
        defaultValue={video.description}
      />
      <Field
        label={t.recordedOn}
        hint={t.recordedOnHint}
        name="date"
        type="date"
        min="1800-01-02"
        max={localDay(Date.now())}
        defaultValue={localDay(video.date_ms ?? video.started_ms)}
      />
    </CustomForm>
  );
}

function ChaptersForm({ channel, video, stored }: Props & { stored: Chapter[] }) {
  const send = async (values: Values) => {
    const lines = filledLines(values.chapters ?? '');
    const answer = await ask('PUT', `${pathOf(channel, video.broadcast)}/chapters`, {
      chapters: lines.map(({ line }) => line),
    });
    const entries = answer.ok ? undefined : answer.failure?.entries;
    if (!entries) return answer;
    const numbers = entries.map((entry) => lines[entry - 1]?.number).join(', ');
    return invalid('chapters', t.invalidChapters(numbers, clock(video.duration_ms / 1000)));
  };
  return (
    <CustomForm send={send}>
      <TextField
        label={t.chapters}
        hint={t.chaptersHint}
        name="chapters"
        rows={5}
        defaultValue={stored.map(chapterLine).join('\n')}
      />
    </CustomForm>
  );
}

function Actions({ channel, video, changed }: Props) {
  const [isDeleting, setDeleting] = useState(false);
  const isExported = useLimits(channel)?.exports.includes(video.broadcast) === true;
  const leave = (deleted: string[]) => {
    if (deleted.length > 0) go(editorLink(channel, 'videos'), 'replace');
  };
  return (
    <div class="row wrap">
      <a class="btn" href={videoLink(channel, video.broadcast)}>
        <Icon name="play" />
        {t.watch}
      </a>
      {me.value?.channels.includes(channel) && (
        <AudienceButton channel={channel} broadcast={video} changed={changed} />
      )}
      <ExportButton channel={channel} broadcast={video.broadcast} exported={isExported} />
      <button type="button" class="btn danger" onClick={() => setDeleting(true)}>
        <Icon name="bin" />
        {t.delete}
      </button>
      {isDeleting && (
        <Deletion
          channel={channel}
          videos={[video]}
          changed={leave}
          close={() => setDeleting(false)}
        />
      )}
    </div>
  );
}

/** null: there is no such video. */
async function load(path: string) {
  const overview = await json<Overview>(`${path}/timeline`); // also gets a draft's ticket
  const answer = await ask<Video>('GET', path);
  if (answer.ok) return { video: answer.value, chapters: overview?.chapters ?? [] };
  if (answer.status === 404) return null;
  throw new Error(answer.message);
}

export function VideoEditor({ channel, id }: { channel: string; id: string }) {
  const { value, failed, again } = useLoaded(() => load(pathOf(channel, id)), id);
  useLayoutEffect(() => scrollTo(0, 0), []);
  const back = <a href={editorLink(channel, 'videos')}>{t.allVideos}</a>;
  if (value === null) return <Empty title={t.noBroadcast}>{back}</Empty>;
  if (!value) return failed ? <NoAnswer again={again} /> : <CardsLoading n={2} />;
  const { video, chapters } = value;
  const props = { channel, video, changed: again };
  return (
    <FormGroup>
      <div class="row wrap">
        <h2 class="grow">
          <bdi>{video.title || channel}</bdi>
        </h2>
        {back}
      </div>
      <Actions {...props} />
      {video.draft && <p class="note">{t.draftAudience}</p>}
      {!video.draft && video.audience && (
        <p>
          {t.whoMayWatch}: {t.audiences[video.audience]}
        </p>
      )}
      <WaitingNote
        version="0.5"
        what={[t.description, t.recordedOn, t.chapters, t.videoThumbnail]}
      />
      <div class="side">
        <div class="stack wide-gap">
          <div class="box stack">
            <Details {...props} />
            <ChaptersForm {...props} stored={chapters} />
          </div>
          {!video.live && <Captions channel={channel} broadcast={id} />}
        </div>
        <ThumbnailForm channel={channel} video={video} />
      </div>
    </FormGroup>
  );
}
