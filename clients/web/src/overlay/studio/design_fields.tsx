// The groups of fields in the form of an alert.
import type { AlertDesign } from '../../net/api';
import { Labelled } from '../../parts/field';
import { t } from '../../text';
import { DEFAULT_COLORS, DEFAULT_SECONDS } from '../alert_box';
import { BUILT_IN, DEFAULT_VOLUME } from '../sounds';
import { PLACEHOLDERS, type Kind } from '../wording';

const TEXT_MAX = 200;
const SECONDS_MAX = 60;

interface Props {
  design: AlertDesign;
  edit: (change: AlertDesign) => void;
}

interface CheckProps {
  name: string;
  label: string;
  isOn: boolean;
  change: (isOn: boolean) => void;
}

function Check({ name, label, isOn, change }: CheckProps) {
  return (
    <label class="switch">
      <input
        type="checkbox"
        role="switch"
        name={name}
        checked={isOn}
        onChange={(e) => change(e.currentTarget.checked)}
      />
      <span>{label}</span>
    </label>
  );
}

export function TextFields({ kind, design, edit }: Props & { kind: Kind }) {
  const placeholders = PLACEHOLDERS[kind].map((name) => `{${name}}`).join(' ');
  const hint = (
    <>
      {t.alertTextHint} <code dir="ltr">{placeholders}</code>
    </>
  );
  return (
    <>
      <Check
        name="show"
        label={t.alertIsShown}
        isOn={design.show !== false}
        change={(show) => edit({ show })}
      />
      <Labelled label={t.alertText} hint={hint}>
        {(link) => (
          <input
            {...link}
            name={`alert_${kind}_text`}
            dir="auto"
            maxLength={TEXT_MAX}
            value={design.text ?? ''}
            onInput={(e) => edit({ text: e.currentTarget.value })}
          />
        )}
      </Labelled>
      <Labelled label={t.alertSeconds} hint={t.alertSecondsHint}>
        {(link) => (
          <input
            {...link}
            type="number"
            name="seconds"
            min={1}
            max={SECONDS_MAX}
            placeholder={String(DEFAULT_SECONDS)}
            value={design.seconds ?? ''}
            onInput={({ currentTarget: { value } }) =>
              edit({ seconds: value === '' ? undefined : Number(value) })
            }
          />
        )}
      </Labelled>
    </>
  );
}

export function ColorFields({ design, edit }: Props) {
  const isBare = design.background === 'none';
  const field = (name: keyof typeof DEFAULT_COLORS) => (
    <Labelled label={t.alertColors[name]}>
      {(link) => (
        <input
          {...link}
          type="color"
          name={name}
          value={design[name] ?? DEFAULT_COLORS[name]}
          onInput={(e) => edit({ [name]: e.currentTarget.value })}
        />
      )}
    </Labelled>
  );
  return (
    <>
      <div class="alert-colors">
        {field('color')}
        {field('accent')}
        {!isBare && field('background')}
      </div>
      <Check
        name="bare"
        label={t.alertIsBare}
        isOn={isBare}
        change={(isOn) => edit({ background: isOn ? 'none' : DEFAULT_COLORS.background })}
      />
    </>
  );
}

export function SoundFields({ design, edit, hasOwn }: Props & { hasOwn: boolean }) {
  const sounds = ['none', ...BUILT_IN, ...(hasOwn || design.sound === 'own' ? ['own'] : [])];
  return (
    <div class="alert-sound">
      <Labelled label={t.alertSound}>
        {(link) => (
          <select
            {...link}
            name="tune"
            value={design.sound ?? 'none'}
            onChange={(e) => edit({ sound: e.currentTarget.value })}
          >
            {sounds.map((sound) => (
              <option key={sound} value={sound}>
                {t.alertSounds[sound]}
              </option>
            ))}
          </select>
        )}
      </Labelled>
      <Labelled label={t.alertVolume}>
        {(link) => (
          <input
            {...link}
            type="range"
            name="volume"
            min={0}
            max={100}
            value={design.volume ?? DEFAULT_VOLUME}
            onInput={(e) => edit({ volume: e.currentTarget.valueAsNumber })}
          />
        )}
      </Labelled>
    </div>
  );
}
