// The channel's emotes and Unicode's emoji. Arrows move among them.
import { useEffect, useState } from 'preact/hooks';
import { SiteImage } from '../parts/site_image';
import { t } from '../text';
import { withTierName } from '../tiers/names';
import { choices, loadEmoji } from './emoji';
import type { InRoom } from './hooks';

function move(e: KeyboardEvent): void {
  const grid = e.currentTarget as HTMLElement;
  const style = getComputedStyle(grid);
  const [columns, right] = [
    style.gridTemplateColumns.split(' ').length,
    style.direction === 'rtl' ? -1 : 1,
  ];
  const step = { ArrowRight: right, ArrowLeft: -right, ArrowDown: columns, ArrowUp: -columns }[
    e.key
  ];
  if (step === undefined) return;
  e.preventDefault();
  const all = [...grid.querySelectorAll('button')];
  all[all.indexOf(e.target as HTMLButtonElement) + step]?.focus();
}

export function Picker({ room, insert }: InRoom & { insert(text: string): void }) {
  const [query, search] = useState('');
  useEffect(() => void loadEmoji(), []);
  return (
    <>
      <input
        type="search"
        autofocus
        aria-label={t.search}
        placeholder={t.search}
        onInput={(e) => search(e.currentTarget.value)}
      />
      <div class="picker" onKeyDown={move}>
        {choices(room, query).map((c, i) => {
          const name =
            c.name.replace(/_/g, ' ') +
            (c.lockedTier
              ? ` (${withTierName(t.fromTier(c.lockedTier), room.name, c.lockedTier)})`
              : '');
          return (
            <button
              key={c.text}
              type="button"
              tabIndex={i === 0 ? 0 : -1}
              title={name}
              aria-label={name}
              aria-disabled={Boolean(c.lockedTier)}
              onClick={() => {
                if (!c.lockedTier) insert(c.text);
              }}
            >
              {c.picture ? <SiteImage class="emote" path={c.picture} /> : c.text}
            </button>
          );
        })}
      </div>
    </>
  );
}
