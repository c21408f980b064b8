// The channel's emotes.
import { useState } from 'preact/hooks';
import { useRoom } from '../chat/hooks';
import { ask, type Result } from '../net/api';
import { Field } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { Problem } from '../parts/problem';
import { SiteImage } from '../parts/site_image';
import { SlicedRows } from '../parts/sliced_rows';
import { t } from '../text';
import { withTierName } from '../tiers/names';

const tierText = (channel: string, tier: number) =>
  tier === 0 ? t.everyone : withTierName(t.fromTier(tier), channel, tier);

export function Emotes({ channel }: { channel: string }) {
  const room = useRoom(channel);
  const [answer, answered] = useState<Result<object>>();
  const path = `/api/channels/${channel}/emotes` as const;
  const upload = ({ name = '', tier }: Values, form: HTMLFormElement) =>
    ask(
      'PUT',
      `${path}/${name.trim().replace(/:/g, '').toLowerCase()}?tier=${tier}`,
      new FormData(form).get('picture') as File,
    );
  return (
    <div class="cols">
      <section class="box stack">
        <h2>{t.emotes}</h2>
        <SlicedRows name="emotes" items={room?.emotes.value ?? []}>
          {(e) => (
            <li key={e.name}>
              <SiteImage class="emote" path={room!.emoteUrl(e.name)} />
              <code class="grow">:{e.name}:</code>
              <span class="muted small">{tierText(channel, e.tier)}</span>
              <button
                type="button"
                class="btn"
                aria-label={`${t.remove}: ${e.name}`}
                onClick={() => void ask('DELETE', `${path}/${e.name}`).then(answered)}
              >
                {t.remove}
              </button>
            </li>
          )}
        </SlicedRows>
        {answer && !answer.ok && <Problem why={answer} />}
        <CustomForm button={t.add} send={upload} done={(_, form) => form.reset()}>
          <Field
            label={t.name}
            hint={t.emoteNameHint}
            name="name"
            required
            pattern="\s*:?\w{2,20}:?\s*"
            autocapitalize="none"
          />
          <Field
            label={t.emoteFile}
            type="file"
            name="picture"
            required
            accept="image/png,image/gif,image/jpeg,image/webp"
          />
          <select name="tier" aria-label={t.forWhom}>
            {[0, 1, 2, 3].map((tier) => (
              <option key={tier} value={tier}>
                {tierText(channel, tier)}
              </option>
            ))}
          </select>
        </CustomForm>
      </section>
    </div>
  );
}
