// Captions that come beside the video, one track for each language: docs/streaming/captions.md.
import { forget, KEPT_S, trackOf } from './captions';

const MESSAGE = /^cue \d+ (\d+) ([a-z0-9-]+) (\d+) (\d+)\n/;
const LIVE_PIECE = /(\d+)\.\d+(\+?)$/;
const HOLD_S = 1.5; // near the live edge, the next segment comes after its first picture
const SAME_S = 0.1;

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
  const text = message.slice(head.length).replaceAll('&', '&amp;').replaceAll('<', '&lt;');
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
