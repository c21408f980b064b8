// The ban list: who may not write in a room, since when, why and until when.
import { day } from '../app/format';
import { Icon } from '../parts/icon';
import { Rows } from '../parts/list';
import { t } from '../text';
import type { Banned } from 'weir-client/chat/events';
import { askRoom, useRoomPages, type InRoom } from './hooks';

export function Bans({ room, unban }: InRoom & { unban: (user: string) => void }) {
  const list = useRoomPages<Banned>(room, 'bans', (after) =>
    askRoom(room, { type: 'bans', after }),
  );
  const row = ({ user, until, by, time, reason }: Banned) => (
    <li key={user}>
      <Icon name="user" />
      <div class="grow">
        <strong>{user}</strong> {until === 0 ? t.untilUnban : t.until(day(until))}
        <div class="muted small">{t.byAt(by, day(time))}</div>
        {reason !== '' && <bdi class="muted">{reason}</bdi>}
      </div>
      <button type="button" class="btn" aria-label={t.unbanUser(user)} onClick={() => unban(user)}>
        {t.unban}
      </button>
    </li>
  );
  return (
    <Rows list={list} empty={t.nobodyBanned}>
      {row}
    </Rows>
  );
}
