// A form for the channel's settings that have none of their own. The node names the fields.
import { useId } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type ChannelForm, type SettingField } from '../net/api';
import { Form } from '../parts/form';
import { t } from '../text';

function Input({ field, value }: { field: SettingField; value: string | boolean | undefined }) {
  const { name, type, max } = field;
  const id = useId();
  const { label, hint } = t.channelSettings[name] ?? { label: name, hint: '' };
  if (type === 'flag') {
    return (
      <label class="switch">
        <input type="checkbox" role="switch" name={name} defaultChecked={value === true} />
        <span>{label}</span>
      </label>
    );
  }
  const input = {
    id,
    name,
    dir: 'auto',
    defaultValue: String(value ?? ''),
    'aria-describedby': `${id}-hint`,
  } as const;
  // maxLength would cut pasted text without a word, and counts an emoji twice.
  const check = ({
    currentTarget: box,
  }: {
    currentTarget: HTMLInputElement | HTMLTextAreaElement;
  }) => box.setCustomValidity([...box.value.trim()].length > max ? t.atMostCharacters(max) : '');
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {type === 'text' ? (
        <textarea rows={5} onInput={check} {...input} />
      ) : (
        <input onInput={check} {...input} />
      )}
      <span class="muted small" id={`${id}-hint`}>
        {hint} {t.atMostCharacters(max)}
      </span>
    </div>
  );
}

/** A form leaves out empty fields, and switches that are off. */
function complete(fields: SettingField[], values: Record<string, unknown>) {
  return Object.fromEntries(
    fields.map(({ name, type }) => [name, type === 'flag' ? name in values : (values[name] ?? '')]),
  );
}

export function SettingFields({ channel, name }: { channel: string; name: string }) {
  const path = `/api/channels/${channel}/settings` as const;
  const answer = useLoaded(() => ask<ChannelForm>('GET', path), path).value;
  if (!answer?.ok || answer.value.fields.length === 0) return null;
  const { settings } = answer.value;
  const fields = answer.value.fields.filter((field) => field.name === name);
  return (
    <div class="box stack">
      <h2>{t.channel}</h2>
      <Form
        method="PUT"
        path={path}
        button={t.save}
        isPatch
        prepare={(values) => complete(fields, values)}
        done={() => toast(t.saved)}
      >
        {fields.map((field) => (
          <Input key={field.name} field={field} value={settings[field.name]} />
        ))}
      </Form>
    </div>
  );
}

export function ChatSettings({ channel }: { channel: string }) {
  return <SettingFields channel={channel} name="chat_rules" />;
}

export function EmbedSettings({ channel }: { channel: string }) {
  return <SettingFields channel={channel} name="embed_sites" />;
}
