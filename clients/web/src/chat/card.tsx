// A person in a room. Moderators also see messages and earlier actions, and act from here.
import { isOff } from '../app/features';
import { day, span, timeOfDay } from '../app/format';
import { toast } from '../app/toast';
import { Actions } from '../desk/actions';
import { ask } from '../net/api';
import { Field, Switch } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { List } from '../parts/list';
import { explain } from '../parts/problem';
import { confirmRole } from '../audience/roles';
import { t } from '../text';
import type { Action, Banned, Message, Page } from 'weir-client/chat/events';
import { askRoom, useAct, useEvents, type InRoom } from './hooks';

const TIMEOUTS_S = [60, 600, 3600, 86_400, 604_800];

interface Known extends Page<Action> {
  role: string;
  created: number;
  follows: number;
  looks_like: string;
  ban?: Banned;
  messages: (Message & { deleted_text?: string })[];
}

function History({ room, user }: InRoom & { user: string }) {
  const list = useEvents<Action, Known>(room, { type: 'card', user, limit: 20 });
  const { act, problem } = useAct(room);
  const known = list.first;
  const actions = (
    <List list={list} empty={null}>
      {(items) => <Actions room={room} items={items} />}
    </List>
  );
  if (!known) return actions;
  const ban = ({ reason = '', seconds, forever }: Values) =>
    askRoom(
      room,
      { type: 'ban', user, reason: reason.trim(), seconds: forever ? 0 : Number(seconds) },
      'reason',
    );
  return (
    <>
      <p class="muted small">
        {[
          known.created && t.joinedOn(day(known.created)),
          known.follows && t.followsSince(day(known.follows)),
        ]
          .filter(Boolean)
          .join(' · ')}
      </p>
      {known.looks_like && (
        <p class="note warn">
          {t.holds.look_alike}: {known.looks_like}
        </p>
      )}
      {known.ban && (
        <p class="note err">
          <span class="grow">
            {t.wasBanned(user)} {known.ban.until ? t.until(day(known.ban.until)) : t.untilUnban}
          </span>
          <button type="button" class="btn" onClick={() => void act({ type: 'unban', user })}>
            {t.unban}
          </button>
        </p>
      )}
      <ul class="said small" tabIndex={0} aria-label={t.earlierMessages}>
        {known.messages.map((m) => (
          <li key={m.offset}>
            <time class="muted" title={day(m.time)}>
              {timeOfDay(m.time)}
            </time>{' '}
            <bdi>{m.deleted_by ? <s>{m.deleted_text ?? t.messageDeleted}</s> : m.text}</bdi>
          </li>
        ))}
      </ul>
      {known.role !== 'owner' && user !== room.you.value?.user && (
        <CustomForm button={false} send={ban} isDisposable>
          <Field label={t.reason} name="reason" maxLength={125} dir="auto" />
          <div class="row wrap">
            <select class="round" name="seconds" aria-label={t.duration}>
              {TIMEOUTS_S.map((s) => (
                <option key={s} value={s}>
                  {span(s)}
                </option>
              ))}
            </select>
            <button class="btn">
              <Icon name="clock" />
              {t.timeOut}
            </button>
            <button class="btn danger" name="forever" value="on">
              <Icon name="ban" />
              {t.ban}
            </button>
            <button class="btn" type="button" onClick={() => void act({ type: 'purge', user })}>
              <Icon name="bin" />
              {t.purge}
            </button>
          </div>
          {room.you.value?.role === 'owner' &&
            (['moderator', 'vip'] as const).map((role) => (
              <Switch
                key={role}
                isOn={known.role === role}
                change={(on) =>
                  on && !confirmRole(user, role)
                    ? room.revise()
                    : void act({ type: 'role', user, role, on }).then(() => room.revise())
                }
              >
                {t.badges[role]}
              </Switch>
            ))}
        </CustomForm>
      )}
      {problem}
      {actions}
    </>
  );
}

function InviteButton({ room, user }: InRoom & { user: string }) {
  const invite = async () => {
    const answer = await ask('POST', `/api/channels/${room.name}/stage/links`, { user });
    toast(answer.ok ? t.stageUserInvited(user) : explain(answer));
    if (answer.ok) room.card.value = undefined;
  };
  return (
    <button type="button" class="btn" onClick={() => void invite()}>
      <Icon name="mic" />
      {t.stageInviteUser}
    </button>
  );
}

export function Card({
  room,
  user,
  offset,
  report,
}: InRoom & { user: string; offset?: number; report(user: string, offset: number): void }) {
  const { act, problem } = useAct(room);
  const you = room.you.value;
  const close = () => {
    room.card.value = undefined;
  };
  return (
    <>
      {room.moderates.value && <History room={room} user={user} />}
      <div class="row wrap">
        {offset !== undefined && room.moderates.value && (
          <button
            type="button"
            class="btn"
            onClick={() => void act({ type: 'pin', target: offset }).then((ok) => ok && close())}
          >
            <Icon name="pin" />
            {t.pin}
          </button>
        )}
        {you?.role === 'owner' && user !== you.user && !isOff('stage') && (
          <InviteButton room={room} user={user} />
        )}
        {offset !== undefined && user !== you?.user && (
          <button
            type="button"
            class="btn"
            onClick={() => {
              report(user, offset);
              close();
            }}
          >
            <Icon name="flag" />
            {t.report}
          </button>
        )}
      </div>
      {user !== you?.user && (
        <Switch
          isOn={you?.muted.includes(user) ?? false}
          change={(on) => void act({ type: 'mute', user, on }).then(() => room.load())}
        >
          {t.muteUser}
        </Switch>
      )}
      {problem}
    </>
  );
}
