// The part of a WebSocket that the chat uses. Browsers, Node and the package `ws` all have it.

/** Each implementation has its own types of events. */
type Handler = ((event: never) => void) | null;

export interface Socket {
  readonly readyState: number;
  onopen: Handler;
  onmessage: Handler;
  onclose: Handler;
  onerror: Handler;
  send(text: string): void;
  close(): void;
  /** Only `ws` has it. */
  terminate?(): void;
}

export type SocketClass = new (url: string, protocol: string) => Socket;

export interface SocketEvents<Answer> {
  opened?(): void;
  answer(answer: Answer): void;
  /** `code` is that of the close frame. It may be called twice. */
  closed(code?: number): void;
}

const PROTOCOL = 'weir.chat.v1';
const OPEN = 1;

/** Connects to the chat of the server at `origin`. */
export function dial<Answer>(
  WebSocket: SocketClass,
  origin: string,
  events: SocketEvents<Answer>,
): Socket {
  const socket = new WebSocket(`${origin.replace(/^http/, 'ws')}/chat`, PROTOCOL);
  socket.onopen = () => events.opened?.();
  socket.onmessage = ({ data }: { data: unknown }) => {
    const answer = parse(String(data));
    if (answer) events.answer(answer as Answer);
    else events.closed();
  };
  socket.onclose = ({ code }: { code: number }) => events.closed(code);
  // Some versions of Node report a failed connection only here.
  socket.onerror = () => events.closed();
  return socket;
}

function parse(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return value instanceof Object ? value : undefined;
  } catch {
    return undefined;
  }
}

export function isOpen(socket: Socket | undefined): socket is Socket {
  return socket?.readyState === OPEN;
}

/** No event follows. */
export function hangUp(socket: Socket): void {
  socket.onopen = socket.onmessage = socket.onclose = socket.onerror = () => undefined;
  // `ws` would wait 30 s for the close frame of a frozen node, and keep the program alive.
  if (socket.terminate) socket.terminate();
  else socket.close();
}
