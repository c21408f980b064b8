// What a channel stores and keeps, and the export of a recording.
import { useState } from 'preact/hooks';
import { number } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type ExportJob, type StorageUse } from '../net/api';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { amountOf } from '../text/forms';

const MIB = 2 ** 20;
const PROGRESS_MS = 1000;

export function size(bytes: number): string {
  return bytes < 10_000 * MIB ? `${number(Math.ceil(bytes / MIB))} MiB` : `${number(Math.round(bytes / MIB / 1024))} GiB`;
}

/** `turn` changes with the list of recordings. */
export function useLimits(channel: string, turn: number): StorageUse | undefined {
  const found = useLoaded(async () => ({ channel, answer: await ask<StorageUse>('GET', `/api/channels/${channel}/storage`) }), `${channel} ${turn}`, 0, undefined, true).value;
  return found?.channel === channel && found.answer.ok ? found.answer.value : undefined;
}

export function Storage({ channel, limits: l }: { channel: string; limits: StorageUse }) {
  const path = `/api/channels/${channel}/storage` as const;
  // Text that is no number is sent as it is, so that the node refuses it.
  const whole = (text: unknown, times: number) => (/^0*$/.test(String(text ?? '')) ? 0 : Math.ceil(amountOf(String(text), 2) * times / 100) || -1); // the node refuses -1
  return (
    <div class="box stack">
      <h2>{t.storage}</h2>
      <p>{t.pastBroadcasts}: {size(l.bytes)} · {t.clips}: {size(l.clip_bytes)}
        {l.quota_mib > 0 && ` · ${t.siteLimit}: ${size(l.quota_mib * MIB)}`}{l.cluster_retain_days > 0 && ` · ${t.siteLimit}: ${l.cluster_retain_days} ${t.days}`}</p>
      <Form method="PUT" path={path} button={t.save} malformed={t.badLimit} done={() => toast(t.saved)}
        prepare={(v) => ({ retain_days: whole(v.days, 1), retain_mib: whole(v.gib, 1024), clips: 'clips' in v })}>
        <Field label={t.keepDays} name="days" defaultValue={String(l.retain_days || '')} inputMode="numeric" />
        <Field label={t.keepGib} name="gib" defaultValue={String(Math.ceil((l.retain_mib - 0.99) / 10.24) / 100 || '')} hint={t.keepHint} />
        <label class="row"><input type="checkbox" name="clips" defaultChecked={l.clips} />{t.allowClips}</label>
      </Form>
    </div>
  );
}

export function ExportButton({ channel, broadcast, exported }: { channel: string; broadcast: string; exported: boolean }) {
  const [job, set] = useState<ExportJob>();
  const isBusy = job?.state === 'waiting' || job?.state === 'running';
  const update = async (method: 'GET' | 'POST', tells = true) => {
    const path = `/api/channels/${channel}/broadcasts/${broadcast}/export` as const;
    const answer = await (method === 'GET' ? ask<ExportJob>(method, path) : ask(method, path));
    if (answer.ok) set(answer.value);
    const problem = answer.ok ? answer.value.error : explain(answer);
    if (tells && problem) toast(problem);
  };
  useLoaded(async () => { if (isBusy || (!job && exported)) await update('GET', isBusy); }, `${isBusy} ${exported}`, isBusy ? PROGRESS_MS : 0);
  return job?.state === 'done' ? <a class="btn main" href={job.download} download><Icon name="dl" />{t.downloadMp4} · {size(job.bytes ?? 0)}</a>
    : <button type="button" class="btn num" aria-live="polite" onClick={() => void update('POST')}><Icon name="dl" />{isBusy ? `${job.percent} %` : t.exportMp4}</button>;
}
