// The commands of the message box. IRC has the same ones (nodes/chat/irc/slash.c).

export type Right = 'anyone' | 'moderator' | 'owner';
export type Argument = 'user' | 'channel' | 'time' | 'reason' | 'text' | 'color';

export interface Slash {
  name: string;
  right: Right;
  takes: Argument[];
  /** Sent to the room, with the arguments added. `help` and `delete` need the page first. */
  request: { type: string } & Record<string, unknown>;
  /** The member that a time sets, the seconds of a number without a unit, and the range. */
  time?: { member: string; bareS: number; minS: number; maxS: number };
  /** The key of its description in `t.slashAbout`. */
  about: string;
}

const DAY_S = 86_400;

function row(name: string, right: Right, takes: Argument[], request: Slash['request']): Slash {
  return { name, right, takes, request, about: name };
}

/** The command that turns a mode on, and the one that turns it off. */
function mode(name: string, setting: string, time?: Slash['time']): Slash[] {
  const on = row(name, 'moderator', time ? ['time'] : [], { type: 'set', setting, value: 1 });
  const off = row(`${name}off`, 'moderator', [], { type: 'set', setting, value: 0 });
  return [
    { ...on, time },
    { ...off, about: 'off' },
  ];
}

function role(name: string, given: string): Slash[] {
  return [
    row(name, 'owner', ['user'], { type: 'role', role: given, on: true }),
    row(`un${name}`, 'owner', ['user'], { type: 'role', role: given, on: false }),
    row(`${name}s`, 'anyone', [], { type: 'holders', role: given }),
  ];
}

export const COMMANDS: Slash[] = [
  row('help', 'anyone', [], { type: 'help' }),
  row('me', 'anyone', ['text'], { type: 'send', style: 'action' }),
  row('ban', 'moderator', ['user', 'reason'], { type: 'ban', seconds: 0 }),
  row('unban', 'moderator', ['user'], { type: 'unban' }),
  {
    ...row('timeout', 'moderator', ['user', 'time', 'reason'], { type: 'ban', seconds: 600 }),
    time: { member: 'seconds', bareS: 1, minS: 1, maxS: 366 * DAY_S },
  },
  row('untimeout', 'moderator', ['user'], { type: 'unban', timeout: true }),
  row('delete', 'moderator', ['user'], { type: 'delete' }),
  row('purge', 'moderator', ['user'], { type: 'purge' }),
  row('clear', 'moderator', [], { type: 'clear' }),
  row('announce', 'moderator', ['text'], { type: 'send', style: 'announcement' }),
  {
    ...row('slow', 'moderator', ['time'], { type: 'slow', seconds: 30 }),
    time: { member: 'seconds', bareS: 1, minS: 0, maxS: 3600 },
  },
  { ...row('slowoff', 'moderator', [], { type: 'slow', seconds: 0 }), about: 'off' },
  ...mode('followers', 'followers_only', { member: 'value', bareS: 60, minS: 0, maxS: 90 * DAY_S }),
  ...mode('subscribers', 'subscribers_only'),
  ...mode('emoteonly', 'emotes_only'),
  ...mode('uniquechat', 'unique'),
  ...role('mod', 'moderator'),
  ...role('vip', 'vip'),
  row('raid', 'owner', ['channel'], { type: 'raid' }),
  row('color', 'anyone', ['color'], { type: 'color' }),
];

const OTHER_NAMES = new Map([
  ['r9kbeta', 'uniquechat'],
  ['r9kbetaoff', 'uniquechatoff'],
  ['colour', 'color'],
  ['?', 'help'],
]);

export function findCommand(name: string): Slash | undefined {
  return COMMANDS.find((command) => command.name === (OTHER_NAMES.get(name) ?? name));
}

/** By the role in the room's `state`. The room knows which of the staff are operators. */
export function mayUse({ right }: Slash, role: string | undefined): boolean {
  if (right === 'anyone' || role === 'owner' || role === 'staff') return true;
  return right === 'moderator' && role === 'moderator';
}
