// Requests to a room from components.
import { useEffect, useRef, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import type { Result } from '../net/api';
import { invalid } from '../parts/problem';
import { usePages, type Load } from '../parts/use_list';
import { ChatClient } from './client';
import type { Page } from 'weir-client/chat/events';
import { refusalText, RoomState } from './state';

export interface InRoom {
  room: RoomState;
}

/** `act` returns the answer, or undefined after a refusal, which `problem` then shows. */
export function useAct(room: RoomState) {
  const [text, explain] = useState('');
  async function act<T = object>(command: object): Promise<T | undefined> {
    const answer = await room.ask<T>(command);
    explain(answer.ok ? '' : refusalText(answer));
    return answer.ok ? answer.value : undefined;
  }
  return {
    act,
    problem: text !== '' && (
      <p class="note err" role="alert">
        <bdi>{text}</bdi>
      </p>
    ),
  };
}

/** For work of many requests. `problem` shows the error that has ended it. */
export function useTask() {
  const [isBusy, setBusy] = useState(false);
  const [text, explain] = useState('');
  async function run(task: () => Promise<void>): Promise<void> {
    setBusy(true);
    explain(
      await task().then(
        () => '',
        (e: Error) => e.message,
      ),
    );
    setBusy(false);
  }
  return {
    run,
    isBusy,
    problem: text !== '' && (
      <p class="note err" role="alert">
        <bdi>{text}</bdi>
      </p>
    ),
  };
}

/** The state of a room, for a screen that does not show its chat. */
export function useRoom(name: string): RoomState | undefined {
  const [room, set] = useState<RoomState>();
  useEffect(() => {
    const state: RoomState = new RoomState(name, (command) => client.ask(command));
    const client = new ChatClient(
      name,
      null,
      { begins: () => void state.load(), event: (e) => state.event(e, true) },
      { history: 0 },
    );
    set(state);
    return () => client.close();
  }, [name]);
  return room;
}

/** An answer for moderators, loaded again whenever it may have changed. */
export function useAnswer<T>(room: RoomState, command: object): T | undefined {
  return useLoaded(
    async () => {
      const answer = await room.ask<T>(command);
      if (!answer.ok) throw new Error(answer.message);
      return answer.value;
    },
    `${JSON.stringify(command)} ${room.revision.value}`,
    0,
    undefined,
    true,
  ).value;
}

/** The seconds until a time of the node's clock; negative after it. The component is drawn twice a second until then. */
export function useSecondsUntil(room: RoomState, time: number): number {
  const [, draw] = useState(0);
  const left = (time - room.now()) / 1000;
  useEffect(() => {
    const timer = left > 0 ? setInterval(() => draw((n) => n + 1), 500) : undefined;
    return () => clearInterval(timer);
  }, [left > 0]);
  return left;
}

const ABOUT_A_VALUE = [
  'bad_request',
  'bad_text',
  'not_found',
  'room_not_found',
  'exists',
  'filtered',
];

/** A request for a form or a list. A refusal of a value is shown at `field`. */
export async function askRoom<T = object>(
  room: RoomState,
  command: object,
  field = '',
): Promise<Result<T>> {
  const answer = await room.ask<T>(command);
  if (answer.ok) return answer;
  if (ABOUT_A_VALUE.includes(answer.code)) return invalid(field, refusalText(answer));
  return { ok: false, status: 0, code: '', message: refusalText(answer) };
}

/** A moderators' list, loaded again whenever it may have changed. */
export function useRoomPages<T, A = unknown>(room: RoomState, key: string, load: Load<T, A>) {
  const list = usePages(`${room.name} ${key}`, load);
  const revision = room.revision.value;
  const first = useRef(revision);
  useEffect(() => {
    if (revision !== first.current) list.again();
  }, [revision]);
  return list;
}

/** The same for a list of the room's events, the newest first. */
export function useEvents<T extends { offset: number }, A extends Page<T> = Page<T>>(
  room: RoomState,
  command: object,
) {
  return useRoomPages<T, A>(room, JSON.stringify(command), async (after) => {
    const page = await askRoom<A>(room, { ...command, before: after ? Number(after) : undefined });
    if (!page.ok) return page;
    const { items, more } = page.value;
    return {
      ok: true,
      value: {
        items,
        next: more ? items[items.length - 1]?.offset.toString() : null,
        answer: page.value,
      },
    };
  });
}
