// What went wrong in an import, in the reader's language.
import { languageName } from '../app/format';
import { refusalText } from '../golive/upload_refusal';
import { explain } from '../parts/problem';
import { t } from '../text';
import type { Problem } from './read';
import type { Failure, Item, Loss } from './run/item';

/** Names keep their own direction within a sentence. */
const isolated = (text: string) => `\u2068${text}\u2069`;

export function partName(part: string): string {
  const common: Record<string, string> = {
    title: t.title,
    description: t.description,
    date: t.recordingDate,
    duration: t.duration,
    privacy: t.videoVisibility,
    chapters: t.chapters,
    captions: t.captionsTab,
    thumbnail: t.videoThumbnail,
    collection: t.collection,
  };
  return common[part] ?? t.importParts[part] ?? part;
}

function sentenceOf({ code, detail = '' }: Problem): string {
  if (code === 'shortened') return t.importShortened(partName(detail));
  if (code === 'foreign_videos') return t.importForeignVideos(Number(detail));
  if (code === 'bad_row') return t.importBadRow(detail);
  if (code === 'damaged' && detail) return t.importDamagedRow(detail);
  if (code === 'bad_date') return t.importBadDate(isolated(detail));
  return t.importProblems[code] ?? t.unknownProblem;
}

const about = (name: string | undefined, text: string) =>
  name ? `${isolated(name)}: ${text}` : text;

export const problemText = (problem: Problem) => about(problem.file, sentenceOf(problem));

function failureText(failure: Failure, explainRefusal = refusalText): string {
  if (!('unreadable' in failure)) return explainRefusal(failure);
  return t.importProblems[failure.unreadable] ?? t.importProblems.unreadable;
}

function lossText({ part, language, failure }: Loss): string {
  if (!failure) return t.importIncomplete;
  const name = language ? `${partName(part)} (${languageName(language)})` : partName(part);
  return t.importLeftOut(name, failureText(failure, explain));
}

export function failureOf({ state, failure, video }: Item): string | undefined {
  return state === 'failed' ? about(video.file?.name, failureText(failure!)) : undefined;
}

export const lossesOf = (item: Item) => item.losses.map(lossText);
