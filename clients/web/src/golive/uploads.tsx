// Uploads files as recordings, and shows how far they are.
import { useEffect } from 'preact/hooks';
import { uploadsPath } from 'weir-client/upload/tus';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Upload, type UploadList } from '../net/api';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { size } from '../storage/size';
import { refusalOf, refusalText } from './upload_refusal';
import { UploadReview } from './upload_review';
import { forget, importing, send, sendings, type Sending } from './upload_sender';

const LIST_MS = 2000;
// Systems know no media type for many of these extensions.
const TYPES =
  'video/*,audio/*,.mp4,.m4v,.mov,.3gp,.mkv,.webm,.ts,.mts,.m2ts,.m2t,.avi,.divx,.dv,.mxf,.vob,' +
  '.mpg,.mpeg,.mod,.tod,.wmv,.asf,.flv,.f4v,.ogv,.mp3,.m4a,.m4b,.mka,.wav,.flac,.wma,.ogg,.opus,' +
  '.rm,.rmvb,.wtv,.m2v,.h264,.hevc,.aac,.ac3,.dts,.aif,.aiff,.caf,.amr,.ape,.wv,.w64';

interface Props {
  channel: string;
  changed: () => void;
  deleteRecording: (video: { broadcast: string; title: string }) => void;
}

interface Status {
  text: string;
  /** From 0 to 1. Without one, the upload has failed. */
  share?: number;
}

function statusOfSending({ file, sent, state, failure }: Sending): Status {
  if (failure) return { text: refusalText(failure) };
  const text = t.uploadWaits[state] ?? t.uploadSent(size(sent), size(file.size));
  return { text, share: sent / (file.size || 1) };
}

function statusOfUpload(upload: Upload, mayClose: boolean, isImporting: boolean): Status {
  const { state, offset, length, percent } = upload;
  const converting = mayClose ? t.uploadConverting : t.uploadConvertingInQueue;
  if (state === 'receiving') {
    const isSent = isImporting && upload.source !== undefined;
    const text = isSent ? t.uploadSent(size(offset), size(length)) : t.uploadIncomplete;
    return { text, share: offset / length };
  }
  if (state !== 'refused') return { text: converting(percent), share: percent / 100 };
  return { text: refusalText(refusalOf(upload)) };
}

function Row({ title, text, share, remove }: Status & { title: string; remove: () => void }) {
  return (
    <li>
      <div class="grow upload">
        <strong>
          <bdi>{title}</bdi>
        </strong>
        {share === undefined ? (
          <p class="note err" role="alert">
            <Icon name="warn" />
            <span>{text}</span>
          </p>
        ) : (
          <>
            <progress aria-label={title} value={share} />
            <p class="muted small num">{text}</p>
          </>
        )}
      </div>
      <button type="button" class="btn" onClick={remove}>
        {share === undefined ? t.remove : t.cancel}
      </button>
    </li>
  );
}

function QueueSummary({ own }: { own: Sending[] }) {
  const failed = own.filter((s) => s.failure);
  const queued = own.filter((s) => !s.failure && s.state === 'queued');
  if (failed.length === 0 && queued.length < 2) return null;
  return (
    <div class="row wrap">
      {queued.length > 0 && (
        <>
          <strong class="grow num">{t.uploadsWaiting(queued.length)}</strong>
          <button type="button" class="btn" onClick={() => queued.forEach(forget)}>
            {t.cancelWaitingUploads}
          </button>
        </>
      )}
      {failed.length > 0 && (
        <button
          type="button"
          class="btn"
          onClick={() => failed.forEach((s) => send(s.channel, s.file))}
        >
          <Icon name="undo" />
          {t.retryUploads(failed.length)}
        </button>
      )}
    </div>
  );
}

async function load(channel: string) {
  const answer = await ask<UploadList>('GET', uploadsPath(channel));
  return answer.ok ? answer.value : undefined;
}

export function Uploads({ channel, changed, deleteRecording }: Props) {
  const own = sendings.value.filter((s) => s.channel === channel);
  const { value, again } = useLoaded(
    () => load(channel),
    `${channel} ${own.length}`,
    LIST_MS,
    undefined,
    true,
  );
  const others = (value?.uploads ?? [])
    .filter((u) => !own.some((s) => s.id === u.upload))
    .sort((a, b) => a.created_ms - b.created_ms);
  const count = own.length + others.length;
  const isImporting = importing.value.includes(channel);
  const mayClose = !isImporting && own.every((s) => s.failure);
  useEffect(() => (count > 0 ? changed : undefined), [count]);
  const remove = async (id?: string, sending?: Sending) => {
    if (sending) forget(sending);
    if (id === undefined) return;
    const answer = await ask('DELETE', `${uploadsPath(channel)}/${id}`);
    if (!answer.ok && answer.status !== 404) toast(explain(answer));
    again();
  };
  const choose = (input: HTMLInputElement) => {
    for (const file of input.files ?? []) send(channel, file);
    input.value = '';
  };
  if (!value?.max_bytes) return null;
  return (
    <section class="box stack" aria-label={t.uploadTitle}>
      <div class="row wrap upload-start">
        <div class="grow">
          <h2>{t.uploadTitle}</h2>
          <p class="muted small">{t.uploadText(size(value.max_bytes))}</p>
        </div>
        <label class="btn main">
          <Icon name="plus" />
          {t.uploadChoose}
          <input
            class="sr"
            type="file"
            multiple
            accept={TYPES}
            onChange={(e) => choose(e.currentTarget)}
          />
        </label>
      </div>
      {value.warnings?.map((u) => (
        <UploadReview
          key={u.upload}
          channel={channel}
          upload={u}
          isInUse={others.some((o) => o.converted_from === u.upload && o.state === 'converting')}
          changed={again}
          deleteRecording={() => deleteRecording({ broadcast: u.upload, title: u.title })}
          close={() => void remove(u.upload)}
        />
      ))}
      <QueueSummary own={own} />
      {count > 0 && (
        <ul class="list upload-queue">
          {others.map((u) => (
            <Row
              key={u.upload}
              title={u.title || channel}
              {...statusOfUpload(u, mayClose, isImporting)}
              remove={() => void remove(u.upload)}
            />
          ))}
          {own.map((s) => (
            <Row
              key={s}
              title={s.file.name}
              {...statusOfSending(s)}
              remove={() => void remove(s.id, s)}
            />
          ))}
        </ul>
      )}
    </section>
  );
}
