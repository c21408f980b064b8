// A list keeps its rows while the mouse is on it: a click must meet the row that it was meant for. Rows still get their new content.
import { useState } from 'preact/hooks';

export function useStill<T extends { offset: number }>(items: T[]) {
  const [held, hold] = useState<T[]>();
  const current = (row: T) => items.find((item) => item.offset === row.offset);
  return {
    rows: held?.map((row) => current(row) ?? row) ?? items,
    isGone: (row: T) => current(row) === undefined,
    listeners: {
      onPointerMove: (e: PointerEvent) => {
        if (e.pointerType === 'mouse' && !held) hold(items);
      },
      onPointerLeave: () => hold(undefined),
    },
  };
}
