// Drafts that publishing leaves out, unless the owner includes them.
import type { Video as StoredVideo } from 'weir-client/api/generated';
import type { Video } from '../read';
import { TOLERANCE_MS } from '../read/durations';
import { hasArrived, type Item } from './item';
import type { Site } from './site';

/** `file`: it may be that of a private namesake. `older`: the owner may have erased it once. */
export const DOUBTS = ['file', 'older'] as const;
export type Doubt = (typeof DOUBTS)[number];

/** With the last two, an earlier run or the command has sent a file that this one would not. */
const UNPROVEN = ['unverified', 'other_duration', 'ambiguous'];

/** undefined: its file needs no proof, or the export has no duration. */
function durationToProve({ problems, statedMs, durationMs }: Video): number | undefined {
  if (!problems.some(({ code }) => UNPROVEN.includes(code))) return undefined;
  return (statedMs ?? durationMs) || undefined;
}

const isUnmeasured = (item: Item) =>
  item.storedMs === undefined && durationToProve(item.video) !== undefined;

export function hasOtherDuration({ video, storedMs }: Item): boolean {
  const wantedMs = durationToProve(video);
  if (wantedMs === undefined || storedMs === undefined) return false;
  return Math.abs(storedMs - wantedMs) > TOLERANCE_MS;
}

export function doubtOf(item: Item): Doubt | undefined {
  if (isUnmeasured(item) || hasOtherDuration(item)) return 'file';
  return item.isOlder ? 'older' : undefined;
}

/** The nodes know the durations that the browser could not read. */
export async function measureDrafts(site: Site, items: Item[]): Promise<void> {
  for (const item of items.filter((one) => hasArrived(one) && one.isDraft && isUnmeasured(one))) {
    const stored = await site.ask<StoredVideo>('GET', `/broadcasts/${item.broadcast}`);
    if (stored.ok) item.storedMs = stored.value.duration_ms;
  }
}
