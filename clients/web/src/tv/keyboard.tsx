// An on-screen keyboard for any text field. Not every TV has one that arrows can open.
import { useState } from 'preact/hooks';
import { Dialog } from '../parts/dialog';
import { t } from '../text';
import type { TextField } from './fields';
import { layoutsFor } from './layouts';

interface Props {
  title: string;
  field: TextField;
  close(): void;
  done(text: string): void;
}

export function Keyboard({ title, field, close, done }: Props) {
  const isSearch = field.type === 'search';
  const [layouts] = useState(() => layoutsFor(document.documentElement.lang, isSearch));
  const [layout, chooseLayout] = useState(layouts[0]!);
  const [text, type] = useState(field.value);
  const limit = field.maxLength < 0 ? Infinity : field.maxLength;
  const add = (key: string) => type((old) => (old.length < limit ? old + key : old));
  const erase = () => type((old) => [...old].slice(0, -1).join(''));
  return (
    <Dialog title={title} close={close}>
      <div class="stack keyboard">
        {/* This field opens the TV's own keyboard, which may take dictation or write kanji. */}
        <input
          {...(field.type === 'password' ? { type: 'password' } : { type: 'text' })}
          dir="auto"
          aria-label={title}
          autocomplete="off"
          maxLength={field.maxLength < 0 ? undefined : limit}
          value={text}
          onInput={(e) => type(e.currentTarget.value)}
        />
        <div class="keys" dir={layout.direction ?? 'ltr'}>
          {[...layout.keys].map((key, i) => (
            <button key={i} type="button" class="btn" autofocus={i === 0} onClick={() => add(key)}>
              {key}
            </button>
          ))}
        </div>
        <div class="row">
          <button type="button" class="btn grow" onClick={() => add(' ')}>
            {t.keyboardSpace}
          </button>
          <button type="button" class="btn grow" onClick={erase}>
            {t.keyboardErase}
          </button>
          <button type="button" class="btn grow" onClick={() => type('')}>
            {t.keyboardClear}
          </button>
          <button type="button" class="btn main grow" onClick={() => done(text)}>
            {isSearch ? t.keyboardSearch : t.keyboardDone}
          </button>
        </div>
        <div class="row" role="group" aria-label={t.keyboardLayouts}>
          {layouts.map((each) => (
            <button
              key={each.name}
              type="button"
              class="chip"
              aria-pressed={each === layout}
              onClick={() => chooseLayout(each)}
            >
              <bdi>{each.name}</bdi>
            </button>
          ))}
        </div>
      </div>
    </Dialog>
  );
}
