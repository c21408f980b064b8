// A page for each subject of the HTTP API, and their index.
import * as md from './markdown.mts';
import {
  operations,
  schemaIn,
  tags,
  type Message,
  type Operation,
  type Schema,
} from './openapi.mts';
import { problems, weir, type Output } from './project.mts';
import {
  collectTypes,
  describeType,
  fieldsOf,
  limitsOf,
  meaningOf,
  responseTable,
  typeOf,
} from './schemas.mts';

const CELL_CHARACTERS_MAX = 160;

interface Route {
  /** Such as `GET /api/channels/NAME`. */
  name: string;
  /** Such as `editor`, or `anyone, at every node`. */
  caller: string;
  takes: string;
  about: string;
  /** OpenAPI omits the routes below /internal/. */
  operation?: Operation;
}

interface Subject {
  page: string;
  title: string;
  about: string;
}

const SUBJECTS: Subject[] = [
  { page: 'internal', title: 'Internal routes', about: 'Routes for nodes and commands.' },
  ...tags.map((tag) => ({ page: tag.name, title: tag['x-displayName'], about: tag.description })),
];

const shapeOf = (name: string) => name.replace(/(?<= .*)(\{\w+\}|[A-Z]+)/g, '*');

function readRoutes(): Route[] {
  const cellsOf = (line: string) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim());
  const byShape = new Map(operations.map((operation) => [shapeOf(operation.name), operation]));
  return weir('node', '--help-api')
    .trim()
    .split('\n\n')
    .flatMap((table) => {
      const [[caller], , ...rows] = table.split('\n').map(cellsOf);
      return rows.map(([route, takes, about]) => {
        const name = route.replaceAll('`', '');
        return { name, caller, takes, about, operation: byShape.get(shapeOf(name)) };
      });
    });
}

function subjectOf({ name, operation }: Route): string | undefined {
  return name.includes(' /internal/') ? 'internal' : operation?.tags?.[0];
}

/** They don't fit into a table's cell. */
function hasManyChoices(schema: Schema): boolean {
  return schema.enum !== undefined && typeOf(schema).length > CELL_CHARACTERS_MAX;
}

function requestOf({ parameters, requestBody }: Operation): string {
  const inUrl = parameters
    .filter((parameter) => parameter.in === 'path' || parameter.in === 'query')
    .map(({ name, schema, required, description, in: place }) => ({
      name: place === 'path' ? name.toUpperCase() : name,
      schema: { ...schema, description },
      isRequired: required,
      place,
    }));
  const inBody = fieldsOf(schemaIn(requestBody) ?? {}).map((field) => ({
    ...field,
    place: 'body',
  }));
  const fields = [...inUrl, ...inBody];
  const withManyChoices = fields.filter(({ schema }) => hasManyChoices(schema));
  const rows = fields.map(({ name, schema, isRequired, place }) => [
    md.code(isRequired ? name : `${name}?`),
    place,
    hasManyChoices(schema) ? 'one of the words below' : typeOf(schema),
    limitsOf(schema),
    meaningOf(schema),
  ]);
  const files = Object.keys(schemaIn(requestBody) ? {} : (requestBody?.content ?? {}));
  return md.blocks(
    files.length > 0
      ? md.paragraph(`The body has the type ${files.map(md.code).join(' or ')}.`)
      : '',
    md.table(['field', 'in', 'type', 'limits', 'meaning'], rows),
    ...withManyChoices.map(({ name, schema }) =>
      md.paragraph(`${md.code(name)} is one of ${typeOf(schema)}.`),
    ),
  );
}

function ownResponses({ responses }: Operation): [string, Message][] {
  return Object.entries(responses).filter(([status, { $ref }]) => !$ref && status !== '206');
}

function describeResponse([status, { content = {} }]: [string, Message]): string {
  const types = Object.entries(content).map(([type, { schema }]) =>
    schema && type === 'application/json' ? typeOf(schema) : md.code(type),
  );
  return types.length > 0 ? `${status} with ${types.join(' or ')}` : status;
}

function responsesOf(operation: Operation): string {
  const responses = ownResponses(operation);
  return md.blocks(
    md.paragraph(`Response: ${responses.map(describeResponse).join('; ')}.`),
    ...responses.map(([, response]) => responseTable(schemaIn(response) ?? {})),
  );
}

function credentialsOf({ 'x-login': needsLogin, 'x-scopes': scopes }: Operation): string {
  if (needsLogin) return ' It needs a log-in; a token is not enough.';
  if (!scopes) return '';
  return scopes.length > 0 ? ` Scope: ${scopes.map(md.code).join(' or ')}.` : ' Any token will do.';
}

function describe({ name, caller, takes, about, operation }: Route): string {
  const pass = operation?.['x-pass'] ? ' It accepts a pass.' : '';
  const id = operation?.operationId ? `Id: ${md.code(operation.operationId)}. ` : '';
  const credentials = operation ? credentialsOf(operation) : '';
  const head = md.blocks(
    md.heading(2, name),
    md.paragraph(md.sentence(md.escaped(about))),
    md.paragraph(`${id}Role: ${caller}.${credentials}${pass}`),
  );
  if (!operation) return md.blocks(head, takes && md.paragraph(`It takes ${takes}.`));
  return md.blocks(head, requestOf(operation), responsesOf(operation));
}

function typesOf(routes: Route[]): string[] {
  const names = new Set<string>();
  for (const { operation } of routes) {
    const responses = operation ? ownResponses(operation) : [];
    for (const [, response] of responses) collectTypes(schemaIn(response) ?? {}, names);
  }
  return [...names].sort().map((name) => describeType(name));
}

function subjectPage({ page, title, about }: Subject, routes: Route[]): Output {
  const types = typesOf(routes);
  return md.page(
    `docs/reference/api/${page}.md`,
    `HTTP API: ${title}`,
    md.paragraph(
      `${about} The [overview](../api.md) explains authentication, roles, errors and ` +
        'pagination. `?` marks optional fields.',
    ),
    ...routes.map(describe),
    types.length > 0 ? md.heading(2, 'Response types') : '',
    ...types,
  );
}

export function routes(): Output[] {
  const all = readRoutes();
  for (const route of all.filter((route) => !subjectOf(route))) {
    problems.add(`nodes/api/openapi/operations.c: give ${route.name} an id and a subject`);
  }
  const index = SUBJECTS.map(({ page, title }) => `[${title}](api/${page}.md)`).sort();
  return [
    md.section('docs/reference/api.md', md.list(index)),
    ...SUBJECTS.map((subject) =>
      subjectPage(
        subject,
        all.filter((route) => subjectOf(route) === subject.page),
      ),
    ),
  ];
}
