// The site's terms and other pages.
import { useId, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { brand } from '../brand/brand';
import { pagePath } from '../brand/parts';
import { ask, json, type SitePage } from '../net/api';
import { t } from '../text';
import { report } from './site';

const PAGES = ['terms', 'privacy', 'contact', 'rules'];
const PAGE_BYTES = 48_000;

function PageEditor({ page }: { page: string }) {
  const id = useId();
  const load = async () => (await json<SitePage>(`/api/site/pages/${page}`))?.text ?? '';
  const stored = useLoaded(load, page).value;
  const [edited, edit] = useState<string>();
  if (stored === undefined) return null;
  const text = edited ?? stored;
  const save = (e: Event) => {
    e.preventDefault();
    const body = new Blob([text]);
    if (body.size > PAGE_BYTES) toast(t.pageTooLong);
    else void report(ask('PUT', `/api/admin/site/pages/${page}`, body));
  };
  return (
    <form class="field" onSubmit={save}>
      <label for={id}>{t.sitePages[page]}</label>
      <textarea
        id={id}
        dir="auto"
        rows={7}
        value={text}
        onInput={(e) => edit(e.currentTarget.value)}
      />
      <div class="row wrap">
        <button class="btn main">{t.save}</button>
        {brand.value.pages?.includes(page) && (
          <a class="btn" href={pagePath(page)} target="_blank" rel="noopener">
            {t.show}
          </a>
        )}
      </div>
    </form>
  );
}

export function SitePages() {
  return (
    <div class="box stack">
      <h2>{t.sitePagesTitle}</h2>
      <p class="muted">{t.sitePagesHint}</p>
      {PAGES.map((page) => (
        <PageEditor key={page} page={page} />
      ))}
    </div>
  );
}
