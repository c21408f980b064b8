// What a channel stores, and the form for what it keeps.
import { me } from '../app/session';
import { useLimits } from '../golive/storage';
import type { StorageUse } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { t } from '../text';
import { amountOf } from '../text/forms';
import { AccountUse } from './account_use';
import { reviewLimits } from './erasure';
import { MIB, size } from './size';

/** Text that is no number gives -1, which the node refuses. */
function whole(text: string | undefined, times: number): number {
  if (!text || /^0*$/.test(text)) return 0;
  return Math.ceil((amountOf(text, 2) * times) / 100) || -1;
}

const limitsOf = (v: Values) => ({
  retain_days: whole(v.retain_days, 1),
  retain_mib: whole(v.retain_mib, 1024),
});

function Storage({ channel, limits: l }: { channel: string; limits: StorageUse }) {
  const { cache_bytes: cached = 0, original_bytes: originals = 0 } = l;
  return (
    <div class="box stack">
      <p>
        {t.videosTab}: {size(l.counted_bytes ?? l.bytes)} · {t.clips}: {size(l.clip_bytes)}
        {l.quota_mib > 0 && ` · ${t.siteLimit}: ${size(l.quota_mib * MIB)}`}
        {l.cluster_retain_days > 0 &&
          ` · ${t.siteLimit}: ${t.withUnit(l.cluster_retain_days, t.days)}`}
      </p>
      {cached + originals > 0 && (
        <p class="muted small">{t.besideLimits(size(cached), size(originals))}</p>
      )}
      {me.value?.channels.includes(channel) && <AccountUse turn={`${l.bytes} ${l.trash_bytes}`} />}
      <Form
        method="PUT"
        path={`/api/channels/${channel}/storage`}

        malformed={t.badLimit}
        prepare={(v) => ({ ...limitsOf(v), clips: 'clips' in v })}
        review={({ retain_days, retain_mib }) =>
          reviewLimits(`/api/channels/${channel}`, { retain_days, retain_mib })
        }
      >
        <Field
          label={t.keepDays}
          name="retain_days"
          placeholder={t.withoutLimit}
          defaultValue={String(l.retain_days || '')}
          inputMode="numeric"
        />
        <Field
          label={t.keepGib}
          name="retain_mib"
          placeholder={t.withoutLimit}
          defaultValue={String(Math.ceil((l.retain_mib - 0.99) / 10.24) / 100 || '')}
          hint={t.keepHint}
        />
        <label class="row">
          <input type="checkbox" name="clips" defaultChecked={l.clips} />
          {t.allowClips}
        </label>
      </Form>
    </div>
  );
}

export function StoragePage({ channel }: { channel: string }) {
  const limits = useLimits(channel);
  return limits ? <Storage channel={channel} limits={limits} /> : <CardsLoading n={1} />;
}
