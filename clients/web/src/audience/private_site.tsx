// The operator's switch that makes every channel and list need a log-in.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type SiteAudience } from '../net/api';
import { Switch } from '../parts/field';
import { explain } from '../parts/problem';
import { t } from '../text';
import { ConfirmAudience } from './confirm';

const PATH = '/api/admin/audience';

export function PrivateSite() {
  const stored = useLoaded(() => ask<SiteAudience>('GET', PATH), PATH);
  const [isAsking, setAsking] = useState(false);
  const change = async (isOn: boolean) => {
    setAsking(false);
    const answer = await ask('PUT', PATH, { private: isOn });
    toast(answer.ok ? t.saved : explain(answer));
    stored.again();
  };
  if (!stored.value?.ok) return null;
  return (
    <div class="box stack">
      <Switch
        isOn={stored.value.value.private}
        change={(isOn) => (isOn ? void change(true) : setAsking(true))}
      >
        {t.privateSite}
      </Switch>
      <p class="muted small">{t.privateSiteText}</p>
      {isAsking && (
        <ConfirmAudience
          result={t.openSiteResult}
          confirm={() => void change(false)}
          close={() => setAsking(false)}
        />
      )}
    </div>
  );
}
