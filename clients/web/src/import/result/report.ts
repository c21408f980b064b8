// What has become of each video.
import { t } from '../../text';
import type { Video } from '../read';
import { remarksOf } from '../review/row_texts';
import type { Row } from '../review/rows';
import { hasArrived, type Item } from '../run/item';
import { failureOf, lossesOf, problemText } from '../wording';

export type Outcome = 'published' | 'draft' | 'trashed' | 'unfinished' | 'failed' | 'skipped';

export interface Entry {
  video: Video;
  outcome: Outcome;
  /** If the video can be watched. */
  broadcast?: string;
  remarks: string[];
}

const HEADER = ['old_url', 'new_url', 'title', 'source', 'result', 'notes'];
const ISOLATES = /[\u2068\u2069]/g;

function outcomeOf(item: Item): Outcome {
  if (hasArrived(item)) return item.isDraft ? 'draft' : 'published';
  return item.state === 'failed' || item.state === 'trashed' ? item.state : 'unfinished';
}

export function entryOfItem(item: Item): Entry {
  const { video } = item;
  const failure = failureOf(item);
  const problems = item.isNew ? video.problems.map(problemText) : [];
  return {
    video,
    outcome: outcomeOf(item),
    broadcast: hasArrived(item) ? item.broadcast : undefined,
    remarks: failure ? [failure] : [...lossesOf(item), ...problems],
  };
}

/** A video of an earlier import has its new URL, even if it was not selected now. */
function entryOfRow(row: Row): Entry {
  const { video, known } = row;
  if (known?.state === 'done') {
    const outcome = known.draft ? 'draft' : 'published';
    return { video, outcome, broadcast: known.broadcast, remarks: [] };
  }
  const remarks = remarksOf(row);
  if (known?.state === 'trashed') return { video, outcome: 'trashed', remarks };
  return {
    video,
    outcome: 'skipped',
    remarks: remarks.length > 0 ? remarks : [t.importUnselected],
  };
}

/** Failures come first, and then what has remarks. */
export function entriesOf(items: Item[], skipped: Row[]): Entry[] {
  const rankOf = (entry: Entry) =>
    entry.outcome === 'failed' ? 2 : Math.min(entry.remarks.length, 1);
  const entries = [...items.map(entryOfItem), ...skipped.map(entryOfRow)];
  return entries.sort((a, b) => rankOf(b) - rankOf(a));
}

/** Scripts make redirects of it, so the header and the results are the same in all languages. */
export function reportOf(entries: Entry[], urlOf: (broadcast: string) => string): string[][] {
  const rowsOf = ({ video, outcome, broadcast, remarks }: Entry) => {
    const notes = remarks.join(' ').replace(ISOLATES, '');
    const rest = [broadcast ? urlOf(broadcast) : '', video.title, video.source, outcome, notes];
    return (video.oldUrls.length > 0 ? video.oldUrls : ['']).map((url) => [url, ...rest]);
  };
  return [HEADER, ...entries.flatMap(rowsOf)];
}
