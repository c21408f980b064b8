// The line in the chat that tells a chatter of the host's invitation to the stage.
import { h } from '../app/dom';
import { ask, type StageLinkList } from '../net/api';
import { t } from '../text';

/** Undefined: the host has revoked the link meanwhile, or it can't be fetched. */
export async function invitationLink(room: string): Promise<HTMLElement | undefined> {
  const answer = await ask<StageLinkList>('GET', `/api/channels/${room}/stage/own-links`);
  const link = answer.ok ? answer.value.links[0] : undefined;
  if (!link) return undefined;
  // The log-in is valid only at this page's address.
  const { pathname, hash } = new URL(link.url);
  return h('a', { href: pathname + hash, target: '_blank' }, t.invitedToStage);
}
