// One of the site's pages in Markdown: rules, terms, privacy or contact.
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { json, type SitePage } from '../net/api';
import { NoAnswer } from '../parts/empty';
import { t } from '../text';
import Lost from './lost';

/** null: the site has no such page. */
async function loadHtml(name: string): Promise<string | null> {
  const [page, { render }] = await Promise.all([
    json<SitePage>(`/api/site/pages/${encodeURIComponent(name)}`),
    import('../brand/markdown'),
  ]);
  return page ? render(page.text) : null;
}

export default function Page({ name }: Place) {
  const { value, failed, again } = useLoaded(() => loadHtml(name), name);
  const title = Object.entries(t.sitePages).find(([page]) => page === name)?.[1];
  useTitle(title);
  if (value === null || title === undefined) return <Lost />;
  return (
    <main class="page site-page" id="main" tabIndex={-1}>
      <h1>{title}</h1>
      {failed && <NoAnswer again={again} />}
      {value && <div class="box markdown" dir="auto" dangerouslySetInnerHTML={{ __html: value }} />}
    </main>
  );
}
