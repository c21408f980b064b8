// The question what the site is for, with what follows from the answer.
import { t } from '../text';
import { PURPOSES, type Preset, type Purpose } from './purposes';

function Consequences({ preset }: { preset: Preset }) {
  const facts = [
    [t.setupTasks.privacy, preset.isPrivate ? t.audiences.users : t.audiences.public],
    [t.policyLabels.signup, t.policyChoices[preset.signup]],
    [t.policyLabels.streamers, t.policyChoices[preset.streamers]],
  ];
  return (
    <div class="box stack">
      <dl class="stack tight">
        {facts.map(([question, answer]) => (
          <div key={question}>
            <dt class="muted small">{question}</dt>
            <dd>{answer}</dd>
          </div>
        ))}
      </dl>
      <p class="muted small">{t.purposeChangeable}</p>
    </div>
  );
}

interface Props {
  /** Of the chosen purpose. */
  preset: Preset | undefined;
  choose: (purpose: Purpose) => void;
}

export function PurposeChoice({ preset, choose }: Props) {
  return (
    <fieldset class="purposes field">
      <legend>{t.purposeQuestion}</legend>
      {PURPOSES.map((purpose) => (
        <label key={purpose} class="row">
          <input
            type="radio"
            name="purpose"
            value={purpose}
            required
            onChange={() => choose(purpose)}
          />
          <span class="stack tight">
            <strong>{t.purposeNames[purpose]}</strong>
            <span class="muted small">{t.purposeTexts[purpose]}</span>
          </span>
        </label>
      ))}
      <div aria-live="polite">{preset && <Consequences preset={preset} />}</div>
    </fieldset>
  );
}
