// The first step: the files of an export.
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';
import type { Session } from './session';

const NO_READERS = { status: 0, code: 'no_answer', message: '' };

interface Props {
  session: Session;
  label: string;
  isFolder?: boolean;
  isMain?: boolean;
}

/** It accepts any file, so that the readers can explain what to do with a `.tgz`. */
export function FileButton({ session, label, isFolder, isMain }: Props) {
  const choose = (input: HTMLInputElement) => {
    const files = [...(input.files ?? [])];
    input.value = '';
    if (files.length > 0) void session.add(files);
  };
  return (
    <label class={isMain ? 'btn main' : 'btn'}>
      <Icon name="plus" />
      {label}
      <input
        class="sr"
        type="file"
        multiple
        {...(isFolder && { webkitdirectory: true })}
        onChange={(e) => choose(e.currentTarget)}
      />
    </label>
  );
}

export function ReadersProblem({ session }: { session: Session }) {
  return session.hasFailed.value ? <Problem why={NO_READERS} /> : null;
}

export function Choose({ session }: { session: Session }) {
  return (
    <>
      <p>{t.importIntro}</p>
      <p class="muted small">{t.importPromise}</p>
      <ReadersProblem session={session} />
      <div class="row wrap">
        <FileButton session={session} label={t.importChooseZips} isMain />
        <FileButton session={session} label={t.importChooseFolder} isFolder />
      </div>
    </>
  );
}

export function Opening({ session }: { session: Session }) {
  return (
    <div class="row">
      <progress aria-label={t.importSteps.opening} value={session.opening.value} />
      <button type="button" class="btn" onClick={() => session.cancel()}>
        {t.cancel}
      </button>
    </div>
  );
}
