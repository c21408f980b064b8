// Captions that come beside the video, one track for each language: docs/streaming/captions.md.
import { forget, KEPT_S, trackOf } from './captions';

const MESSAGE = /^cue \d+ (\d+) ([a-z0-9-]+) (\d+) (\d+)\n/;
const LIVE_PIECE = /(\d+)\.\d+(\+?)$/;
const HOLD_S = 1.5; // near the live edge, the next segment comes after its first picture
const SAME_S = 0.1;

const escaped = (text: string) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

export function languageTrack(video: HTMLVideoElement, language: string): TextTrack {
  return trackOf(video, `text ${language}`, language);
}

/** A message of instant mode. It replaces the cue with its number. */
export function showPushed(video: HTMLVideoElement, message: string): void {
  const [head, id, language, from, to] = MESSAGE.exec(message) ?? [];
  if (!head) return;
  const track = languageTrack(video, language);
  const old = track.cues?.getCueById(id);
  if (old) track.removeCue(old);
  forget(track, video.currentTime - KEPT_S);
  const text = escaped(message.slice(head.length));
  if (text === '') return;
  track.addCue(Object.assign(new VTTCue(Number(from) / 1000, Number(to) / 1000, text), { id }));
}

function joinPiece(track: TextTrack, piece: VTTCue, now: number): void {
  const { id, startTime, endTime } = piece;
  const before = ([...(track.cues ?? [])] as VTTCue[])
    .filter((cue) => cue.id === id && cue.startTime < startTime + SAME_S)
    .pop();
  if (before?.text === piece.text) {
    before.endTime = endTime;
    return;
  }
  if (before) before.endTime = startTime;
  else if (startTime < now && now < startTime + HOLD_S) piece.endTime += now - startTime;
  track.addCue(piece);
}

/** A cue, with the times of the playlist in seconds. */
export interface ShownText {
  from: number;
  to: number;
  text: string;
}

/** Changes the cues that are loaded already. They keep their ids, so segments don't repeat them. */
export function replaceText(track: TextTrack, old: ShownText, text: string): void {
  for (const cue of [...(track.cues ?? [])] as VTTCue[]) {
    const overlaps = cue.startTime < old.to - SAME_S && cue.endTime > old.from + SAME_S;
    if (overlaps && cue.getCueAsHTML().textContent === old.text) cue.text = escaped(text);
  }
}

/** The cues of a segment. A recording repeats a cue in each one; live segments have its pieces. */
export function showLoaded(video: HTMLVideoElement, language: string, cues: VTTCue[]): void {
  const track = languageTrack(video, language);
  for (const cue of cues) {
    const [, number, continues] = LIVE_PIECE.exec(cue.id) ?? [];
    if (number) {
      cue.id = number;
      if (continues) cue.endTime += HOLD_S;
      joinPiece(track, cue, video.currentTime);
      forget(track, video.currentTime - KEPT_S);
    } else if (!track.cues?.getCueById(cue.id)) {
      track.addCue(cue);
    }
  }
}
