// A request that a pass may not make. The cookie counts only at the page's own address.
import { Questions, type Outcome } from './questions';

export const PROTOCOL = 'weir.chat.v1';

/** Sends one request on a connection of its own. */
export async function askAtOwnAddress<T>(command: object): Promise<Outcome<T>> {
  const socket = new WebSocket(`${location.origin.replace(/^http/, 'ws')}/chat`, PROTOCOL);
  let request = '';
  const questions = new Questions((withNonce) => {
    request = JSON.stringify(withNonce);
  });
  socket.onclose = () => {
    questions.giveUp();
  };
  socket.onmessage = (e) => {
    const answer = JSON.parse(String(e.data)) as { type: string };
    if (answer.type === 'authed') socket.send(request);
    else if (!questions.answer(answer) && answer.type === 'error') questions.giveUp();
  };
  const outcome = await questions.ask<T>(command);
  socket.close();
  return outcome;
}
