// A route's example request, as a command for a shell.
import { JSON_TYPE, type Operation, type Parameter, type Route } from './description';
import { exampleOf } from './schema';

const quoted = (text: string) => `'${text.replace(/'/g, `'\\''`)}'`;

const CREDENTIALS: Record<string, string> = {
  token: 'Authorization: Bearer $TOKEN',
  secret: 'X-Weir-Secret: $SECRET',
  streamKey: 'Authorization: Bearer $STREAM_KEY',
};

/** The first choice of a route for anyone is empty. */
function credentialOf({ security, 'x-login': needsLogin }: Operation): string | undefined {
  if (needsLogin) return 'Authorization: Bearer $PASS';
  const [scheme = ''] = Object.keys(security[0] ?? {});
  return CREDENTIALS[scheme];
}

function bodyOf({ operation, schemas }: Route): string[] {
  const [body] = Object.entries(operation.requestBody?.content ?? {});
  if (!body) return [];
  const [type, { schema }] = body;
  const data =
    type === JSON_TYPE
      ? `-d ${quoted(JSON.stringify(exampleOf(schema, schemas)))}`
      : '--data-binary @FILE';
  return type.includes('*') ? [data] : [`-H ${quoted(`Content-Type: ${type}`)}`, data];
}

export function curlOf(route: Route, origin: string): string {
  const { verb, title: path, operation, schemas } = route;
  const required = (place: Parameter['in']) =>
    operation.parameters
      .filter((parameter) => parameter.in === place && parameter.required)
      .map(({ name, schema }): [string, string] => [
        name,
        String(exampleOf(schema, schemas, name)),
      ]);
  const filled = required('path').reduce((all, [name, to]) => all.replace(`{${name}}`, to), path);
  const query = String(new URLSearchParams(required('query')));
  const url = origin + filled + (query && `?${query}`);
  const credential = credentialOf(operation);
  const isSocket = '101' in operation.responses;
  if (isSocket) return `new WebSocket(${JSON.stringify(url.replace(/^http/, 'ws'))})`;
  return [
    verb === 'GET' ? `curl ${quoted(url)}` : `curl -X ${verb} ${quoted(url)}`,
    ...(credential ? [`-H "${credential}"`] : []),
    ...required('header').map(([name, value]) => `-H ${quoted(`${name}: ${value}`)}`),
    ...bodyOf(route),
  ].join(' \\\n  ');
}
