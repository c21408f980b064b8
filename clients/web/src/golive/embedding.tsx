// The studio's page of frames: what to show, a preview, the code, and the sites that may use it.
import { useState } from 'preact/hooks';
import { dateOf } from '../app/format';
import { useLoaded } from '../app/hooks';
import { frameCode, frameUrl, type FrameOptions } from '../embed/code';
import * as api from '../net/api';
import { channelLabel } from '../parts/channel_identity';
import { CopyField, Labelled, SelectField, Switch } from '../parts/field';
import { Problem } from '../parts/problem';
import { useList, type Paged } from '../parts/use_list';
import { upcoming, useSchedule } from '../schedule/events';
import '../style/embedding.css';
import { t } from '../text';
import { SEARCH_MAX } from '../videos/query';
import { useCollections, useVideos } from '../videos/requests';
import { EmbedSettings } from './fields';

const KINDS = ['channel', 'video', 'clip', 'collection', 'event', 'videos', 'chat'];
const CHOICES_MAX = 50;

interface Choice {
  /** What follows the channel's name in the frame's URL. */
  part: string;
  title: string;
  detail?: string;
}

interface Props {
  channel: string;
  /** The channel's shown name. */
  who: string;
  options: FrameOptions;
}

function Result({ channel, who, options, choice }: Props & { choice: Choice }) {
  const path = [`/embed/${channel}`, choice.part].filter(Boolean).join('/');
  const url = frameUrl(path, location.origin, options);
  const title = [choice.title, who].filter(Boolean).join(' – ');
  return (
    <>
      <CopyField label={t.embedCode} value={frameCode(url, title)} />
      <h2>{t.framePreview}</h2>
      {/* A new element for each URL, or else the browser would add to its history. */}
      <iframe
        key={url}
        class="frame-preview"
        data-part={choice.part}
        src={url}
        title={t.framePreview}
        allow="autoplay; fullscreen; picture-in-picture"
      />
      <p class="muted small">{t.framePreviewText}</p>
    </>
  );
}

interface ChooserProps extends Props {
  label: string;
  /** undefined: not loaded yet. */
  choices: Choice[] | undefined;
  list?: Pick<Paged<unknown>, 'problem' | 'hasMore' | 'more'>;
}

function Chooser({ label, choices, list, ...props }: ChooserProps) {
  const [wanted, choose] = useState('');
  if (!choices) return list?.problem ? <Problem why={list.problem} /> : <p>{t.loading}</p>;
  const choice = choices.find(({ part }) => part === wanted) ?? choices[0];
  if (!choice) return <p class="note">{t.nothingFound}</p>;
  const textOf = ({ title, detail }: Choice) => [title, detail].filter(Boolean).join(' · ');
  return (
    <>
      <SelectField
        label={label}
        name="part"
        options={choices.map((one) => [one.part, textOf(one) || props.who] as const)}
        defaultValue={choice.part}
        change={choose}
      />
      {list?.hasMore && (
        <button type="button" class="btn" onClick={list.more}>
          {t.frameMoreChoices}
        </button>
      )}
      <Result {...props} choice={choice} />
    </>
  );
}

function Videos(props: Props) {
  const [q, search] = useState('');
  const list = useVideos(props.channel, { order: 'newest', q }, CHOICES_MAX);
  const choices = list.items
    ?.filter((video) => !video.draft)
    .map((video) => ({ part: video.broadcast, title: video.title, detail: dateOf(video) }));
  return (
    <>
      <Labelled label={t.searchVideos}>
        {(link) => (
          <input
            {...link}
            type="search"
            maxLength={SEARCH_MAX}
            onChange={(e) => search(e.currentTarget.value.trim())}
          />
        )}
      </Labelled>
      <Chooser {...props} label={t.frameChoices.video!} choices={choices} list={list} />
    </>
  );
}

function Clips(props: Props) {
  const path = `/api/channels/${props.channel}/clips`;
  const list = useList<api.Clip>(path, 'clips', { size: CHOICES_MAX, get: api.listFor });
  const choices = list.items?.map(({ clip, title }) => ({ part: `clip-${clip}`, title }));
  return <Chooser {...props} label={t.frameChoices.clip!} choices={choices} list={list} />;
}

function Collections(props: Props) {
  const list = useCollections(props.channel, CHOICES_MAX);
  const choices = list.items?.map((c) => ({ part: `collection-${c.collection}`, title: c.title }));
  return <Chooser {...props} label={t.frameChoices.collection!} choices={choices} list={list} />;
}

function Events(props: Props) {
  const schedule = useSchedule(props.channel).value;
  const choices =
    schedule && upcoming(schedule).map(({ id, title }) => ({ part: `event-${id}`, title }));
  return <Chooser {...props} label={t.frameChoices.event!} choices={choices} />;
}

function OfKind({ kind, ...props }: Props & { kind: string }) {
  switch (kind) {
    case 'video':
      return <Videos {...props} />;
    case 'clip':
      return <Clips {...props} />;
    case 'collection':
      return <Collections {...props} />;
    case 'event':
      return <Events {...props} />;
    case 'videos':
      return <Result {...props} choice={{ part: kind, title: t.videosTab }} />;
    case 'chat':
      return <Result {...props} choice={{ part: kind, title: t.chat }} />;
    default:
      return <Result {...props} choice={{ part: '', title: '' }} />;
  }
}

export function Embedding({ channel }: { channel: string }) {
  const [kind, choose] = useState('channel');
  const [options, setOptions] = useState<FrameOptions>({});
  const who = channelLabel(channel, useLoaded(() => api.channel(channel), channel).value);
  const offered = kind === 'chat' ? [] : (['autoplay', 'muted', 'captions'] as const);
  return (
    <div class="embedding">
      <div class="box stack">
        <SelectField
          label={t.frameKind}
          hint={t.frameKindHints[kind]}
          name="kind"
          options={KINDS.map((one) => [one, t.frameKinds[one]!] as const)}
          defaultValue={kind}
          change={choose}
        />
        <div class="row wrap">
          {offered.map((name) => (
            <Switch
              key={name}
              isOn={options[name] === true}
              change={(isOn) => setOptions({ ...options, [name]: isOn })}
            >
              {t.frameOptions[name]}
            </Switch>
          ))}
        </div>
        <OfKind kind={kind} channel={channel} who={who} options={options} />
      </div>
      <EmbedSettings channel={channel} />
    </div>
  );
}
