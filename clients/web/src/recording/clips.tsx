// Making a clip, and the clips of a channel.
import { useState } from 'preact/hooks';
import { clock } from '../app/format';
import { useLoaded } from '../app/hooks';
import { go } from '../app/router';
import { logInPath, me } from '../app/session';
import { listFor, type Clip } from '../net/api';
import { ClipCard, Picture } from '../parts/cards';
import { Dialog } from '../parts/dialog';
import { CopyField, Field } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { List } from '../parts/list';
import { useList } from '../parts/use_list';
import type { Timeline } from '../player/timeline';
import { t } from '../text';

const SHORTEST_S = 5;
const USUAL_S = 30;
const LONGEST_S = 60;
const REACH_S = 90;
const CLIPS_PAGE = 24;

function Maker({ timeline }: { timeline: Timeline }) {
  const [at] = useState(Math.floor(timeline.position.peek()));
  const [from, start] = useState(Math.max(0, at - USUAL_S));
  const [wanted, want] = useState(USUAL_S);
  const [clip, made] = useState<Clip>();
  const preview = useLoaded(() => import('./preview'), '').value;
  const length = Math.max(SHORTEST_S, Math.min(wanted, Math.ceil(timeline.duration - from)));
  const slider = (
    label: string,
    value: number,
    min: number,
    max: number,
    set: (n: number) => void,
  ) => (
    <label class="field">
      {label} {clock(value)}
      <input
        type="range"
        min={min}
        max={max}
        value={value}
        style={{ '--v': `${(100 * (value - min)) / (max - min || 1)}%` }}
        aria-valuetext={clock(value)}
        onInput={(e) => set(e.currentTarget.valueAsNumber)}
      />
    </label>
  );
  if (clip)
    return (
      <>
        <CopyField label={t.link} value={location.origin + clip.page} />
        <a class="btn main" href={clip.page}>
          {t.watchClip}
        </a>
      </>
    );
  return (
    <Form
      path={`/api/channels/${timeline.channel}/clips`}
      button={t.save}
      done={made}
      fixed={{ broadcast: timeline.broadcast, from_ms: from * 1000, to_ms: (from + length) * 1000 }}
    >
      {preview ? (
        <preview.ClipPreview timeline={timeline} from={from} to={from + length} />
      ) : (
        <Picture url={timeline.picture(from)} />
      )}
      {slider(
        t.from,
        from,
        Math.max(0, at - REACH_S),
        Math.max(0, Math.min(at, Math.floor(timeline.duration - SHORTEST_S))),
        start,
      )}
      {slider(t.duration, length, SHORTEST_S, LONGEST_S, want)}
      <Field
        label={t.title}
        name="title"
        required
        maxLength={100}
        dir="auto"
        autocomplete="off"
        autofocus
      />
    </Form>
  );
}

export function ClipButton({ timeline }: { timeline: Timeline }) {
  const [isOpen, open] = useState(false);
  if (timeline.overview.value?.clips === false && !isOpen) return null;
  return (
    <>
      <button
        type="button"
        class="btn clip"
        disabled={!timeline.overview.value}
        onClick={() => (me.value ? open(true) : go(logInPath()))}
      >
        <Icon name="cut" />
        {t.clip}
      </button>
      {isOpen && (
        <Dialog title={t.makeClip} close={() => open(false)}>
          <Maker timeline={timeline} />
        </Dialog>
      )}
    </>
  );
}

export function Clips({ channel, without }: { channel: string; without?: string }) {
  const list = useList<Clip>(`/api/channels/${channel}/clips`, 'clips', {
    size: CLIPS_PAGE,
    get: listFor,
  });
  const items = list.items?.filter((c) => c.clip !== without);
  return (
    <List list={{ ...list, items }} empty={t.noClips}>
      {(clips) => (
        <div class="cards">
          {clips.map((c) => (
            <ClipCard key={c.clip} channel={channel} clip={c} />
          ))}
        </div>
      )}
    </List>
  );
}
