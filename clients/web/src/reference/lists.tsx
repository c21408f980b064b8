// The overview of the API, and the lists of its entries.
import { Empty } from '../parts/empty';
import { t } from '../text';
import type { Reference, Subject } from './description';
import { Prose, Signature } from './parts';

export const API_PATH = '/-/api';

export function Entries({ subject }: { subject: Subject }) {
  return (
    <ul class="box api-entries">
      {subject.entries.map((entry) => (
        <li key={entry.id}>
          <a class="plain" href={`${API_PATH}/${subject.id}/${entry.id}`}>
            <Signature entry={entry} />
          </a>
          <p class="muted">
            <Prose text={entry.about} />
          </p>
        </li>
      ))}
    </ul>
  );
}

export function Results({ subjects }: { subjects: Subject[] }) {
  if (subjects.length === 0) return <Empty title={t.nothingFound} />;
  return (
    <>
      {subjects.map((subject) => (
        <section key={subject.id} class="stack">
          <h2 lang="en">{subject.title}</h2>
          <Entries subject={subject} />
        </section>
      ))}
    </>
  );
}

function Scopes({ scopes }: Pick<Reference, 'scopes'>) {
  return (
    <section class="box stack">
      <h2>{t.apiScopes}</h2>
      <p>
        {t.apiScopesText} <a href="/-/account/tokens">{t.makeToken}</a>
      </p>
      <dl class="api-fields">
        {Object.entries(scopes).map(([scope, about]) => (
          <div key={scope}>
            <dt>
              <code>{scope}</code>
            </dt>
            <dd>
              <Prose text={about} />
            </dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

export function Overview({ subjects, scopes }: Reference) {
  return (
    <>
      <ul class="directory">
        {subjects.map(({ id, title, about }) => (
          <li key={id} class="box">
            <h2 class="api-subject" lang="en">
              <a href={`${API_PATH}/${id}`}>{title}</a>
            </h2>
            <p class="muted small">
              <Prose text={about} />
            </p>
          </li>
        ))}
      </ul>
      <Scopes scopes={scopes} />
      <section class="box stack">
        <h2>{t.apiForTools}</h2>
        <p>{t.apiForToolsText}</p>
        <p class="row wrap">
          <a class="chip" href="/api/openapi.json">
            OpenAPI
          </a>
          <a class="chip" href="/api/asyncapi.json">
            AsyncAPI
          </a>
        </p>
      </section>
    </>
  );
}
