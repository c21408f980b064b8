// The AsyncAPI document as subjects. It has the view of the server, and the page that of a client.
import { sentence, type Message, type Subject } from './description';
import { nameOf, resolved, type Schemas } from './schema';

interface Link {
  $ref: string;
}

interface SocketOperation {
  action: 'send' | 'receive';
  summary: string;
  'x-right'?: string;
  messages: Link[];
  reply?: { messages: Link[] };
}

export interface AsyncApi {
  info: { description: string };
  operations: Record<string, SocketOperation>;
  components: { schemas: Schemas };
}

/** A message has the name of its schema. */
function messagesOf(operation: SocketOperation, schemas: Schemas): Message[] {
  return operation.messages.map((link) => {
    const payload = resolved(link, schemas);
    const id = nameOf(link.$ref);
    return {
      kind: 'message',
      id,
      verb: operation.action === 'receive' ? 'SEND' : 'RECEIVE',
      title: resolved(payload.properties?.type ?? {}, schemas).enum?.join(', ') ?? id,
      about: sentence(payload.description ?? ''),
      schemas,
      right: operation['x-right'],
      payload,
      replies: operation.reply?.messages ?? [],
    };
  });
}

export function subjectsOfSocket({ info, operations, components }: AsyncApi): Subject[] {
  const entriesOf = (list: SocketOperation[]) =>
    list.flatMap((operation) => messagesOf(operation, components.schemas));
  const requests = Object.values(operations).filter(({ action }) => action === 'receive');
  const others = Object.entries(operations).filter(([, { action }]) => action === 'send');
  return [
    {
      id: 'socket-requests',
      title: 'WebSocket: requests',
      about: sentence(info.description),
      entries: entriesOf(requests),
    },
    ...others.map(([name, operation]) => ({
      id: `socket-${name}`,
      title: `WebSocket: ${name}`,
      about: sentence(operation.summary),
      entries: entriesOf([operation]),
    })),
  ];
}
