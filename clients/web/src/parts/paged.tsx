// A box with a list of the API in pages.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Pages, usePages } from '../admin/pages';
import { useLoaded } from '../app/hooks';
import { filledPage } from '../net/api';
import { t } from '../text';
import { Problem } from './problem';

interface Props<T> {
  title: string;
  /** Ends with ? or &. */
  path: string;
  /** The list's name in the answer. */
  member: string;
  item(item: T): ComponentChildren;
  /** Beside the title. */
  tools?: ComponentChildren;
}

type Page = Record<string, unknown> & { next?: string | null; incomplete?: boolean };

export function PagedList<T>({ title, path, member, item, tools }: Props<T>) {
  const pages = usePages();
  useLayoutEffect(() => pages.set([]), [path]);
  const address = path + pages.query;
  const { value } = useLoaded(() => filledPage<Page>(address, member), address, 0, undefined, true);
  const page = value?.ok ? value.value : undefined;
  const items = page?.[member] as T[] | undefined;
  return (
    <section class="box stack" aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
        {tools}
      </div>
      {!value && <p class="muted">{t.loading}</p>}
      {value && !value.ok && <Problem why={value} />}
      {page?.incomplete && <p class="muted">{t.supportIncomplete}</p>}
      {!page?.incomplete && items?.length === 0 && <p class="muted">{t.nobodyYet}</p>}
      <ul class="list">{items?.map(item)}</ul>
      <Pages pages={pages} next={page?.next} />
    </section>
  );
}
