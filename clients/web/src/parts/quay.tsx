// The frame of the screens for logging in: a form beside a picture.
import type { ComponentChildren } from 'preact';
import { siteCover } from '../brand/brand';
import { Logo, PageList } from '../brand/parts';

export function Quay({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <div class="quay">
      <main id="main" tabIndex={-1}>
        <Logo />
        <h1 class="big">{title}</h1>
        {children}
        <PageList />
      </main>
      <img src={siteCover()} alt="" width="640" height="360" />
    </div>
  );
}
