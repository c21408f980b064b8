// A window over the page. Escape and a click beside it close it.
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef } from 'preact/hooks';
import { mayLeave } from '../app/unsaved';
import { GroupContext } from '../forms/group';
import { t } from '../text';
import { Icon } from './icon';

export function Dialog({
  title,
  close,
  children,
}: {
  title: string;
  close(): void;
  children: ComponentChildren;
}) {
  const id = useId();
  const element = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const before = document.activeElement as HTMLElement | null;
    element.current!.showModal();
    return () => before?.focus?.();
  }, []);
  const leave = () => {
    if (mayLeave(element.current)) close();
  };
  // Browsers let a page prevent only the first Escape, so the dialog opens again instead.
  const closed = () => (mayLeave(element.current) ? close() : element.current?.showModal());
  return (
    <dialog
      ref={element}
      aria-labelledby={id}
      onClose={closed}
      onMouseDown={(e) => {
        if (e.target === element.current) leave();
      }}
    >
      <div class="stack">
        <div class="row">
          <h2 class="grow" id={id}>
            {title}
          </h2>
          <button type="button" class="ib" aria-label={t.close} title={t.close} onClick={leave}>
            <Icon name="x" />
          </button>
        </div>
        <GroupContext.Provider value={undefined}>{children}</GroupContext.Provider>
      </div>
    </dialog>
  );
}
