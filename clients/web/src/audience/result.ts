// Says who can watch after an action, before the user confirms it.
import { ask, type Access, type Audience } from '../net/api';
import { t } from '../text';

/** Without a response it is the widest one, so a question never promises too much privacy. */
export async function audienceOf(channel: string, broadcast?: string): Promise<Audience> {
  const query = broadcast === undefined ? '' : `?broadcast=${broadcast}`;
  const answer = await ask<Access>('GET', `/api/channels/${channel}/access${query}`);
  return answer.ok ? answer.value.audience : 'public';
}

export const isProtected = (audience: Audience) => !['public', 'unlisted'].includes(audience);

const nameOf = (audience: Audience) => t.audiences[audience] ?? audience;

function nameOfBoth(own: Audience, ofChannel: Audience): string {
  if (own === 'public') return nameOf(ofChannel);
  if (!isProtected(ofChannel) || own === ofChannel) return nameOf(own);
  if (!isProtected(own)) return nameOf(ofChannel);
  return `${nameOf(own)} (${t.wholeChannel}: ${nameOf(ofChannel)})`;
}

/** For video with the audience `own`. The channel and a private site limit it. */
export async function resultOf(channel: string, own: Audience = 'public'): Promise<string> {
  return t.resultingAudience(nameOfBoth(own, await audienceOf(channel)));
}
