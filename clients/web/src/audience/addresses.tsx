// Guest links: signed URLs of a channel or of one recording.
import { useId, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { frameCode, frameUrl } from '../embed/code';
import { ask, type SignedAddresses } from '../net/api';
import { forTv } from '../net/profile';
import { CopyField } from '../parts/field';
import { Form } from '../parts/form';
import { explain } from '../parts/problem';
import { t } from '../text';

const DAYS = [1, 7, 30, 365];
const DAY_S = 86_400;

export function Addresses({ channel, broadcast }: { channel: string; broadcast?: string }) {
  const id = useId();
  const [signed, show] = useState<SignedAddresses>();
  const path = `/api/channels/${channel}/addresses` as const;
  const endAll = async () => {
    if (!confirm(t.endAddressesSure)) return;
    const answer = await ask('DELETE', path);
    if (answer.ok) show(undefined);
    toast(answer.ok ? t.saved : explain(answer));
  };
  return (
    <div class="box stack">
      <h2>{t.signedAddresses}</h2>
      <p class="muted">{t.signedAddressesText}</p>
      <Form
        path={path}
        prepare={({ days }) => ({ seconds: Number(days) * DAY_S, broadcast })}
        button={t.makeAddresses}
        isDisposable
        done={show}
      >
        <div class="field">
          <label for={id}>{t.daysValid}</label>
          <select id={id} name="days">
            {DAYS.map((days) => (
              <option key={days}>{days}</option>
            ))}
          </select>
        </div>
      </Form>
      {signed && (
        <>
          <CopyField label={t.link} value={signed.page} />
          <CopyField label={t.signedPlaylist} value={signed.playlist} />
          <CopyField label={t.otherPlayers} value={forTv(signed.playlist)} />
          <CopyField label={t.signedEmbed} value={signed.embed} />
          <CopyField
            label={t.embedCode}
            value={frameCode(frameUrl(signed.embed, location.origin), channel)}
          />
        </>
      )}
      <button type="button" class="btn line danger" onClick={() => void endAll()}>
        {t.endAddresses}
      </button>
    </div>
  );
}
