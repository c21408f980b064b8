// Actions on many held messages. They are sent one by one, so each is in the log and can be undone.
import type { Message, Page } from 'weir-client/chat/events';
import type { Outcome } from 'weir-client/chat/questions';
import { refusalText, type RoomState } from '../chat/state';
import { sleep } from '../net/nodes';
import { comparable } from '../text/forms';

const PAGE = 100;
const PAUSE_MS = 40; // a connection may send 50 requests a second
const DONE_ALREADY = new Set(['not_found', 'already_banned', 'exists']);

/** What somebody else has done already counts as done. */
export async function attempt<T>(
  room: RoomState,
  command: object,
): Promise<Outcome<T | undefined>> {
  const [answer] = await Promise.all([room.ask<T>(command), sleep(PAUSE_MS)]);
  return !answer.ok && DONE_ALREADY.has(answer.code) ? { ok: true, value: undefined } : answer;
}

export async function request<T>(room: RoomState, command: object): Promise<T | undefined> {
  const answer = await attempt<T>(room, command);
  if (answer.ok) return answer.value;
  throw new Error(refusalText(answer));
}

export function isOfTeam(m: Message): boolean {
  return m.badges.some((b) => b.kind !== 'sub' && b.kind !== 'gifter');
}

/** All that wait now, the newest first. */
export async function allHeld(room: RoomState): Promise<Message[]> {
  const all: Message[] = [];
  for (;;) {
    const before = all[all.length - 1]?.offset;
    const page = await request<Page<Message>>(room, { type: 'held', before, limit: PAGE });
    all.push(...(page?.items ?? []));
    if (!page?.more) return all;
  }
}

/** Who has written the phrase, in a held message or in the room's newest messages. */
export async function authorsOf(room: RoomState, phrase: string): Promise<string[]> {
  const held = await allHeld(room);
  const shown = await request<Page<Message>>(room, { type: 'history', limit: PAGE });
  const found = [...held, ...(shown?.items ?? [])].filter(
    (m) => m.type === 'message' && !isOfTeam(m) && comparable(m.text).includes(comparable(phrase)),
  );
  return [...new Set(found.map((m) => m.user))].sort();
}

export async function removeAll(room: RoomState): Promise<void> {
  for (const { offset } of await allHeld(room)) {
    await request(room, { type: 'review', target: offset, allow: false });
  }
}

export async function banAll(room: RoomState, users: string[]): Promise<void> {
  for (const user of users) await request(room, { type: 'ban', user });
}
