// One group of the operator's rules. An empty field leaves the value to the nodes' configuration.
import { useId } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type SiteField, type SiteSettings } from '../net/api';
import { Form, type Reviewed, type Values } from '../parts/form';
import { Problem } from '../parts/problem';
import { ACCEPTED, reviewLimits } from '../storage/erasure';
import { t } from '../text';

export const SETTINGS_PATH = '/api/admin/site/settings';

/** These have an option of the configuration as their default. */
const FROM_FILE = ['signup', 'quota_mib', 'share_percent'];

export function useSiteSettings() {
  return useLoaded(() => ask<SiteSettings>('GET', SETTINGS_PATH), SETTINGS_PATH);
}

/** The API has sizes in MiB, and all forms have them in GiB. */
const isSize = (name: string) => name.endsWith('_mib');
const gibOf = (mib: string) => mib && String(Number((Number(mib) / 1024).toFixed(3)));

function withMib(values: Values): Values {
  const inMib = (gib?: string) => String(Math.ceil(Number(gib) * 1024));
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, isSize(name) ? inMib(value) : value]),
  );
}

function defaultText(field: SiteField): string {
  if (!field.default) return '';
  const value = t.policyChoices[field.default] ?? field.default;
  return FROM_FILE.includes(field.name) ? t.asConfigured(value) : t.byDefault(value);
}

function Control({ field, id, value }: { field: SiteField; id: string; value: string }) {
  const common = { id, name: field.name, defaultValue: value, 'aria-describedby': `${id}-hint` };
  if (field.choices) {
    return (
      <select {...common}>
        <option value="">{defaultText(field)}</option>
        {field.choices.map((choice) => (
          <option key={choice} value={choice} selected={choice === value}>
            {t.policyChoices[choice]}
          </option>
        ))}
      </select>
    );
  }
  if (field.type === 'text') return <textarea rows={6} dir="auto" {...common} />;
  const { min, max } = field;
  const step = isSize(field.name) ? 'any' : undefined;
  return (
    <input
      type="number"
      min={min}
      max={max}
      step={step}
      placeholder={defaultText(field)}
      {...common}
    />
  );
}

function Setting({ field, value }: { field: SiteField; value: string }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{t.policyLabels[field.name]}</label>
      <Control field={field} id={id} value={value} />
      <span class="muted small" id={`${id}-hint`}>
        {t.policyHints[field.name]}{' '}
        {field.type === 'number' && field.default && t.whenEmpty(field.default)}
      </span>
    </div>
  );
}

function SizeSetting({ field, value }: { field: SiteField; value: string }) {
  const inGib = { ...field, default: gibOf(field.default), max: Math.floor(field.max / 1024) };
  return <Setting field={inGib} value={gibOf(value)} />;
}

/** An emptied field can lower the quota too. */
async function reviewQuota(fields: SiteField[], mib: unknown): Promise<Reviewed> {
  const quota = Number(mib === '' ? fields.find((f) => f.name === 'quota_mib')?.default : mib);
  return quota ? reviewLimits('/api/admin', { quota_mib: quota }) : ACCEPTED;
}

export function PolicyForm({ group, title }: { group: string; title: string }) {
  const { value } = useSiteSettings();
  if (!value) return null;
  if (!value.ok) return <Problem why={value} />;
  const { settings } = value.value;
  const fields = value.value.fields.filter((field) => field.group === group);
  return (
    <section class="box stack" aria-label={title}>
      <h2>{title}</h2>
      <Form
        method="PUT"
        path={SETTINGS_PATH}
        button={t.save}
        isPatch
        prepare={withMib}
        review={(body) => reviewQuota(fields, body.quota_mib)}
        fixed={Object.fromEntries(fields.map((field) => [field.name, '']))}
        done={() => toast(t.saved)}
      >
        {fields.map((field) => {
          const Row = isSize(field.name) ? SizeSetting : Setting;
          return <Row key={field.name} field={field} value={settings[field.name] ?? ''} />;
        })}
      </Form>
    </section>
  );
}
