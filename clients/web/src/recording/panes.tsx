// Decides where a video's chat replay, chapters and transcript are. They share the column beside
// the player. Without that column, or while it is folded, they are tabs below the player.
import { useLayoutEffect, useState } from 'preact/hooks';
import { useKept } from '../app/visit';
import { isBeside, isFolded } from '../chat/fold';
import type { Tab } from '../parts/tabs';
import { Replay, ReplayBody } from '../player/replay';
import type { Timeline } from '../player/timeline';
import { t } from '../text';
import type { Draft } from '../transcript/correction';
import { Transcript } from '../transcript/later';
import { Chapters } from './chapters';
import { playheadOf } from './playhead';
import { Side } from './side';
import '../style/moments.css';

interface Video {
  timeline: Timeline;
  hasChat: boolean;
  isEditor: boolean;
  hasEnded: boolean;
  /** The language of the transcript that the URL asks for. */
  asked: string | null;
}

interface TranscriptState {
  language?: string;
  draft?: Draft;
  keepDraft: (draft?: Draft) => void;
}

function panesOf(video: Video, { language, draft, keepDraft }: TranscriptState): Tab[] {
  const { timeline, hasChat, isEditor, hasEnded } = video;
  const { chapters = [], captions = [] } = timeline.overview.value ?? {};
  const chat = { id: 'chat', title: t.chat, content: <ReplayBody timeline={timeline} /> };
  const list = {
    id: 'chapters',
    title: t.chapters,
    content: <Chapters timeline={timeline} isEditor={isEditor} />,
  };
  const transcript = {
    id: 'transcript',
    title: t.transcript,
    content: (
      <Transcript
        key={language}
        path={`/api/channels/${timeline.channel}/broadcasts/${timeline.broadcast}`}
        tracks={captions}
        playhead={playheadOf(timeline)}
        asked={language}
        timeline={timeline}
        mayCorrect={isEditor && hasEnded}
        draft={draft}
        keepDraft={keepDraft}
      />
    ),
  };
  return [
    ...(hasChat ? [chat] : []),
    ...(chapters.length > 0 ? [list] : []),
    ...(captions.some((track) => track.cues > 0) ? [transcript] : []),
  ];
}

/** `chooseBelow` opens one of the tabs below the player. */
export function usePanes(video: Video, chooseBelow: (id: string) => void) {
  const { timeline, hasChat, asked } = video;
  const [wanted, choose] = useKept('side', asked === null ? '' : 'transcript');
  const [language, setLanguage] = useState(asked ?? undefined);
  const [draft, setDraft] = useState<Draft>();
  const keepDraft = (unsaved?: Draft) => {
    setDraft(unsaved);
    if (!unsaved) return;
    choose('transcript');
    chooseBelow('transcript');
  };
  const panes = panesOf(video, { language, draft, keepDraft });
  // Each broadcast has its title as a chapter. That alone is not worth a column.
  const hasOneChapter = timeline.overview.value?.chapters.length === 1;
  const useful = panes.filter(({ id }) => id !== 'chapters' || !hasOneChapter);
  const hasSide = isBeside.value && useful.length > 0;
  const isSideOpen = hasSide && !isFolded.value;
  const chosen = panes.find(({ id }) => id === wanted) ?? useful[0];
  const openTranscript = (tag: string) => {
    setLanguage(tag);
    choose('transcript');
    if (!isBeside.peek() || isFolded.peek()) chooseBelow('transcript');
  };
  useLayoutEffect(() => {
    if (asked !== null && asked !== language) openTranscript(asked);
  }, [asked]);

  const others = isSideOpen ? [] : panes.filter(({ id }) => id !== 'chat');
  // The chat's own element is outside the tabs. style/screens.css shows it with this one.
  const chatTab = hasChat && !hasSide ? [{ id: 'chat', title: t.chat, content: null }] : [];
  const chat = hasChat && <Replay timeline={timeline} />;
  return {
    below: [...chatTab, ...others],
    beside: hasSide ? <Side tabs={panes} chosen={chosen.id} choose={choose} /> : chat,
    openTranscript,
  };
}
