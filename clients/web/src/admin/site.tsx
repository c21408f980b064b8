// The operator's page for the site's name, logo and colour.
import { brand, siteLogo } from '../brand/brand';
import { ask } from '../net/api';
import { PictureForm } from '../parts/picture_form';
import { t } from '../text';
import { reloadBrand, SiteForm } from './site_form';

function Logo() {
  return (
    <section class="box stack" aria-label={t.siteLogo}>
      <h2>{t.siteLogo}</h2>
      <PictureForm
        stored={brand.value.logo && <img class="logo-preview" src={siteLogo()} alt="" />}
        class="logo-preview"
        hint={t.siteLogoHint}
        send={(method, file) => ask(method, '/api/admin/site/logo', file)}
        done={() => void reloadBrand()}
      />
    </section>
  );
}

export function SiteBranding() {
  return (
    <div class="cols">
      <div class="box stack">
        <h2>{t.siteIdentity}</h2>
        <SiteForm group="identity" />
      </div>
      <Logo />
    </div>
  );
}
