// The reference of this site's API: /-/api, /-/api/SUBJECT and /-/api/SUBJECT/ENTRY.
import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { json } from '../net/api';
import { NoAnswer } from '../parts/empty';
import {
  find,
  subjectsOfRoutes,
  type Entry,
  type OpenApi,
  type Reference,
  type Subject,
} from '../reference/description';
import { API_PATH, Entries, Overview, Results } from '../reference/lists';
import { MessageDetails } from '../reference/message';
import { Prose, Signature } from '../reference/parts';
import { RouteDetails } from '../reference/route';
import { subjectsOfSocket, type AsyncApi } from '../reference/socket';
import '../style/reference.css';
import { t } from '../text';
import Lost from './lost';

/** The documents are large, and change only with an upgrade. */
let kept: Reference | undefined;

async function loadReference(): Promise<Reference> {
  if (kept) return kept;
  const [api, socket] = await Promise.all([
    json<OpenApi>('/api/openapi.json'),
    json<AsyncApi>('/api/asyncapi.json'),
  ]);
  if (!api) throw new Error('this node has no description');
  const scopes = api.components.securitySchemes.token['x-scopes'] ?? {};
  kept = {
    subjects: [...subjectsOfRoutes(api), ...(socket ? subjectsOfSocket(socket) : [])],
    scopes,
  };
  return kept;
}

function SearchField({ text }: { text: string }) {
  const search = (q: string) =>
    go(location.pathname + (q && `?${new URLSearchParams({ q })}`), 'replace');
  return (
    <label class="field">
      {t.apiSearch}
      <input
        type="search"
        autocomplete="off"
        defaultValue={text}
        onInput={(e) => search(e.currentTarget.value)}
      />
    </label>
  );
}

function EntryPage({ subject, entry }: { subject: Subject; entry: Entry }) {
  return (
    <>
      <div class="stack tight">
        <nav class="api-trail" aria-label={t.apiTitle}>
          <a href={API_PATH}>{t.apiTitle}</a>
          <a href={`${API_PATH}/${subject.id}`} lang="en">
            {subject.title}
          </a>
        </nav>
        <h1>
          <Signature entry={entry} />
        </h1>
        <p>
          <Prose text={entry.about} />
        </p>
      </div>
      {entry.kind === 'route' ? (
        <RouteDetails key={entry.id} route={entry} />
      ) : (
        <MessageDetails key={entry.id} message={entry} />
      )}
    </>
  );
}

function Heading({ subject }: { subject: Subject | undefined }) {
  if (!subject) {
    return (
      <div class="stack tight">
        <h1>{t.apiTitle}</h1>
        <p>{t.apiText}</p>
      </div>
    );
  }
  return (
    <div class="stack tight">
      <nav class="api-trail" aria-label={t.apiTitle}>
        <a href={API_PATH}>{t.apiTitle}</a>
      </nav>
      <h1 lang="en">{subject.title}</h1>
      <p>
        <Prose text={subject.about} />
      </p>
    </div>
  );
}

interface ListProps {
  reference: Reference;
  subject: Subject | undefined;
  text: string;
}

function Listing({ reference, subject, text }: ListProps) {
  if (text.trim() !== '') return <Results subjects={find(reference.subjects, text)} />;
  return subject ? <Entries subject={subject} /> : <Overview {...reference} />;
}

export default function Api({ name, id, query }: Place) {
  const { value: reference, failed, again } = useLoaded(loadReference, 'reference', 0, kept);
  const subject = reference?.subjects.find((one) => one.id === name);
  const entry = subject?.entries.find((one) => one.id === id);
  const text = query.get('q') ?? '';
  useTitle([entry?.id ?? subject?.title, t.apiTitle].filter(Boolean).join(' · '));
  if (reference && ((name && !subject) || (id && !entry))) return <Lost />;
  return (
    <main
      class="page mid api"
      id="main"
      tabIndex={-1}
      data-entry={entry?.id}
      aria-busy={!reference && !failed}
    >
      {subject && entry ? (
        <EntryPage subject={subject} entry={entry} />
      ) : (
        <>
          <Heading subject={subject} />
          <SearchField text={text} />
          {failed && <NoAnswer again={again} />}
          {reference && <Listing reference={reference} subject={subject} text={text} />}
        </>
      )}
    </main>
  );
}
