// A viewer folds the chat beside the picture. One choice applies to all channels and videos.
import { computed, signal } from '@preact/signals';
import { recall, remember } from '../app/store';
import { Icon } from '../parts/icon';
import { t } from '../text';

// Where style/screens.css puts the chat beside the picture. Elsewhere it is a tab.
const ON_SIDE = '(min-width: 560px) and (max-height: 480px)';
const onSide = matchMedia(ON_SIDE);
const wide = matchMedia(
  '(min-width: 861px) and (min-height: 481px), ' +
    `${ON_SIDE} and (min-aspect-ratio: 12/5), ${ON_SIDE} and (pointer: fine)`,
);
export const isBeside = signal(false);

function checkLayout(): void {
  isBeside.value = wide.matches || (onSide.matches && document.body.matches('.theatre'));
}

checkLayout();
onSide.addEventListener('change', checkLayout);
wide.addEventListener('change', checkLayout);
new MutationObserver(checkLayout).observe(document.body, { attributeFilter: ['class'] });

const isWanted = signal(recall('chat.folded') !== null);

export const isFolded = computed(() => isWanted.value && isBeside.value);

function toggle(): void {
  isWanted.value = !isWanted.value;
  remember('chat.folded', isWanted.value ? 'true' : null);
}

/** A video's page has other things than the chat in that place. */
export function NamedFoldButton({ show, hide }: { show: string; hide: string }) {
  if (!isBeside.value) return null;
  const label = isFolded.value ? show : hide;
  return (
    <button
      type="button"
      class="ib fold"
      aria-expanded={!isFolded.value}
      aria-label={label}
      title={label}
      onClick={toggle}
    >
      <Icon name={isFolded.value ? 'chat' : 'fold'} />
    </button>
  );
}

export function FoldButton() {
  return <NamedFoldButton show={t.showChat} hide={t.hideChat} />;
}
