// The column beside a video: its chat replay, chapters and transcript, one at a time. It has the
// chat's place in the layout, and folds with it.
import { FoldButton, isFolded, NamedFoldButton } from '../chat/fold';
import { Tabs, type Tab } from '../parts/tabs';
import { t } from '../text';

interface Props {
  tabs: Tab[];
  chosen: string;
  choose(id: string): void;
}

export function Side({ tabs, chosen, choose }: Props) {
  const isOpen = !isFolded.value;
  const isChat = chosen === 'chat';
  return (
    <aside
      class={isChat ? 'chat video-side replay' : 'chat video-side'}
      aria-label={t.besideVideo}
      data-folded={isOpen ? undefined : ''}
    >
      <header>
        <span class="fold-place">
          {isChat ? <FoldButton /> : <NamedFoldButton show={t.showColumn} hide={t.hideColumn} />}
        </span>
      </header>
      {isOpen && <Tabs label={t.besideVideo} tabs={tabs} chosen={chosen} choose={choose} />}
    </aside>
  );
}
