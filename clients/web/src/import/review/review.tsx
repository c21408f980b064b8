// The second step: what the import will do, before it sends anything.
import { useState } from 'preact/hooks';
import { useLoaded } from '../../app/hooks';
import { me } from '../../app/session';
import { ask } from '../../net/api';
import type { AccountStorage, Broadcast, Import, Result } from '../../net/api';
import type { StorageUse, Upload, UploadList } from '../../net/api';
import { SelectField } from '../../parts/field';
import { Pager, pagesAt } from '../../parts/use_list';
import { size } from '../../storage/size';
import { t } from '../../text';
import { FileButton, ReadersProblem } from '../choose';
import { ExportProblems, Note, Unavailable } from '../parts';
import type { Archive, Video } from '../read';
import type { Reading } from '../reading';
import type { Session } from '../session';
import { Pairing } from './pairing';
import { hasOpenQuestions, isQuestion, Questions } from './questions';
import { roomNotes, type Limits } from './room';
import { lackingText } from './row_texts';
import { needsAttention, rowsOf, totalsOf, type Known, type Row } from './rows';
import { ReviewTable } from './table';

interface Facts {
  imports: Map<string, Known>;
  uploads: Upload[];
  limits: Limits;
}

/** If the list of videos fails, the review only says that they are published. */
async function withAudiences(path: string, imports: Import[]): Promise<Known[]> {
  if (imports.every((one) => one.draft)) return imports;
  const pages = pagesAt<Broadcast>(`${path}/broadcasts?personal=1`, 'broadcasts', { size: 100 });
  const videos = (await new Pager(pages).extend(Infinity)) || [];
  const audiences = new Map(videos.map((video) => [video.broadcast, video.audience ?? 'public']));
  return imports.map((one) =>
    one.draft ? one : { ...one, audience: audiences.get(one.broadcast) },
  );
}

async function loadFacts(channel: string): Promise<Result<Facts>> {
  const path = `/api/channels/${channel}`;
  const isOwner = me.peek()?.channels.includes(channel);
  const pager = new Pager(pagesAt<Import>(`${path}/imports`, 'imports', { size: 1000 }));
  const [all, storage, uploads, account] = await Promise.all([
    pager.extend(Infinity),
    ask<StorageUse>('GET', `${path}/storage`),
    ask<UploadList>('GET', `${path}/uploads`),
    isOwner ? ask<AccountStorage>('GET', '/api/me/storage') : undefined,
  ]);
  if (!all) return { ...pager.problem.value!, ok: false };
  if (!storage.ok) return storage;
  if (!uploads.ok) return uploads;
  const limits = {
    channel: storage.value,
    account: account?.ok ? account.value : undefined,
    maxBytes: uploads.value.max_bytes,
  };
  const imports = new Map((await withAudiences(path, all)).map((one) => [one.source, one]));
  return { ok: true, value: { imports, uploads: uploads.value.uploads, limits } };
}

function OldChannel({ session, archive }: { session: Session; archive: Archive }) {
  const names = [...new Set(archive.videos.flatMap((video) => video.channel ?? []))];
  if (names.length < 2) return null;
  return (
    <SelectField
      label={t.importOldChannel}
      name="old_channel"
      options={[['', t.videoFilters.all], ...names.map((name) => [name, name] as const)]}
      defaultValue={session.oldChannel.value}
      change={(name) => (session.oldChannel.value = name)}
    />
  );
}

function Videos({ session, rows }: { session: Session; rows: Row[] }) {
  const [shown, show] = useState('all');
  const [paired, pair] = useState<Video>();
  const doubtful = rows.filter(needsAttention);
  return (
    <>
      <div class="row wrap">
        <select aria-label={t.filterVideos} onChange={(e) => show(e.currentTarget.value)}>
          <option value="all">{t.videoFilters.all}</option>
          <option value="doubtful">{t.importNeedAttention(doubtful.length)}</option>
        </select>
      </div>
      <ReviewTable
        key={shown}
        rows={shown === 'all' ? rows : doubtful}
        tick={(videos, isOn) => session.tick(videos, isOn)}
        pair={pair}
      />
      {paired && <Pairing session={session} video={paired} close={() => pair(undefined)} />}
    </>
  );
}

function Plan({ session, reading, facts }: { session: Session; reading: Reading; facts: Facts }) {
  const selection = { ticks: session.ticks.value, oldChannel: session.oldChannel.value };
  const rows = rowsOf(reading, facts.imports, selection, facts.uploads);
  const totals = totalsOf(rows);
  const gaps = rows.filter((row) => row.isGap && row.isSelected).length;
  const lacking = lackingText(rows, reading.archive.kinds);
  const isWaiting = hasOpenQuestions(reading);
  return (
    <>
      <ExportProblems problems={reading.archive.problems.filter((one) => !isQuestion(one))} />
      <Questions session={session} reading={reading} />
      <OldChannel session={session} archive={reading.archive} />
      {lacking && <Note isWarning>{lacking}</Note>}
      {gaps > 0 && <Note isWarning>{t.importGaps(gaps)}</Note>}
      {roomNotes(facts.limits, totals).map(({ text, isWarning }) => (
        <Note key={text} isWarning={isWarning}>
          {text}
        </Note>
      ))}
      <div class="row wrap upload-start">
        <div class="grow" aria-live="polite">
          <strong class="num">{t.importSelected(totals.videos, size(totals.bytes))}</strong>
          <p class="muted small">
            {totals.existing > 0 && `${t.importCounts.existing(totals.existing)} · `}
            {isWaiting ? t.importAnswerFirst : t.importArriveAsDrafts}
          </p>
        </div>
        <button
          type="button"
          class="btn main"
          disabled={isWaiting || totals.videos + totals.existing === 0}
          onClick={() => session.start(rows)}
        >
          {t.importStart}
        </button>
      </div>
      {rows.length > 0 && <Videos session={session} rows={rows} />}
    </>
  );
}

export function Review({ session }: { session: Session }) {
  const reading = session.reading.value;
  const { value: facts, again } = useLoaded(() => loadFacts(session.channel), session.channel);
  return (
    <>
      <div class="row wrap">
        <FileButton session={session} label={t.importAddZips} />
        <button type="button" class="btn" onClick={() => session.reset()}>
          {t.importStartOver}
        </button>
      </div>
      <ReadersProblem session={session} />
      {facts?.ok && reading ? (
        <Plan session={session} reading={reading} facts={facts.value} />
      ) : (
        <Unavailable answer={facts} again={again} />
      )}
    </>
  );
}
