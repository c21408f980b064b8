// Pages through a list that has arrived in one piece.
import type { ComponentChildren } from 'preact';
import { Rows } from './list';
import { useSlices } from './use_list';

interface Props<T> {
  /** Back finds the list by it. */
  name: string;
  items: T[];
  children: (item: T) => ComponentChildren;
}

export function SlicedRows<T>({ name, items, children }: Props<T>) {
  return (
    <Rows list={useSlices(name, items)} empty={null}>
      {children}
    </Rows>
  );
}
