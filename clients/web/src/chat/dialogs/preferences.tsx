// A viewer's own settings in a chat.
import { t } from '../../text';
import { useAct, type InRoom } from '../hooks';
import { Rules } from '../rules';
import { isSpoken, setSpoken } from '../spoken';

export function Preferences({ room, close }: InRoom & { close(): void }) {
  const { act, problem } = useAct(room);
  const you = room.you.value;
  const change = (command: object) => void act(command).then(() => room.load());
  return (
    <>
      <Rules room={room} />
      <p>{t.pointsText}</p>
      <label class="switch">
        <input
          type="checkbox"
          role="switch"
          checked={isSpoken.value}
          onChange={(e) => setSpoken(e.currentTarget.checked)}
        />
        <span>{t.announceMessages}</span>
      </label>
      <label class="field">
        {t.nameColor}
        <input
          type="color"
          value={you?.color || '#0f766e'}
          onChange={(e) => change({ type: 'color', color: e.currentTarget.value })}
        />
      </label>
      <ul class="list">
        {you?.muted.map((user) => (
          <li key={user}>
            <bdi class="grow">{user}</bdi>
            <button
              type="button"
              class="btn"
              aria-label={`${t.unmute}: ${user}`}
              onClick={() => change({ type: 'mute', user, on: false })}
            >
              {t.unmute}
            </button>
          </li>
        ))}
      </ul>
      <button
        type="button"
        class="btn danger"
        onClick={() => {
          if (confirm(t.purgeOwnSure))
            void act({ type: 'purge', user: you?.user }).then((ok) => ok && close());
        }}
      >
        {t.purgeOwn}
      </button>
      {problem}
    </>
  );
}
