// The operator's first page: the site's health, what waits, and the optional features.
import { number } from '../app/format';
import { Icon } from '../parts/icon';
import type { IconName } from '../parts/icons';
import { openReports } from '../parts/open_reports';
import { Problem } from '../parts/problem';
import { t } from '../text';
import type { Features } from './features';
import { ClusterNotes, useNodes } from './nodes';
import { FirstStepsNote } from './steps';

const OPTIONAL: { name: keyof Features; icon: IconName; page: string }[] = [
  { name: 'mail', icon: 'mail', page: 'mail' },
  { name: 'selling', icon: 'gem', page: 'prices' },
  { name: 'relays', icon: 'globe', page: 'relays' },
];

function Count({ page, title, value }: { page: string; title: string; value: string }) {
  return (
    <a class="box plain stack tight" href={`/-/admin/${page}`}>
      <span class="muted">{title}</span>
      <span class="big">{value}</span>
    </a>
  );
}

function Health() {
  const answer = useNodes();
  if (!answer) return <p class="muted">{t.loading}</p>;
  if (!answer.ok) return <Problem why={answer} />;
  const { nodes } = answer.value;
  const working = nodes.filter((node) => node.up && !node.problem);
  return (
    <>
      <ClusterNotes list={answer.value} />
      <div class="totals">
        <Count
          page="nodes"
          title={t.healthyNodes}
          value={t.ofGoal(number(working.length), number(nodes.length))}
        />
        <Count page="reports" title={t.waitingReports} value={number(openReports.value)} />
      </div>
    </>
  );
}

function FeatureList({ features }: { features: Features }) {
  return (
    <section class="box stack">
      <h2>{t.optionalFeatures}</h2>
      <ul class="list">
        {OPTIONAL.map(({ name, icon, page }) => (
          <li key={name}>
            <Icon name={icon} class="muted" />
            <div class="grow">
              <a href={`/-/admin/${page}`}>{t.featureNames[name]}</a>
              <p class="muted small">{t.featureUses[name]}</p>
            </div>
            <span class={features[name] ? 'good' : 'muted'}>
              {features[name] ? t.featureOn : t.featureOff}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

export function Overview({ features }: { features?: Features }) {
  return (
    <div class="stack wide-gap">
      <FirstStepsNote />
      <Health />
      {features && <FeatureList features={features} />}
    </div>
  );
}
