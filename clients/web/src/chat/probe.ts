// Finds out whether another server receives the events of a room.
import { ticketOf } from '../net/tickets';
import { PROTOCOL } from './own_address';

const ANSWER_MS = 3000;

/** The name of the server at `origin`. undefined: it does not receive the room. */
export function serverWithRoom(
  origin: string,
  room: string,
  token: string | null,
): Promise<string | undefined> {
  return new Promise((done) => {
    const socket = new WebSocket(`${origin.replace(/^http/, 'ws')}/chat`, PROTOCOL);
    let name: string | undefined;
    const finish = (delivers: boolean) => {
      clearTimeout(timer);
      socket.onclose = null;
      socket.close();
      done(delivers ? name : undefined);
    };
    const timer = setTimeout(() => finish(false), ANSWER_MS);
    socket.onopen = () => {
      if (token !== null) socket.send(JSON.stringify({ type: 'auth', token }));
      const join = { type: 'join', room, history: 0, sample: true, stalls: true };
      socket.send(JSON.stringify({ ...join, ticket: ticketOf(room) }));
    };
    socket.onmessage = ({ data }) => {
      const answer = JSON.parse(String(data)) as { type: string; node?: string; stalled?: boolean };
      if (answer.type === 'welcome') name = answer.node;
      else if (answer.type === 'joined') finish(answer.stalled !== true);
      else if (answer.type === 'error') finish(false);
    };
    socket.onclose = () => finish(false);
  });
}
