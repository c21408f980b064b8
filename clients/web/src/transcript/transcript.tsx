// The captions of a video or a clip as a text to read, search and correct.
import { computed } from '@preact/signals';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { mayLeave } from '../app/unsaved';
import type { Cue, PublicTrack } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { later } from '../parts/later';
import { languageFor, trackName } from '../player/caption_languages';
import type { Timeline } from '../player/timeline';
import { SEEK_ERROR_S, type Playhead } from '../recording/playhead';
import { t, withTexts } from '../text';
import type { Draft } from './correction';
import { CueList } from './cue_list';
import { useCues } from './cues';
import { countWhile } from './finder';
import { SearchBar, useSearch } from './search';
import '../style/moments.css';

const Correction = later(
  async () => (await withTexts('correction', import('./correction'))).Correction,
  () => null,
);

interface Props {
  /** Of the broadcast or the clip in the API. */
  path: string;
  /** At least one. */
  tracks: PublicTrack[];
  playhead: Playhead;
  /** The language to show, if there is a track in it. */
  asked?: string;
  /** A clip has none. */
  timeline?: Timeline;
  mayCorrect?: boolean;
  /** The correction to continue. */
  draft?: Draft;
  keepDraft?: (draft?: Draft) => void;
}

const NO_CUES: Cue[] = [];

/** The index of the cue that has begun last, or -1. */
function useCurrent(cues: Cue[], { position }: Playhead): number {
  const index = () => {
    const ms = 1000 * (position.value + SEEK_ERROR_S);
    return countWhile(cues.length, (i) => cues[i].start_ms <= ms) - 1;
  };
  return useMemo(() => computed(index), [cues, position]).value;
}

interface ChoiceProps {
  tracks: PublicTrack[];
  chosen: string;
  /** False: the choice stays. */
  choose(language: string): boolean;
}

function LanguageChoice({ tracks, chosen, choose }: ChoiceProps) {
  const change = (select: HTMLSelectElement) => {
    if (!choose(select.value)) select.value = chosen;
  };
  return (
    <select aria-label={t.language} value={chosen} onChange={(e) => change(e.currentTarget)}>
      {tracks.map((track) => (
        <option key={track.language} value={track.language}>
          {trackName(track)}
        </option>
      ))}
    </select>
  );
}

export function Transcript(props: Props) {
  const { path, tracks, playhead, asked, timeline, mayCorrect, draft, keepDraft } = props;
  const element = useRef<HTMLDivElement>(null);
  const [picked, pick] = useState<string>();
  const [edited, setEdited] = useState<Cue>();
  const offered = tracks.map((each) => each.language);
  const language = languageFor(offered, draft?.language ?? picked ?? asked ?? null)!;
  const track = tracks[offered.indexOf(language)];
  const store = useCues(path, track);
  const cues = store.all.value;
  const current = useCurrent(cues ?? NO_CUES, playhead);
  const search = useSearch(cues ?? NO_CUES, current);
  const cuts = timeline?.overview.value?.cuts;
  useLayoutEffect(() => store.dropWithin(cuts ?? []), [cuts]);
  useLayoutEffect(() => setEdited(undefined), [language]);
  useLayoutEffect(() => {
    if (!draft) return;
    if (!offered.includes(draft.language)) return keepDraft?.(undefined);
    pick(draft.language);
    setEdited(draft.cue);
  }, [draft]);

  const choose = (other: string) => {
    const mayChange = mayLeave(element.current);
    if (mayChange) pick(other);
    return mayChange;
  };
  const edit = (cue: Cue) => {
    if (cue !== edited && mayLeave(element.current)) setEdited(cue);
  };
  const close = () => {
    setEdited(undefined);
    element.current?.querySelector<HTMLElement>('.cue-list a[tabindex="0"]')?.focus();
  };
  const list = () => {
    if (!cues && store.failed.value)
      return <NoAnswer again={() => void store.load(track.revision)} />;
    if (!cues?.length) return <p class="muted">{cues ? t.emptyTranscript : t.loading}</p>;
    const shown = { playhead, language, cues, current, search, edited };
    return <CueList key={language} {...shown} edit={mayCorrect ? edit : undefined} />;
  };
  return (
    <div ref={element} class="transcript" aria-busy={!cues && !store.failed.value}>
      <div class="transcript-head">
        {tracks.length > 1 && <LanguageChoice tracks={tracks} chosen={language} choose={choose} />}
        <SearchBar search={search} />
        {track.automatic && <p class="muted small">{t.automaticTranscript}</p>}
      </div>
      {list()}
      {edited && timeline && (
        <Correction
          key={`${edited.start_ms} ${edited.text}`}
          timeline={timeline}
          language={language}
          cue={edited}
          store={store}
          draft={draft}
          keepDraft={keepDraft}
          close={close}
        />
      )}
    </div>
  );
}
