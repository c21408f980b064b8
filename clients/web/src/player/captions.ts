// Captions within the stream, as encoders send them. hls.js reads them; its own tracks stay empty while picture and sound come in one file.
import Hls, { Events, type FragLoadingData, type HlsConfig } from 'hls.js';

export const KEPT_S = 600; // of a live stream that plays for days
const SHORTEST_S = 1;

interface Timeline {
  lastSn: number;
  lastPartIndex: number;
  onFragLoading(event: Events.FRAG_LOADING, data: FragLoadingData): void;
}

/** hls.js's own forgets a line with each part of a segment, so a line that takes longer never appears. */
class PartTimeline extends (Hls.DefaultConfig.timelineController as unknown as new (
  hls: Hls,
) => Timeline) {
  override onFragLoading(event: Events.FRAG_LOADING, data: FragLoadingData): void {
    if (data.part && data.frag.sn === this.lastSn && data.part.index === this.lastPartIndex + 1)
      this.lastPartIndex++;
    else super.onFragLoading(event, data);
  }
}

export const timelineController = PartTimeline as unknown as HlsConfig['timelineController'];

/** A line is known when the next one replaces it. Near the live edge that time is over, so the line is shown late. */
function delay(cue: VTTCue, now: number): void {
  if (cue.endTime > now + SHORTEST_S) return;
  const length = Math.max(SHORTEST_S, cue.endTime - cue.startTime);
  cue.startTime = now;
  cue.endTime = now + length;
}

const FIRST = 'textTrack1'; // hls.js's name of the first caption channel
const tracks = new WeakMap<HTMLVideoElement, Map<string, TextTrack>>();
/** Those that only an earlier source has used. */
const retired = new WeakSet<TextTrack>();

/** A video can't lose a track, so both modes and all sources use the same ones. */
export function trackOf(video: HTMLVideoElement, id: string, language = ''): TextTrack {
  const own = tracks.get(video) ?? new Map<string, TextTrack>();
  tracks.set(video, own);
  if (!own.has(id)) own.set(id, video.addTextTrack('captions', '', language));
  const track = own.get(id)!;
  if (retired.delete(track)) track.mode = 'hidden';
  return track;
}

export function isRetired(track: TextTrack): boolean {
  return retired.has(track);
}

/** The next source may have other languages. */
export function retireCaptions(video: HTMLVideoElement): void {
  clearCaptions(video);
  tracks.get(video)?.forEach((track) => {
    track.mode = 'disabled';
    retired.add(track);
  });
}

export function forget(track: TextTrack, before: number): void {
  while (track.cues?.length && track.cues[0]!.endTime < before) track.removeCue(track.cues[0]!);
}

export function clearCaptions(video: HTMLVideoElement): void {
  tracks.get(video)?.forEach((track) => forget(track, Infinity));
}

/** In instant mode: `text` replaces the caption at that time. */
export function showCaption(video: HTMLVideoElement, text: string, time: number): void {
  const track = trackOf(video, FIRST);
  for (const cue of [...(track.cues ?? [])]) cue.endTime = Math.min(cue.endTime, time);
  if (text !== '') track.addCue(new VTTCue(time, time + KEPT_S, text));
  forget(track, video.currentTime);
}

export function showCaptions(hls: Hls, video: HTMLVideoElement): void {
  hls.on(Events.CUES_PARSED, (_e, data) => {
    if (data.type !== 'captions') return;
    const track = trackOf(video, data.track);
    if (!track.cues) return;
    for (const cue of data.cues as VTTCue[]) {
      if (track.cues.getCueById(cue.id)) continue;
      delay(cue, video.currentTime);
      track.addCue(cue);
    }
    forget(track, video.currentTime - KEPT_S);
  });
}
