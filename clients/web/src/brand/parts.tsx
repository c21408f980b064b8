// Where the site presents itself on other screens.
import { t } from '../text';
import { brand, siteName } from './brand';

export function pagePath(page: string): string {
  return `/-/page/${page}`;
}

export function PageLinks() {
  return (
    <>
      {brand.value.pages?.map((page) => (
        <a key={page} href={pagePath(page)}>
          {t.sitePages[page]}
        </a>
      ))}
    </>
  );
}

export function PageList() {
  if (!brand.value.pages) return null;
  return (
    <nav class="site-pages" aria-label={t.aboutSite}>
      <PageLinks />
    </nav>
  );
}

export function Footer() {
  if (!brand.value.pages) return null;
  return (
    <footer class="site-foot">
      <PageList />
    </footer>
  );
}

export function Welcome() {
  const { welcome, logo } = brand.value;
  if (!welcome) return null;
  return (
    <section class="box site-welcome">
      {logo && <img src={logo} alt="" width="72" height="72" />}
      <div class="stack tight grow">
        <h2>
          <bdi>{siteName()}</bdi>
        </h2>
        <p dir="auto">{welcome}</p>
      </div>
    </section>
  );
}
