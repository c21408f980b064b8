// The channel's chat rules. They appear when somebody begins to write, and again after a change.
import { useLoaded } from '../app/hooks';
import { recall, remember } from '../app/store';
import { channel } from '../net/api';
import { t } from '../text';
import type { InRoom } from './hooks';
import type { RoomState } from './state';

function useRules(room: RoomState): string {
  const known = useLoaded(() => channel(room.name), room.name).value;
  return String(known?.settings?.chat_rules ?? '');
}

export function Rules({ room }: InRoom) {
  const rules = useRules(room);
  return rules === '' ? null : <Text rules={rules} />;
}

function Text({ rules }: { rules: string }) {
  return (
    <section class="rules" aria-label={t.chatRules} tabIndex={0}>
      <h3>{t.chatRules}</h3>
      <p dir="auto">{rules}</p>
    </section>
  );
}

export function UnreadRules({ room, user, close }: InRoom & { user: string; close(): void }) {
  const rules = useRules(room);
  const key = `rules.${user}.${room.name}`;
  if (rules === '' || recall(key) === rules) return null;
  const accept = () => {
    remember(key, rules);
    close();
  };
  return (
    <div class="done stack" role="status">
      <Text rules={rules} />
      <button type="button" class="btn" onClick={accept}>
        {t.rulesRead}
      </button>
    </div>
  );
}
