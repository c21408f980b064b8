// The ban list: who may not write in a room, since when, why and until when.
import type { Banned } from './events';
import type { Outcome } from './questions';
import { h, icon, replace } from '../app/dom';
import { day } from '../app/format';
import { t } from '../text';

export interface BanListActions {
  /** The page behind a user. */
  load(after: string): Promise<Outcome<{ items: Banned[]; next: string }>>;
  unban(user: string): void;
}

export class BanList {
  private readonly list = h('ul', { class: 'list' });
  private readonly state = h('p', { class: 'muted', role: 'status' });
  private readonly more = h('button', { type: 'button', class: 'btn', hidden: true }, t.more);
  readonly element = h('dialog', { class: 'bans', 'aria-label': t.bannedUsers },
    h('div', { class: 'stack' }, h('div', { class: 'row' }, h('h2', { class: 'grow' }, t.bannedUsers),
      h('button', { type: 'button', class: 'btn', onclick: () => this.element.close() }, t.close)),
    this.state, this.list, this.more));

  constructor(private readonly actions: BanListActions) {}

  open(): void {
    replace(this.list);
    this.element.showModal();
    this.load('');
  }

  /** Somebody was banned or unbanned. */
  changed(): void {
    if (!this.element.open) return;
    replace(this.list);
    this.load('');
  }

  private load(after: string): void {
    this.more.hidden = true;
    this.state.textContent = t.loading;
    void this.actions.load(after).then((answer) => {
      if (!answer.ok) {
        this.state.textContent = t.listLater;
        return;
      }
      const { items, next } = answer.value;
      if (after === '') replace(this.list);
      this.list.append(...items.map((b) => this.row(b)));
      this.state.textContent = this.list.childElementCount === 0 && next === '' ? t.nobodyBanned : '';
      this.more.hidden = next === '';
      this.more.onclick = () => this.load(next);
    });
  }

  private row(b: Banned): HTMLElement {
    const until = b.until === 0 ? t.untilUnban : t.until(day(b.until));
    const button = h('button', { type: 'button', class: 'btn', 'aria-label': t.unbanUser(b.user), onclick: () => {
      button.disabled = true;
      this.actions.unban(b.user);
    } }, t.unban);
    return h('li', {}, icon('user'),
      h('div', { class: 'grow' }, h('strong', {}, b.user), ` ${until}`,
        h('div', { class: 'muted small' }, t.byAt(b.by, day(b.time))),
        b.reason !== '' && h('bdi', { class: 'muted', dir: 'auto' }, b.reason)),
      button);
  }
}
