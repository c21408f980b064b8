// The sentence that says who can watch.
import type { ComponentChildren } from 'preact';
import { useLoaded } from '../app/hooks';
import { ask, type Access } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { peopleOf } from './sentence';
import { loadRules } from './stored';

const AGAIN_MS = 10_000;

export function AudienceSentence({ children }: { children: ComponentChildren }) {
  return (
    <p class="note">
      <Icon name="eye" />
      <span>{children}</span>
    </p>
  );
}

/** Editors learn only the kind of the audience. */
async function loadLive(channel: string) {
  const rules = await loadRules(channel, 'live');
  if (rules) return { rules, mayChange: true };
  const answer = await ask<Access>('GET', `/api/channels/${channel}/access?broadcast=live`);
  return answer.ok ? { rules: [answer.value], mayChange: false } : null;
}

/** For the places where a stream is started. */
export function LiveAudienceNote({ channel }: { channel: string }) {
  const live = useLoaded(() => loadLive(channel), channel, AGAIN_MS).value;
  if (!live) return null;
  return (
    <AudienceSentence>
      {t.streamsOpenTo(peopleOf(channel, live.rules))}{' '}
      {live.mayChange && <a href={`/-/go-live/${channel}/audience`}>{t.changeWhoWatches}</a>}
    </AudienceSentence>
  );
}
