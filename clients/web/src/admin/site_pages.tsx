// The operator's texts: terms, privacy, contact and rules.
import { useLoaded } from '../app/hooks';
import { brand } from '../brand/brand';
import { MarkdownField } from '../brand/markdown_field';
import { pagePath } from '../brand/parts';
import { ask, json, type SitePage } from '../net/api';
import { CustomForm, type Values } from '../parts/form';
import { invalid } from '../parts/problem';
import { t } from '../text';
import { reloadBrand } from './site_form';

const PAGES = ['terms', 'privacy', 'contact', 'rules'] as const;
const PAGE_BYTES = 48_000;

function PageEditor({ page }: { page: (typeof PAGES)[number] }) {
  const load = async () => (await json<SitePage>(`/api/site/pages/${page}`))?.text ?? '';
  const stored = useLoaded(load, page).value;
  if (stored === undefined) return null;
  const send = async ({ text = '' }: Values) => {
    const body = new Blob([text]);
    if (body.size > PAGE_BYTES) return invalid('text', t.pageTooLong);
    return ask('PUT', `/api/admin/site/pages/${page}`, body);
  };
  return (
    <CustomForm send={send} done={() => void reloadBrand()}>
      <MarkdownField name="text" label={t.sitePages[page]} value={stored} />
      {brand.value.pages?.includes(page) && (
        <p>
          <a class="btn" href={pagePath(page)} target="_blank" rel="noopener">
            {t.show}
          </a>
        </p>
      )}
    </CustomForm>
  );
}

export function SitePages() {
  return (
    <div class="box stack">
      <p class="muted">{t.sitePagesHint}</p>
      {PAGES.map((page) => (
        <PageEditor key={page} page={page} />
      ))}
    </div>
  );
}
