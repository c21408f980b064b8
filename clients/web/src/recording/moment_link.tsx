// A link to a moment of the video that the page plays. A plain click seeks, and adds no history.
import type { AnchorHTMLAttributes } from 'preact';
import type { Playhead } from './playhead';

interface Props extends Pick<
  AnchorHTMLAttributes,
  'children' | 'class' | 'dir' | 'tabIndex' | 'aria-current'
> {
  playhead: Playhead;
  atMs: number;
  jumped?: () => void;
}

/** The link may be far below the picture. */
function showPicture(): void {
  const box = document.querySelector('.stage')?.getBoundingClientRect();
  if (box && box.top + box.height / 2 < 0) scrollTo(0, 0);
}

export function MomentLink({ playhead, atMs, jumped, ...link }: Props) {
  const click = (e: MouseEvent) => {
    if (e.metaKey || e.ctrlKey || e.shiftKey || e.altKey) return;
    e.preventDefault();
    const selection = getSelection();
    const isSelecting = e.detail > 0 && selection?.isCollapsed === false;
    if (isSelecting && selection.containsNode(e.currentTarget as Node, true)) return;
    playhead.jump(atMs / 1000);
    showPicture();
    jumped?.();
  };
  return <a {...link} href={playhead.linkTo(atMs)} draggable={false} onClick={click} />;
}
