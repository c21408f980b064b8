// Decides whether a typed line is a message or a command, and reads a command's arguments.
import { nameOf } from '../text';
import { durationOf } from './duration';
import { COMMANDS, findCommand, type Argument, type Slash } from './table';

export type Fault = 'usage' | 'time' | 'range' | 'timed_ban' | 'color' | 'reason';
export type Parsed =
  | { kind: 'message'; text: string }
  | { kind: 'unknown'; name: string; meant: Slash | undefined }
  | { kind: 'wrong'; command: Slash; fault: Fault }
  | { kind: 'command'; command: Slash; request: Slash['request'] };

interface Reading {
  command: Slash;
  request: Slash['request'];
  rest: string;
  language: string;
}

const REASON_BYTES_MAX = 500;
const NAME = /^\w{2,25}$/;
/** The names that Twitch accepts. */
const COLORS = new Map(
  Object.entries({
    blue: '#0000ff',
    blueviolet: '#8a2be2',
    cadetblue: '#5f9ea0',
    chocolate: '#d2691e',
    coral: '#ff7f50',
    dodgerblue: '#1e90ff',
    firebrick: '#b22222',
    goldenrod: '#daa520',
    green: '#008000',
    hotpink: '#ff69b4',
    orangered: '#ff4500',
    red: '#ff0000',
    seagreen: '#2e8b57',
    springgreen: '#00ff7f',
    yellowgreen: '#9acd32',
  }),
);

// --- Arguments ---

function takeWord(r: Reading): string {
  const [word = ''] = r.rest.split(' ');
  r.rest = r.rest.slice(word.length).trim();
  return word.normalize('NFKC');
}

function takeRest(r: Reading): string {
  const { rest } = r;
  r.rest = '';
  return rest;
}

function takeName(r: Reading, member: string): Fault | undefined {
  const name = nameOf(takeWord(r));
  r.request[member] = name;
  return NAME.test(name) ? undefined : 'usage';
}

function takeTime(r: Reading): Fault | undefined {
  const { member, bareS, minS, maxS } = r.command.time!;
  const mayBeReason = r.command.takes.includes('reason') && !/^[-+.]?\p{Nd}/u.test(r.rest);
  if (r.rest === '' || mayBeReason) return undefined;
  const time = durationOf(r.rest, bareS, r.language);
  if (!time) return 'time';
  if (time.seconds < minS || time.seconds > maxS) return 'range';
  // Followers of no time at all are all followers. The setting's 0 would turn it off.
  r.request[member] = r.request.type === 'set' ? Math.max(1, time.seconds) : time.seconds;
  r.rest = time.rest;
  return undefined;
}

/** "/ban ann 10m" must not become a permanent ban. */
function takeReason(r: Reading): Fault | undefined {
  const reason = takeRest(r);
  const time = r.command.time ? undefined : durationOf(reason, 1, r.language);
  if (time && (time.hasUnit || time.rest === '')) return 'timed_ban';
  r.request.reason = reason;
  return new TextEncoder().encode(reason).length > REASON_BYTES_MAX ? 'reason' : undefined;
}

function takeText(r: Reading): Fault | undefined {
  r.request.text = takeRest(r);
  return r.request.text === '' ? 'usage' : undefined;
}

function takeColor(r: Reading): Fault | undefined {
  const word = takeWord(r).toLowerCase();
  const color = COLORS.get(word) ?? word;
  r.request.color = color;
  return /^#[0-9a-f]{6}$/.test(color) ? undefined : 'color';
}

const TAKE: Record<Argument, (r: Reading) => Fault | undefined> = {
  user: (r) => takeName(r, 'user'),
  channel: (r) => takeName(r, 'channel'),
  time: takeTime,
  reason: takeReason,
  text: takeText,
  color: takeColor,
};

function read(command: Slash, rest: string, language: string): Parsed {
  const r: Reading = { command, request: { ...command.request }, rest, language };
  for (const argument of command.takes) {
    const fault = TAKE[argument](r);
    if (fault) return { kind: 'wrong', command, fault };
  }
  if (r.rest !== '') return { kind: 'wrong', command, fault: command.time ? 'time' : 'usage' };
  return { kind: 'command', command, request: r.request };
}

// --- Names ---

/** True if they differ by one letter, or by two that have changed places. */
function isNear(a: string, b: string): boolean {
  let i = 0;
  while (i < a.length && a[i] === b[i]) i++;
  const [x, y] = [a.slice(i), b.slice(i)];
  const swapped = x.charAt(1) + x.charAt(0) + x.slice(2);
  return x.slice(1) === y || x === y.slice(1) || x.slice(1) === y.slice(1) || swapped === y;
}

function meantBy(name: string): Slash | undefined {
  if (name.length < 2) return undefined;
  return (
    COMMANDS.find((command) => isNear(name, command.name)) ??
    COMMANDS.find((command) => command.name.startsWith(name) || name.startsWith(command.name))
  );
}

/**
 * A line that starts with a slash is never a message, unless it starts with two. Nor is a
 * command's name behind a dot, as on IRC, or behind a backslash.
 */
export function parse(line: string, language: string): Parsed {
  if (line.startsWith('//')) return { kind: 'message', text: line.slice(1) };
  const [, mark, word = '', tail = ''] = /^([/／\\.])(\S*)\s*(.*)$/su.exec(line) ?? [];
  const name = word.normalize('NFKC').toLowerCase();
  const command = findCommand(name);
  if (mark !== '/' && mark !== '／') {
    const isSlip = command !== undefined && command.name === name;
    return isSlip ? { kind: 'unknown', name, meant: command } : { kind: 'message', text: line };
  }
  if (!command) return { kind: 'unknown', name, meant: meantBy(name) };
  const off = tail.toLowerCase() === 'off' ? findCommand(`${command.name}off`) : undefined;
  if (off) return read(off, '', language);
  return read(command, command.takes.includes('text') ? tail : tail.replace(/\s+/g, ' '), language);
}
