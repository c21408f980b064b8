// A name can be that of another video, whose own details are missing. So a file that was found by
// its name must also have its video's duration.
import type { Video } from './types';

/** Exports have whole seconds, and the old site has measured its own copy. */
export const TOLERANCE_MS = 1500;
/** So many differences are no namesakes, if they are the majority. The stated durations are off. */
const UNRELIABLE_MIN = 3;

function agrees({ durationMs, file }: Video): boolean | undefined {
  if (!durationMs || file?.durationMs === undefined) return undefined;
  return Math.abs(file.durationMs - durationMs) <= TOLERANCE_MS;
}

/** Changes the videos. `mayLackDetails`: some files may belong to videos that aren't listed. */
export function checkDurations(videos: Video[], mayLackDetails: boolean): void {
  const count = (answer: boolean) => videos.filter((video) => agrees(video) === answer).length;
  const isUnreliable = count(false) >= UNRELIABLE_MIN && count(false) > count(true);
  for (const video of videos) {
    const answer = agrees(video);
    if (!video.file || answer) continue;
    if (answer === false && !isUnreliable) {
      video.candidates = [video.file];
      video.file = undefined;
      video.problems.push({ code: 'other_duration' });
      continue;
    }
    if (answer === false) {
      video.statedMs = video.durationMs;
      video.durationMs = video.file.durationMs;
    }
    const staysDraft = video.privacy === 'private' || video.privacy === 'unknown';
    if (!staysDraft && (answer === false || mayLackDetails)) {
      video.problems.push({ code: 'unverified' });
    }
  }
}
