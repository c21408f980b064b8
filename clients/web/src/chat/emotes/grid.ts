// The picker's sections as one grid: where each cell is, and where a key leads.

/** A cell. */
export interface Spot {
  section: number;
  index: number;
}

/** `sizes` has the number of cells of each section; none is 0. undefined: the grid ends there. */
export function neighbour(
  sizes: number[],
  columns: number,
  { section, index }: Spot,
  direction: 'previous' | 'next' | 'up' | 'down',
): Spot | undefined {
  const size = sizes[section]!;
  const [before, after] = [sizes[section - 1], sizes[section + 1]];
  const column = index % columns;
  const lastRowOf = (cells: number) => cells - 1 - ((cells - 1) % columns);
  switch (direction) {
    case 'previous':
      if (index > 0) return { section, index: index - 1 };
      return before ? { section: section - 1, index: before - 1 } : undefined;
    case 'next':
      if (index + 1 < size) return { section, index: index + 1 };
      return after ? { section: section + 1, index: 0 } : undefined;
    case 'up':
      if (index >= columns) return { section, index: index - columns };
      if (!before) return undefined;
      return { section: section - 1, index: Math.min(lastRowOf(before) + column, before - 1) };
    case 'down':
      if (index < lastRowOf(size)) return { section, index: Math.min(index + columns, size - 1) };
      return after ? { section: section + 1, index: Math.min(column, after - 1) } : undefined;
  }
}

/** The height of a heading, in rows. picker.css has the same. */
export const HEADING_ROWS = 0.75;

/** Where each section's heading begins, in rows from the top. */
export function sectionTops(sizes: number[], columns: number): number[] {
  let top = 0;
  return sizes.map((size) => {
    const start = top;
    top += HEADING_ROWS + Math.ceil(size / columns);
    return start;
  });
}

/** The indexes of a section's cells between two rows, which count from its heading. */
export function cellsBetween(size: number, columns: number, from: number, to: number): number[] {
  const first = Math.max(0, Math.floor(from - HEADING_ROWS) * columns);
  const end = Math.min(size, Math.ceil(to - HEADING_ROWS) * columns);
  return Array.from({ length: Math.max(0, end - first) }, (_, i) => first + i);
}
