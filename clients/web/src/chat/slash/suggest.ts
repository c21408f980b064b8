// Completes the name of a command, and the user that it is about.
import type { Choice } from '../emotes/choices';
import type { RoomState } from '../state';
import { nameOf } from '../text';
import { COMMANDS, findCommand, mayUse } from './table';
import { argumentsOf } from './words';

export interface Suggestions {
  /** What a choice replaces. */
  word: string;
  choices: Choice[];
}

/** For the text before the cursor. Undefined: that is no such place. */
export function suggest(room: RoomState, before: string): Suggestions | undefined {
  const [all, name = '', user] = /^\/(\w*)(?: +(@?\w*))?$/.exec(before.toLowerCase()) ?? [];
  if (all === undefined) return undefined;
  const usable = COMMANDS.filter((command) => mayUse(command, room.you.peek()?.role));
  if (user === undefined) {
    const found = usable.filter((command) => command.name.startsWith(name));
    return { word: all, choices: found.map((c) => ({ text: `/${c.name}`, name: argumentsOf(c) })) };
  }
  const command = findCommand(name);
  if (command?.takes[0] !== 'user' || !usable.includes(command)) return undefined;
  const others = [...room.names].reverse().filter((other) => other !== room.you.peek()?.user);
  const found = others.filter((other) => other.startsWith(nameOf(user)));
  return { word: user, choices: found.map((text) => ({ text, name: '' })) };
}
