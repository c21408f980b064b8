// Handles the parent's player.js messages (docs/reference/clients/player-messages.md). It starts
// when it is imported, and outlasts the embed screen, which a refusal replaces.
import { effect, untracked } from '@preact/signals';
import { firstUrl, openInbox } from './inbox';
import { parentOrigin, subject, targets } from './permission';
import { COMMANDS, followPlayback, GETTERS, isPlaying } from './playback';
import { BadRequest, encodeEvent, ERRORS, eventOf, EVENTS, Listeners } from './protocol';
import { parseRequest, type EventName, type Listener, type Request } from './protocol';
import { isChannelLive } from './shown';

const WAITING_MAX = 200;
const METHODS = [...COMMANDS.keys(), ...GETTERS.keys(), 'addEventListener', 'removeEventListener'];
const READY = { src: firstUrl, events: EVENTS, methods: METHODS };

const listeners = new Listeners();
/** These two wait while it is not known whether the parent is permitted. */
const requests: Request[] = [];
const outbox: string[] = [];
let isAnnounced = false;
/** What the page was last told. */
let wasLive: boolean | undefined;

function post(message: string): void {
  const origins = targets.peek();
  if (!origins && outbox.length < WAITING_MAX) outbox.push(message);
  for (const origin of origins ?? []) window.parent.postMessage(message, origin);
}

function send(event: string, value: unknown, listener?: Listener): void {
  post(encodeEvent(event, value, listener));
}

function emit(event: EventName, value?: unknown): void {
  for (const listener of listeners.of(event)) send(event, value, listener);
}

/** A page that begins to listen late learns the present state. */
function addListener(event: EventName, listener: Listener): void {
  if (event === 'ready') return send(event, READY, listener);
  listeners.add(event, listener);
  const holds: Partial<Record<EventName, boolean>> = {
    play: isPlaying,
    live: wasLive === true,
    offline: wasLive === false,
  };
  if (holds[event]) send(event, undefined, listener);
}

function perform(request: Request): void {
  const { method, listener } = request;
  if (method === 'addEventListener') return addListener(eventOf(request), listener);
  if (method === 'removeEventListener') return listeners.remove(eventOf(request), listener);
  if (targets.peek()?.length === 0) return;
  const getter = GETTERS.get(method);
  if (getter) return send(method, getter(), listener);
  const command = COMMANDS.get(method);
  if (!command) throw new BadRequest('This method is not supported.', ERRORS.noSuchMethod);
  command(request);
}

function handle(request: Request): void {
  try {
    perform(request);
  } catch (error) {
    if (!(error instanceof BadRequest)) throw error;
    emit('error', { code: error.code, msg: error.message });
  }
}

function receive({ data, origin }: MessageEvent): void {
  const request = parseRequest(data);
  if (!request) return;
  parentOrigin.value = origin;
  if (targets.peek()) handle(request);
  else if (requests.length < WAITING_MAX) requests.push(request);
}

function tellState(isLive: boolean | undefined): void {
  if (!isAnnounced) send('ready', READY);
  isAnnounced = true;
  if (isLive !== undefined && isLive !== wasLive) emit(isLive ? 'live' : 'offline');
  wasLive = isLive;
}

// The rule for one video must not release the events of another.
subject.subscribe(() => (outbox.length = 0));

effect(() => {
  const origins = targets.value;
  const isLive = isChannelLive.value;
  if (!origins) return;
  untracked(() => {
    if (origins.length > 0) tellState(isLive);
    else wasLive = undefined;
    outbox.splice(0).forEach(post);
    requests.splice(0).forEach(handle);
  });
});

followPlayback(emit);
openInbox(receive);
