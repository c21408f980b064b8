// The question before a limit that erases recordings.
import { ask, type ErasurePreview } from '../net/api';
import type { Reviewed } from '../parts/form';
import { t } from '../text';
import { size } from './size';

export const ACCEPTED: Reviewed = { ok: true, value: {} };

const ifConfirmed = (question: string) => (confirm(question) ? ACCEPTED : undefined);

/** For a form's `review`. `scope` is the path before `/storage`. */
export async function reviewLimits(
  scope: string,
  limits: Record<string, unknown>,
): Promise<Reviewed> {
  const query = new URLSearchParams(Object.entries(limits).map(([name, n]) => [name, String(n)]));
  const answer = await ask<ErasurePreview>('GET', `${scope}/storage/preview?${query}`);
  if (!answer.ok) {
    // Any other failure, as during an upgrade, must not keep a limit from being raised.
    return [400, 401, 403].includes(answer.status) ? answer : ifConfirmed(t.mayEraseRecordings);
  }
  const { recordings, bytes } = answer.value;
  return recordings === 0 ? ACCEPTED : ifConfirmed(t.erasesRecordings(recordings, size(bytes)));
}
