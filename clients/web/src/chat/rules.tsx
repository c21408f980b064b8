// The channel's chat rules. They appear when somebody begins to write, and again after a change.
import { useLoaded } from '../app/hooks';
import { recall, remember } from '../app/store';
import { channel } from '../net/api';
import { t } from '../text';
import type { InRoom } from './hooks';
import type { RoomState } from './state';

/** They are loaded again when `turn` changes. */
function useRules(room: RoomState, turn = 0): string {
  const key = `${room.name} ${turn}`;
  const known = useLoaded(() => channel(room.name), key, 0, undefined, true).value;
  return String(known?.settings?.chat_rules ?? '');
}

export function Rules({ room }: InRoom) {
  const rules = useRules(room);
  return rules === '' ? null : <Text rules={rules} />;
}

function Text({ rules }: { rules: string }) {
  return (
    <section class="rules" aria-label={t.chatRules}>
      <h3>{t.chatRules}</h3>
      <p>{rules}</p>
    </section>
  );
}

interface Props extends InRoom {
  user: string;
  turn: number;
  close(): void;
}

export function UnreadRules({ room, user, turn, close }: Props) {
  const rules = useRules(room, turn);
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
