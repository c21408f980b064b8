// The webhooks of a channel or of the site.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type NewWebhook, type Webhook, type WebhookList } from '../net/api';
import { Dialog } from '../parts/dialog';
import { CopyField, Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { Deliveries, eventName, REFRESH_MS } from './deliveries';
import { Disabled } from './disabled';
import type { HookPath, HooksPath } from './paths';

const FORMATS = { json: 'JSON (Standard Webhooks)', discord: 'Discord', slack: 'Slack' };

function AddForm(props: { path: HooksPath; events: string[]; done(added: NewWebhook): void }) {
  const [format, setFormat] = useState('json');
  const prepare = (values: Values) => ({
    url: String(values.url).trim(),
    format: format as keyof typeof FORMATS,
    unlisted: 'unlisted' in values,
    events: props.events.filter((type) => type in values),
  });
  return (
    <Form
      path={props.path}
      button={t.add}
      prepare={prepare}
      malformed={t.hookChooseEvent}
      done={props.done}
    >
      <Field
        label={t.hookUrl}
        hint={<bdi>https://example.com/hook</bdi>}
        name="url"
        required
        dir="auto"
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
      />
      <label class="field">
        {t.hookFormat}
        <select name="format" value={format} onChange={(e) => setFormat(e.currentTarget.value)}>
          {Object.entries(FORMATS).map(([value, name]) => (
            <option key={value} value={value}>
              {name}
            </option>
          ))}
        </select>
      </label>
      {props.events.map((type) => (
        <label key={type} class="switch">
          <input type="checkbox" role="switch" name={type} defaultChecked />
          <span>{eventName(type)}</span>
        </label>
      ))}
      {format !== 'json' && (
        <label class="switch">
          <input type="checkbox" role="switch" name="unlisted" />
          <span>{t.hookUnlisted}</span>
        </label>
      )}
    </Form>
  );
}

function AddDialog(props: { path: HooksPath; events: string[]; close(): void; done(): void }) {
  const [secret, show] = useState('');
  const finish = (added: NewWebhook) => {
    props.done();
    if (added.format === 'json') show(added.secret);
    else props.close(); // chat services check no signature
  };
  return (
    <Dialog title={t.hookAdd} close={props.close}>
      {secret ? (
        <>
          <p role="status">{t.hookSecretText}</p>
          <CopyField label={t.hookSecret} value={secret} isSecret />
        </>
      ) : (
        <AddForm path={props.path} events={props.events} done={finish} />
      )}
    </Dialog>
  );
}

function Card({ path, hook, changed }: { path: HookPath; hook: Webhook; changed(): void }) {
  const remove = async () => {
    if (!confirm(t.hookRemoveSure)) return;
    const answer = await ask('DELETE', path);
    if (!answer.ok) toast(explain(answer));
    changed();
  };
  return (
    <article class="box stack" style={{ overflowWrap: 'anywhere' }}>
      <h2>
        <bdi>{hook.host || hook.id}</bdi>
      </h2>
      <p class="muted small">
        <bdi>{FORMATS[hook.format]}</bdi> · {hook.events.map(eventName).join(' · ')}
        {hook.format !== 'json' && hook.unlisted && ` · ${t.hookUnlisted}`}
      </p>
      {hook.disabled && <Disabled why={hook.disabled} />}
      <Deliveries
        path={path}
        isDisabled={!!hook.disabled}
        changed={changed}
        remove={() => void remove()}
      />
    </article>
  );
}

export function Webhooks({ path }: { path: HooksPath }) {
  const load = async (isRefresh: boolean) => {
    const answer = await ask<WebhookList>('GET', path);
    return answer.ok || !isRefresh ? answer : undefined;
  };
  const { value, again } = useLoaded(load, path, REFRESH_MS);
  const listing = value?.ok ? value.value : undefined;
  // The dialog stays when a refresh fails: it may show a secret.
  const [offered, offer] = useState<string[]>();
  return (
    <div class="stack wide-gap">
      <div class="head">
        <p class="muted">{listing ? t.hookText(listing.webhooks_max) : !value && t.loading}</p>
        {listing && listing.webhooks.length < listing.webhooks_max && (
          <button type="button" class="btn main" onClick={() => offer(listing.events)}>
            <Icon name="plus" />
            {t.hookAdd}
          </button>
        )}
      </div>
      {value && !value.ok && <Problem why={value} />}
      {listing?.webhooks.map((hook) => (
        <Card key={hook.id} path={`${path}/${hook.id}`} hook={hook} changed={again} />
      ))}
      {offered && (
        <AddDialog path={path} events={offered} close={() => offer(undefined)} done={again} />
      )}
    </div>
  );
}
