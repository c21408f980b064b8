// The operator's rules: prices, quotas and categories.
import { useLoaded } from '../app/hooks';
import { site } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { PolicyForm } from './policy_form';
import { SitePrices } from './site_prices';

export function Prices() {
  const known = useLoaded(site, 'site').value;
  if (!known) return null;
  if (!known.payments) {
    return (
      <p class="note">
        <Icon name="info" />
        <span>
          {t.noProvider} <code>payments.provider</code>
        </span>
      </p>
    );
  }
  return (
    <div class="cols">
      <SitePrices />
      <PolicyForm group="shares" title={t.forStreamers} />
    </div>
  );
}

export function Policy() {
  return (
    <div class="cols">
      <div class="stack wide-gap">
        <PolicyForm group="quotas" title={t.quotas} />
        <PolicyForm group="categories" title={t.categories} />
      </div>
    </div>
  );
}
