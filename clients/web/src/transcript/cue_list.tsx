// The cues of a transcript. The list is one Tab stop, and follows the video until the reader
// scrolls, moves the focus, searches or corrects.
import { useLayoutEffect, useState } from 'preact/hooks';
import { clock } from '../app/format';
import type { Cue } from '../net/api';
import { Icon } from '../parts/icon';
import { MomentLink } from '../recording/moment_link';
import type { Playhead } from '../recording/playhead';
import { t } from '../text';
import { BLOCK_ROWS, blockOf, useBlocks } from './blocks';
import type { Search } from './search';

const PAGE_ROWS = 10;

interface Props {
  playhead: Playhead;
  language: string;
  cues: Cue[];
  /** The index of the cue that has begun last, or -1. */
  current: number;
  search: Search;
  edited?: Cue;
  /** Only editors have it. */
  edit?: (cue: Cue) => void;
}

function rowAfter(key: string, row: number, rows: number): number | undefined {
  const targets: Record<string, number | undefined> = {
    ArrowDown: row + 1,
    ArrowUp: row - 1,
    PageDown: row + PAGE_ROWS,
    PageUp: row - PAGE_ROWS,
    Home: 0,
    End: rows - 1,
  };
  const target = targets[key];
  return target === undefined ? undefined : Math.max(0, Math.min(target, rows - 1));
}

function CueText({ row, text, search }: { row: number; text: string; search: Search }) {
  const parts = (search.piecesOf(row) ?? [{ text }]).map(({ text: part, match }) => {
    if (match === undefined) return part;
    return <mark class={match === search.chosen ? 'chosen' : ''}>{part}</mark>;
  });
  return <>{parts}</>;
}

export function CueList({ playhead, language, cues, current, search, edited, edit }: Props) {
  /** The row at which the reader has left the video's position. undefined: the list follows. */
  const [held, hold] = useState<number>();
  const [focused, setFocused] = useState<number>();
  const stop = Math.min(focused ?? held ?? Math.max(0, current), cues.length - 1);
  const blocks = useBlocks(cues.length, () => hold(held ?? stop));
  const follows = held === undefined && !edited;

  useLayoutEffect(() => {
    if (follows) blocks.reveal(Math.max(0, current));
  }, [follows, current]);
  useLayoutEffect(() => {
    if (search.row === undefined) return;
    hold(search.row);
    blocks.reveal(search.row);
  }, [search.turn]);

  const focusRow = (row: number) => {
    setFocused(row);
    blocks.reveal(row, (shown) => shown.querySelector('a')?.focus({ preventScroll: true }));
  };
  const onKey = (e: KeyboardEvent) => {
    const row = rowAfter(e.key, stop, cues.length);
    // At the ends, a remote control's arrow leaves the list.
    if (row === undefined || row === stop || e.altKey || e.metaKey || e.shiftKey) return;
    e.preventDefault();
    hold(row);
    focusRow(row);
  };
  const followAgain = () => {
    hold(undefined);
    focusRow(Math.max(0, current)); // the button disappears
  };
  const rowOf = (cue: Cue, row: number) => (
    <li
      key={row}
      class={cue.start_ms === edited?.start_ms ? 'edited' : ''}
      onFocusIn={() => setFocused(row)}
    >
      <MomentLink
        playhead={playhead}
        atMs={cue.start_ms}
        tabIndex={row === stop ? 0 : -1}
        aria-current={row === current}
        jumped={() => hold(undefined)}
      >
        <time>{clock(cue.start_ms / 1000)}</time>{' '}
        <span class="grow" lang={language} dir="auto">
          <CueText row={row} text={cue.text} search={search} />
        </span>
      </MomentLink>
      {edit && (
        <button
          type="button"
          class="ib"
          tabIndex={row === stop ? 0 : -1}
          aria-label={t.correctCueAt(clock(cue.start_ms / 1000))}
          title={t.correctCueAt(clock(cue.start_ms / 1000))}
          onClick={() => {
            hold(row);
            edit(cue);
          }}
        >
          <Icon name="pen" />
        </button>
      )}
    </li>
  );
  const blockAt = (_: unknown, block: number) => {
    const first = block * BLOCK_ROWS;
    if (!blocks.isNear(block) && block !== blockOf(stop))
      return <div key={block} style={{ height: `${blocks.heightOf(block)}px` }} />;
    return (
      <ol key={block} class="moments" start={first + 1}>
        {cues.slice(first, first + BLOCK_ROWS).map((cue, i) => rowOf(cue, first + i))}
      </ol>
    );
  };
  return (
    <div class="cue-area">
      <div
        ref={blocks.list}
        class="cue-list"
        role="group"
        aria-label={t.cueList}
        onScroll={blocks.onScroll}
        onKeyDown={onKey}
        onFocusOut={(e) => {
          if (!e.currentTarget.contains(e.relatedTarget as Node | null)) setFocused(undefined);
        }}
      >
        {Array.from({ length: blockOf(cues.length - 1) + 1 }, blockAt)}
      </div>
      {held !== undefined && !edited && (
        <button type="button" class="btn main newer" onClick={followAgain}>
          {t.followVideo}
        </button>
      )}
    </div>
  );
}
