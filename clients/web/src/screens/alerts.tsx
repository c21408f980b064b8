// Follows, subscriptions, tips and raids on a transparent page: a browser source in OBS.
import { useEffect, useState } from 'preact/hooks';
import { useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { alertFeed } from '../chat/alert_feed';
import { followAlerts, roomAlerts, type Alert } from '../chat/alerts';
import { adoptTicket, ticketAtHand } from '../net/access';
import { tickets } from '../net/tickets';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { loadTierNames } from '../tiers/offer';

const SHOWN_S = 6;
const AGAIN_MS = 5000;

export default function Alerts({ name, query }: Place) {
  const [alert, show] = useState<Alert>();
  useTitle(t.alerts);
  const channel = name.toLowerCase();
  const hasTicket = tickets.value.has(channel);
  const [turn, again] = useState(0);
  useEffect(() => {
    document.documentElement.classList.add('see-through'); // the browser of OBS may not know :has
    const ticket = ticketAtHand(channel);
    if (ticket !== undefined && !hasTicket) void adoptTicket(channel, ticket);
    loadTierNames(channel);
    // The room may open again, as after a private test.
    let timer: number | undefined;
    const refused = () => {
      timer ??= window.setTimeout(() => again(turn + 1), AGAIN_MS);
    };
    const key = query.get('key');
    const source = key ? alertFeed(channel, key) : roomAlerts(channel, refused);
    const stop = followAlerts(
      channel,
      1000 * (Number(query.get('seconds')) || SHOWN_S),
      show,
      source,
    );
    return () => {
      clearTimeout(timer);
      stop();
      show(undefined);
    };
  }, [channel, hasTicket, turn]);
  return (
    <main id="main" aria-live="polite">
      <h1 class="sr">{t.alerts}</h1>
      {alert && (
        <p class="alert" key={alert.offset}>
          <Icon name="star" />
          <bdi>{alert.text}</bdi>
        </p>
      )}
    </main>
  );
}
