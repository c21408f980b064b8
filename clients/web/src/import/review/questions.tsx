// What the readers could not decide: columns, the order within dates, and words for a privacy.
import { useState } from 'preact/hooks';
import { Dialog } from '../../parts/dialog';
import { SelectField } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { t } from '../../text';
import type { Choices, Columns, Privacy, Problem, Role, Table } from '../read';
import { AUDIENCES } from '../run/audiences';
import type { Reading } from '../reading';
import type { Session } from '../session';
import { partName } from '../wording';

const ROLES: Role[] = ['id', 'title', 'description', 'privacy', 'published', 'created', 'duration'];
const SAMPLE_MAX = 30;
/** A wrong column has another word in each row. */
const WORDS_MAX = 10;

interface Props {
  session: Session;
  reading: Reading;
}

export const isQuestion = ({ code }: Problem) =>
  ['columns', 'date_order', 'unknown_privacy'].includes(code);

const isOpen = (table: Table, choices: Choices) => table.needsOwner && !choices.columns?.[table.id];

/** An import never changes a video again, so titles and dates must be right the first time. */
export function hasOpenQuestions({ archive, choices }: Reading): boolean {
  const lacksDateOrder = archive.problems.some(({ code }) => code === 'date_order');
  return lacksDateOrder || archive.tables.some((table) => isOpen(table, choices));
}

function optionsOf({ headers, samples }: Table) {
  return headers.map((header, i) => {
    const sample = samples.find((row) => row[i])?.[i] ?? '';
    return [String(i), `${header}: ${[...sample].slice(0, SAMPLE_MAX).join('')}`] as const;
  });
}

function ColumnsDialog(props: { session: Session; table: Table; close: () => void }) {
  const { session, table, close } = props;
  const options = [['', t.importNoColumn] as const, ...optionsOf(table)];
  const send = async (values: Values) => {
    const columns: Columns = {};
    for (const role of ROLES) columns[role] = values[role] ? Number(values[role]) : null;
    await session.answer((old) => ({ columns: { ...old.columns, [table.id]: columns } }));
    return { ok: true, value: columns } as const;
  };
  return (
    <Dialog title={t.importAssignColumns} close={close}>
      <CustomForm send={send} done={close} button={t.save} isDisposable>
        {ROLES.map((role) => (
          <SelectField
            key={role}
            label={partName(role)}
            name={role}
            options={options}
            required={role === 'id' || role === 'title'}
            defaultValue={String(table.columns[role] ?? '')}
          />
        ))}
      </CustomForm>
    </Dialog>
  );
}

function TableNote({ session, reading, table }: Props & { table: Table }) {
  const [isShown, show] = useState(false);
  const needsOwner = isOpen(table, reading.choices);
  return (
    <div class={needsOwner ? 'note warn wrap' : 'row wrap'}>
      <span class="grow small">
        <bdi>{table.path}</bdi>
        {needsOwner && `: ${t.importUnknownColumns}`}
      </span>
      <button type="button" class="btn" onClick={() => show(true)}>
        {t.importAssignColumns}
      </button>
      {isShown && <ColumnsDialog session={session} table={table} close={() => show(false)} />}
    </div>
  );
}

function DateOrder({ session, reading: { archive, choices } }: Props) {
  const problem = archive.problems.find(({ code }) => code === 'date_order');
  if (!problem && !choices.dateOrder) return null;
  const change = (value: string) => {
    void session.answer(() => ({ dateOrder: (value || undefined) as Choices['dateOrder'] }));
  };
  return (
    <SelectField
      label={t.importDateOrder}
      hint={problem && <bdi>{problem.detail}</bdi>}
      name="date_order"
      options={[['', ''], ...Object.entries(t.importDateOrders)]}
      defaultValue={choices.dateOrder ?? ''}
      change={change}
    />
  );
}

function PrivacyWords({ session, reading: { archive, choices } }: Props) {
  const unknown = archive.problems.filter(({ code }) => code === 'unknown_privacy');
  const words = new Set([...Object.keys(choices.privacy ?? {}), ...unknown.map((p) => p.detail!)]);
  const audiences = AUDIENCES.map((name) => [name, t.audiences[name]] as const);
  const answer = (word: string, privacy: Privacy) =>
    session.answer((old) => ({ privacy: { ...old.privacy, [word]: privacy } }));
  return (
    <>
      {[...words]
        .sort()
        .slice(0, WORDS_MAX)
        .map((word) => (
          <SelectField
            key={word}
            label={t.importPrivacyWord(word)}
            name="privacy"
            options={[['private', t.uploadDraft], ...audiences]}
            defaultValue={choices.privacy?.[word] ?? 'private'}
            change={(value) => void answer(word, value as Privacy)}
          />
        ))}
    </>
  );
}

export function Questions(props: Props) {
  const { archive, choices } = props.reading;
  const noteOf = (table: Table) => <TableNote key={table.id} {...props} table={table} />;
  const settled = archive.tables.filter((table) => !isOpen(table, choices));
  return (
    <>
      {archive.tables.filter((table) => isOpen(table, choices)).map(noteOf)}
      {settled.length > 0 && (
        <details>
          <summary>{t.importWrongColumns}</summary>
          {settled.map(noteOf)}
        </details>
      )}
      <DateOrder {...props} />
      <PrivacyWords {...props} />
    </>
  );
}
