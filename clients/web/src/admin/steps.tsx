// The first steps of a new site. The node derives their state from the settings.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { recall, remember } from '../app/store';
import { ask, type FirstSteps, type Step } from '../net/api';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';

const HIDDEN = 'first-steps-hidden';

const PLACES: Record<string, string> = {
  look: '/-/admin/site',
  pages: '/-/admin/pages',
  signup: '/-/admin/access',
  prices: '/-/admin/prices',
  channel: '/-/go-live',
};

function useSteps() {
  return useLoaded(() => ask<FirstSteps>('GET', '/api/admin/first-steps'), 'steps').value;
}

function stateOf(step: Step): string {
  if (step.done) return t.stepDone;
  return step.optional ? t.stepOptional : t.stepOpen;
}

export function FirstSteps() {
  const answer = useSteps();
  if (!answer) return <p class="muted">{t.loading}</p>;
  if (!answer.ok) return <Problem why={answer} />;
  return (
    <div class="box stack">
      <h2>{t.firstSteps}</h2>
      <ol class="list">
        {answer.value.steps.map((step) => (
          <li key={step.name}>
            <Icon name={step.done ? 'check' : 'clock'} />
            <a class="grow" href={PLACES[step.name]}>
              {t.firstStepNames[step.name]}
            </a>
            <span class="muted">{stateOf(step)}</span>
          </li>
        ))}
      </ol>
    </div>
  );
}

/** For operators, until all is done or they close it. */
export function FirstStepsNote() {
  const [isHidden, hide] = useState(recall(HIDDEN) !== null);
  const answer = useSteps();
  const open = answer?.ok ? answer.value.steps.filter((s) => !s.done && !s.optional) : [];
  if (isHidden || open.length === 0) return null;
  const close = () => {
    remember(HIDDEN, '1');
    hide(true);
  };
  return (
    <p class="note wrap">
      <Icon name="info" />
      <span class="grow">{t.stepsLeft(open.length)}</span>
      <a class="btn" href="/-/admin/steps">
        {t.firstSteps}
      </a>
      <button type="button" class="ib" aria-label={t.hideNote} title={t.hideNote} onClick={close}>
        <Icon name="x" />
      </button>
    </p>
  );
}
