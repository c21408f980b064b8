// The chapters and captions in which a search has found its words. Each leads to its moment.
import { clock } from '../app/format';
import type { Found, Passage } from '../net/api';
import { t } from '../text';
import { Finder } from '../transcript/finder';
import { momentLink } from './links';
import '../style/passages.css';

const PASSAGES_MAX = 3;

interface FoundVideo {
  broadcast: string;
  passages?: Passage[];
}

export const hasPassages = (videos: FoundVideo[]) => videos.some((video) => video.passages);

/** Adds the videos whose captions match to the others. A video in both lists is shown once. */
export function withSpoken(found: Found): Found {
  const spoken = new Map(found.spoken?.map((video) => [video.broadcast, video]));
  const broadcasts = found.broadcasts.map((video) => {
    const said = spoken.get(video.broadcast)?.passages;
    spoken.delete(video.broadcast);
    if (!said) return video;
    return { ...video, passages: [...(video.passages ?? []), ...said].slice(0, PASSAGES_MAX) };
  });
  return { ...found, broadcasts: [...broadcasts, ...spoken.values()] };
}

function Marked({ text, words }: { text: string; words: string }) {
  const finder = new Finder([text]);
  const pieces = finder.pieces(0, finder.findEach(words));
  return <>{pieces.map((p) => (p.match === undefined ? p.text : <mark>{p.text}</mark>))}</>;
}

interface Props {
  channel: string;
  video: FoundVideo;
  words: string;
}

export function Passages({ channel, video: { broadcast, passages }, words }: Props) {
  if (!passages?.length) return null;
  return (
    <ul class="passages">
      {passages.map(({ kind, position_ms: ms, text, language, automatic }) => (
        <li key={`${kind} ${language} ${ms}`}>
          <a href={momentLink(channel, broadcast, ms, language)}>
            <time>{clock(ms / 1000)}</time>{' '}
            <span class="grow">
              <bdi lang={language}>
                <Marked text={text} words={words} />
              </bdi>{' '}
              {kind === 'chapter' && <span class="muted small">{t.chapter}</span>}
              {automatic && <span class="muted small">{t.automaticCaptions}</span>}
            </span>
          </a>
        </li>
      ))}
    </ul>
  );
}
