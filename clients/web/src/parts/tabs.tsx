// Tabs, as the ARIA practices describe them: arrows choose, one of them is in the order of Tab.
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef } from 'preact/hooks';
import { mayLeave } from '../app/unsaved';

export interface Tab {
  id: string;
  title: ComponentChildren;
  content: ComponentChildren;
  class?: string;
}

interface Props {
  label: string;
  tabs: Tab[];
  chosen: string;
  choose(id: string): void;
}

function middleOf(element: Element): number {
  const { left, right } = element.getBoundingClientRect();
  return (left + right) / 2;
}

/** The arrows across the list are left to the browser, which may move the focus with them. */
function stepsOf(list: Element): Record<string, number> {
  const { display, direction } = getComputedStyle(list);
  if (display === 'grid') return { ArrowDown: 1, ArrowUp: -1 };
  const right = direction === 'rtl' ? -1 : 1;
  return { ArrowRight: right, ArrowLeft: -right };
}

export function Tabs({ label, tabs, chosen, choose }: Props) {
  const base = useId();
  const list = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // phones show a part of a long list
    const { current } = list;
    if (!current || current.scrollWidth <= current.clientWidth) return;
    const tab = current.querySelector('[aria-selected=true]');
    // Only sideways: Back may have restored a position far below.
    if (tab) current.scrollLeft += middleOf(tab) - middleOf(current);
  }, [chosen]);
  const open = (id: string) => {
    if (id === chosen || mayLeave(document.getElementById(`${base}-panel`))) choose(id);
  };
  const key = (e: KeyboardEvent) => {
    const all = [...list.current!.querySelectorAll<HTMLElement>('[role=tab]')].filter(
      (b) => b.offsetParent !== null,
    );
    const step = stepsOf(list.current!)[e.key];
    if (step === undefined) return;
    e.preventDefault();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const next = all[(at + step + all.length) % all.length];
    next?.focus();
    next?.click();
  };
  return (
    <>
      <div ref={list} class="tabs" role="tablist" aria-label={label} onKeyDown={key}>
        {tabs.map((tab) => (
          <button
            key={tab.id}
            type="button"
            role="tab"
            id={`${base}-${tab.id}`}
            class={tab.class}
            aria-selected={tab.id === chosen}
            aria-controls={`${base}-panel`}
            tabIndex={tab.id === chosen ? 0 : -1}
            onClick={() => open(tab.id)}
          >
            {tab.title}
          </button>
        ))}
      </div>
      <section
        role="tabpanel"
        class="panel"
        id={`${base}-panel`}
        aria-labelledby={`${base}-${chosen}`}
      >
        {tabs.find((tab) => tab.id === chosen)?.content}
      </section>
    </>
  );
}
