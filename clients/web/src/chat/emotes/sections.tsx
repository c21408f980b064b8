// The picker's list. Only the rows near the view have buttons. It is one Tab stop, and arrows move.
import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { SiteImage } from '../../parts/site_image';
import { t } from '../../text';
import type { Choice } from './choices';
import { cellsBetween, neighbour, sectionTops, type Spot } from './grid';

const CELL_REM = 2.75;
const SPARE_ROWS = 3;

export interface Section {
  id: string;
  title: string;
  choices: Choice[];
}

interface Props {
  sections: Section[];
  labelOf(choice: Choice): string;
  pick(choice: Choice, e: MouseEvent): void;
}

/** The view's size and position, in cells. */
function useView(list: RefObject<HTMLElement | null>) {
  const [view, set] = useState({ columns: 7, rows: 0, top: 0, cellPx: 44 });
  const measure = () => {
    if (!list.current) return;
    const { clientWidth, clientHeight, scrollTop } = list.current;
    const cellPx = CELL_REM * parseFloat(getComputedStyle(document.documentElement).fontSize);
    const columns = Math.max(1, Math.floor(clientWidth / cellPx));
    set({ columns, rows: clientHeight / cellPx, top: scrollTop / cellPx, cellPx });
  };
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(measure);
    sizes.observe(list.current!);
    measure();
    return () => sizes.disconnect();
  }, []);
  return { ...view, measure };
}

function sidewaysOf(e: KeyboardEvent): 'previous' | 'next' | undefined {
  if (e.key !== 'ArrowLeft' && e.key !== 'ArrowRight') return undefined;
  const isRtl = getComputedStyle(e.currentTarget as Element).direction === 'rtl';
  return (e.key === 'ArrowRight') === isRtl ? 'previous' : 'next';
}

function Face({ choice }: { choice: Choice }) {
  return choice.picture ? <SiteImage class="emote" path={choice.picture} /> : <>{choice.text}</>;
}

function SectionBar(props: { sections: Section[]; current: number; open(section: number): void }) {
  const move = (e: KeyboardEvent) => {
    const button = e.target as HTMLElement;
    const direction = sidewaysOf(e);
    const to = direction && button[`${direction}ElementSibling`];
    if (!(to instanceof HTMLElement)) return;
    e.preventDefault();
    to.focus();
  };
  return (
    <div class="picker-bar" role="toolbar" aria-label={t.emoteSections} onKeyDown={move}>
      {props.sections.map(({ id, title, choices }, i) => (
        <button
          key={id}
          type="button"
          tabIndex={i === props.current ? 0 : -1}
          aria-current={i === props.current}
          aria-label={title}
          title={title}
          onClick={() => props.open(i)}
        >
          {id === 'recent' ? '🕘' : <Face choice={choices[0]!} />}
        </button>
      ))}
    </div>
  );
}

export function Sections({ sections, labelOf, pick }: Props) {
  const list = useRef<HTMLDivElement>(null);
  const { columns, rows, top, cellPx, measure } = useView(list);
  const [chosen, choose] = useState<Spot>({ section: 0, index: 0 });
  const wantsFocus = useRef(false);
  const sizes = sections.map(({ choices }) => choices.length);
  const tops = sectionTops(sizes, columns);
  const active = chosen.index < (sizes[chosen.section] ?? 0) ? chosen : { section: 0, index: 0 };

  useLayoutEffect(() => {
    if (wantsFocus.current) list.current!.querySelector<HTMLElement>('[tabindex="0"]')?.focus();
    wantsFocus.current = false;
  }, [chosen]);
  const focus = (spot: Spot) => {
    wantsFocus.current = true;
    choose(spot);
  };
  const open = (section: number) => {
    list.current!.scrollTop = tops[section]! * cellPx;
    measure();
    focus({ section, index: 0 });
  };
  const destination = (e: KeyboardEvent): Spot | undefined => {
    const [first, last] = [0, sections.length - 1];
    const sideways = sidewaysOf(e);
    if (sideways) return neighbour(sizes, columns, active, sideways);
    if (e.key === 'ArrowUp') return neighbour(sizes, columns, active, 'up');
    if (e.key === 'ArrowDown') return neighbour(sizes, columns, active, 'down');
    if (e.key === 'PageUp') return { section: Math.max(first, active.section - 1), index: 0 };
    if (e.key === 'PageDown') return { section: Math.min(last, active.section + 1), index: 0 };
    if (e.key === 'Home') return { section: first, index: 0 };
    return e.key === 'End' ? { section: last, index: sizes[last]! - 1 } : undefined;
  };
  const move = (e: KeyboardEvent) => {
    const spot = destination(e);
    if (!spot) return;
    e.preventDefault();
    focus(spot);
  };
  const cell = (section: number, index: number) => {
    const choice = sections[section]!.choices[index]!;
    return (
      <button
        key={choice.text}
        type="button"
        style={{ gridArea: `${Math.floor(index / columns) + 1} / ${(index % columns) + 1}` }}
        tabIndex={section === active.section && index === active.index ? 0 : -1}
        lang={choice.picture ? undefined : 'en'}
        title={labelOf(choice)}
        aria-label={labelOf(choice)}
        aria-disabled={choice.lockedTier ? true : undefined}
        onFocus={() => choose({ section, index })}
        onClick={(e) => pick(choice, e)}
      >
        <Face choice={choice} />
      </button>
    );
  };
  // The active cell stays while it is out of view, or it would lose the focus.
  const cellsOf = (section: number) => {
    const from = top - tops[section]! - SPARE_ROWS;
    const near = new Set(
      cellsBetween(sizes[section]!, columns, from, from + rows + 2 * SPARE_ROWS),
    );
    if (section === active.section) near.add(active.index);
    return [...near].sort((a, b) => a - b).map((index) => cell(section, index));
  };
  const current = tops.filter((each) => each <= top + 0.5).length - 1;
  return (
    <>
      {sections.length > 1 && <SectionBar sections={sections} current={current} open={open} />}
      <div
        ref={list}
        class="picker-list"
        style={{ '--cell': `${cellPx}px`, '--columns': columns }}
        onScroll={measure}
        onKeyDown={move}
      >
        {sections.map(({ id, title, choices }, section) => (
          <div key={id} role="group" aria-label={title}>
            <p class="one" aria-hidden="true">
              {title}
            </p>
            <div class="picker-cells" style={{ '--rows': Math.ceil(choices.length / columns) }}>
              {cellsOf(section)}
            </div>
          </div>
        ))}
      </div>
    </>
  );
}
