// The first steps of a new site. The node derives their state from the settings.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { recall, remember } from '../app/store';
import { ask, type FirstSteps, type Step } from '../net/api';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';

const HIDDEN = 'first-steps-hidden';

const STUDIO = '/-/go-live';

/** The steps in their order, each with its page of the administration. */
const PAGES: Record<string, string> = {
  privacy: 'access',
  signup: 'access',
  channel: 'channels',
  look: 'site',
  pages: 'pages',
  mail: 'mail',
  group: 'groups',
  prices: 'prices',
};

function inOrder(steps: Step[]): Step[] {
  return Object.keys(PAGES).flatMap((name) => steps.filter((step) => step.name === name));
}

/** The query makes that page show the StepGuide. */
function pathOf(step: Step): string {
  return `/-/admin/${PAGES[step.name]}?step=${step.name}`;
}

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
  const steps = inOrder(answer.value.steps);
  const next = steps.find((step) => !step.done && !step.optional);
  const privacy = steps.find((step) => step.name === 'privacy');
  return (
    <div class="box stack">
      <h2>{t.firstSteps}</h2>
      {privacy && (
        <p class={privacy === next ? 'note warn' : 'note'}>
          <Icon name={privacy.done ? 'lock' : 'globe'} />
          <span>{privacy.done ? t.stepsSiteIsPrivate : t.stepsSiteIsPublic}</span>
        </p>
      )}
      <ol class="list">
        {steps.map((step) => (
          <li key={step.name}>
            {step.done ? <Icon name="check" class="good" /> : <Icon name="clock" class="muted" />}
            <a class="grow" href={pathOf(step)}>
              {t.firstStepNames[step.name]}
            </a>
            <span class="muted">{stateOf(step)}</span>
          </li>
        ))}
      </ol>
      <p class="row wrap">
        {next && (
          <a class="btn main" href={pathOf(next)}>
            {t.nextStep}
          </a>
        )}
        <a class={next ? 'btn' : 'btn main'} href={STUDIO}>
          {t.studioBack}
        </a>
      </p>
    </div>
  );
}

/** On the page of a step: it leads to the next one that is not done, and at last to the studio. */
export function StepGuide({ name }: { name: string }) {
  const answer = useSteps();
  const steps = answer?.ok ? inOrder(answer.value.steps) : [];
  const index = steps.findIndex((step) => step.name === name);
  if (index < 0) return null;
  const next = steps.slice(index + 1).find((step) => !step.done);
  return (
    <p class="note wrap">
      <Icon name="info" />
      <span class="grow">
        <a href="/-/admin/steps">{t.stepOfAll(index + 1, steps.length)}</a>
        <br />
        <strong>{t.firstStepNames[name]}</strong>
      </span>
      <a class="btn" href={next ? pathOf(next) : STUDIO}>
        {next ? t.nextStep : t.studioBack}
      </a>
    </p>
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
