// The search within a transcript: its state, and its field with the count and both arrows.
import { useMemo, useState } from 'preact/hooks';
import type { Cue } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { SEARCH_MAX } from '../videos/query';
import { Finder, type Piece } from './finder';

export interface Search {
  query: string;
  count: number;
  /** The index of the match that the reader is at. */
  chosen: number;
  /** Its cue. undefined: nothing matches. */
  row: number | undefined;
  /** Grows whenever the reader asks to see a match. */
  turn: number;
  piecesOf(row: number): Piece[] | undefined;
  type(query: string): void;
  step(by: number): void;
}

/** A new search begins at the cue `current`. */
export function useSearch(cues: Cue[], current: number): Search {
  const [state, set] = useState({ query: '', from: 0, steps: 0, turn: 0 });
  const { query, from, steps, turn } = state;
  const isUsed = turn > 0;
  const finder = useMemo(
    () => (isUsed ? new Finder(cues.map((cue) => cue.text)) : undefined),
    [cues, isUsed],
  );
  const matches = useMemo(() => finder?.find(query) ?? [], [finder, query]);
  const count = matches.length;
  const unwrapped = (finder?.firstFrom(from, matches) ?? 0) + steps;
  const chosen = count > 0 ? ((unwrapped % count) + count) % count : 0;
  return {
    query,
    count,
    chosen,
    row: count > 0 ? finder?.cueOf(matches[chosen]) : undefined,
    turn,
    piecesOf: (row) => finder?.pieces(row, matches),
    type: (typed) => set({ query: typed, from: Math.max(0, current), steps: 0, turn: turn + 1 }),
    step: (by) => set({ ...state, steps: steps + by, turn: turn + 1 }),
  };
}

export function SearchBar({ search }: { search: Search }) {
  const { query, count, chosen } = search;
  const hasQuery = query.trim() !== '';
  const onKey = (e: KeyboardEvent) => {
    if (e.key === 'Enter' && !e.isComposing) search.step(e.shiftKey ? -1 : 1);
  };
  const arrow = (by: number, label: string) => (
    <button
      type="button"
      class={by < 0 ? 'ib upwards' : 'ib'}
      aria-label={label}
      title={label}
      disabled={count === 0}
      onClick={() => search.step(by)}
    >
      <Icon name="down" />
    </button>
  );
  return (
    <div class="cue-search">
      <input
        type="search"
        enterkeyhint="search"
        maxLength={SEARCH_MAX}
        aria-label={t.searchTranscript}
        placeholder={t.searchTranscript}
        value={query}
        onInput={(e) => search.type(e.currentTarget.value)}
        onKeyDown={onKey}
      />
      <span class="muted small num" role="status">
        {hasQuery && (count > 0 ? t.matchOf(chosen + 1, count) : t.noMatches)}
      </span>
      {hasQuery && arrow(-1, t.previousMatch)}
      {hasQuery && arrow(1, t.nextMatch)}
    </div>
  );
}
