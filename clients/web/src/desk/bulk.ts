// The messages that a moderator can select, and one action on many of them.
import type { Message, Page, RoomEvent } from 'weir-client/chat/events';
import { refusalText, type RoomState } from '../chat/state';
import { comparable } from '../text/forms';
import { attempt, isOfTeam, request } from './sweep';

const PAGE = 100;
const PAGES = 5;
/** They concern one message or person. Any other refusal would repeat itself. */
const OF_ONE = new Set(['forbidden', 'bad_request']);

export interface Row {
  /** The offset of a message, or the name of a person. */
  id: string;
  /** The newest first. */
  messages: [Message, ...Message[]];
}

export interface Progress {
  done: number;
  all: number;
  /** Why some were refused. */
  refusals: string[];
}

/** Of the room's newest events, the messages that still show, the newest first. */
export async function recentMessages(room: RoomState): Promise<Message[]> {
  const events: RoomEvent[] = [];
  for (let i = 0; i < PAGES; i++) {
    const command = { type: 'history', before: events[0]?.offset, limit: PAGE };
    const page = await request<Page<RoomEvent>>(room, command);
    events.unshift(...(page?.items ?? []));
    if (!page?.more) break;
  }
  const bannedAt = new Map<string, number>();
  for (const e of events) {
    if (e.type === 'ban') bannedAt.set(e.user, e.offset);
    if (e.type === 'unban') bannedAt.delete(e.user);
  }
  return events
    .filter((e): e is Message => e.type === 'message')
    .filter((m) => m.deleted_by === undefined && !isOfTeam(m))
    .filter((m) => m.offset > (bannedAt.get(m.user) ?? -1))
    .reverse();
}

/** The messages with this text in them or in their author's name. */
export function rowsOf(messages: Message[], wanted: string, isByPerson: boolean): Row[] {
  const rows = new Map<string, Row>();
  for (const m of messages) {
    const texts = [m.text, m.user, m.display_name, m.shown_name ?? ''];
    if (!texts.some((text) => comparable(text).includes(comparable(wanted)))) continue;
    const id = isByPerson ? m.user : String(m.offset);
    const row = rows.get(id);
    if (row) row.messages.push(m);
    else rows.set(id, { id, messages: [m] });
  }
  return [...rows.values()];
}

export function authorsIn(rows: Row[]): string[] {
  return [...new Set(rows.map((row) => row.messages[0].user))];
}

/** Sends them one by one, until `signal` ends it. */
export async function sendAll(
  room: RoomState,
  commands: object[],
  signal: AbortSignal,
  report: (progress: Progress) => void,
): Promise<void> {
  const progress: Progress = { done: 0, all: commands.length, refusals: [] };
  for (const command of commands) {
    if (signal.aborted) return;
    const answer = await attempt(room, command);
    if (answer.ok) progress.done++;
    else if (OF_ONE.has(answer.code)) progress.refusals.push(refusalText(answer));
    else throw new Error(refusalText(answer));
    report({ ...progress });
  }
}
