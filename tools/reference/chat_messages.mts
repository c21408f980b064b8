// The page with the messages of the chat's WebSocket, and the protocol's table of requests, from
// /api/asyncapi.json.
import * as md from './markdown.mts';
import { nameOf, type Schema } from './openapi.mts';
import { weir, type Output } from './project.mts';
import { describeType, fieldsOf, limitsOf, meaningOf, typeOf } from './schemas.mts';

interface Reference {
  $ref: string;
}

interface Operation {
  summary: string;
  'x-right'?: string;
  messages: Reference[];
  /** Only requests have one. Its second message is the error. */
  reply?: { messages: Reference[] };
}

interface Document {
  operations: Record<string, Operation>;
  components: { schemas: Record<string, Schema> };
}

const PAGE = 'api/websocket.md';

const { operations, components }: Document = JSON.parse(weir('node', '--help-asyncapi'));
const { schemas } = components;
const requests = Object.entries(operations).filter(([, { reply }]) => reply);

const namesOf = (messages: Reference[]) => messages.map(({ $ref }) => nameOf($ref));

/** The page's introduction describes the fields that all requests have. */
function ownFieldsOf({ messages }: Operation): ReturnType<typeof fieldsOf> {
  const fields = fieldsOf(schemas[namesOf(messages)[0]]);
  return fields.filter(({ name }) => !['type', 'nonce', 'ticket'].includes(name));
}

function describeRequest([type, operation]: [string, Operation]): string {
  const rows = ownFieldsOf(operation).map(({ name, schema, isRequired }) => [
    md.code(isRequired ? name : `${name}?`),
    name === 'setting' ? `a field of ${md.linkTo('Settings')}` : typeOf(schema),
    limitsOf(schema),
    meaningOf(schema),
  ]);
  const [response] = namesOf(operation.reply!.messages);
  return md.blocks(
    md.heading(3, `Request ${md.code(type)}`),
    md.paragraph(md.escaped(operation.summary)),
    md.paragraph(`Role: ${operation['x-right']}. Response: ${md.linkTo(response)}.`),
    md.table(['field', 'type', 'limits', 'meaning'], rows),
  );
}

function overviewRow([type, operation]: [string, Operation]): string[] {
  const fields = ownFieldsOf(operation).map(({ name, isRequired }) =>
    md.code(isRequired ? name : `${name}?`),
  );
  const [response] = namesOf(operation.reply!.messages);
  const [responseType] = schemas[response].properties!.type.enum!;
  return [
    `[${md.code(type)}](${PAGE}#request-${type})`,
    operation['x-right']!,
    fields.join(', '),
    `[${md.code(responseType)}](${PAGE}#${response.toLowerCase()})`,
    md.escaped(operation.summary),
  ];
}

function partsOf({ $ref, anyOf = [], items, properties = {} }: Schema): string[] {
  if ($ref) return [nameOf($ref), ...partsOf(schemas[nameOf($ref)])];
  return [...anyOf, ...(items ? [items] : []), ...Object.values(properties)].flatMap(partsOf);
}

function describeMessages(): string[] {
  const responses = requests.flatMap(([, { reply }]) => namesOf(reply!.messages));
  const sections: [string, string[]][] = [
    ['Responses', responses],
    ['Events of a room', namesOf(operations.events.messages)],
    ['Notifications', namesOf(operations.notifications.messages)],
  ];
  const messages = sections.flatMap(([, names]) => names);
  sections.push(['Parts of messages', messages.flatMap((name) => partsOf(schemas[name])).sort()]);

  const described = new Set<string>();
  const isNew = (name: string) => !described.has(name) && Boolean(described.add(name));
  return sections.flatMap(([title, names]) => [
    md.heading(2, title),
    ...names.filter(isNew).map((name) => describeType(name, schemas[name])),
  ]);
}

export function chatMessages(): Output[] {
  return [
    md.section(
      'docs/reference/chat.md',
      md.table(['type', 'role', 'fields', 'response', 'effect'], requests.map(overviewRow)),
    ),
    md.page(
      `docs/reference/${PAGE}`,
      "Messages of the chat's WebSocket",
      md.paragraph(
        'The [protocol](../chat.md) explains log-in, resuming, limits and error codes. `?` marks ' +
          'optional fields. Each request has its name in `type`, and may have a `nonce`, which ' +
          'the response repeats. A request about a room may have a ' +
          '[`ticket`](../audience.md#tickets). ' +
          `Any request can get ${md.linkTo('ErrorResponse')}.`,
      ),
      md.heading(2, 'Requests'),
      ...requests.map(describeRequest),
      ...describeMessages(),
    ),
  ];
}
