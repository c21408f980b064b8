// Messages that wait for a moderator.
import { number } from '../app/format';
import type { Message, Page } from '../chat/events';
import { useAct, useList, type InRoom } from '../chat/hooks';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { useStill } from './still';

export function Held({ room }: InRoom) {
  const page = useList<Page<Message & { hold: keyof typeof t.holds; hold_detail: string }>>(room, { type: 'held' });
  const { act, problem } = useAct(room);
  const { rows, isGone, listeners } = useStill([...page?.items ?? []].reverse());
  const review = (button: HTMLElement, target: number, allow: boolean) => {
    const row = button.closest('li')!;
    (row.nextElementSibling ?? row.previousElementSibling)?.querySelector('button')?.focus({ preventScroll: true });
    void act({ type: 'review', target, allow });
  };
  return (
    <section class="box stack">
      <div class="row"><h2 class="grow">{t.waitingForYou}</h2><span class="mark" role="status">{number(page?.items.length ?? 0)}{page?.more && '+'}</span></div>
      <ul class="list held tall" {...listeners}>
        {rows.map((m) => (
          <li key={m.offset}>
            <p><button type="button" class="quiet" onClick={() => { room.card.value = { user: m.user }; }}>{m.display_name}</button> <bdi>{m.text}</bdi></p>
            <p class="muted small">{t.holds[m.hold]}{m.hold_detail && <>: <bdi>{m.hold_detail}</bdi></>}</p>
            <div class="row wrap">
              {[true, false].map((allow) => (
                <button type="button" class={allow ? 'btn' : 'btn danger'} disabled={isGone(m)} onClick={(e) => review(e.currentTarget, m.offset, allow)}>
                  <Icon name={allow ? 'check' : 'x'} />{allow ? t.letThrough : t.remove}
                </button>
              ))}
            </div>
          </li>
        ))}
      </ul>
      {problem}
    </section>
  );
}
