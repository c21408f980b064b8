// The form of one kind of alert, beside its preview.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { useLoaded } from '../../app/hooks';
import { ask, askUnchecked } from '../../net/api';
import type { AlertDesign, AlertKinds, Result } from '../../net/api';
import { CustomForm } from '../../parts/form';
import { Icon } from '../../parts/icon';
import { invalid } from '../../parts/problem';
import { t } from '../../text';
import { AlertBox, DEFAULT_SECONDS } from '../alert_box';
import type { Designs, Look } from '../designs';
import { playSound } from '../sounds';
import { sampleWording, type Kind } from '../wording';
import { ColorFields, SoundFields, TextFields } from './design_fields';
import { FileChoice } from './file_choice';
import { styleText } from './style_text';

const FILE_BYTES_MAX = 8 << 20;
const ABOUT_THE_FILE = [400, 413, 415];
const MEDIA = ['image', 'sound'] as const;

type Medium = (typeof MEDIA)[number];
/** The changes that are not saved yet. null removes a file. */
type Chosen = Partial<Record<Medium, File | null>>;

interface Props {
  channel: string;
  kind: Kind;
  designs: Designs;
  /** Stands beside the preview's button. */
  test: ComponentChildren;
}

function Preview({ channel, kind, look, test }: Omit<Props, 'designs'> & { look: Look }) {
  const [turn, play] = useState(0);
  useEffect(() => {
    if (turn === 0) return undefined;
    const stop = playSound(look);
    const timer = setTimeout(stop, 1000 * (look.seconds ?? DEFAULT_SECONDS));
    return () => {
      clearTimeout(timer);
      stop();
    };
  }, [turn]);
  return (
    <div class="stack alert-preview">
      <div class="alert-stage" role="group" aria-label={t.alertPreview}>
        <AlertBox key={turn} wording={sampleWording(kind, channel)} look={look} />
      </div>
      <div class="row wrap">
        <button type="button" class="btn" onClick={() => play(turn + 1)}>
          <Icon name="play" />
          {t.alertPlay}
        </button>
        {test}
      </div>
    </div>
  );
}

async function sendFile(
  path: string,
  medium: Medium,
  file: File | null,
): Promise<Result<{ kinds: AlertKinds }>> {
  if (file && file.size > FILE_BYTES_MAX) return invalid(medium, t.alertFileTooLarge);
  const method = file ? 'PUT' : 'DELETE';
  const answer = await askUnchecked<{ kinds: AlertKinds }>(method, path, file ?? undefined);
  if (answer.ok || !ABOUT_THE_FILE.includes(answer.status)) return answer;
  return { ...answer, failure: { field: medium } };
}

export function DesignForm({ channel, kind, designs, test }: Props) {
  const stored = designs.kinds[kind] ?? {};
  const [design, setDesign] = useState(stored);
  const [chosen, setChosen] = useState<Chosen>({});
  const sent = useRef<Chosen>({});
  const first = useRef(stored).current;
  const files = useLoaded(() => designs.lookOf(first), kind).value;
  const fileOf = (medium: Medium, known?: Blob) =>
    chosen[medium] === undefined ? known : (chosen[medium] ?? undefined);
  const has = (medium: Medium) =>
    chosen[medium] === undefined ? `${medium}_url` in first : chosen[medium] !== null;
  const edit = (change: AlertDesign) => setDesign((old) => ({ ...old, ...change }));
  const chooseSound = (sound: File | null) => {
    setChosen({ ...chosen, sound });
    if (sound) edit({ sound: 'own' });
    else if (design.sound === 'own') edit({ sound: 'none' });
  };
  const send = async () => {
    for (const medium of MEDIA) {
      const file = chosen[medium];
      if (file === undefined || file === sent.current[medium]) continue;
      const path = `/api/channels/${channel}/alerts/${medium}s/${kind}`;
      const answer = await sendFile(path, medium, file);
      if (!answer.ok) return answer;
      sent.current[medium] = file;
      designs.kinds = answer.value.kinds;
    }
    const answer = await ask('PUT', `/api/channels/${channel}/settings`, {
      [`alert_${kind}`]: styleText(design),
      [`alert_${kind}_text`]: design.text ?? '',
    });
    if (answer.ok) await designs.refresh();
    return answer;
  };
  const image = fileOf('image', files?.image);
  const look = { ...design, image, ownSound: fileOf('sound', files?.ownSound) };
  return (
    <div class="alert-design">
      <Preview channel={channel} kind={kind} look={look} test={test} />
      <CustomForm send={send}>
        <TextFields kind={kind} design={design} edit={edit} />
        <ColorFields design={design} edit={edit} />
        <FileChoice
          name="image"
          label={t.alertImage}
          hint={t.alertImageHint}
          accept="image/jpeg,image/png,image/webp,image/gif"
          removal={has('image') ? t.alertRemoveImage : undefined}
          choose={(file) => setChosen({ ...chosen, image: file })}
        />
        <SoundFields design={design} edit={edit} hasOwn={has('sound')} />
        <FileChoice
          name="sound"
          label={t.alertSoundFile}
          hint={t.alertSoundHint}
          accept=".mp3,.ogg,.oga,.opus,.wav,audio/mpeg,audio/ogg,audio/wav"
          removal={has('sound') ? t.alertRemoveSound : undefined}
          choose={chooseSound}
        />
      </CustomForm>
    </div>
  );
}
