// Words the refusals that only requests about captions get.
import type { Result } from '../net/api';
import { t } from '../text';

export function withCaptionText<T>(answer: Result<T>): Result<T> {
  const message = !answer.ok && t.captionRefusals[answer.code];
  return message ? { ...answer, code: '', message } : answer;
}
