// Follows, subscriptions, gifts, tips and raids on a transparent page: a browser source in OBS.
import { useState } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { AlertBox, DEFAULT_SECONDS } from '../overlay/alert_box';
import { followAlerts } from '../overlay/alert_queue';
import { Designs } from '../overlay/designs';
import { FOR_ALERTS } from '../overlay/feed';
import { presenter, type Shown } from '../overlay/presenter';
import { useOverlay } from '../overlay/use_overlay';
import { t } from '../text';

export default function Alerts({ name, query }: Place) {
  const [shown, show] = useState<Shown>();
  useTitle(t.alerts);
  const channel = name.toLowerCase();
  const key = query.get('key');
  useOverlay(channel, key, FOR_ALERTS, (source) => {
    const designs = new Designs(channel, key);
    void designs.refresh(); // the files are there before the first alert
    const seconds = Number(query.get('seconds')) || DEFAULT_SECONDS;
    return followAlerts(channel, presenter(designs, seconds, show), source);
  });
  return (
    <main id="main" aria-live="polite">
      <h1 class="sr">{t.alerts}</h1>
      {shown && <AlertBox key={shown.offset} wording={shown.wording} look={shown.look} />}
    </main>
  );
}
