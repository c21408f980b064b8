// What the review says about a video.
import { dateOnly } from '../../app/format';
import { t } from '../../text';
import type { Video } from '../read';
import { audienceOf } from '../run/audiences';
import { problemText } from '../wording';
import type { Row } from './rows';

export const audienceText = (video: Video) => t.audiences[audienceOf(video) ?? ''] ?? t.uploadDraft;
export const dateText = ({ dateMs }: Video) => (dateMs === undefined ? '' : dateOnly(dateMs));

export function remarksOf({ video, known, isLoose, isGap }: Row): string[] {
  if (known?.state === 'trashed') return [t.importInTrash];
  if (known && known.state !== 'receiving') return [t.importExists];
  const remarks = video.problems.map(problemText);
  if (isLoose) remarks.unshift(t.importLoose);
  if (isGap) remarks.unshift(t.importGap);
  return remarks;
}
