// A form for one group of the site's settings. The node names the fields.
import { useId, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { brand } from '../brand/brand';
import { ask, site, type SiteField, type SiteSettings } from '../net/api';
import { Form } from '../parts/form';
import { Problem } from '../parts/problem';
import { t } from '../text';

const PATH = '/api/admin/site/settings';
const USUAL_COLOR = '#0f766e';

interface Shared {
  id: string;
  name: string;
  placeholder: string;
  'aria-describedby': string;
}

/** A picker can't be empty, so a text field holds the value. Both have the setting's name. */
function ColorInput({ shared, stored }: { shared: Shared; stored: string }) {
  const [text, change] = useState(stored);
  const take = (e: { currentTarget: HTMLInputElement }) => change(e.currentTarget.value);
  const shown = /^#[0-9a-f]{6}$/i.test(text) ? text : USUAL_COLOR;
  return (
    <div class="row site-color">
      <input
        type="color"
        name={shared.name}
        aria-label={t.pickColor}
        value={shown}
        onInput={take}
      />
      <input {...shared} dir="ltr" pattern="#[0-9a-fA-F]{6}" value={text} onInput={take} />
      <input type="hidden" name={`${shared.name}.text`} value={text} />
    </div>
  );
}

function Input({ field, shared, stored }: { field: SiteField; shared: Shared; stored: string }) {
  const { type, min, max } = field;
  // maxLength would cut pasted text without a word, and counts an emoji twice.
  const check = ({
    currentTarget: box,
  }: {
    currentTarget: HTMLInputElement | HTMLTextAreaElement;
  }) => box.setCustomValidity([...box.value.trim()].length > max ? t.atMostCharacters(max) : '');
  switch (type) {
    case 'color':
      return <ColorInput shared={shared} stored={stored} />;
    case 'number':
      return <input {...shared} type="number" min={min} max={max} defaultValue={stored} />;
    case 'choice':
      return (
        <select id={shared.id} name={shared.name}>
          {['', ...(field.choices ?? [])].map((choice) => (
            <option key={choice} value={choice} selected={choice === stored}>
              {choice || `(${field.default})`}
            </option>
          ))}
        </select>
      );
    case 'text':
      return <textarea {...shared} dir="auto" rows={4} defaultValue={stored} onInput={check} />;
    default:
      return <input {...shared} dir="auto" defaultValue={stored} onInput={check} />;
  }
}

function Row({ field, stored }: { field: SiteField; stored: string }) {
  const id = useId();
  const { name } = field;
  const { label, hint } = t.siteSettings[name] ?? { label: name, hint: '' };
  const shared = { id, name, placeholder: field.default, 'aria-describedby': `${id}-hint` };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <Input field={field} shared={shared} stored={stored} />
      <span class="muted small" id={`${id}-hint`}>
        {hint}
      </span>
    </div>
  );
}

/** A form leaves out empty fields. */
function complete(fields: SiteField[], values: Record<string, unknown>) {
  return Object.fromEntries(
    fields.map(({ name, type }) => [name, values[type === 'color' ? `${name}.text` : name] ?? '']),
  );
}

/** Shows what was saved. */
export async function reloadBrand(): Promise<void> {
  const known = await site().catch(() => undefined);
  if (known?.settings) brand.value = known.settings;
}

export function SiteForm({ group }: { group: string }) {
  const answer = useLoaded(() => ask<SiteSettings>('GET', PATH), PATH).value;
  if (!answer) return <p class="muted">{t.loading}</p>;
  if (!answer.ok) return <Problem why={answer} />;
  const fields = answer.value.fields.filter((field) => field.group === group);
  return (
    <Form
      method="PUT"
      path={PATH}
      isPatch
      prepare={(values) => complete(fields, values)}
      done={() => void reloadBrand()}
    >
      {fields.map((field) => (
        <Row key={field.name} field={field} stored={answer.value.settings[field.name] ?? ''} />
      ))}
    </Form>
  );
}
