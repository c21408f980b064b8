// A list in pages, as cards, rows or a table, with its states: loading, empty and failed.
import type { ComponentChildren } from 'preact';
import { t } from '../text';
import { Problem } from './problem';
import type { Paged } from './use_list';

interface Props<T> {
  list: Paged<T>;
  empty: ComponentChildren;
  loading?: ComponentChildren;
  children: (items: T[]) => ComponentChildren;
}

const asNote = (content: ComponentChildren) =>
  typeof content === 'string' ? <p class="muted">{content}</p> : content;

export function List<T>({ list, empty, loading = t.loading, children }: Props<T>) {
  const { items, problem, hasMore, isLoading, isIncomplete } = list;
  const isEmpty = items?.length === 0 && !hasMore && !isIncomplete;
  return (
    <div class="stack">
      {!items && !problem && asNote(loading)}
      {isEmpty && asNote(empty)}
      {isIncomplete && asNote(t.supportIncomplete)}
      {items && items.length > 0 && children(items)}
      {problem && <Problem why={problem} />}
      {(problem || hasMore) && (
        <button
          type="button"
          class="btn list-more"
          aria-disabled={isLoading}
          aria-busy={isLoading}
          onClick={problem ? list.again : list.more}
        >
          {problem ? t.tryNow : t.listMore}
        </button>
      )}
    </div>
  );
}
