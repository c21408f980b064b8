// The operator's tab for the site's name, logo, colour and pages.
import { toast } from '../app/toast';
import { brand, siteLogo } from '../brand/brand';
import { ask, site, type Result } from '../net/api';
import { explain } from '../parts/problem';
import { t } from '../text';
import { SiteForm } from './site_form';

const LOGO = '/api/admin/site/logo';

async function showSaved(): Promise<void> {
  const known = await site().catch(() => undefined);
  if (known?.settings) brand.value = known.settings;
  toast(t.saved);
}

export async function report(asking: Promise<Result<object>>): Promise<void> {
  const answer = await asking;
  if (answer.ok) await showSaved();
  else toast(explain(answer));
}

function Logo() {
  const upload = ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const [file] = input.files ?? [];
    if (file) void report(ask('PUT', LOGO, file));
    input.value = '';
  };
  return (
    <div class="box stack">
      <h2>{t.siteLogo}</h2>
      <div class="row wrap">
        <img src={siteLogo()} alt="" width="72" height="72" />
        <label class="btn">
          {t.choosePicture}
          <input
            class="sr"
            type="file"
            accept="image/jpeg,image/png,image/webp,image/gif"
            onChange={upload}
          />
        </label>
        {brand.value.logo && (
          <button type="button" class="btn" onClick={() => void report(ask('DELETE', LOGO))}>
            {t.remove}
          </button>
        )}
      </div>
      <p class="muted small">{t.siteLogoHint}</p>
    </div>
  );
}

export function SiteBranding() {
  return (
    <div class="stack wide-gap">
      <div class="cols">
        <div class="box stack">
          <h2>{t.siteIdentity}</h2>
          <SiteForm group="identity" saved={() => void showSaved()} />
        </div>
        <Logo />
      </div>
    </div>
  );
}
