// Draws only a part of a long list whose rows differ in height. The rows are grouped into blocks,
// which are the children of the scrolling element. A block far from the view is an empty box of
// its last or its estimated height.
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { countWhile } from './finder';

/** One block is higher than half of any window. */
export const BLOCK_ROWS = 50;
const ESTIMATED_ROW_PX = 48;
const ROUNDING_PX = 2;
/** A row that has to be scrolled to comes to this share of the view's height. */
const SHOWN_AT = 0.3;

export const blockOf = (row: number) => Math.floor(row / BLOCK_ROWS);

const blocksIn = (list: HTMLElement) => [...list.children] as HTMLElement[];

export function rowElement(list: HTMLElement, row: number): HTMLElement | undefined {
  return list.children[blockOf(row)]?.children[row % BLOCK_ROWS] as HTMLElement | undefined;
}

/** The row after it stays in view too, if there is room. */
function bringIntoView(list: HTMLElement, row: HTMLElement): void {
  const top = row.offsetTop - list.scrollTop;
  if (top >= 0 && top + 2 * row.offsetHeight <= list.clientHeight) return;
  const room = Math.max(0, list.clientHeight - row.offsetHeight);
  list.scrollTop = row.offsetTop - SHOWN_AT * room;
}

/** `scrolled` is called when the reader scrolls, but not when `reveal` does. */
export function useBlocks(rows: number, scrolled: () => void) {
  const list = useRef<HTMLDivElement>(null);
  const [middle, setMiddle] = useState(0);
  const [, redraw] = useState(0);
  const own = useMemo(
    () => ({
      heights: new Map<number, number>(),
      scrollTop: 0,
      /** Blocks above this one may get their true height. It must not move then. */
      anchor: undefined as { block: HTMLElement; top: number } | undefined,
      wanted: undefined as { row: number; shown?: (row: HTMLElement) => void } | undefined,
    }),
    [],
  );

  useLayoutEffect(() => {
    const element = list.current!;
    const { anchor, wanted } = own;
    blocksIn(element).forEach((block, i) => {
      if (block.childElementCount > 0) own.heights.set(i, block.offsetHeight);
    });
    const shift = anchor ? anchor.block.offsetTop - anchor.top : 0;
    if (shift !== 0) element.scrollTop += shift;
    own.anchor = undefined;
    // Until the next drawing, the row's block may still be empty.
    if (wanted && blockOf(wanted.row) === middle) {
      own.wanted = undefined;
      const row = rowElement(element, wanted.row);
      if (row) bringIntoView(element, row);
      if (row) wanted.shown?.(row);
    }
    if (shift !== 0 || wanted) own.scrollTop = element.scrollTop;
  });

  const onScroll = () => {
    const element = list.current!;
    const { scrollTop, scrollHeight, clientHeight } = element;
    // A list that has become shorter scrolls by itself.
    const expected = Math.min(own.scrollTop, scrollHeight - clientHeight);
    own.scrollTop = scrollTop;
    if (Math.abs(scrollTop - expected) > ROUNDING_PX) scrolled();
    const blocks = blocksIn(element);
    const centre = scrollTop + clientHeight / 2;
    const next = countWhile(blocks.length, (i) => blocks[i].offsetTop <= centre) - 1;
    if (next === middle || next < 0 || own.wanted) return;
    own.anchor = { block: blocks[next], top: blocks[next].offsetTop };
    setMiddle(next);
  };

  return {
    list,
    onScroll,
    isNear: (block: number) => Math.abs(block - middle) <= 1,
    heightOf: (block: number) =>
      own.heights.get(block) ?? ESTIMATED_ROW_PX * Math.min(BLOCK_ROWS, rows - block * BLOCK_ROWS),
    /** Draws a row, scrolls to it, and then calls `shown`. */
    reveal: (row: number, shown?: (row: HTMLElement) => void) => {
      own.wanted = { row, shown };
      setMiddle(blockOf(row));
      redraw((n) => n + 1);
    },
  };
}
