// The elements of one message. The styles show each tool to those who may use it.
import { h, icon, type Child } from '../app/dom';
import { hue, span, timeOfDay } from '../app/format';
import { loadPicture } from '../net/pictures';
import type { IconName } from '../parts/icons';
import { t } from '../text';
import { withTierName } from '../tiers/names';
import type { Badge, Message, Notice } from 'weir-client/chat/events';
import { emojiNamed, loadEmoji } from './emotes/emoji';
import { partsOf, type Part } from './emotes/words';
import { noticeText } from './notices';
import type { RoomState } from './state';
import { pieces } from './text';

const TIMEOUT_S = 600;
const BADGES: Record<Badge['kind'], IconName> = {
  owner: 'crown',
  staff: 'gear',
  moderator: 'shield',
  vip: 'gem',
  sub: 'star',
  gifter: 'gift',
};

export function emoteImage(path: string, word?: string): HTMLImageElement {
  const img = h('img', { class: 'emote', alt: word ?? '', title: word });
  loadPicture(img, path);
  return img;
}

export interface LineActions {
  delete(message: Message | Notice): void;
  ban(user: string, seconds: number): void;
  report(message: Message): void;
  reply(message: Message): void;
  card(message: Message): void;
}

/** A code stays text until the list of emoji has arrived, and if it names none. */
function emojiNode({ text, name }: Part): Child {
  const known = emojiNamed(name);
  if (known) return known;
  const node = document.createTextNode(text);
  void loadEmoji().then(() => {
    const emoji = emojiNamed(name);
    if (emoji) node.data = emoji;
  });
  return node;
}

export function textNodes(
  room: Pick<RoomState, 'emoteUrl'>,
  text: string,
  emotes: string[] = [],
): Child[] {
  const nodeOf = (part: Part): Child => {
    if (part.kind === 'emote') return emoteImage(room.emoteUrl(part.name), part.text);
    if (part.kind === 'code') return emojiNode(part);
    if (part.kind === 'text') return part.text;
    return h('b', { class: 'mention', 'data-to': part.name, dir: 'ltr' }, part.text);
  };
  return pieces(text).flatMap<Child>((p) =>
    p.href === undefined
      ? partsOf(p.text, emotes).map(nodeOf)
      : h(
          'a',
          { href: p.href, target: '_blank', rel: 'noopener noreferrer nofollow', dir: 'ltr' },
          p.text,
        ),
  );
}

function badgeTitle(b: Badge, room: string): string {
  if (b.kind === 'owner') return t.owner;
  if (b.kind !== 'sub') return t.badges[b.kind];
  const tier = b.tier ?? 1;
  return withTierName(t.subscriberFor(tier, b.months ?? 1), room, tier);
}

function badge(b: Badge, room: string): Child {
  const title = badgeTitle(b, room);
  const months = (b.months ?? 0) > 1 && b.months;
  return (
    b.kind in BADGES &&
    h(
      'span',
      {
        class: `chat-badge ${b.kind === 'moderator' ? 'mod' : b.kind}${b.tier ? ` tier${b.tier}` : ''}`,
        role: 'img',
        title,
        'data-months': months,
      },
      icon(BADGES[b.kind]),
    )
  );
}

function tool(users: string, label: Child, title: string, act: () => void): HTMLElement {
  return h('button', { type: 'button', class: users, title, onclick: act }, label);
}

function tools(m: Message, actions: LineActions): HTMLElement {
  const isOwner = m.badges.some((b) => b.kind === 'owner');
  return h(
    'span',
    { class: 'tools' },
    tool('mods author', t.delete, t.deleteOf(m.user), () => actions.delete(m)),
    !isOwner &&
      tool('mods', span(TIMEOUT_S), t.timeOutOf(m.user, span(TIMEOUT_S)), () =>
        actions.ban(m.user, TIMEOUT_S),
      ),
    !isOwner && tool('mods danger', t.ban, t.banOf(m.user), () => actions.ban(m.user, 0)),
    tool('mods author others', icon('undo'), t.replyTo(m.user), () => actions.reply(m)),
    tool('others', t.report, t.reportOf(m.user), () => actions.report(m)),
    tool('mods others', icon('more'), t.moreAbout(m.user), () => actions.card(m)),
  );
}

/** A chosen name is not unique, so the account's name follows it. */
function nameNodes(m: Message): Child[] {
  if (!m.shown_name) return [m.display_name];
  return [
    h('bdi', {}, m.shown_name),
    ' ',
    h('bdi', { class: 'handle', dir: 'ltr' }, `@${m.display_name}`),
  ];
}

export function messageLine(
  room: Pick<RoomState, 'emoteUrl'>,
  m: Message,
  actions?: LineActions,
): HTMLElement {
  const at = new Date(m.time);
  const text = h(
    'bdi',
    { class: 'text', dir: 'auto', 'data-emotes': m.emotes?.join(' ') },
    ...(m.deleted_by === undefined
      ? textNodes(room, m.text, m.emotes)
      : [h('em', {}, t.messageDeleted)]),
  );
  const name = h(
    'span',
    { class: m.color ? 'name chosen' : 'name', title: m.user, onclick: () => actions?.card(m) },
    ...nameNodes(m),
  );
  name.style.setProperty('--hue', String(hue(m.user)));
  if (m.color) name.style.setProperty('--chosen', m.color);
  const quote =
    m.reply &&
    h(
      'p',
      { class: 'quote one', 'data-to': m.reply.user, 'data-target': m.reply.target },
      icon('undo'),
      `${m.reply.user}: `,
      h('bdi', {}, m.reply.text || t.messageDeleted),
    );
  // The spaces and the colon are for copied lines, too: "14:58 Ann: hello".
  return h(
    'li',
    {
      class: ['message', m.style, m.first && 'first'].filter(Boolean).join(' '),
      'data-offset': m.offset,
      'data-user': m.user,
      tabindex: -1,
    },
    quote,
    m.style === 'announcement' && h('p', { class: 'quote' }, t.announcement),
    h('time', { datetime: at.toISOString(), title: at.toLocaleString() }, timeOfDay(m.time)),
    ' ',
    ...m.badges.map((b) => badge(b, m.room)),
    name,
    m.style === 'action' ? ' ' : ': ',
    text,
    actions && tools(m, actions),
  );
}

/** It has a user's own words, so that it can be deleted like a message. */
export function tipLine(e: Notice, actions: LineActions): HTMLElement {
  const text = h(
    'bdi',
    { class: 'text', dir: 'auto' },
    e.deleted_by === undefined ? noticeText(e) : h('em', {}, t.messageDeleted),
  );
  return h(
    'li',
    { class: 'message notice', 'data-offset': e.offset, 'data-user': e.user, tabindex: -1 },
    icon('star'),
    text,
    h(
      'span',
      { class: 'tools' },
      tool('mods', t.delete, t.deleteOf(e.user), () => actions.delete(e)),
    ),
  );
}
