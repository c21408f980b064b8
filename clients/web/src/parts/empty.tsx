// What a screen shows when there is nothing, or when no node answers.
import type { ComponentChildren } from 'preact';
import { hasOwnLook, siteName } from '../brand/brand';
import { t } from '../text';
import { Icon } from './icon';

export function Empty({
  title,
  children,
  level = 2,
}: {
  title: ComponentChildren;
  children?: ComponentChildren;
  level?: 1 | 2;
}) {
  const Heading = level === 1 ? 'h1' : 'h2';
  return (
    <div class="empty">
      {!hasOwnLook() && <img src="/otter.svg" alt="" width="420" height="100" />}
      <Heading class="big">{title}</Heading>
      {children}
    </div>
  );
}

export function NoAnswer({ again }: { again(): void }) {
  return (
    <div class="empty" role="alert">
      <Icon name="warn" class="warm large" />
      <h2>{t.noAnswer(siteName())}</h2>
      <p>{t.noAnswerText}</p>
      <button type="button" class="btn main" onClick={again}>
        <Icon name="undo" />
        {t.tryNow}
      </button>
    </div>
  );
}
