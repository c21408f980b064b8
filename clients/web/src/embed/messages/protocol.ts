// The format of player.js messages (https://github.com/embedly/player.js, SPEC.rst).
const CONTEXT = 'player.js';
const VERSION = '0.0.11';
const MESSAGE_MAX = 4096;
const LISTENERS_MAX = 100; // of one event

export const EVENTS = [
  'ready',
  'play',
  'pause',
  'ended',
  'timeupdate',
  'progress',
  'error',
  'live',
  'offline',
] as const;
export type EventName = (typeof EVENTS)[number];

export const ERRORS = { other: -1, cannotPlay: 1, noSuchMethod: 2 };

/** The page chooses it, and finds it in the responses. */
export type Listener = string | number | undefined;

export interface Request {
  method: string;
  value: unknown;
  listener: Listener;
}

/** Its message goes to the page, as the event `error`. */
export class BadRequest extends Error {
  readonly code: number;

  constructor(message: string, code = ERRORS.other) {
    super(message);
    this.code = code;
  }
}

function decode(data: unknown): unknown {
  if (typeof data !== 'string') return data;
  try {
    return data.length <= MESSAGE_MAX ? JSON.parse(data) : undefined;
  } catch {
    return undefined;
  }
}

/** Takes JSON text or an object. undefined: the message is meant for something else. */
export function parseRequest(data: unknown): Request | undefined {
  const { context, method, value, listener } = (decode(data) ?? {}) as Record<string, unknown>;
  if (context !== CONTEXT || typeof method !== 'string') return undefined;
  const isListener = typeof listener === 'string' || typeof listener === 'number';
  return { method, value, listener: isListener ? listener : undefined };
}

export function encodeEvent(event: string, value: unknown, listener: Listener): string {
  return JSON.stringify({ context: CONTEXT, version: VERSION, event, value, listener });
}

export function eventOf({ value }: Request): EventName {
  const event = EVENTS.find((name) => name === value);
  if (event) return event;
  throw new BadRequest(`The value must be one of these events: ${EVENTS.join(', ')}.`);
}

/** Also takes digits as text, which is what the page gets from an <input>. */
export function numberOf({ method, value }: Request, max = Number.MAX_VALUE): number {
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  if (typeof number === 'number' && number >= 0 && number <= max) return number;
  const range = max === Number.MAX_VALUE ? 'of at least 0' : `from 0 to ${max}`;
  throw new BadRequest(`${method} needs a number ${range}.`);
}

export function booleanOf({ method, value }: Request): boolean {
  if (typeof value === 'boolean') return value;
  throw new BadRequest(`${method} needs true or false.`);
}

export class Listeners {
  private readonly byEvent = new Map<EventName, Set<Listener>>();

  of(event: EventName): Listener[] {
    return [...(this.byEvent.get(event) ?? [])];
  }

  add(event: EventName, listener: Listener): void {
    const listeners = new Set([...this.of(event), listener]);
    if (listeners.size > LISTENERS_MAX) {
      throw new BadRequest(`An event can have up to ${LISTENERS_MAX} listeners.`);
    }
    this.byEvent.set(event, listeners);
  }

  /** Without a listener, it removes all of the event. */
  remove(event: EventName, listener: Listener): void {
    if (listener === undefined) this.byEvent.delete(event);
    else this.byEvent.get(event)?.delete(listener);
  }
}
