// What the review says about a video.
import { dateOnly } from '../../app/format';
import { refusalOf, refusalText } from '../../golive/upload_refusal';
import { t } from '../../text';
import type { Kind, Video } from '../read';
import { audienceOf } from '../run/audiences';
import { problemText } from '../wording';
import type { Row } from './rows';

export const audienceText = (video: Video) => t.audiences[audienceOf(video) ?? ''] ?? t.uploadDraft;
export const dateText = ({ dateMs }: Video) => (dateMs === undefined ? '' : dateOnly(dateMs));

/** What the video has, or else what publishing will give it. */
export function visibilityText({ video, known }: Row): string {
  if (known?.state === 'trashed') return t.importOutcomes.trashed;
  if (known?.draft === false) {
    const audience = t.audiences[known.audience ?? ''];
    return audience ? `${t.videoIsPublished} · ${audience}` : t.videoIsPublished;
  }
  return !known || known.pending.includes('audience') ? audienceText(video) : t.uploadDraft;
}

export function lackingText(rows: Row[], kinds: Kind[]): string | undefined {
  const lacking = rows.filter((row) => !row.isImportable && !row.video.file);
  if (lacking.length === 0) return undefined;
  const text = t.importWithoutFile(lacking.length);
  const isAbsent = lacking.some((row) => row.video.candidates.length === 0);
  return isAbsent && kinds.includes('takeout') ? `${text} ${t.importAddMissing}` : text;
}

export function remarksOf({ video, known, refused, isLoose, isCandidate, isGap }: Row): string[] {
  if (known?.state === 'trashed') return [t.importInTrash];
  if (known && known.state !== 'receiving') return [t.importExists];
  const remarks = video.problems.map(problemText);
  if (isLoose) remarks.unshift(isCandidate ? t.importCandidate : t.importLoose);
  if (refused) remarks.unshift(refusalText(refusalOf(refused)));
  if (isGap) remarks.unshift(t.importGap);
  return remarks;
}
