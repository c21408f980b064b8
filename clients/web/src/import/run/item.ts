// One video of an import.
//
//     waiting -> sending -> converting -> finishing -> done -> trashed -> erased
//                   '-----------'-> failed
//
// `finishing` sends the thumbnail and the captions. The nodes keep each video's state and its
// pending steps, so a repeated import begins wherever the last one has ended.
import type { Import, ImportStep } from 'weir-client/api/generated';
import type { Why } from '../../parts/problem';
import type { Video } from '../read';
import { inBulks, type Site, type Wait } from './site';

export type State =
  'waiting' | 'sending' | 'converting' | 'finishing' | 'done' | 'trashed' | 'erased' | 'failed';

/** A node's refusal, or the code of a file that can't be read. */
export type Failure = Why | { unreadable: string };

/** A part of the video that has not arrived. */
export interface Loss {
  part: 'title' | 'description' | 'date' | 'chapters' | 'thumbnail' | 'captions' | 'media';
  language?: string;
  failure?: Failure;
}

/** What the review knows of a video. */
export interface Earlier {
  /** It is older than those of an earlier import, so the owner may have erased it on purpose. */
  isOlder?: boolean;
  /** The one that it has, once it is published. */
  audience?: string;
}

export interface Item extends Earlier {
  video: Video;
  state: State;
  /** Also the id of its upload. */
  broadcast?: string;
  /** It was not complete before this import. */
  isNew: boolean;
  /** Its conversion has just ended, so nobody has given it a thumbnail or captions yet. */
  isFresh?: boolean;
  isDraft: boolean;
  pending: ImportStep[];
  /** The duration that a node has measured. */
  storedMs?: number;
  /** The length of its unfinished upload. */
  length?: number;
  sent: number;
  /** Of the conversion. */
  percent: number;
  wait?: Wait;
  failure?: Failure;
  losses: Loss[];
}

export function newItem(video: Video): Item {
  const progress = { sent: 0, percent: 0, losses: [] };
  return { video, state: 'waiting', isNew: false, isDraft: true, pending: [], ...progress };
}

export const hasArrived = (item: Item) => item.state === 'finishing' || item.state === 'done';

export function fail(item: Item, failure: Failure): void {
  Object.assign(item, { state: 'failed', failure, broadcast: undefined, length: undefined });
}

const STATES = { receiving: 'waiting', converting: 'converting', trashed: 'trashed' } as const;

/** Takes over what the nodes know of the video. A failure stays while they know nothing. */
export function adopt(item: Item, known: Import | undefined): void {
  item.broadcast = known?.broadcast;
  item.isFresh = false;
  item.isDraft = known?.draft ?? true;
  item.pending = known?.pending ?? [];
  item.length = known?.length;
  item.sent = known?.offset ?? 0;
  if (known?.state === 'done') item.state = 'done';
  else if (known) item.state = STATES[known.state];
  else if (hasArrived(item) || item.state === 'trashed') item.state = 'erased';
  else if (item.state !== 'failed' && item.state !== 'erased') item.state = 'waiting';
}

/** A repeat omits this step from now on, so it undoes nothing that the owner changes later. */
export async function finishStep(site: Site, items: Item[], step: ImportStep): Promise<void> {
  for (const bulk of inBulks(items.filter((item) => item.pending.includes(step)))) {
    const broadcasts = bulk.map((item) => item.broadcast);
    const answer = await site.ask('DELETE', '/imports/pending', { broadcasts, steps: [step] });
    if (!answer.ok) return;
    for (const item of bulk) item.pending = item.pending.filter((other) => other !== step);
  }
}
