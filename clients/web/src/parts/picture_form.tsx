// Chooses or removes an image. The change is shown at once, and stored by Save.
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Result } from '../net/api';
import { t } from '../text';
import { CustomForm } from './form';

const ABOUT_THE_FILE = [400, 413, 415];

interface Props<T> {
  /** Shows the stored image, if there is one. */
  stored: ComponentChildren;
  /** The class of the chosen image's preview. */
  class: string;
  hint?: string;
  send: (method: 'PUT' | 'DELETE', file?: File) => Promise<Result<T>>;
  done: (answer: T) => void;
}

function Preview({ file, class: look }: { file: File; class: string }) {
  const url = useMemo(() => URL.createObjectURL(file), [file]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return <img class={look} src={url} alt={file.name} />;
}

export function PictureForm<T>({ stored, class: look, hint, send, done }: Props<T>) {
  const [file, choose] = useState<File>();
  const [removes, remove] = useState(false);
  const forget = (form: HTMLFormElement | null) => {
    form?.reset();
    choose(undefined);
    remove(false);
  };
  const store = async () => {
    if (!file && !removes) return undefined;
    const answer = await send(file ? 'PUT' : 'DELETE', file);
    if (answer.ok || !ABOUT_THE_FILE.includes(answer.status)) return answer;
    return { ...answer, failure: { field: 'picture' } };
  };
  const finish = (answer: T, form: HTMLFormElement) => {
    forget(form);
    done(answer);
  };
  const isChanged = file !== undefined || removes;
  return (
    <CustomForm send={store} done={finish}>
      {file && <Preview file={file} class={look} />}
      {!isChanged && stored}
      {hint && <p class="muted">{hint}</p>}
      <input type="hidden" name="removes" value={String(removes)} />
      <div class="row wrap">
        <label class="btn">
          {t.choosePicture}
          <input
            class="sr"
            type="file"
            name="picture"
            accept="image/jpeg,image/png,image/webp,image/gif"
            onChange={(e) => choose(e.currentTarget.files?.[0])}
          />
        </label>
        {(isChanged || stored) && (
          <button
            type="button"
            class="btn"
            onClick={(e) => (isChanged ? forget(e.currentTarget.form) : remove(true))}
          >
            {isChanged ? t.undo : t.remove}
          </button>
        )}
      </div>
    </CustomForm>
  );
}
