// Gives imported drafts the audiences that they had on the old site.
import type { BulkResult } from 'weir-client/api/generated';
import type { Why } from '../../parts/problem';
import type { Video } from '../read';
import { finishStep, hasArrived, type Item } from './item';
import { inBulks, type Site } from './site';

export const AUDIENCES = ['public', 'unlisted', 'users'] as const;

/** undefined: it stays a draft. */
export const audienceOf = (video: Video) => AUDIENCES.find((name) => name === video.privacy);

/** A video or a collection that publishing has left out. */
export interface Omission {
  title: string;
  why: Why;
}

/** Never a video to which the owner has given an audience already. */
export function isPublishable(item: Item): boolean {
  const isUntouched = item.isDraft && item.pending.includes('audience');
  return hasArrived(item) && isUntouched && audienceOf(item.video) !== undefined;
}

async function publishBulk(site: Site, items: Item[], audience: string): Promise<Omission[]> {
  const body = { broadcasts: items.map((item) => item.broadcast), audience, publish: true };
  const answer = await site.ask<BulkResult>('PUT', '/bulk/audience', body);
  if (!answer.ok) {
    site.stop(answer);
    return [];
  }
  const published = items.filter((item) => answer.value.done.includes(item.broadcast!));
  for (const item of published) Object.assign(item, { isDraft: false, audience });
  await finishStep(site, published, 'audience');
  return answer.value.failed.map(({ broadcast, error, message }) => ({
    title: items.find((item) => item.broadcast === broadcast)!.video.title,
    why: { status: 0, code: error, message },
  }));
}

export async function applyAudiences(site: Site, drafts: Item[]): Promise<Omission[]> {
  const omissions: Omission[] = [];
  for (const audience of AUDIENCES) {
    for (const bulk of inBulks(drafts.filter((item) => audienceOf(item.video) === audience))) {
      omissions.push(...(await publishBulk(site, bulk, audience)));
    }
  }
  return omissions;
}
