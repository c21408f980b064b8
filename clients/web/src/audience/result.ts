// Says who can watch after an action, before the user confirms it.
import { ask, type Access, type Audience } from '../net/api';
import { t } from '../text';
import { peopleOf } from './sentence';

/** Without a response it is the widest one, so a question never promises too much privacy. */
export async function audienceOf(channel: string, broadcast?: string): Promise<Audience> {
  const query = broadcast === undefined ? '' : `?broadcast=${broadcast}`;
  const answer = await ask<Access>('GET', `/api/channels/${channel}/access${query}`);
  return answer.ok ? answer.value.audience : 'public';
}

export const isProtected = (audience: Audience) => !['public', 'unlisted'].includes(audience);

/** For video with the audience `own`. The channel and a private site limit it. */
export async function resultOf(channel: string, own: Audience = 'public'): Promise<string> {
  const rules = [{ audience: await audienceOf(channel) }, { audience: own }];
  return t.resultingAudience(peopleOf(channel, rules));
}
