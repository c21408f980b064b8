// Tells the staff that something is wrong with a channel or broadcast.
import { toast } from '../app/toast';
import { ask } from '../net/api';
import { t } from '../text';
import { Icon } from './icon';
import { explain } from './problem';

export function ReportButton({ channel, about = '' }: { channel: string; about?: string }) {
  const report = async () => {
    const reason = prompt(t.reportWhy)?.trim();
    if (!reason) return;
    const answer = await ask('POST', '/api/reports', { channel, reason: about + reason });
    toast(answer.ok ? t.reported : explain(answer));
  };
  return <button type="button" class="ib" aria-label={t.report} title={t.report} onClick={() => void report()}><Icon name="flag" /></button>;
}
