// Where the site presents itself on other screens.
import { LinkedText } from '../parts/linked_text';
import { t } from '../text';
import { brand, siteLogo, siteName } from './brand';
import { welcomePieces } from './welcome_text';

export function pagePath(page: string): string {
  return `/-/page/${page}`;
}

/** A wide logo takes the place of the name. */
export function Logo() {
  const wide = brand.value.wide_logo;
  return (
    <a class="logo" href="/" aria-label={`${siteName()}: ${t.home}`}>
      {wide ? (
        <img class="wordmark" src={wide} alt="" height="36" />
      ) : (
        <>
          <img src={siteLogo()} alt="" width="32" height="32" />
          <span class="wide" dir="auto">
            {siteName()}
          </span>
        </>
      )}
    </a>
  );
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

/** `isEntrance`: visitors see nothing else of a private site, so a name alone is shown too. */
export function Welcome({ isEntrance = false }: { isEntrance?: boolean }) {
  const { name, welcome, logo, wide_logo: wideLogo, cover } = brand.value;
  if (!welcome && !(isEntrance && name)) return null;
  return (
    <section class="box site-welcome">
      {cover && <img class="site-cover" src={cover} alt="" width="1280" height="720" />}
      {!cover && !wideLogo && logo && <img src={logo} alt="" width="72" height="72" />}
      <div class="stack tight grow">
        <h2>
          <bdi>{siteName()}</bdi>
        </h2>
        {welcome && (
          <p dir="auto">
            <LinkedText text={welcome} split={welcomePieces} />
          </p>
        )}
      </div>
    </section>
  );
}
