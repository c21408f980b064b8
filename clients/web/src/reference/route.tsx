// One operation of the HTTP API.
import { t } from '../text';
import { curlOf } from './curl';
import { JSON_TYPE, type Body, type Operation, type Parameter, type Route } from './description';
import { Example, Fields, Prose } from './parts';
import { exampleOf, fieldsOf, type FieldRow, type Schemas } from './schema';

function rowOf({ name, schema, required, description }: Omit<Parameter, 'in'>): FieldRow {
  return { name, schema, isRequired: required, about: description ?? schema.description ?? '' };
}

function credentialsOf({ security, 'x-login': needsLogin }: Operation): string {
  const [first] = security;
  if (!first) return t.apiNeedsNothing;
  if (needsLogin) return t.apiNeedsLogin;
  if (first.secret) return t.apiNeedsSecret;
  if (first.streamKey) return t.apiNeedsStreamKey;
  return first.token ? t.apiNeedsToken : t.apiTokenOptional;
}

function Access({ operation }: { operation: Operation }) {
  const scopes = operation['x-scopes'] ?? [];
  return (
    <dl class="box api-fields">
      <div>
        <dt>{t.apiId}</dt>
        <dd>
          <code>{operation.operationId}</code>
        </dd>
      </div>
      <div>
        <dt>{t.apiRole}</dt>
        <dd>
          <code>{operation['x-right']}</code>
        </dd>
      </div>
      <div>
        <dt>{t.apiCredentials}</dt>
        <dd>{credentialsOf(operation)}</dd>
      </div>
      {scopes.length > 0 && (
        <div>
          <dt>{t.apiOneScopeOf}</dt>
          <dd>
            <code dir="ltr">{scopes.join(', ')}</code>
          </dd>
        </div>
      )}
    </dl>
  );
}

/** The media types of a body, and the fields of its JSON. */
function Content({ body, schemas }: { body: Body; schemas: Schemas }) {
  const types = Object.keys(body.content ?? {});
  const schema = body.content?.[JSON_TYPE]?.schema;
  return (
    <>
      {types.length > 0 && (
        <p class="muted">
          <code dir="ltr">Content-Type: {types.join(', ')}</code>
        </p>
      )}
      {schema && <Fields title={t.apiBody} rows={fieldsOf(schema, schemas)} schemas={schemas} />}
    </>
  );
}

function Request({ route }: { route: Route }) {
  const { operation, schemas } = route;
  const rowsIn = (place: Parameter['in']) =>
    operation.parameters.filter((parameter) => parameter.in === place).map(rowOf);
  return (
    <section class="box stack">
      <h2>{t.apiRequest}</h2>
      <Example title={t.apiExample} text={curlOf(route, location.origin)} />
      <Fields title={t.apiInPath} rows={rowsIn('path')} schemas={schemas} />
      <Fields title={t.apiInQuery} rows={rowsIn('query')} schemas={schemas} />
      {operation.requestBody && <Content body={operation.requestBody} schemas={schemas} />}
      <Fields title={t.apiHeaders} rows={rowsIn('header')} schemas={schemas} />
    </section>
  );
}

function Response({ status, body, schemas }: { status: string; body: Body; schemas: Schemas }) {
  const schema = body.content?.[JSON_TYPE]?.schema;
  const example = schema && JSON.stringify(exampleOf(schema, schemas), null, 2);
  const headers = Object.entries(body.headers ?? {}).map(([name, one]) => rowOf({ name, ...one }));
  return (
    <details class="box" open={status < '206'}>
      <summary>
        <h2>{t.apiResponseWith(status)}</h2>
      </summary>
      <div class="stack">
        <p>
          <Prose text={body.description ?? ''} />
        </p>
        {example && <Example title={t.apiExample} text={example} />}
        <Content body={body} schemas={schemas} />
        <Fields title={t.apiHeaders} rows={headers} schemas={schemas} />
      </div>
    </details>
  );
}

export function RouteDetails({ route }: { route: Route }) {
  return (
    <>
      <Access operation={route.operation} />
      <Request route={route} />
      {Object.entries(route.operation.responses).map(([status, body]) => (
        <Response key={status} status={status} body={body} schemas={route.schemas} />
      ))}
    </>
  );
}
