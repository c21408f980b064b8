// The search and the order of a list of videos. They change the URL.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../text';
import { changeQuery, choiceOf, ORDERS, SEARCH_MAX, searchOf } from './query';

const TYPING_MS = 300;

interface ChoiceProps {
  query: URLSearchParams;
  name: string;
  label: string;
  /** The first one is the default. */
  choices: string[];
  texts: Record<string, string>;
}

export function QueryChoice({ query, name, label, choices, texts }: ChoiceProps) {
  const choose = (value: string) => changeQuery(name, value === choices[0] ? '' : value);
  return (
    <select
      aria-label={label}
      value={choiceOf(query, name, choices)}
      onChange={(e) => choose(e.currentTarget.value)}
    >
      {choices.map((choice) => (
        <option key={choice} value={choice}>
          {texts[choice]}
        </option>
      ))}
    </select>
  );
}

function SearchField({ text }: { text: string }) {
  const input = useRef<HTMLInputElement>(null);
  const timer = useRef<number>(undefined);
  useLayoutEffect(() => {
    const field = input.current!;
    const isTyping = timer.current !== undefined;
    if (!isTyping && field.value.trim() !== text) field.value = text;
  }, [text]);
  useLayoutEffect(() => () => clearTimeout(timer.current), []);
  const searchSoon = (typed: string) => {
    const { pathname } = location;
    clearTimeout(timer.current);
    timer.current = window.setTimeout(() => {
      timer.current = undefined;
      if (location.pathname === pathname) changeQuery('q', typed.trim());
    }, TYPING_MS);
  };
  return (
    <input
      ref={input}
      type="search"
      maxLength={SEARCH_MAX}
      aria-label={t.searchVideos}
      placeholder={t.searchVideos}
      onInput={(e) => searchSoon(e.currentTarget.value)}
    />
  );
}

interface Props {
  query: URLSearchParams;
  total: number | undefined;
  children?: ComponentChildren;
}

export function Filters({ query, total, children }: Props) {
  return (
    <div class="row wrap video-filters">
      <SearchField text={searchOf(query)} />
      {children}
      <QueryChoice
        query={query}
        name="order"
        label={t.sortVideos}
        choices={ORDERS}
        texts={t.videoOrders}
      />
      <span class="muted num" aria-live="polite">
        {total !== undefined && t.videoCount(total)}
      </span>
    </div>
  );
}
