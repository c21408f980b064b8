// Finds out whether another server receives the events of a room.
import type { Answer } from './answers.js';
import { dial, hangUp, type SocketClass } from './socket.js';

const ANSWER_MS = 3000;

export interface Probed {
  room: string;
  token: string | undefined;
  ticket: string | undefined;
}

/** The name of the server at `origin`. undefined: it does not receive the room. */
export function serverWithRoom(
  WebSocket: SocketClass,
  origin: string,
  { room, token, ticket }: Probed,
): Promise<string | undefined> {
  return new Promise((done) => {
    let name: string | undefined;
    const finish = (delivers: boolean) => {
      clearTimeout(timer);
      hangUp(socket);
      done(delivers ? name : undefined);
    };
    const timer = setTimeout(() => finish(false), ANSWER_MS);
    const socket = dial<Answer>(WebSocket, origin, {
      opened: () => {
        if (token !== undefined) socket.send(JSON.stringify({ type: 'auth', token }));
        const join = { type: 'join', room, history: 0, sample: true, stalls: true, ticket };
        socket.send(JSON.stringify(join));
      },
      answer: (a) => {
        if (a.type === 'welcome') name = a.node;
        else if (a.type === 'joined') finish(a.stalled !== true);
        // A token without the scope for chat still reads.
        else if (a.type === 'error' && a.code !== 'forbidden') finish(false);
      },
      closed: () => finish(false),
    });
  });
}
