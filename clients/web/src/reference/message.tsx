// One message of the chat's WebSocket.
import { t } from '../text';
import type { Message } from './description';
import { Example, Fields, Prose } from './parts';
import { exampleOf, fieldsOf, nameOf, resolved, type Schema, type Schemas } from './schema';

function Payload({ schema, schemas }: { schema: Schema; schemas: Schemas }) {
  return (
    <>
      <Example title={t.apiExample} text={JSON.stringify(exampleOf(schema, schemas), null, 2)} />
      <Fields title={t.apiBody} rows={fieldsOf(schema, schemas)} schemas={schemas} />
    </>
  );
}

export function MessageDetails({ message }: { message: Message }) {
  const { right, payload, replies, schemas } = message;
  return (
    <>
      {right && (
        <dl class="box api-fields">
          <div>
            <dt>{t.apiRole}</dt>
            <dd>
              <code>{right}</code>
            </dd>
          </div>
        </dl>
      )}
      <section class="box stack">
        <h2>{replies.length > 0 ? t.apiRequest : t.apiMessage}</h2>
        <Payload schema={payload} schemas={schemas} />
      </section>
      {replies.map((reply, i) => (
        <details key={reply.$ref} class="box" open={i === 0}>
          <summary>
            <h2>{t.apiResponseWith(nameOf(reply.$ref ?? ''))}</h2>
          </summary>
          <div class="stack">
            <p>
              <Prose text={resolved(reply, schemas).description ?? ''} />
            </p>
            <Payload schema={reply} schemas={schemas} />
          </div>
        </details>
      ))}
    </>
  );
}
