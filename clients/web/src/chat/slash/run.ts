// Carries out a command other than a message, and tells its result to the one who typed it.
import { confirmRole } from '../../audience/roles';
import { t } from '../../text';
import type { Lines } from '../lines';
import type { Moderation } from '../moderation';
import type { Refusal } from 'weir-client/chat/answers';
import type { Command } from 'weir-client/chat/outbox';
import { doubtAbout } from '../raid/doubt';
import { refusalText, type RoomState } from '../state';
import type { Slash } from './table';
import { isolated } from './words';

export interface Surroundings {
  room: RoomState;
  lines: Lines;
  moderation: Moderation;
  trouble(why: Refusal): void;
}

/** Like the buttons for the same, these wait for a connection. */
const QUEUED = ['ban', 'unban', 'slow', 'set'];

function deleteNewest({ lines, moderation, trouble }: Surroundings, user: string): void {
  const offset = lines.newestOf(user);
  if (offset === undefined) trouble({ code: '', message: t.slashNoMessage(user) });
  else moderation.delete({ offset });
}

async function ask(around: Surroundings, command: Slash, request: Slash['request']): Promise<void> {
  const { room, lines, trouble } = around;
  const answer = await room.ask<{ users?: string[] }>(request);
  const typed = isolated(`/${command.name} ${String(request.user ?? '')}`.trim());
  if (!answer.ok) return trouble({ code: '', message: `${typed}: ${refusalText(answer)}` });
  const { users } = answer.value;
  const result = users ? users.join(', ') || t.slashNobody : t.done;
  lines.system(`${typed}: ${result}`);
  lines.toBottom();
  if (request.type === 'color') await room.load();
}

async function raidOrAsk(
  around: Surroundings,
  command: Slash,
  request: Slash['request'],
): Promise<void> {
  const { room } = around;
  const raid = () => void ask(around, command, request);
  const doubt = await doubtAbout(String(request.channel), room.name);
  if (doubt) room.raidQuestion.value = { doubt, raid };
  else raid();
}

export function run(around: Surroundings, command: Slash, request: Slash['request']): void {
  const givesRole = request.type === 'role' && request.on === true;
  if (givesRole && !confirmRole(String(request.user), String(request.role))) return;
  if (request.type === 'help') around.room.dialog.value = 'commands';
  else if (request.type === 'delete') deleteNewest(around, String(request.user));
  else if (request.type === 'raid') void raidOrAsk(around, command, request);
  else if (QUEUED.includes(request.type)) around.moderation.order(request as Command);
  else void ask(around, command, request);
}
