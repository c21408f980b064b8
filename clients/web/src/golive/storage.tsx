// What a channel stores and keeps, and the export of a recording.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type ExportJob, type StorageUse } from '../net/api';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { size } from '../storage/size';
import { t } from '../text';

const PROGRESS_MS = 1000;
const LIMITS_MS = 10_000;

export function useLimits(channel: string): StorageUse | undefined {
  return useLoaded(
    async () => {
      const answer = await ask<StorageUse>('GET', `/api/channels/${channel}/storage`);
      if (!answer.ok) throw new Error(answer.message);
      return answer.value;
    },
    channel,
    LIMITS_MS,
  ).value;
}

export function ExportButton({
  channel,
  broadcast,
  exported,
}: {
  channel: string;
  broadcast: string;
  exported: boolean;
}) {
  const [job, set] = useState<ExportJob>();
  const isBusy = job?.state === 'waiting' || job?.state === 'running';
  const update = async (method: 'GET' | 'POST', tells = true) => {
    const path = `/api/channels/${channel}/broadcasts/${broadcast}/export` as const;
    const answer = await (method === 'GET' ? ask<ExportJob>(method, path) : ask(method, path));
    if (answer.ok) set(answer.value);
    const problem = answer.ok ? answer.value.error : explain(answer);
    if (tells && problem) toast(problem);
  };
  useLoaded(
    async () => {
      if (isBusy || (!job && exported)) await update('GET', isBusy);
    },
    `${isBusy} ${exported}`,
    isBusy ? PROGRESS_MS : 0,
  );
  if (job?.state === 'done') {
    return (
      <a class="btn main" href={job.download} download>
        <Icon name="dl" />
        {t.downloadMp4} · {size(job.bytes ?? 0)}
      </a>
    );
  }
  return (
    <button type="button" class="btn num" aria-live="polite" onClick={() => void update('POST')}>
      <Icon name="dl" />
      {isBusy ? `${job.percent} %` : t.exportMp4}
    </button>
  );
}
