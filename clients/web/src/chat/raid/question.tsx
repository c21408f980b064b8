// Asks the owner whether to raid a channel in spite of a doubt.
import { useEffect, useId, useRef } from 'preact/hooks';
import { Icon } from '../../parts/icon';
import { t } from '../../text';

interface Props {
  doubt: string;
  raid(): void;
  cancel(): void;
}

export function RaidQuestion({ doubt, raid, cancel }: Props) {
  const id = useId();
  const safe = useRef<HTMLButtonElement>(null);
  useEffect(() => safe.current?.focus(), [doubt]); // a second Enter must not start the raid
  return (
    <div class="stack">
      <p class="note warn" id={id}>
        <Icon name="warn" />
        <span>{doubt}</span>
      </p>
      <div class="row wrap">
        <button
          ref={safe}
          type="button"
          class="btn"
          autofocus
          aria-describedby={id}
          onClick={cancel}
        >
          {t.cancel}
        </button>
        <button type="button" class="btn line" aria-describedby={id} onClick={raid}>
          {t.raidAnyway}
        </button>
      </div>
    </div>
  );
}
