// Requests to a room from components.
import { useEffect, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { ChatClient } from './client';
import { refusalText, RoomState } from './state';

export interface InRoom { room: RoomState }

/** `act` returns the answer, or undefined after a refusal, which `problem` then shows. */
export function useAct(room: RoomState) {
  const [text, explain] = useState('');
  async function act<T = object>(command: object): Promise<T | undefined> {
    const answer = await room.ask<T>(command);
    explain(answer.ok ? '' : refusalText(answer));
    return answer.ok ? answer.value : undefined;
  }
  return { act, problem: text !== '' && <p class="note err" role="alert"><bdi>{text}</bdi></p> };
}

/** For work of many requests. `problem` shows the error that has ended it. */
export function useTask() {
  const [isBusy, setBusy] = useState(false);
  const [text, explain] = useState('');
  async function run(task: () => Promise<void>): Promise<void> {
    setBusy(true);
    explain(await task().then(() => '', (e: Error) => e.message));
    setBusy(false);
  }
  return { run, isBusy, problem: text !== '' && <p class="note err" role="alert"><bdi>{text}</bdi></p> };
}

/** The state of a room, for a screen that does not show its chat. */
export function useRoom(name: string): RoomState | undefined {
  const [room, set] = useState<RoomState>();
  useEffect(() => {
    const state: RoomState = new RoomState(name, (command) => client.ask(command));
    const client = new ChatClient(name, null, { begins: () => void state.load(), event: (e) => state.event(e, true) }, { history: 0 });
    set(state);
    return () => client.close();
  }, [name]);
  return room;
}

/** A moderators' list, loaded again whenever it may have changed. */
export function useList<T>(room: RoomState, command: object): T | undefined {
  return useLoaded(async () => {
    const answer = await room.ask<T>(command);
    if (!answer.ok) throw new Error(answer.message);
    return answer.value;
  }, `${JSON.stringify(command)} ${room.revision.value}`, 0, undefined, true).value;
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

/** A form's handler that gets its fields, trimmed, and the name of the button. */
export function submitted(handle: (fields: Record<string, string>, form: HTMLFormElement, button: string) => unknown) {
  return (e: SubmitEvent) => {
    e.preventDefault();
    const form = e.currentTarget as HTMLFormElement;
    handle(Object.fromEntries([...new FormData(form)].map(([k, v]) => [k, String(v).trim()])), form, e.submitter?.getAttribute('name') ?? '');
  };
}
