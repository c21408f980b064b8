// Follows, subscriptions, tips and raids on a transparent page: a browser source in OBS.
import { useEffect, useState } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { followAlerts, type Alert } from '../chat/alerts';
import { Icon } from '../parts/icon';
import { t } from '../text';

const SHOWN_S = 6;

export default function Alerts({ name, query }: Place) {
  const [alert, show] = useState<Alert>();
  useTitle(t.alerts);
  useEffect(() => {
    document.documentElement.classList.add('see-through'); // the browser of OBS may not know :has
    return followAlerts(name.toLowerCase(), 1000 * (Number(query.get('seconds')) || SHOWN_S), show);
  }, [name]);
  return (
    <main id="main" aria-live="polite">
      <h1 class="sr">{t.alerts}</h1>
      {alert && <p class="alert" key={alert.offset}><Icon name="star" /><bdi>{alert.text}</bdi></p>}
    </main>
  );
}
