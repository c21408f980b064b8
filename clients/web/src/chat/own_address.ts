// A request that a pass may not make. The cookie counts only at the page's own address.
import { Questions, type Outcome } from 'weir-client/chat/questions';
import { dial, hangUp } from 'weir-client/chat/socket';

/** Sends one request on a connection of its own. */
export async function askAtOwnAddress<T>(command: object): Promise<Outcome<T>> {
  let request = '';
  const questions = new Questions((withNonce) => {
    request = JSON.stringify(withNonce);
  });
  const socket = dial<{ type: string }>(WebSocket, location.origin, {
    answer: (answer) => {
      if (answer.type === 'authed') socket.send(request);
      else if (!questions.answer(answer) && answer.type === 'error') questions.giveUp();
    },
    closed: () => questions.giveUp(),
  });
  const outcome = await questions.ask<T>(command);
  hangUp(socket);
  return outcome;
}
