// Says what an uploaded recording lacks, and lets the owner decide about its original file.
import { useState } from 'preact/hooks';
import { uploadsPath } from 'weir-client/upload/tus';
import { clock, languageName } from '../app/format';
import { toast } from '../app/toast';
import { ask, type Upload, type UploadLoss, type UploadTrack } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { size } from '../storage/size';
import { t } from '../text';

interface Props {
  channel: string;
  upload: Upload;
  /** Another conversion reads its original. */
  isInUse: boolean;
  changed: () => void;
  close: () => void;
  deleteRecording: () => void;
}

const originalPath = ({ channel, upload }: Props) =>
  `${uploadsPath(channel)}/${upload.upload}/original` as const;

function lossText({ what, count, duration_ms = 0, from_ms = 0, to_ms = 0 }: UploadLoss): string {
  const name = t.uploadLosses[what] ?? what;
  if (count !== undefined) return t.uploadLossCount(name, count);
  if (duration_ms === 0) return name;
  const seconds = Math.ceil(duration_ms / 100) / 10;
  return t.uploadLossTime(name, seconds, clock(from_ms / 1000), clock(Math.ceil(to_ms / 1000)));
}

function trackText({ number, language, title, channels }: UploadTrack): string {
  const spoken = language === 'und' ? '' : languageName(language);
  return [number, spoken, title, t.uploadChannels(channels)].filter(Boolean).join(' · ');
}

function TrackButton(props: Props) {
  const [isOpen, open] = useState(false);
  const tracks = props.upload.audio_tracks ?? [];
  const unused = tracks.filter((track) => !track.used);
  const used = tracks.find((track) => track.used);
  const done = () => {
    open(false);
    props.changed();
  };
  if (unused.length === 0) return null;
  return (
    <>
      <button type="button" class="btn" onClick={() => open(true)}>
        {t.uploadOtherTrack}
      </button>
      {isOpen && (
        <Dialog title={t.uploadOtherTrack} close={() => open(false)}>
          <Form
            path={originalPath(props)}
            prepare={(values) => ({ audio_track: Number(values.audio_track) })}
            button={t.uploadConvertAgain}
            done={done}
          >
            {used && <p class="upload">{t.uploadUsedTrack(trackText(used))}</p>}
            <label class="field">
              {t.uploadTrack}
              <select name="audio_track">
                {unused.map((track) => (
                  <option key={track.number} value={track.number}>
                    {trackText(track)}
                  </option>
                ))}
              </select>
            </label>
            <p class="muted small">{t.uploadConvertHint}</p>
          </Form>
        </Dialog>
      )}
    </>
  );
}

function Choices(props: Props) {
  const accept = async () => {
    if (!confirm(t.uploadAcceptSure)) return;
    const answer = await ask('DELETE', originalPath(props));
    if (!answer.ok) toast(explain(answer));
    props.changed();
  };
  return (
    <>
      <p class="muted small">{t.uploadOriginalKept(size(props.upload.length))}</p>
      <div class="row wrap">
        <button
          type="button"
          class="btn main"
          disabled={props.isInUse}
          onClick={() => void accept()}
        >
          {t.uploadAccept}
        </button>
        <a class="btn" href={originalPath(props)} download>
          {t.uploadDownload}
        </a>
        <TrackButton {...props} />
        <button
          type="button"
          class="btn danger"
          disabled={props.isInUse}
          onClick={props.deleteRecording}
        >
          <Icon name="bin" />
          {t.delete}
        </button>
      </div>
    </>
  );
}

export function UploadReview(props: Props) {
  const { channel, upload, close } = props;
  const title = upload.title || channel;
  return (
    <div class="stack" role="group" aria-label={title}>
      <div class="note warn" role="status">
        <Icon name="warn" />
        <div class="grow upload">
          <strong>
            <bdi>{title}</bdi>
          </strong>
          {upload.warning !== 'incomplete' && (
            <p>{t.uploadWarnings[upload.warning ?? ''] ?? upload.message}</p>
          )}
          {upload.missing && <p>{t.uploadLacks}</p>}
          {upload.missing?.map((loss) => (
            <p key={loss.what}>{lossText(loss)}</p>
          ))}
          {upload.original_dropped && <p>{t.uploadOriginalDropped}</p>}
        </div>
        {!upload.original && (
          <button type="button" class="btn" onClick={close}>
            {t.close}
          </button>
        )}
      </div>
      {upload.original && <Choices {...props} />}
    </div>
  );
}
