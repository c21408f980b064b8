// The owner names the file of a video that the readers could not match.
import { clock } from '../../app/format';
import { Dialog } from '../../parts/dialog';
import { SelectField } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { size } from '../../storage/size';
import { t } from '../../text';
import { Note } from '../parts';
import type { SourceFile, Video } from '../read';
import type { Session } from '../session';
import { audienceText, dateText } from './row_texts';

function labelOf({ name, archive, size: bytes, durationMs }: SourceFile): string {
  const duration = durationMs === undefined ? '' : clock(durationMs / 1000);
  return [name, duration, size(bytes), archive].filter(Boolean).join(' · ');
}

/** The likely ones come first. */
function filesFor(video: Video, loose: SourceFile[]): SourceFile[] {
  const files = [...(video.file ? [video.file] : []), ...video.candidates, ...loose];
  return [...new Map(files.map((file) => [file.id, file])).values()];
}

export function Pairing(props: { session: Session; video: Video; close: () => void }) {
  const { session, video, close } = props;
  const files = filesFor(video, session.reading.value!.archive.looseFiles);
  const duration = video.durationMs === undefined ? '' : clock(video.durationMs / 1000);
  const send = async ({ file }: Values) => {
    await session.answer((old) => ({ pairs: { ...old.pairs, [video.source]: file ?? null } }));
    return { ok: true, value: file } as const;
  };
  return (
    <Dialog title={t.importPair} close={close}>
      <CustomForm send={send} done={close} button={t.save} isDisposable>
        <div>
          <strong>
            <bdi>{video.title}</bdi>
          </strong>
          <p class="muted small num">
            {[dateText(video), duration, audienceText(video)].filter(Boolean).join(' · ')}
          </p>
          <p class="small two" dir="auto">
            {video.description}
          </p>
        </div>
        <SelectField
          label={t.importFile}
          name="file"
          options={[
            ['', t.importNoFile],
            ...files.map((file) => [file.id, labelOf(file)] as const),
          ]}
          defaultValue={video.file?.id ?? ''}
        />
        <Note isWarning>{t.importPairWarning}</Note>
      </CustomForm>
    </Dialog>
  );
}
