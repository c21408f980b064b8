// What several steps of the import show.
import type { ComponentChildren } from 'preact';
import { Icon } from '../parts/icon';

export function Note({
  isWarning,
  children,
}: {
  isWarning?: boolean;
  children: ComponentChildren;
}) {
  return (
    <p class={isWarning ? 'note warn' : 'note'}>
      <Icon name={isWarning ? 'warn' : 'info'} />
      <span>{children}</span>
    </p>
  );
}

export function Remarks({ texts }: { texts: string[] }) {
  return (
    <>
      {texts.map((text, i) => (
        <p key={i} class="small">
          {text}
        </p>
      ))}
    </>
  );
}
