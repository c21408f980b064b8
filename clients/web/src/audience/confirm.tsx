// Names who may watch after a change, before it is made.
import type { ComponentChildren } from 'preact';
import { Dialog } from '../parts/dialog';
import { t } from '../text';

interface Props {
  result: string;
  confirm: () => void;
  close: () => void;
  children?: ComponentChildren;
}

export function ConfirmAudience({ result, confirm, close, children }: Props) {
  return (
    <Dialog title={t.changeAudience} close={close}>
      <p>
        {t.audienceAfterwards} <strong>{result}</strong>
      </p>
      {children}
      <div class="row">
        <button type="button" class="btn" onClick={close}>
          {t.cancel}
        </button>
        <button type="button" class="btn main grow" onClick={confirm}>
          {t.confirmAudience}
        </button>
      </div>
    </Dialog>
  );
}
