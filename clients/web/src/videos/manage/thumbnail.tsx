// Chooses a video's thumbnail: one of its frames, or an image.
import { useEffect, useState } from 'preact/hooks';
import { clock } from '../../app/format';
import { ask, type Video } from '../../net/api';
import { Picture } from '../../parts/cards';
import { Labelled } from '../../parts/field';
import { CustomForm } from '../../parts/form';
import { t } from '../../text';

type Choice =
  | { kind: 'stored' | 'default' }
  | { kind: 'frame'; second: number }
  | { kind: 'image'; file: File; url: string };

interface Props {
  channel: string;
  video: Video;
}

/** A moving slider requests no frames. */
const SETTLE_MS = 200;

function Preview({ channel, video, choice }: Props & { choice: Choice }) {
  const [settled, settle] = useState(choice);
  useEffect(() => {
    const timer = setTimeout(() => settle(choice), SETTLE_MS);
    return () => clearTimeout(timer);
  }, [choice]);
  if (choice.kind === 'image')
    return (
      <div class="pic">
        <img src={choice.url} alt="" />
      </div>
    );
  if (choice.kind === 'default')
    return (
      <Picture url={null}>
        <span class="mark">{t.thumbnailDefault}</span>
      </Picture>
    );
  if (settled.kind !== 'frame') return <Picture url={video.thumbnail} />;
  return <Picture url={`/hls/${channel}/${video.broadcast}/preview-${settled.second}.jpg`} />;
}

async function store({ channel, video }: Props, choice: Choice) {
  const path = `/api/channels/${channel}/broadcasts/${video.broadcast}` as const;
  if (choice.kind === 'frame')
    return ask('PUT', `${path}/details`, { thumbnail_ms: choice.second * 1000 });
  if (choice.kind === 'image') return ask('PUT', `${path}/thumbnail`, choice.file);
  return choice.kind === 'default'
    ? ask('DELETE', `${path}/thumbnail`)
    : ({ ok: true, value: video } as const);
}

export function ThumbnailForm({ channel, video: first }: Props) {
  const [video, setVideo] = useState(first);
  const [choice, choose] = useState<Choice>({ kind: 'stored' });
  useEffect(
    () => (choice.kind === 'image' ? () => URL.revokeObjectURL(choice.url) : undefined),
    [choice],
  );
  const lastSecond = Math.max(0, Math.ceil(video.duration_ms / 1000) - 1);
  const second =
    choice.kind === 'frame' ? choice.second : Math.floor((video.thumbnail_ms ?? 0) / 1000);
  const isChosen =
    choice.kind !== 'stored' || video.has_own_thumbnail || video.thumbnail_ms !== undefined;
  const isFrame =
    choice.kind === 'stored' ? video.thumbnail_ms !== undefined : choice.kind === 'frame';
  const pick = (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (file) choose({ kind: 'image', file, url: URL.createObjectURL(file) });
    input.value = '';
  };
  const done = (saved: Video) => {
    setVideo(saved);
    choose({ kind: 'stored' });
  };
  return (
    <CustomForm class="box stack" send={() => store({ channel, video }, choice)} done={done}>
      <h3>{t.videoThumbnail}</h3>
      <input type="hidden" name="choice" value={JSON.stringify(choice)} />
      <div class="frame">
        <Preview channel={channel} video={video} choice={choice} />
      </div>
      <Labelled label={t.thumbnailFrame} hint={isFrame && clock(second)}>
        {(link) => (
          <input
            {...link}
            type="range"
            name="thumbnail_ms"
            dir="ltr"
            max={lastSecond}
            value={second}
            aria-valuetext={clock(second)}
            style={{ '--v': `${(100 * second) / (lastSecond || 1)}%` }}
            onInput={(e) => choose({ kind: 'frame', second: e.currentTarget.valueAsNumber })}
          />
        )}
      </Labelled>
      <div class="row wrap">
        <label class="btn">
          {t.thumbnailImage}
          <input
            class="sr"
            type="file"
            accept="image/png,image/jpeg,image/webp"
            onChange={(e) => pick(e.currentTarget)}
          />
        </label>
        {isChosen && (
          <button type="button" class="btn" onClick={() => choose({ kind: 'default' })}>
            {t.thumbnailDefault}
          </button>
        )}
      </div>
    </CustomForm>
  );
}
