// What has become of each video.
import { t } from '../../text';
import type { Choices, Problem, Video } from '../read';
import { audienceText, dateText, remarksOf } from '../review/row_texts';
import type { Row } from '../review/rows';
import { isPublishable } from '../run/audiences';
import { doubtOf, hasOtherDuration } from '../run/doubts';
import { hasArrived, type Item } from '../run/item';
import { failureOf, lossesOf, problemText } from '../wording';

export type Outcome =
  'published' | 'draft' | 'trashed' | 'erased' | 'unfinished' | 'failed' | 'skipped';

export interface Entry {
  video: Video;
  outcome: Outcome;
  /** If the video can be watched. */
  broadcast?: string;
  /** That of a published video, if it is known. */
  audience?: string;
  remarks: string[];
  /** The owner should act on it. */
  isUrgent?: boolean;
}

const HEADER = ['old_url', 'new_url', 'title', 'source', 'result', 'notes'];
/** They also hold for a video of an earlier run, whose report nobody may have seen. */
const ABOUT_DETAILS = ['shortened', 'bad_date', 'no_thumbnail', 'no_captions'];
const ISOLATES = /[\u2068\u2069]/g;

function outcomeOf(item: Item): Outcome {
  if (hasArrived(item)) return item.isDraft ? 'draft' : 'published';
  const { state } = item;
  return state === 'failed' || state === 'trashed' || state === 'erased' ? state : 'unfinished';
}

function entryOfItem(item: Item, pairs: Choices['pairs']): Entry {
  const { video } = item;
  const outcome = outcomeOf(item);
  const isUnchecked = outcome === 'draft' && item.isNew && Boolean(pairs?.[video.source]);
  const isDue = isPublishable(item);
  const isShown = ({ code }: Problem) =>
    item.isNew || ABOUT_DETAILS.includes(code) || (isDue && code === 'unverified');
  const problems = video.problems.filter(isShown);
  const failure = failureOf(item);
  const remarks = failure ? [failure] : [...lossesOf(item), ...problems.map(problemText)];
  if (isUnchecked) remarks.unshift(t.importPairedByHand);
  if (isDue && item.isOlder) remarks.unshift(t.importGap);
  if (isDue && hasOtherDuration(item)) remarks.unshift(t.importProblems.other_duration);
  const isUnverified = problems.some(({ code }) => code === 'unverified');
  const isDoubtful = isDue && (isUnverified || doubtOf(item) !== undefined);
  const isUrgent = isUnchecked || isDoubtful || outcome === 'failed';
  const broadcast = hasArrived(item) ? item.broadcast : undefined;
  const audience = outcome === 'published' ? item.audience : undefined;
  return { video, outcome, broadcast, audience, remarks, isUrgent };
}

/** A video of an earlier import has its new URL, even if it was not selected now. */
function entryOfRow(row: Row): Entry {
  const { video, known } = row;
  if (known?.state === 'done') {
    const outcome = known.draft ? 'draft' : 'published';
    return { video, outcome, broadcast: known.broadcast, audience: known.audience, remarks: [] };
  }
  const remarks = remarksOf(row);
  if (known?.state === 'trashed') return { video, outcome: 'trashed', remarks };
  return {
    video,
    outcome: 'skipped',
    remarks: remarks.length > 0 ? remarks : [t.importUnselected],
  };
}

/** Urgent ones come first, and then what has remarks. */
export function entriesOf(items: Item[], skipped: Row[], pairs?: Choices['pairs']): Entry[] {
  const rankOf = (entry: Entry) => (entry.isUrgent ? 2 : Math.min(entry.remarks.length, 1));
  const entries = [...items.map((item) => entryOfItem(item, pairs)), ...skipped.map(entryOfRow)];
  return entries.sort((a, b) => rankOf(b) - rankOf(a));
}

const audienceNote = (audience: string) => `${t.videoVisibility}: ${t.audiences[audience]}`;

/** It tells namesakes apart. `isDue`: the next publishing includes the video. */
export function factsOf({ video, audience }: Entry, isDue: boolean): string {
  const facts = [dateText(video)];
  if (isDue) facts.push(t.importWillGet(audienceText(video)));
  if (audience) facts.push(audienceNote(audience));
  return facts.filter(Boolean).join(' · ');
}

/** Scripts make redirects of it, so the header and the results are the same in all languages. */
export function reportOf(
  entries: Entry[],
  urlOf: (broadcast: string) => string,
  problems: Problem[] = [],
): string[][] {
  const rowsOf = ({ video, outcome, broadcast, audience = 'public', remarks }: Entry) => {
    const all = audience === 'public' ? remarks : [...remarks, audienceNote(audience)];
    const notes = all.join(' ').replace(ISOLATES, '');
    const rest = [broadcast ? urlOf(broadcast) : '', video.title, video.source, outcome, notes];
    return (video.oldUrls.length > 0 ? video.oldUrls : ['']).map((url) => [url, ...rest]);
  };
  const rowOfProblem = (problem: Problem) => [
    '',
    '',
    '',
    '',
    '',
    problemText(problem).replace(ISOLATES, ''),
  ];
  return [HEADER, ...problems.map(rowOfProblem), ...entries.flatMap(rowsOf)];
}
