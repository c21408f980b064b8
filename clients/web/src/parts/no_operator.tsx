// Tells the first visitor of a new site how to become its operator.
import { useLoaded } from '../app/hooks';
import { site } from '../net/api';
import { t } from '../text';
import { Icon } from './icon';

export function NoOperator() {
  if (useLoaded(site, 'site').value?.setup_used !== false) return null;
  return (
    <p class="note wrap">
      <Icon name="key" />
      <span class="grow">{t.noOperator}</span>
      <a class="btn" href="/-/setup">
        {t.setupTitle}
      </a>
    </p>
  );
}
