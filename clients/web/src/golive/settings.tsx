// The channel's qualities and languages, and what happens when its encoder fails.
import { useId, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { ask, type StreamSettings } from '../net/api';
import { CardsLoading } from '../parts/cards';
import { CopyField, Field, Switch } from '../parts/field';
import { Form } from '../parts/form';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { SettingFields } from './fields';
import { useSettings } from './use_settings';

const namesOf = (ladder: string) => ladder.split(' ').filter((name) => name && name !== 'none');

function Encode({ channel, stored }: { channel: string; stored: StreamSettings['encode'] }) {
  const id = useId();
  const [now, set] = useState(stored.channel);
  const save = async (encode: string) => {
    set(encode);
    const answer = await ask('PUT', `/api/channels/${channel}/settings`, { encode });
    if (!answer.ok) set(now);
    toast(answer.ok ? t.saved : explain(answer));
  };
  const names = { always: t.encodeAlways, on_demand: t.encodeOnDemand };
  return (
    <div class="field">
      <label for={id}>{t.encodeWhen}</label>
      <select id={id} aria-describedby={`${id}-hint`} value={now}
        onChange={(e) => void save(e.currentTarget.value)}>
        <option value="">{t.encodeDefault(names[stored.cluster])}</option>
        <option value="always" disabled={!stored.may_choose_always}>{names.always}</option>
        <option value="on_demand">{names.on_demand}</option>
      </select>
      <span class="muted small" id={`${id}-hint`}>{t.encodeHint}</span>
    </div>
  );
}

function Switches({ channel, stored }: { channel: string; stored: StreamSettings }) {
  const [now, set] = useState(stored);
  const save = async (name: 'ladder' | 'placeholder', value: string | boolean) => {
    set((old) => ({ ...old, [name]: value }));
    const answer = await ask('PUT', `/api/channels/${channel}/${name}`, { [name]: value });
    if (!answer.ok) set((old) => ({ ...old, [name]: now[name] }));
    toast(answer.ok ? t.saved : explain(answer));
  };
  const offered = namesOf(now.cluster_ladder);
  const chosen = namesOf(now.ladder || now.cluster_ladder);
  const isFixed = chosen.some((name) => !offered.includes(name));
  // Nodes before 0.4 send no `encode`.
  const hasChoice = stored.encode && chosen.length > 0;
  const choose = (name: string, isOn: boolean) => {
    const next = offered.filter((n) => (n === name ? isOn : chosen.includes(n)));
    void save('ladder', next.length === offered.length ? '' : next.join(' ') || 'none');
  };
  return (
    <div class="stack wide-gap">
      <div class="box stack">
        <h2>{t.qualities}</h2>
        <p class="muted">{isFixed ? t.qualitiesFixed : offered.length > 0 ? t.qualitiesText : t.qualitiesNone}</p>
        {(isFixed ? chosen : offered).map((name) => (
          <Switch key={name} isOn={chosen.includes(name)} disabled={isFixed} change={(isOn) => choose(name, isOn)}>{name === 'audio' ? t.qualitySound : name}</Switch>
        ))}
        {hasChoice && <Encode channel={channel} stored={stored.encode} />}
      </div>
      <div class="box stack">
        <h2>{t.ifEncoderFails}</h2>
        <Switch isOn={now.placeholder} change={(isOn) => void save('placeholder', isOn)}>{t.showPlaceholder(Math.round(now.grace_ms / 1000))}</Switch>
        <CopyField label={t.backupServer} value={now.backup_server} />
        <p class="muted small">{t.backupText}</p>
      </div>
      <div class="box stack">
        <h2>{t.soundTracks}</h2>
        <Form method="PUT" path={`/api/channels/${channel}/languages`} fixed={{ languages: '' }} button={t.save} done={() => toast(t.saved)}>
          <Field name="languages" label={t.trackLanguages} hint={t.trackLanguagesHint} defaultValue={stored.languages} />
        </Form>
      </div>
    </div>
  );
}

export function Settings({ channel }: { channel: string }) {
  const answer = useSettings(channel);
  if (!answer) return <CardsLoading n={2} />;
  const fields = <SettingFields channel={channel} name="no_recording" />;
  if (!answer.ok) return <div class="stack wide-gap">{answer.status !== 403 && <Problem why={answer} />}{fields}</div>;
  return (
    <div class="side">
      <div class="stack wide-gap">{fields}</div>
      <Switches channel={channel} stored={answer.value} />
    </div>
  );
}
