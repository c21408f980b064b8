// A list in pages, as cards, rows or a table, with its states: loading, empty and failed.
import type { ComponentChildren } from 'preact';
import { t } from '../text';
import { Problem } from './problem';
import type { Shown } from './use_list';

interface Props<T> {
  list: Shown<T>;
  empty: ComponentChildren;
  loading?: ComponentChildren;
  children: (items: T[]) => ComponentChildren;
}

const asNote = (content: ComponentChildren) =>
  typeof content === 'string' ? <p class="muted">{content}</p> : content;

export function List<T>({ list, empty, loading = t.loading, children }: Props<T>) {
  const { items, problem, hasMore, isLoading, isIncomplete } = list;
  const isEmpty = items?.length === 0 && !hasMore && !isIncomplete;
  if (isEmpty && !empty && !problem) return null;
  return (
    <div class="stack">
      {!items && !problem && asNote(loading)}
      {isEmpty && asNote(empty)}
      {isIncomplete && asNote(t.listIncomplete)}
      {items && items.length > 0 && children(items)}
      {problem && <Problem why={problem} />}
      {(problem || hasMore) && (
        <button
          type="button"
          class="btn list-more"
          aria-disabled={isLoading}
          aria-busy={isLoading}
          onClick={problem ? list.retry : list.more}
        >
          {problem ? t.tryNow : t.listMore}
        </button>
      )}
    </div>
  );
}

interface RowsProps<T> extends Omit<Props<T>, 'children'> {
  /** Gives an <li>. */
  children: (item: T, index: number) => ComponentChildren;
}

export function Rows<T>({ children: row, ...props }: RowsProps<T>) {
  return <List {...props}>{(items) => <ul class="list">{items.map(row)}</ul>}</List>;
}
