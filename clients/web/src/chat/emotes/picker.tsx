// The channel's emotes and Unicode's emoji, between the lines and the message box.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useLoaded } from '../../app/hooks';
import { Icon } from '../../parts/icon';
import { t } from '../../text';
import { withTierName } from '../../tiers/names';
import type { InRoom } from '../hooks';
import type { RoomState } from '../state';
import { channelChoices, noteUse, recentChoices, recentKeys, search, type Choice } from './choices';
import { catalog, loadEmoji } from './emoji';
import './picker.css';
import { Sections, type Section } from './sections';

const RECENT_SHOWN = 21;

export interface PickerProps extends InRoom {
  insert(text: string): void;
  /** Moves the focus to the message box. */
  toBox(): void;
  close(): void;
}

function sectionsOf(room: RoomState, recent: string[], query: string): Section[] {
  if (query !== '') {
    const choices = search(room, query);
    return [{ id: 'found', title: t.emotesFound(choices.length), choices }];
  }
  const used = recentChoices(room, recent).slice(0, RECENT_SHOWN);
  return [
    { id: 'recent', title: t.recentEmotes, choices: used },
    { id: 'channel', title: t.channelEmotes, choices: channelChoices(room) },
    ...(catalog.value?.groups ?? []).map(({ id, emoji }) => ({
      id,
      title: t.emojiGroups[id],
      choices: emoji,
    })),
  ];
}

function labelOf(room: RoomState, { name, lockedTier }: Choice): string {
  const words = name.replace(/_/g, ' ');
  if (!lockedTier) return words;
  return `${words} (${withTierName(t.fromTier(lockedTier), room.name, lockedTier)})`;
}

export function Picker({ room, insert, toBox, close }: PickerProps) {
  const element = useRef<HTMLElement>(null);
  const field = useRef<HTMLInputElement>(null);
  const [query, setQuery] = useState('');
  const [recent] = useState(recentKeys); // nothing moves under the pointer after a pick
  const [picked, setPicked] = useState<Choice>();
  const hasEmoji = useLoaded(loadEmoji, '', 0, catalog.peek() && true).value;
  const isLoading = hasEmoji === undefined;
  const sections = sectionsOf(room, recent, query).filter(({ choices }) => choices.length > 0);

  useLayoutEffect(() => {
    // An on-screen keyboard would cover the list.
    (matchMedia('(pointer: coarse)').matches ? element : field).current!.focus();
  }, []);
  const pick = (choice: Choice) => {
    setPicked(choice);
    if (choice.lockedTier) return;
    noteUse(room, choice);
    insert(choice.text);
  };
  const click = (choice: Choice, e: MouseEvent) => {
    pick(choice);
    const isMouse = e.detail > 0 && !matchMedia('(pointer: coarse)').matches;
    if (isMouse && !choice.lockedTier) toBox(); // Enter sends
  };
  const keyInField = (e: KeyboardEvent) => {
    const best = query === '' ? undefined : sections[0]?.choices[0];
    const cell = element.current!.querySelector<HTMLElement>('.picker-list [tabindex="0"]');
    if (e.isComposing) return;
    if (e.key === 'Enter' && best) pick(best);
    else if (e.key === 'ArrowDown' && cell) cell.focus();
    else return;
    e.preventDefault();
  };
  const key = (e: KeyboardEvent) => {
    const isAtTop = e.key === 'ArrowUp' && !e.defaultPrevented && e.target !== field.current;
    if (e.key === 'Escape' && !e.isComposing) close();
    else if (isAtTop) field.current!.focus();
    else return;
    e.preventDefault();
    e.stopPropagation();
  };
  const status = (): { text: string; isShown?: boolean } => {
    if (picked?.lockedTier) return { text: labelOf(room, picked), isShown: true };
    if (picked) return { text: t.emoteAdded(labelOf(room, picked)) };
    if (isLoading) return { text: t.loading, isShown: true };
    if (!hasEmoji) return { text: t.emojiFailed, isShown: true };
    if (sections.length === 0) return { text: t.nothingFound, isShown: true };
    return { text: query === '' ? '' : sections[0]!.title };
  };
  const { text, isShown } = status();
  return (
    <section ref={element} class="picker" aria-label={t.emotes} tabIndex={-1} onKeyDown={key}>
      <div class="picker-head">
        <input
          ref={field}
          type="search"
          aria-label={t.searchEmotes}
          placeholder={t.searchEmotes}
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          onInput={(e) => {
            setQuery(e.currentTarget.value.trim());
            setPicked(undefined);
          }}
          onKeyDown={keyInField}
        />
        <button type="button" class="ib" aria-label={t.close} title={t.close} onClick={close}>
          <Icon name="x" />
        </button>
      </div>
      {!isLoading && sections.length > 0 && (
        <Sections key={query} sections={sections} labelOf={(c) => labelOf(room, c)} pick={click} />
      )}
      <p class={isShown ? 'muted small' : 'sr'} role="status">
        {text}
      </p>
    </section>
  );
}
