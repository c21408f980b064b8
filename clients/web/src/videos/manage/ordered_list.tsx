// A list whose rows are moved with buttons, or by typing their position. Its form stores that.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../../parts/icon';
import { List } from '../../parts/list';
import type { Paged } from '../../parts/use_list';
import { t } from '../../text';
import { amountOf } from '../../text/forms';
import { withMoved } from './order';

interface Movable {
  title: string;
  index: number;
  move: (index: number) => void;
}

function PositionField({ title, index, move }: Movable) {
  const apply = (input: HTMLInputElement) => {
    const wanted = amountOf(input.value, 0);
    input.value = String(index + 1);
    if (wanted >= 0) move(wanted - 1);
  };
  const onKeyDown = (e: KeyboardEvent) => {
    if (e.key !== 'Enter') return;
    e.preventDefault();
    apply(e.currentTarget as HTMLInputElement);
  };
  // Uncontrolled, so that rendering the form does not undo what is being typed.
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    field.current!.value = String(index + 1);
  }, [index]);
  return (
    <input
      ref={field}
      data-no-edit
      inputMode="numeric"
      aria-label={t.positionOfItem(title)}
      onKeyDown={onKeyDown}
      onChange={(e) => apply(e.currentTarget)}
    />
  );
}

function Arrows({ title, index, move, isLast }: Movable & { isLast: boolean }) {
  return (
    <>
      <button
        type="button"
        class="ib"
        aria-label={t.moveItemUp(title)}
        aria-disabled={index === 0}
        onClick={() => move(index - 1)}
      >
        <Icon name="down" class="upward" />
      </button>
      <button
        type="button"
        class="ib"
        aria-label={t.moveItemDown(title)}
        aria-disabled={isLast}
        onClick={() => move(index + 1)}
      >
        <Icon name="down" />
      </button>
    </>
  );
}

interface Props<T> {
  list: Paged<T>;
  empty: ComponentChildren;
  idOf: (item: T) => string;
  moved: (item: T, index: number) => void;
  /** A further button of the row. */
  action: (item: T) => ComponentChildren;
  children: (item: T) => ComponentChildren;
}

export function OrderedList<T extends { title: string }>({
  list,
  empty,
  idOf,
  moved,
  action,
  children,
}: Props<T>) {
  const [last, setLast] = useState<{ text: string; focused: HTMLElement | null }>();
  // An element loses the focus when it is moved.
  useLayoutEffect(() => last?.focused?.focus(), [last]);
  const move = async (item: T, wanted: number) => {
    const items = wanted < (list.items?.length ?? 0) ? list.items : await list.all();
    if (!items) return;
    const index = Math.max(0, Math.min(wanted, items.length - 1));
    if (items[index] === item) return;
    setLast({
      text: t.movedItem(item.title, index + 1),
      focused: document.activeElement as HTMLElement | null,
    });
    list.change((old) => withMoved(old, item, index));
    moved(item, index);
  };
  const row = (item: T, index: number, items: T[]) => {
    const movable = { title: item.title, index, move: (to: number) => void move(item, to) };
    return (
      <li key={idOf(item)}>
        <PositionField {...movable} />
        {children(item)}
        <div class="row">
          <Arrows {...movable} isLast={index === items.length - 1 && !list.hasMore} />
          {action(item)}
        </div>
      </li>
    );
  };
  return (
    <>
      <List list={list} empty={empty}>
        {(items) => <ol class="list ordered">{items.map(row)}</ol>}
      </List>
      <p class="sr" aria-live="polite">
        {last?.text}
      </p>
    </>
  );
}
