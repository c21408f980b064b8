// The last step: publishing, the report, and the way back from a mistaken import.
import { useMemo, useRef, useState } from 'preact/hooks';
import { saveCsv } from '../../golive/csv';
import { Icon } from '../../parts/icon';
import { explain, Problem } from '../../parts/problem';
import { SlicedRows } from '../../parts/sliced_rows';
import { t } from '../../text';
import { videoLink } from '../../videos/links';
import { Deletion } from '../../videos/manage/deletion';
import { ExportProblems, Note, Remarks } from '../parts';
import { isQuestion } from '../review/questions';
import { needsExtras } from '../run/extras';
import { hasArrived, type Item } from '../run/item';
import type { Run } from '../run/run';
import type { Session } from '../session';
import { Publishing } from './publishing';
import { entriesOf, factsOf, reportOf, type Entry } from './report';

interface Props {
  session: Session;
  run: Run;
  turn: number;
}

function summaryOf(run: Run, entries: Entry[]): string {
  const arrived = run.items.filter(hasArrived);
  const imported = arrived.filter((item) => item.isNew).length;
  const counts: Record<string, number> = {
    existing: arrived.length - imported,
    incomplete: arrived.filter((item) => item.losses.length > 0).length,
  };
  for (const outcome of ['published', 'failed', 'unfinished', 'skipped', 'trashed', 'erased']) {
    counts[outcome] = entries.filter((entry) => entry.outcome === outcome).length;
  }
  counts.collections = run.filled.size;
  const others = Object.entries(counts).filter(([, count]) => count > 0);
  const texts = others.map(([name, count]) => t.importCounts[name]!(count));
  return [t.importCounts.imported(imported), ...texts].join(' · ');
}

function Continuation({ session, run }: Props) {
  const unfinished = run.itemsIn('waiting', 'converting', 'failed').length;
  const count = unfinished + run.items.filter(hasArrived).filter(needsExtras).length;
  if (count === 0) return null;
  return (
    <button type="button" class="btn" onClick={() => session.perform(run.send(true))}>
      <Icon name="undo" />
      {t.retryUploads(count)}
    </button>
  );
}

/** A later export adds a few videos to many earlier ones, so those have a button of their own. */
function Trashing({ session, run }: Props) {
  const [doomed, doom] = useState<Item[]>();
  const hasDeleted = useRef(false);
  const all = run.items.filter(hasArrived);
  const added = all.filter((item) => item.isNew);
  const button = (items: Item[], label: string) => (
    <button type="button" class="btn line danger" onClick={() => doom(items)}>
      <Icon name="bin" />
      {label}
    </button>
  );
  const close = () => {
    doom(undefined);
    if (hasDeleted.current) session.perform(run.abandon());
  };
  return (
    <>
      {added.length > 0 && button(added, t.importTrashNew(added.length))}
      {all.length > added.length && button(all, t.importTrashAll(all.length))}
      {doomed && (
        <Deletion
          channel={session.channel}
          videos={doomed.map(({ broadcast, video }) => ({
            broadcast: broadcast!,
            title: video.title,
          }))}
          changed={(ids) => (hasDeleted.current ||= ids.length > 0)}
          close={close}
        />
      )}
    </>
  );
}

function EntryRow({ channel, entry, isDue }: { channel: string; entry: Entry; isDue: boolean }) {
  const title = <bdi>{entry.video.title}</bdi>;
  return (
    <li>
      <div class="grow">
        {entry.broadcast ? <a href={videoLink(channel, entry.broadcast)}>{title}</a> : title}
        <p class="muted small num">{factsOf(entry, isDue)}</p>
        <Remarks texts={entry.remarks} />
      </div>
      <span class="muted small outcome">{t.importOutcomes[entry.outcome]}</span>
    </li>
  );
}

function Report(props: Props) {
  const { session, run, turn } = props;
  const { channel } = session;
  const { archive, choices } = session.reading.value!;
  const problems = archive.problems.filter((problem) => !isQuestion(problem));
  const entries = useMemo(() => entriesOf(run.items, session.skipped, choices.pairs), [run, turn]);
  const due = new Set(run.dueDrafts().map((item) => item.video));
  const urlOf = (id: string) => location.origin + videoLink(channel, id);
  const save = () => saveCsv(`import-${channel}.csv`, reportOf(entries, urlOf, problems));
  return (
    <>
      <p class="num" role="status">
        <strong>{summaryOf(run, entries)}</strong>
      </p>
      {run.problem && <Problem why={run.problem} />}
      {run.omissions.map(({ title, why }, i) => (
        <Note key={i} isWarning>
          <bdi>{title}</bdi>: {t.bulkErrors[why.code] ?? explain(why)}
        </Note>
      ))}
      <ExportProblems problems={problems} />
      <Publishing {...props} />
      <div class="row wrap">
        <Continuation {...props} />
        <button type="button" class="btn" onClick={save}>
          <Icon name="dl" />
          {t.importDownloadReport}
        </button>
        <button type="button" class="btn" onClick={() => (session.run.value = undefined)}>
          {t.importBack}
        </button>
        <Trashing {...props} />
      </div>
      <SlicedRows name="imported" items={entries}>
        {(entry) => (
          <EntryRow
            key={entry.video.source}
            channel={channel}
            entry={entry}
            isDue={due.has(entry.video)}
          />
        )}
      </SlicedRows>
    </>
  );
}

export function Result({ session, turn }: { session: Session; turn: number }) {
  const run = session.run.value;
  return run ? <Report session={session} run={run} turn={turn} /> : null;
}
