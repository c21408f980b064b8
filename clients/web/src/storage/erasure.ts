// The question before a limit that erases recordings.
import { size } from './size';
import { ask, type ErasurePreview } from '../net/api';
import { t } from '../text';

/** `scope` is the path before `/storage`. True: the limits erase nothing, or the user agrees. */
export async function confirmLimits(
  scope: string,
  limits: Record<string, number>,
): Promise<boolean> {
  const query = new URLSearchParams(Object.entries(limits).map(([name, n]) => [name, String(n)]));
  const answer = await ask<ErasurePreview>('GET', `${scope}/storage/preview?${query}`);
  // The node refuses to save invalid limits too, and the form then says why.
  if (!answer.ok) return answer.status === 400 || confirm(t.mayEraseRecordings);
  const { recordings, bytes } = answer.value;
  return recordings === 0 || confirm(t.erasesRecordings(recordings, size(bytes)));
}
