// The search field in the head of the page, with what it finds while one types.
import { useEffect, useRef, useState } from 'preact/hooks';
import { search, type Found } from '../net/api';
import { ChannelAvatar, ChannelName } from '../parts/channel_identity';
import { t } from '../text';
import { Icon } from '../parts/icon';
import { ago, dateOf } from './format';
import { address, categoryPath, go } from './router';

const PAUSE_MS = 150;
const SHOWN = 4;

export function SearchBox() {
  const [text, type] = useState(new URL(address.value).searchParams.get('q') ?? '');
  const [found, find] = useState<Found>();
  const [isOpen, open] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    const query = text.trim();
    find(undefined);
    if (query === '' || !isOpen) return undefined;
    let isCurrent = true;
    const show = (answer: Found) => isCurrent && find(answer);
    const timer = setTimeout(() => void search(query, SHOWN).then(show, () => undefined), PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [text, isOpen]);
  const close = () => open(false);
  const key = (e: KeyboardEvent) => {
    const all = [...form.current!.querySelectorAll<HTMLElement>('input, .menu a')];
    const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    if (all.length === 1) return; // without suggestions, the keys are the browser's
    if (e.key === 'Escape') {
      all[0]!.focus();
      close();
    } else if (step !== undefined) {
      const at = all.indexOf(document.activeElement as HTMLElement);
      all[(at + step + all.length) % all.length]?.focus();
    } else return;
    e.preventDefault();
  };
  const isFound =
    found &&
    found.channels.length + found.categories.length + found.broadcasts.length + found.clips.length >
      0;
  return (
    <form
      ref={form}
      class="search"
      role="search"
      onKeyDown={key}
      onFocusIn={() => open(true)}
      onFocusOut={(e) => {
        if (!form.current?.contains(e.relatedTarget as Node)) close();
      }}
      onSubmit={(e) => {
        e.preventDefault();
        if (text.trim() === '') return;
        (document.activeElement as HTMLElement | null)?.blur();
        close();
        go(`/-/search?${new URLSearchParams({ q: text.trim() })}`);
      }}
    >
      <Icon name="search" />
      <input
        type="search"
        aria-label={t.search}
        placeholder={t.search}
        autocomplete="off"
        enterkeyhint="search"
        maxLength={100}
        value={text}
        onInput={(e) => {
          type(e.currentTarget.value);
          open(true);
        }}
      />
      {isOpen && isFound && (
        <div class="menu" onMouseDown={(e) => e.preventDefault()} onClick={close}>
          {found.channels.map((c) => (
            <a key={c.name} href={`/${c.name}`}>
              <ChannelAvatar name={c.name} of={c} size="s" />
              <span class="grow">
                <ChannelName name={c.name} of={c} />
                <br />
                <span class="muted small">
                  {c.rerun && t.rerun}
                  {!c.rerun && (c.live ? t.live : t.channel)}
                  {c.category && ' · '}
                  <bdi>{c.category}</bdi>
                </span>
              </span>
            </a>
          ))}
          {found.categories.map((c) => (
            <a key={c.name} href={categoryPath(c.name)}>
              <Icon name="w2" />
              <span>
                <bdi>{c.name}</bdi> <span class="muted small">{t.category}</span>
              </span>
            </a>
          ))}
          {found.broadcasts.map((b) => (
            <a key={b.broadcast} href={`/${b.channel}/vod/${b.broadcast}`}>
              <Icon name="clock" />
              <span>
                <bdi>{b.title || b.display_name}</bdi>{' '}
                <span class="muted small">{dateOf(b, ago)}</span>
              </span>
            </a>
          ))}
          {found.clips.map((c) => (
            <a key={c.clip} href={c.page}>
              <Icon name="cut" />
              <span>
                <bdi>{c.title}</bdi>{' '}
                <span class="muted small">
                  {t.clips} · {ago(c.created_ms)}
                </span>
              </span>
            </a>
          ))}
        </div>
      )}
    </form>
  );
}
