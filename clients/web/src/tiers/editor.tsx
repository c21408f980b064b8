// The owner's names and descriptions of the tiers.
import { useLoaded } from '../app/hooks';
import { ask, type ChannelForm } from '../net/api';
import { noteTierSettings } from '../net/tier_names';
import { Field, TextField } from '../parts/field';
import { Form } from '../parts/form';
import { t } from '../text';
import { WaitingNote } from '../upgrade/note';
import { TIERS } from './names';
import '../style/paywall.css';

const NAME_MAX = 30;
const TEXT_MAX = 200;
const SETTINGS = TIERS.flatMap((tier) => [`tier${tier}_name`, `tier${tier}_text`]);
const EMPTY = Object.fromEntries(SETTINGS.map((name) => [name, '']));

export function TierEditor({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/settings` as const;
  const answer = useLoaded(() => ask<ChannelForm>('GET', path), path).value;
  const stored = answer?.ok ? answer.value.settings : {};
  if (stored.tier1_name === undefined) return null; // also at a node of 0.4
  const field = (name: string) => ({ name, defaultValue: String(stored[name]) });
  return (
    <Form
      class="box stack"
      method="PUT"
      path={path}
      fixed={EMPTY}
      isPatch
      done={({ settings }) => noteTierSettings(channel, settings)}
    >
      <h2>{t.yourTiers}</h2>
      <WaitingNote version="0.5" />
      <p class="muted">{t.yourTiersText}</p>
      <div class="tier-texts">
        {TIERS.map((tier) => (
          <div key={tier} class="stack">
            <Field
              label={t.nameOfTier(tier)}
              {...field(`tier${tier}_name`)}
              placeholder={t.tierOf(tier)}
              maxLength={NAME_MAX}
              dir="auto"
            />
            <TextField
              label={t.textOfTier(tier)}
              {...field(`tier${tier}_text`)}
              rows={3}
              maxLength={TEXT_MAX}
            />
          </div>
        ))}
      </div>
    </Form>
  );
}
