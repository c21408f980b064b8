// Tells the staff that something is wrong with a channel, a broadcast, a clip or a speaker.
import { useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { t, withTexts } from '../text';
import { Dialog } from './dialog';
import { Icon } from './icon';
import { later } from './later';
import type { Subject } from './report_form';

const ReportForm = later(
  async () => (await withTexts('report_form', import('./report_form'))).ReportForm,
  () => <p class="muted">{t.loading}</p>,
);

export function ReportButton({ label = t.report, ...about }: Subject & { label?: string }) {
  const [isOpen, open] = useState(false);
  const done = () => {
    toast(t.reported);
    open(false);
  };
  return (
    <>
      <button type="button" class="ib" aria-label={label} title={label} onClick={() => open(true)}>
        <Icon name="flag" />
      </button>
      {isOpen && (
        <Dialog title={label} close={() => open(false)}>
          <ReportForm about={about} done={done} />
        </Dialog>
      )}
    </>
  );
}
