// Why a file has not become a recording.
import type { Upload } from '../net/api';
import { explain, generalText, type Why } from '../parts/problem';
import { readsEnglish, t } from '../text';

/** The status of a refusal that is about the file. The node has then ended the upload. */
export const UNSUPPORTED = 415;

export function refusalOf({ reason = '', message = '' }: Upload): Why {
  return { status: UNSUPPORTED, code: reason, message };
}

/** About a file, the node's own message is more exact. */
export function refusalText(why: Why): string {
  if (why.status === UNSUPPORTED && readsEnglish()) return generalText(why);
  return t.uploadRefusals[why.code] ?? explain(why);
}
