// A button that opens a list of links and actions, for mouse, touch and keyboard.
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from './icon';
import type { IconName } from './icons';

interface Props {
  /** The button's name for screen readers; also its text without `face`. */
  label: string;
  icon?: IconName;
  face?: ComponentChildren;
  class?: string;
  /** Runs when the menu opens. */
  opened?: () => void;
  children: ComponentChildren;
}

export function Menu({ label, icon, face, class: extra = 'ib', opened, children }: Props) {
  const [isOpen, open] = useState(false);
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLSpanElement>(null);
  const items = () => [...list.current!.querySelectorAll<HTMLElement>('a, button')];
  useLayoutEffect(() => {
    if (!isOpen) return undefined;
    opened?.();
    items()[0]?.focus();
    const outside = (e: Event) => {
      const at = e.target as Node;
      if (!list.current?.contains(at) && !button.current?.contains(at)) open(false);
    };
    document.addEventListener('pointerdown', outside);
    return () => document.removeEventListener('pointerdown', outside);
  }, [isOpen]);
  const key = (e: KeyboardEvent) => {
    const all = items();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const to: Record<string, number> = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 };
    if (e.key === 'Escape') {
      open(false);
      button.current?.focus();
    } else if (to[e.key] !== undefined) all[(to[e.key]! + all.length) % all.length]?.focus();
    else return;
    e.preventDefault();
    e.stopPropagation();
  };
  return (
    <span class="pop">
      <button
        ref={button}
        type="button"
        class={extra}
        aria-label={label}
        title={label}
        aria-expanded={isOpen}
        aria-controls={isOpen ? id : undefined}
        onClick={() => open(!isOpen)}
      >
        {face ?? (icon ? <Icon name={icon} /> : label)}
      </button>
      {isOpen && (
        <span ref={list} class="menu" id={id} onKeyDown={key} onClick={() => open(false)}>
          {children}
        </span>
      )}
    </span>
  );
}
