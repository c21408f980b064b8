// Messages that wait for a moderator.
import { useState } from 'preact/hooks';
import { number } from '../app/format';
import type { Message } from 'weir-client/chat/events';
import { useAct, useEvents, useTask, type InRoom } from '../chat/hooks';
import { Icon } from '../parts/icon';
import { List } from '../parts/list';
import { Name } from '../parts/name';
import { t } from '../text';
import { BanByPhrase } from './phrase';
import { useStill } from './still';
import { removeAll } from './sweep';

export function Held({ room }: InRoom) {
  const list = useEvents<Message & { hold: keyof typeof t.holds; hold_detail: string }>(room, {
    type: 'held',
  });
  const { act, problem } = useAct(room);
  const { rows, isGone, listeners } = useStill([...(list.items ?? [])].reverse());
  const sweep = useTask();
  const [isBanning, setBanning] = useState(false);
  const decide = (button: HTMLElement, command: object) => {
    const row = button.closest('li')!;
    (row.nextElementSibling ?? row.previousElementSibling)
      ?.querySelector('button')
      ?.focus({ preventScroll: true });
    void act(command);
  };
  return (
    <section class="box stack">
      <div class="row">
        <h2 class="grow">{t.waitingForYou}</h2>
        <span class="mark" role="status">
          {number(list.items?.length ?? 0)}
          {list.hasMore && '+'}
        </span>
      </div>
      <div class="row wrap">
        <button
          type="button"
          class="btn danger"
          disabled={sweep.isBusy || !list.items?.length}
          onClick={() => {
            if (confirm(t.removeAllSure)) void sweep.run(() => removeAll(room));
          }}
        >
          <Icon name="bin" />
          {sweep.isBusy ? t.wait : t.removeAll}
        </button>
        <button type="button" class="btn" onClick={() => setBanning(true)}>
          <Icon name="ban" />
          {t.banByPhrase}
        </button>
        <button
          type="button"
          class="btn"
          onClick={() => {
            room.dialog.value = 'many';
          }}
        >
          <Icon name="check" />
          {t.selectMany}
        </button>
      </div>
      {sweep.problem}
      {isBanning && <BanByPhrase room={room} close={() => setBanning(false)} />}
      <List list={{ ...list, items: rows }} empty={null}>
        {() => (
          <ul class="list held tall" {...listeners}>
            {rows.map((m) => (
              <li key={m.offset}>
                <p>
                  <button
                    type="button"
                    class="quiet"
                    onClick={() => {
                      room.card.value = { user: m.user };
                    }}
                  >
                    <Name account={m.display_name} shown={m.shown_name} />
                  </button>{' '}
                  <bdi>{m.text}</bdi>
                </p>
                <p class="muted small">
                  {t.holds[m.hold]}
                  {m.hold_detail && (
                    <>
                      : <bdi>{m.hold_detail}</bdi>
                    </>
                  )}
                </p>
                <div class="row wrap">
                  {[true, false].map((allow) => (
                    <button
                      type="button"
                      class={allow ? 'btn' : 'btn danger'}
                      disabled={isGone(m)}
                      onClick={(e) =>
                        decide(e.currentTarget, { type: 'review', target: m.offset, allow })
                      }
                    >
                      <Icon name={allow ? 'check' : 'x'} />
                      {allow ? t.letThrough : t.remove}
                    </button>
                  ))}
                  <button
                    type="button"
                    class="btn danger"
                    title={t.banOf(m.user)}
                    disabled={isGone(m)}
                    onClick={(e) => decide(e.currentTarget, { type: 'ban', user: m.user })}
                  >
                    <Icon name="ban" />
                    {t.ban}
                  </button>
                </div>
              </li>
            ))}
          </ul>
        )}
      </List>
      {problem}
    </section>
  );
}
